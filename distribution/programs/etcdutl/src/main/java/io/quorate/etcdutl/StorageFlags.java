package io.quorate.etcdutl;

import io.quorate.api.common.Latin1Strings;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The flags that select and configure storage plugins. They have the same names as the server's
 * flags.
 */
final class StorageFlags {
    private static final String LOG_PLUGIN_FLAG = "storage-log";
    private static final String STATE_PLUGIN_FLAG = "storage-state";
    private static final String DEFAULT_PLUGIN = "file";

    static final Flag SETTING =
            Flag.of(
                    "storage-setting",
                    FlagType.STRINGS,
                    "",
                    "Storage plugin setting, such as file.log.segment-bytes=1048576; may be"
                            + " repeated");
    static final Flag PLUGINS_DIR =
            Flag.string(
                    "plugins-dir",
                    "Directory of additional plugins, with one subdirectory of jars per plugin"
                            + " (default: plugins in the installation directory)");

    private StorageFlags() {}

    static Flag logPluginFlag(Installation installation) {
        return pluginFlag(LOG_PLUGIN_FLAG, installation, "Storage plugin for the Raft log");
    }

    static Flag statePluginFlag(Installation installation) {
        return pluginFlag(STATE_PLUGIN_FLAG, installation, "Storage plugin for the state store");
    }

    private static Flag pluginFlag(String name, Installation installation, String usage) {
        return Flag.of(
                name,
                FlagType.STRING,
                installation.distribution().value(name).orElse(DEFAULT_PLUGIN),
                usage);
    }

    /** Returns the configuration for a copy, which keeps the source's plugins by default. */
    static ServerConfig.Storage forCopyOf(
            MemberLayout source, FlagValues flags, Installation installation) {
        Map<String, String> recorded = new HashMap<>(MemberDescriptor.recordedFlags(source));
        recorded.keySet().retainAll(Set.of(LOG_PLUGIN_FLAG, STATE_PLUGIN_FLAG));
        recorded.keySet().removeIf(flags::isSet);
        ServerConfig.Storage selected = storageConfig(flags, installation);
        return storageConfig(
                recorded.getOrDefault(LOG_PLUGIN_FLAG, selected.log()),
                recorded.getOrDefault(STATE_PLUGIN_FLAG, selected.state()),
                flags,
                installation);
    }

    private static ServerConfig.Storage storageConfig(FlagValues flags, Installation installation) {
        return storageConfig(
                Latin1Strings.decodeUtf8(flags.getString(LOG_PLUGIN_FLAG)),
                Latin1Strings.decodeUtf8(flags.getString(STATE_PLUGIN_FLAG)),
                flags,
                installation);
    }

    /**
     * Returns the configuration for a new data directory. Distribution defaults for unused plugins
     * are dropped, because they would be rejected.
     */
    static ServerConfig.Storage forNewData(FlagValues flags, Installation installation) {
        ServerConfig.Storage storage = storageConfig(flags, installation);
        Set<String> usedPlugins = new HashSet<>(List.of(storage.log(), storage.state()));
        usedPlugins.addAll(groupByPlugin(settingsFromFlags(flags)).keySet());
        Map<String, Map<String, String>> settings = new HashMap<>(storage.settings());
        settings.keySet().retainAll(usedPlugins);
        return new ServerConfig.Storage(
                storage.log(), storage.state(), settings, pluginsDirectory(flags, installation));
    }

    /**
     * Returns the configuration for an existing data directory. The plugin names are only defaults,
     * because the directory records the plugins that wrote it.
     */
    static ServerConfig.Storage forExistingData(FlagValues flags, Installation installation) {
        return storageConfig(DEFAULT_PLUGIN, DEFAULT_PLUGIN, flags, installation);
    }

    private static ServerConfig.Storage storageConfig(
            String logPlugin, String statePlugin, FlagValues flags, Installation installation) {
        List<String> settings =
                new ArrayList<>(installation.distribution().defaultValues(SETTING.name()));
        settings.addAll(settingsFromFlags(flags));
        return new ServerConfig.Storage(
                logPlugin,
                statePlugin,
                groupByPlugin(settings),
                pluginsDirectory(flags, installation));
    }

    private static Optional<Path> pluginsDirectory(FlagValues flags, Installation installation) {
        return flags.isSet(PLUGINS_DIR.name())
                ? Optional.of(
                        Path.of(Latin1Strings.decodeUtf8(flags.getString(PLUGINS_DIR.name()))))
                : installation.pluginsDirectory();
    }

    private static List<String> settingsFromFlags(FlagValues flags) {
        return flags.getList(SETTING.name()).stream().map(Latin1Strings::decodeUtf8).toList();
    }

    /**
     * Returns the distribution's default settings, for commands without {@code --storage-setting}.
     */
    static Map<String, Map<String, String>> defaultSettings(Installation installation) {
        return groupByPlugin(installation.distribution().defaultValues(SETTING.name()));
    }

    /** Groups {@code PLUGIN.NAME=VALUE} entries by plugin. The last value of a setting wins. */
    private static Map<String, Map<String, String>> groupByPlugin(List<String> entries) {
        Map<String, Map<String, String>> settings = new HashMap<>();
        for (String entry : entries) {
            int equalsIndex = entry.indexOf('=');
            int dotIndex = entry.indexOf('.');
            if (equalsIndex < 0 || dotIndex < 1 || dotIndex > equalsIndex) {
                throw ExitException.badArguments(
                        "--storage-setting must look like PLUGIN.NAME=VALUE, got \""
                                + entry
                                + "\"");
            }
            settings.computeIfAbsent(entry.substring(0, dotIndex), plugin -> new HashMap<>())
                    .put(
                            entry.substring(dotIndex + 1, equalsIndex),
                            entry.substring(equalsIndex + 1));
        }
        return settings;
    }
}
