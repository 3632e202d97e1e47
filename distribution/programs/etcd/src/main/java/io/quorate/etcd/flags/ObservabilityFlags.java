package io.quorate.etcd.flags;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.service.tracing.TracingConfig;
import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;
import io.quorate.etcd.logging.Log;

import java.util.List;
import java.util.Optional;

/** Flags for metrics, logging and tracing. */
public final class ObservabilityFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "enable-pprof",
                            Section.MONITORING,
                            Type.BOOL,
                            "false",
                            "",
                            Support.NO_EFFECT,
                            "Serve runtime profiles on the client URLs.",
                            "Use Java Flight Recorder instead: jcmd PID JFR.start duration=60s"
                                    + " filename=/tmp/member.jfr"),
                    ServerFlag.of(
                            "metrics",
                            Section.MONITORING,
                            Type.STRING,
                            "basic",
                            "",
                            Support.SUPPORTED,
                            "Level of detail of the Prometheus metrics: basic, or extensive to add"
                                    + " a latency histogram for every gRPC method.",
                            ""),
                    ServerFlag.of(
                            "listen-metrics-urls",
                            Section.MONITORING,
                            Type.URLS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Additional URLs on which to serve /metrics and /health.",
                            "The host must be an IP address or localhost, and the scheme http or"
                                    + " https."),
                    ServerFlag.of(
                            "logger",
                            Section.LOGGING,
                            Type.STRING,
                            "zap",
                            "",
                            Support.SUPPORTED,
                            "Logger to use; only zap is supported.",
                            ""),
                    ServerFlag.of(
                            "log-outputs",
                            Section.LOGGING,
                            Type.LIST,
                            "default",
                            "",
                            Support.SUPPORTED,
                            "Log destinations: default, stderr, stdout or file paths.",
                            "systemd/journal selects stderr, which systemd forwards to the"
                                    + " journal."),
                    ServerFlag.of(
                            "log-level",
                            Section.LOGGING,
                            Type.LOG_LEVEL,
                            "info",
                            "",
                            Support.SUPPORTED,
                            "Minimum log level: debug, info, warn, error, panic or fatal.",
                            ""),
                    ServerFlag.of(
                            "log-format",
                            Section.LOGGING,
                            Type.STRING,
                            "json",
                            "",
                            Support.SUPPORTED,
                            "Log format: json or console.",
                            ""),
                    ServerFlag.of(
                            "enable-log-rotation",
                            Section.LOGGING,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Rotate the log file by size or age.",
                            "Requires exactly one file in --log-outputs. Rotated files have a"
                                    + " timestamp in their name."),
                    ServerFlag.of(
                            "log-rotation-config-json",
                            Section.LOGGING,
                            Type.STRING,
                            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\":"
                                    + " false, \"compress\": false}",
                            "",
                            Support.SUPPORTED,
                            "Log rotation settings: maximum size, age and number of files.",
                            "Only used with --enable-log-rotation. maxsize is in MiB and maxage in"
                                    + " days."),
                    ServerFlag.of(
                            "warning-unary-request-duration",
                            Section.LOGGING,
                            Type.DURATION,
                            "300ms",
                            "",
                            Support.SUPPORTED,
                            "Log a warning for unary requests that take longer than this.",
                            ""),
                    ServerFlag.of(
                            "enable-distributed-tracing",
                            Section.TRACING,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Export the spans of requests to an OpenTelemetry collector.",
                            "Spans contain keys, and are sent without TLS."),
                    ServerFlag.of(
                            "distributed-tracing-address",
                            Section.TRACING,
                            Type.STRING,
                            "localhost:4317",
                            "",
                            Support.SUPPORTED,
                            "Host and port at which the collector receives OTLP over gRPC.",
                            "Only used with --enable-distributed-tracing."),
                    ServerFlag.of(
                            "distributed-tracing-service-name",
                            Section.TRACING,
                            Type.STRING,
                            "etcd",
                            "",
                            Support.SUPPORTED,
                            "Service name reported in traces.",
                            "Only used with --enable-distributed-tracing."),
                    ServerFlag.of(
                            "distributed-tracing-instance-id",
                            Section.TRACING,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Instance ID reported in traces.",
                            "Only used with --enable-distributed-tracing."),
                    ServerFlag.of(
                            "distributed-tracing-sampling-rate",
                            Section.TRACING,
                            Type.INTEGER,
                            "0",
                            "",
                            Support.SUPPORTED,
                            "Number of traces per million requests without a parent span, from 0 to 1000000.",
                            "Only used with --enable-distributed-tracing."));

    private ObservabilityFlags() {}

    /**
     * Returns the tracing settings, or empty if tracing is disabled. Warns if it is configured, but
     * neither enabled nor explicitly disabled.
     *
     * @throws ConfigException if tracing is enabled and the sampling rate is out of range
     */
    public static Optional<TracingConfig> tracing(ParsedFlags values, Log log) {
        if (!values.isSet("enable-distributed-tracing")) warnAboutUnusedTracingFlags(values, log);
        if (!values.bool("enable-distributed-tracing")) return Optional.empty();
        try {
            return Optional.of(
                    new TracingConfig(
                            values.string("distributed-tracing-address"),
                            values.string("distributed-tracing-service-name"),
                            values.string("distributed-tracing-instance-id"),
                            values.integer("distributed-tracing-sampling-rate")));
        } catch (IllegalArgumentException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    private static void warnAboutUnusedTracingFlags(ParsedFlags values, Log log) {
        List<String> unused =
                ALL.stream()
                        .filter(flag -> flag.section() == Section.TRACING)
                        .map(ServerFlag::name)
                        .filter(name -> values.isSet(name) && !values.string(name).isEmpty())
                        .toList();
        if (unused.isEmpty()) return;
        log.warn(
                "tracing flags have no effect; add --enable-distributed-tracing, or remove them",
                "flag-names",
                unused);
    }
}
