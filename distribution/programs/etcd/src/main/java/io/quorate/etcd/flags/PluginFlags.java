package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags that etcd does not have: which plugins make up this member. */
final class PluginFlags {
    /** In the order of the help. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "storage-log",
                            Section.STORAGE,
                            Type.STRING,
                            "file",
                            "",
                            Support.SUPPORTED,
                            "Plugin that holds the Raft log.",
                            ""),
                    ServerFlag.of(
                            "storage-state",
                            Section.STORAGE,
                            Type.STRING,
                            "file",
                            "",
                            Support.SUPPORTED,
                            "Plugin that holds the state.",
                            ""),
                    ServerFlag.of(
                            "storage-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "A setting of a storage plugin, such as file.log.segment-bytes=1048576;"
                                    + " may be repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    ServerFlag.of(
                            "plugins-dir",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "plugins beside lib",
                            Support.SUPPORTED,
                            "Directory with one directory of jars for each further plugin.",
                            ""),
                    ServerFlag.of(
                            "plugins",
                            Section.STORAGE,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Plugins that must be there, such as rocks:1.0.0, or the start is"
                                    + " refused.",
                            "The version may be left out."),
                    ServerFlag.of(
                            "transport",
                            Section.STORAGE,
                            Type.STRING,
                            "tcp",
                            "",
                            Support.SUPPORTED,
                            "Plugin that carries messages between members: tcp, http2, or rafthttp"
                                    + " beside members of etcd; the same in all of them.",
                            ""),
                    ServerFlag.of(
                            "transport-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "A setting of the transport, such as tcp.idle-timeout=10s; may be"
                                    + " repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    ServerFlag.of(
                            "discovery-plugin",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "by the flags for discovery",
                            Support.SUPPORTED,
                            "Plugin that finds the members of a new cluster.",
                            "Not read later. etcd's own flags choose ours by themselves:"
                                    + " --initial-cluster is static."),
                    ServerFlag.of(
                            "discovery-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "A setting of the discovery, such as acme.region=eu; may be repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    ServerFlag.of(
                            "discovery-service-path",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Path at which members of new clusters can meet here, such as"
                                    + " /discovery.",
                            "Empty serves no registry. `etcd discovery start` has / for it."),
                    ServerFlag.of(
                            "discovery-service-url",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "as the client asks",
                            Support.SUPPORTED,
                            "URL of that registry, for the answers of its /new.",
                            ""),
                    ServerFlag.of(
                            "discovery-service-max-age",
                            Section.STORAGE,
                            Type.DURATION,
                            "168h",
                            "",
                            Support.SUPPORTED,
                            "How long a token of that registry lives.",
                            ""),
                    ServerFlag.of(
                            "discovery-service-rate",
                            Section.STORAGE,
                            Type.UNSIGNED,
                            "100",
                            "",
                            Support.SUPPORTED,
                            "New tokens that one address gets within an hour.",
                            ""));

    private PluginFlags() {}
}
