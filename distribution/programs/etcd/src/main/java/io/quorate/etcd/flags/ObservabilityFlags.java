package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags about what is seen of a running member: metrics, logs, traces. */
final class ObservabilityFlags {
    /** In the order of the help. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "enable-pprof",
                            Section.MONITORING,
                            Type.BOOL,
                            "false",
                            "",
                            Support.NO_EFFECT,
                            "Serves profiles of the process to clients.",
                            "The JDK has better ones: jcmd PID JFR.start duration=60s"
                                    + " filename=/tmp/member.jfr"),
                    ServerFlag.of(
                            "metrics",
                            Section.MONITORING,
                            Type.STRING,
                            "basic",
                            "",
                            Support.SUPPORTED,
                            "Detail of the metrics, basic or extensive: the duration of every"
                                    + " call.",
                            ""),
                    ServerFlag.of(
                            "listen-metrics-urls",
                            Section.MONITORING,
                            Type.URLS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Where else to serve /metrics and /health.",
                            "IP addresses or localhost; http or https."),
                    ServerFlag.of(
                            "logger",
                            Section.LOGGING,
                            Type.STRING,
                            "zap",
                            "",
                            Support.SUPPORTED,
                            "Form of the log; zap is the only one.",
                            ""),
                    ServerFlag.of(
                            "log-outputs",
                            Section.LOGGING,
                            Type.LIST,
                            "default",
                            "",
                            Support.SUPPORTED,
                            "Where log lines go: default, stderr, stdout, files.",
                            "systemd/journal comes with a later release; under systemd stderr ends"
                                    + " in the journal."),
                    ServerFlag.of(
                            "log-level",
                            Section.LOGGING,
                            Type.LOG_LEVEL,
                            "info",
                            "",
                            Support.SUPPORTED,
                            "Least level that is logged: debug, info, warn, error, panic or fatal.",
                            ""),
                    ServerFlag.of(
                            "log-format",
                            Section.LOGGING,
                            Type.STRING,
                            "json",
                            "",
                            Support.SUPPORTED,
                            "How log lines look, json or console.",
                            ""),
                    ServerFlag.of(
                            "enable-log-rotation",
                            Section.LOGGING,
                            Type.BOOL,
                            "false",
                            "",
                            Support.SUPPORTED,
                            "Starts new log files by size or age.",
                            "Needs a single file in --log-outputs. Old files get the time into"
                                    + " their names."),
                    ServerFlag.of(
                            "log-rotation-config-json",
                            Section.LOGGING,
                            Type.STRING,
                            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\":"
                                    + " false, \"compress\": false}",
                            "",
                            Support.SUPPORTED,
                            "Size, age and number of the log files of the rotation.",
                            "Used with --enable-log-rotation only. maxsize in MiB, maxage in"
                                    + " days."),
                    ServerFlag.of(
                            "warning-unary-request-duration",
                            Section.LOGGING,
                            Type.DURATION,
                            "300ms",
                            "",
                            Support.SUPPORTED,
                            "A call that takes longer is logged.",
                            ""),
                    ServerFlag.of(
                            "enable-distributed-tracing",
                            Section.TRACING,
                            Type.BOOL,
                            "false",
                            "",
                            Support.NO_EFFECT,
                            "Sends traces to a collector.",
                            "No traces are sent; --metrics=extensive has the duration of every"
                                    + " call."),
                    ServerFlag.of(
                            "distributed-tracing-address",
                            Section.TRACING,
                            Type.STRING,
                            "localhost:4317",
                            "",
                            Support.NO_EFFECT,
                            "Address of the collector.",
                            "Used with --enable-distributed-tracing only."),
                    ServerFlag.of(
                            "distributed-tracing-service-name",
                            Section.TRACING,
                            Type.STRING,
                            "etcd",
                            "",
                            Support.NO_EFFECT,
                            "Service name in the traces.",
                            "Used with --enable-distributed-tracing only."),
                    ServerFlag.of(
                            "distributed-tracing-instance-id",
                            Section.TRACING,
                            Type.STRING,
                            "",
                            "",
                            Support.NO_EFFECT,
                            "Instance name in the traces.",
                            "Used with --enable-distributed-tracing only."),
                    ServerFlag.of(
                            "distributed-tracing-sampling-rate",
                            Section.TRACING,
                            Type.INTEGER,
                            "0",
                            "",
                            Support.NO_EFFECT,
                            "Traces sent out of a million.",
                            "Used with --enable-distributed-tracing only."));

    private ObservabilityFlags() {}
}
