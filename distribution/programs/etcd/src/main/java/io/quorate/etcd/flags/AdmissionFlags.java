package io.quorate.etcd.flags;

import io.quorate.engine.server.config.Admission;
import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags for admission plugins. etcd has no equivalents. */
public final class AdmissionFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "admission-plugin",
                            Section.ADMISSION,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Comma-separated names of the plugins that must accept a write, in the order in which they are asked.",
                            "Set it on every member. Cannot be used with --transport=rafthttp."),
                    ServerFlag.of(
                            "admission-setting",
                            Section.ADMISSION,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of an admission plugin, for example schema.rules-file=/etc/etcd/rules.json. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of settings."),
                    ServerFlag.of(
                            "admission-timeout",
                            Section.ADMISSION,
                            Type.DURATION,
                            "3s",
                            "",
                            Support.SUPPORTED,
                            "Time after which a write fails if an admission plugin has not responded.",
                            ""));

    private AdmissionFlags() {}

    /** Returns the admission plugins that the flags select. */
    public static Admission of(ParsedFlags values) {
        return new Admission(
                values.list("admission-plugin"),
                values.settings("admission-setting"),
                values.duration("admission-timeout"));
    }
}
