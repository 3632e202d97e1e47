package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags that etcd does not have: who is told of clients' calls, and how many they may make. */
final class PolicyFlags {
    /** In the order of the help. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "audit-log",
                            Section.POLICY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "File that gets a line of JSON for each call that changes something or"
                                    + " is refused.",
                            "Empty writes none."),
                    ServerFlag.of(
                            "audit-log-calls",
                            Section.POLICY,
                            Type.STRING,
                            "writes",
                            "",
                            Support.SUPPORTED,
                            "Which calls the audit log tells, writes or all.",
                            "With writes also those that are refused for the want of a right."),
                    ServerFlag.of(
                            "audit-log-rotation-config-json",
                            Section.POLICY,
                            Type.STRING,
                            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\":"
                                    + " false, \"compress\": false}",
                            "",
                            Support.SUPPORTED,
                            "Size, age and number of the files of the audit log, as with"
                                    + " --log-rotation-config-json.",
                            "maxsize in MiB, maxage in days; 0 keeps all old files."),
                    ServerFlag.of(
                            "audit-plugin",
                            Section.POLICY,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Plugin that is told of the same calls.",
                            "With or without --audit-log."),
                    ServerFlag.of(
                            "audit-setting",
                            Section.POLICY,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "A setting of the audit plugin, such as acme.topic=etcd; may be"
                                    + " repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    ServerFlag.of(
                            "limits",
                            Section.POLICY,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "What some clients may do, such as user:alice calls=100 bytes=4MiB"
                                    + " open=10.",
                            "Also role:NAME, prefix:KEYS, user:* for each user, and all."));

    private PolicyFlags() {}
}
