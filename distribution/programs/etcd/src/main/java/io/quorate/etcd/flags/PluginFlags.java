package io.quorate.etcd.flags;

import io.quorate.etcd.flags.ServerFlag.Section;
import io.quorate.etcd.flags.ServerFlag.Support;
import io.quorate.etcd.flags.ServerFlag.Type;

import java.util.List;

/** Flags that select and configure plugins. etcd has no equivalents. */
final class PluginFlags {
    /** The flags, in the order of the help text. */
    static final List<ServerFlag> ALL =
            List.of(
                    ServerFlag.of(
                            "storage-log",
                            Section.STORAGE,
                            Type.STRING,
                            "file",
                            "",
                            Support.SUPPORTED,
                            "Storage plugin for the Raft log.",
                            "A member with data keeps its plugin if the flag is omitted, and"
                                    + " converts the data if the flag names another."),
                    ServerFlag.of(
                            "storage-state",
                            Section.STORAGE,
                            Type.STRING,
                            "file",
                            "",
                            Support.SUPPORTED,
                            "Storage plugin for the state store.",
                            "A member with data keeps its plugin if the flag is omitted, and"
                                    + " converts the data if the flag names another."),
                    ServerFlag.of(
                            "storage-decorator",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Plugin that wraps the Raft log and the state store, for example encryption.",
                            "A member with data keeps its decorator if the flag is omitted, and converts"
                                    + " the data if the flag names another, or none."),
                    ServerFlag.of(
                            "storage-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of a storage plugin, for example"
                                    + " file.log.segment-bytes=1048576. Can be repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings."),
                    ServerFlag.of(
                            "plugins-dir",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "plugins in the installation directory",
                            Support.SUPPORTED,
                            "Directory of additional plugins, with one subdirectory of jars per"
                                    + " plugin.",
                            ""),
                    ServerFlag.of(
                            "plugins",
                            Section.STORAGE,
                            Type.LIST,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Plugins that must be installed for the server to start, for example"
                                    + " rocks:1.0.0.",
                            "The version is optional."),
                    ServerFlag.of(
                            "transport",
                            Section.STORAGE,
                            Type.STRING,
                            "tcp",
                            "",
                            Support.SUPPORTED,
                            "Transport plugin for peer traffic: tcp, http2 or rafthttp. With peers"
                                    + " that use another transport or run etcd, the member falls"
                                    + " back to rafthttp.",
                            ""),
                    ServerFlag.of(
                            "transport-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of the transport plugin, for example tcp.idle-timeout=10s. Can"
                                    + " be repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings."),
                    ServerFlag.of(
                            "discovery-plugin",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "derived from the discovery flags",
                            Support.SUPPORTED,
                            "Discovery plugin that resolves the initial cluster membership.",
                            "Ignored once the data directory is initialized. etcd's discovery flags"
                                    + " select a built-in plugin; for example, --initial-cluster"
                                    + " selects static."),
                    ServerFlag.of(
                            "discovery-setting",
                            Section.STORAGE,
                            Type.SETTINGS,
                            "",
                            "",
                            Support.SUPPORTED,
                            "Setting of the discovery plugin, for example acme.region=eu. Can be"
                                    + " repeated.",
                            "In the configuration file, use a map from plugin name to a map of"
                                    + " settings."),
                    ServerFlag.of(
                            "discovery-service-path",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "",
                            Support.SUPPORTED,
                            "URL path at which to serve a discovery registry for bootstrapping"
                                    + " other clusters, for example /discovery.",
                            "Empty disables the registry. `etcd discovery start` uses /."),
                    ServerFlag.of(
                            "discovery-service-url",
                            Section.STORAGE,
                            Type.STRING,
                            "",
                            "derived from the request",
                            Support.SUPPORTED,
                            "Public URL of the discovery registry, used in the responses of its"
                                    + " /new endpoint.",
                            ""),
                    ServerFlag.of(
                            "discovery-service-max-age",
                            Section.STORAGE,
                            Type.DURATION,
                            "168h",
                            "",
                            Support.SUPPORTED,
                            "Lifetime of a token in the discovery registry.",
                            ""),
                    ServerFlag.of(
                            "discovery-service-rate",
                            Section.STORAGE,
                            Type.UNSIGNED,
                            "100",
                            "",
                            Support.SUPPORTED,
                            "Maximum number of discovery tokens that one client address can create"
                                    + " per hour.",
                            ""));

    private PluginFlags() {}
}
