package io.quorate.engine.settings;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.RotatingFile.RotationConfig;
import io.quorate.engine.settings.Setting.Support;
import io.quorate.engine.settings.Setting.Trait;

import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Settings for metrics, logging and tracing. */
public final class ObservabilitySettings {
    static final Section MONITORING = new Section("Profiling and Monitoring");
    static final Section LOGGING = new Section("Logging");
    public static final Section TRACING = new Section("Distributed tracing");

    public static final Setting<Boolean> ENABLE_PPROF =
            MONITORING
                    .bool("enable-pprof", false)
                    .support(Support.NO_EFFECT)
                    .help(
                            "Serve runtime profiles on the client URLs.",
                            "Use Java Flight Recorder instead: jcmd PID JFR.start duration=60s"
                                    + " filename=/tmp/member.jfr");

    public static final Setting<String> METRICS =
            MONITORING
                    .string("metrics", "basic")
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Level of detail of the Prometheus metrics: basic, or extensive to add"
                                    + " a latency histogram for every gRPC method.");

    public static final Setting<List<MemberUrl>> LISTEN_METRICS_URLS =
            MONITORING
                    .listenUrls("listen-metrics-urls", "")
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Additional URLs on which to serve /metrics and /health.",
                            "The host must be an IP address or localhost, and the scheme http or"
                                    + " https.");

    public static final Setting<String> LOGGER =
            LOGGING.string("logger", "zap")
                    .check((logger, _) -> checkLogger(logger))
                    .trait(Trait.IGNORABLE)
                    .help("Logger to use; only zap is supported.");

    public static final Setting<List<String>> LOG_OUTPUTS =
            LOGGING.list("log-outputs", SettingType.LIST, "default")
                    .trait(Trait.IGNORABLE)
                    .formerly("log-output", "use --log-outputs")
                    .help(
                            "Log destinations: default, stderr, stdout or file paths.",
                            "systemd/journal selects stderr, which systemd forwards to the"
                                    + " journal.");

    public static final Setting<String> LOG_LEVEL =
            LOGGING.text("log-level", SettingType.LOG_LEVEL, "info")
                    .map(SettingType.LOG_LEVEL::canonicalize)
                    .trait(Trait.IGNORABLE)
                    .formerly("debug", "use --log-level=debug")
                    .formerly("log-package-levels", "use --log-level")
                    .help("Minimum log level: debug, info, warn, error, panic or fatal.");

    public static final Setting<String> LOG_FORMAT =
            LOGGING.string("log-format", "json")
                    .trait(Trait.IGNORABLE)
                    .help("Log format: json or console.");

    public static final Setting<Boolean> ENABLE_LOG_ROTATION =
            LOGGING.bool("enable-log-rotation", false)
                    .check(ObservabilitySettings::checkRotationOutputs)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Rotate the log file by size or age.",
                            "Requires exactly one file in --log-outputs. Rotated files have a"
                                    + " timestamp in their name.");

    public static final Setting<RotationConfig> LOG_ROTATION_CONFIG_JSON =
            LOGGING.string(
                            "log-rotation-config-json",
                            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\":"
                                    + " false, \"compress\": false}")
                    .map(RotationConfig::parse)
                    .usedIf(config -> config.get(ENABLE_LOG_ROTATION))
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Log rotation settings: maximum size, age and number of files.",
                            "Only used with --enable-log-rotation. maxsize is in MiB and maxage in"
                                    + " days.");

    public static final Setting<Duration> WARNING_UNARY_REQUEST_DURATION =
            LOGGING.duration("warning-unary-request-duration", "300ms")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help("Log a warning for unary requests that take longer than this.");

    public static final Setting<Boolean> ENABLE_DISTRIBUTED_TRACING =
            TRACING.bool("enable-distributed-tracing", false)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Export the spans of requests to an OpenTelemetry collector.",
                            "Spans contain keys, and are sent without TLS.");

    public static final Setting<String> DISTRIBUTED_TRACING_ADDRESS =
            TRACING.string("distributed-tracing-address", "localhost:4317")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Host and port at which the collector receives OTLP over gRPC.",
                            "Only used with --enable-distributed-tracing.");

    public static final Setting<String> DISTRIBUTED_TRACING_SERVICE_NAME =
            TRACING.string("distributed-tracing-service-name", "etcd")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Service name reported in traces.",
                            "Only used with --enable-distributed-tracing.");

    public static final Setting<String> DISTRIBUTED_TRACING_INSTANCE_ID =
            TRACING.string("distributed-tracing-instance-id", "")
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Instance ID reported in traces.",
                            "Only used with --enable-distributed-tracing.");

    public static final Setting<Long> DISTRIBUTED_TRACING_SAMPLING_RATE =
            TRACING.number("distributed-tracing-sampling-rate", SettingType.INTEGER, 0)
                    .trait(Trait.FORMERLY_EXPERIMENTAL)
                    .trait(Trait.IGNORABLE)
                    .help(
                            "Number of traces per million requests without a parent span, from 0 to 1000000.",
                            "Only used with --enable-distributed-tracing.");

    private ObservabilitySettings() {}

    private static void checkLogger(String logger) {
        switch (logger) {
            case "zap" -> {}
            case "capnslog" -> throw new ConfigException("--logger=capnslog is removed in v3.5");
            default -> throw new ConfigException("unknown logger option \"" + logger + "\"");
        }
    }

    /**
     * Checks that the outputs include exactly one file to rotate, or consist of several standard
     * streams and no file.
     */
    private static void checkRotationOutputs(boolean rotates, Configuration config) {
        if (!rotates) return;
        List<String> outputs = config.get(LOG_OUTPUTS);
        Set<String> standardStreams = Set.of("default", "stderr", "stdout", "systemd/journal");
        long fileCount =
                outputs.stream().filter(output -> !standardStreams.contains(output)).count();
        if (fileCount == 1 || fileCount == 0 && outputs.size() > 1) return;
        throw new ConfigException(
                "--log-outputs requires a single file path when --log-rotate-config-json is"
                        + " defined");
    }
}
