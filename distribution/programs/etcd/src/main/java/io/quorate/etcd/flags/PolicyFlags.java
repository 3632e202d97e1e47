package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags for audit logging and rate limits. etcd has no equivalents. */
final class PolicyFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "audit-log",
                            Section.POLICY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path of the audit log, which gets one JSON line for each write request"
                                    + " and each denied request.",
                            "Empty disables the audit log file."),
                    ServerFlag.of(
                            "audit-log-calls",
                            Section.POLICY,
                            Type.STRING,
                            "writes",
                            "",
                            Support.SUPPORTED,
                            "Requests to audit: writes or all.",
                            "The value writes also covers requests that fail authentication or"
                                    + " authorization."),
                    ServerFlag.of(
                            "audit-log-rotation-config-json",
                            Section.POLICY,
                            Type.STRING,
                            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\":"
                                    + " false, \"compress\": false}",
                            "",
                            Support.SUPPORTED,
                            "Rotation settings for the audit log, in the format of"
                                    + " --log-rotation-config-json.",
                            "maxsize is in MiB and maxage in days; 0 keeps all rotated files."),
                    ServerFlag.of(
                            "audit-plugin",
                            Section.POLICY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Name of an audit plugin that receives the same audit records.",
                            "Works with or without --audit-log."),
                    ServerFlag.of(
                            "audit-setting",
                            Section.POLICY,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of the audit plugin, for example acme.topic=etcd. Can be"
                                    + " repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings."),
                    ServerFlag.of(
                            "limits",
                            Section.POLICY,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Rate and concurrency limits for clients, for example user:alice"
                                    + " requests=100 bytes=4MiB concurrency=10 (requests per second,"
                                    + " bytes per second, concurrent requests).",
                            "Other scopes are role:NAME, prefix:KEY_PREFIX, user:* (each user"
                                    + " separately) and all."));

    private PolicyFlags() {}
}
