package io.quorate.etcdutl;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;
import io.quorate.cli.Invocation;
import io.quorate.cli.flag.Flag;
import io.quorate.cli.flag.FlagType;
import io.quorate.cli.flag.FlagValues;
import io.quorate.cli.terminal.ExitException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.offline.OfflineState;
import io.quorate.engine.server.offline.UnappliedEntries;
import io.quorate.engine.server.plugin.CryptoPlugins;
import io.quorate.engine.server.storage.MemberDescriptor;
import io.quorate.engine.server.storage.MemberLayout;
import io.quorate.privilege.RootGuard;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The flags that select and configure storage plugins. They have the same names as the server's
 * flags.
 */
final class StorageFlags {
    private static final String LOG_PLUGIN_FLAG = "storage-log";
    private static final String STATE_PLUGIN_FLAG = "storage-state";
    private static final String DECORATOR_FLAG = "storage-decorator";
    private static final Set<String> STORAGE_PLUGIN_FLAGS =
            Set.of(LOG_PLUGIN_FLAG, STATE_PLUGIN_FLAG, DECORATOR_FLAG);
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

    static Flag decoratorFlag(Installation installation) {
        return Flag.of(
                DECORATOR_FLAG,
                FlagType.STRING,
                installation.distribution().value(DECORATOR_FLAG).orElse(""),
                "Storage decorator, such as encryption, or none");
    }

    private static Flag pluginFlag(String name, Installation installation, String usage) {
        return Flag.of(
                name,
                FlagType.STRING,
                installation.distribution().value(name).orElse(DEFAULT_PLUGIN),
                usage);
    }

    static boolean selectsPlugin(FlagValues flags) {
        return STORAGE_PLUGIN_FLAGS.stream().anyMatch(flags::isSet);
    }

    /** Returns the configuration for a copy, which keeps the source's plugins by default. */
    static ServerConfig.Storage forCopyOf(
            MemberLayout source, FlagValues flags, Installation installation) {
        Map<String, String> sourcePlugins = MemberDescriptor.recordedFlags(source);
        Map<String, String> recorded = new HashMap<>(sourcePlugins);
        // An empty flag does not remove a decorator; only "none" does.
        recorded.keySet()
                .removeIf(flag ->
                        STORAGE_PLUGIN_FLAGS.contains(flag)
                                && flags.isSet(flag)
                                && !flags.getString(flag).isEmpty());
        return build(recorded, Set.copyOf(sourcePlugins.values()), flags, installation);
    }

    /** Returns the configuration for a new data directory. */
    static ServerConfig.Storage forNewData(FlagValues flags, Installation installation) {
        return build(Map.of(), Set.of(), flags, installation);
    }

    /**
     * Builds the configuration. Distribution defaults for unused plugins are dropped, because they
     * would be rejected.
     *
     * @param keptPlugins plugins that take the place of flags, by flag name
     * @param sourcePlugins further plugins that need their settings
     */
    private static ServerConfig.Storage build(
            Map<String, String> keptPlugins,
            Set<String> sourcePlugins,
            FlagValues flags,
            Installation installation) {
        UnaryOperator<String> plugin =
                flag ->
                        keptPlugins.getOrDefault(
                                flag, Latin1Strings.decodeUtf8(flags.getString(flag)));
        Set<String> usedPlugins = new HashSet<>(sourcePlugins);
        STORAGE_PLUGIN_FLAGS.forEach(flag -> usedPlugins.add(plugin.apply(flag)));
        usedPlugins.addAll(groupByPlugin(settingsFromFlags(flags)).keySet());
        Map<String, Map<String, String>> settings = settings(flags, installation);
        settings.keySet().retainAll(usedPlugins);
        return new ServerConfig.Storage(
                plugin.apply(LOG_PLUGIN_FLAG),
                plugin.apply(STATE_PLUGIN_FLAG),
                settings,
                pluginsDirectory(flags, installation),
                List.of(),
                plugin.apply(DECORATOR_FLAG));
    }

    /**
     * Returns the configuration for an existing data directory. The plugin names are only defaults,
     * because the directory records the plugins that wrote it.
     */
    static ServerConfig.Storage forExistingData(FlagValues flags, Installation installation) {
        return new ServerConfig.Storage(
                DEFAULT_PLUGIN,
                DEFAULT_PLUGIN,
                settings(flags, installation),
                pluginsDirectory(flags, installation));
    }

    /** Like {@link #forExistingData}, with the decorator that reads encrypted backups. */
    static ServerConfig.Storage forBackups(FlagValues flags, Installation installation) {
        return new ServerConfig.Storage(
                DEFAULT_PLUGIN,
                DEFAULT_PLUGIN,
                settings(flags, installation),
                pluginsDirectory(flags, installation),
                List.of(),
                Latin1Strings.decodeUtf8(flags.getString(DECORATOR_FLAG)));
    }

    /** Warns on standard error if the state store of a stopped member may be behind its log. */
    static void warnIfStale(
            Path dataDir, OfflineState state, Invocation invocation, Installation installation)
            throws IOException {
        UnappliedEntries.findWarning(
                        dataDir, state.store(), forExistingData(invocation.flags(), installation))
                .ifPresent(warning ->
                        invocation
                                .terminal()
                                .printlnErr(Latin1Strings.encodeUtf8("Warning: " + warning)));
    }

    /** Opens the state store of a stopped member with the plugins that wrote it. */
    static OfflineState openState(Path dataDir, FlagValues flags, Installation installation)
            throws IOException {
        return OfflineState.open(
                dataDir,
                pluginsDirectory(flags, installation),
                settings(flags, installation),
                flags.getDuration(Etcdutl.TIMEOUT_FLAG));
    }

    /** Returns the distribution's default settings, overridden by the flags. */
    private static Map<String, Map<String, String>> settings(
            FlagValues flags, Installation installation) {
        List<String> settings =
                new ArrayList<>(installation.distribution().defaultValues(SETTING.name()));
        settings.addAll(settingsFromFlags(flags));
        return groupByPlugin(settings);
    }

    /** Installs the selected cryptography plugin, or exits. */
    static void installCryptography(Invocation invocation, Installation installation) {
        String name = invocation.flags().getString(Etcdutl.CRYPTO_PLUGIN_FLAG);
        if (name.equals(CryptoPlugins.JDK)) return;
        Optional<Path> plugins =
                invocation.command().flags().contains(PLUGINS_DIR)
                        ? pluginsDirectory(invocation.flags(), installation)
                        : installation.pluginsDirectory();
        checkPlugins(plugins, invocation, installation);
        OfflineErrors.runAndTranslate(() -> CryptoPlugins.install(name, plugins));
    }

    /** Exits if root would run plugins that another user controls. */
    static void checkPlugins(Invocation invocation, Installation installation) {
        checkPlugins(pluginsDirectory(invocation.flags(), installation), invocation, installation);
    }

    private static void checkPlugins(
            Optional<Path> plugins, Invocation invocation, Installation installation) {
        var guard = new RootGuard(Product.CURRENT.offlineTool(), installation.home(), invocation);
        plugins.ifPresent(directory -> OfflineErrors.runCheck(() -> guard.checkPlugins(directory)));
    }

    /** Exits if root would open another user's member, or run another user's plugins. */
    static void checkOwner(MemberLayout member, Invocation invocation, Installation installation) {
        var guard = new RootGuard(Product.CURRENT.offlineTool(), installation.home(), invocation);
        OfflineErrors.runCheck(() -> guard.checkMember(member));
        checkPlugins(invocation, installation);
    }

    static Optional<Path> pluginsDirectory(FlagValues flags, Installation installation) {
        return flags.isSet(PLUGINS_DIR.name())
                ? Optional.of(
                        Path.of(Latin1Strings.decodeUtf8(flags.getString(PLUGINS_DIR.name()))))
                : installation.pluginsDirectory();
    }

    private static List<String> settingsFromFlags(FlagValues flags) {
        return flags.getList(SETTING.name()).stream().map(Latin1Strings::decodeUtf8).toList();
    }

    /** Groups {@code PLUGIN.NAME=VALUE} entries by plugin. The last value of a setting wins. */
    private static Map<String, Map<String, String>> groupByPlugin(List<String> entries) {
        return groupByPlugin(
                entries,
                entry ->
                        "--storage-setting must look like PLUGIN.NAME=VALUE, got \""
                                + entry
                                + "\"");
    }

    /** Like {@link #groupByPlugin(List)}, with the error message for a malformed entry. */
    static Map<String, Map<String, String>> groupByPlugin(
            List<String> entries, UnaryOperator<String> error) {
        Map<String, Map<String, String>> settings = new HashMap<>();
        for (String entry : entries) {
            int equalsIndex = entry.indexOf('=');
            int dotIndex = entry.indexOf('.');
            if (equalsIndex < 0 || dotIndex < 1 || dotIndex > equalsIndex) {
                throw ExitException.badArguments(error.apply(entry));
            }
            settings.computeIfAbsent(entry.substring(0, dotIndex), plugin -> new HashMap<>())
                    .put(
                            entry.substring(dotIndex + 1, equalsIndex),
                            entry.substring(equalsIndex + 1));
        }
        return settings;
    }
}
