package io.quorate.launcher;

import io.quorate.launcher.Flag.Section;
import io.quorate.launcher.Flag.Support;
import io.quorate.launcher.Flag.Type;

import java.util.List;

/** Flags that etcd does not have: which plugins make up this member. */
final class PluginFlags {
    /** In the order of the help. */
    static final List<Flag> ALL =
            List.of(
                    Flag.of(
                            "storage-log",
                            Section.STORAGE,
                            Type.TEXT,
                            "file",
                            "",
                            Support.WORKS,
                            "Plugin that holds the Raft log.",
                            ""),
                    Flag.of(
                            "storage-state",
                            Section.STORAGE,
                            Type.TEXT,
                            "file",
                            "",
                            Support.WORKS,
                            "Plugin that holds the state.",
                            ""),
                    Flag.of(
                            "storage-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.WORKS,
                            "A setting of a storage plugin, such as file.log.segment-bytes=1048576; may be repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    Flag.of(
                            "plugins-dir",
                            Section.STORAGE,
                            Type.TEXT,
                            "",
                            "plugins beside lib",
                            Support.WORKS,
                            "Directory with one directory of jars for each further plugin.",
                            ""),
                    Flag.of(
                            "plugins",
                            Section.STORAGE,
                            Type.LIST,
                            "",
                            "",
                            Support.WORKS,
                            "Plugins that must be there, such as rocks:1.0.0, or the start is refused.",
                            "The version may be left out."),
                    Flag.of(
                            "transport",
                            Section.STORAGE,
                            Type.TEXT,
                            "tcp",
                            "",
                            Support.WORKS,
                            "Plugin that carries messages between members: tcp, http2, or rafthttp beside members of etcd; the same in all of them.",
                            ""),
                    Flag.of(
                            "transport-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.WORKS,
                            "A setting of the transport, such as tcp.idle-timeout=10s; may be repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    Flag.of(
                            "discovery-plugin",
                            Section.STORAGE,
                            Type.TEXT,
                            "",
                            "by the flags for discovery",
                            Support.WORKS,
                            "Plugin that finds the members of a new cluster.",
                            "Not read later. etcd's own flags choose ours by themselves: --initial-cluster is static."),
                    Flag.of(
                            "discovery-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.WORKS,
                            "A setting of the discovery, such as acme.region=eu; may be repeated.",
                            "In the file: a map from plugin to a map of settings."),
                    Flag.of(
                            "discovery-service-path",
                            Section.STORAGE,
                            Type.TEXT,
                            "",
                            "",
                            Support.WORKS,
                            "Path at which members of new clusters can meet here, such as /discovery.",
                            "Empty serves no registry. `etcd discovery start` has / for it."),
                    Flag.of(
                            "discovery-service-url",
                            Section.STORAGE,
                            Type.TEXT,
                            "",
                            "as the client asks",
                            Support.WORKS,
                            "URL of that registry, for the answers of its /new.",
                            ""),
                    Flag.of(
                            "discovery-service-max-age",
                            Section.STORAGE,
                            Type.DURATION,
                            "168h",
                            "",
                            Support.WORKS,
                            "How long a token of that registry lives.",
                            ""),
                    Flag.of(
                            "discovery-service-rate",
                            Section.STORAGE,
                            Type.UNSIGNED,
                            "100",
                            "",
                            Support.WORKS,
                            "New tokens that one address gets within an hour.",
                            ""));

    private PluginFlags() {}
}
