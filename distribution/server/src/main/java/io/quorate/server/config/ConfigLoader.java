package io.quorate.server.config;

import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_MODE;
import static io.quorate.engine.settings.ClusteringSettings.AUTO_COMPACTION_RETENTION;
import static io.quorate.engine.settings.MemberSettings.CONFIG_FILE;
import static io.quorate.engine.settings.MemberSettings.DATA_DIR;
import static io.quorate.engine.settings.PluginSettings.STORAGE_LOG;
import static io.quorate.engine.settings.PluginSettings.STORAGE_STATE;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.Redaction;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.server.config.CommandLine.Arguments;
import io.quorate.spi.storage.StorageProvider.Part;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Combines the sources of a member's configuration, and validates the result.
 *
 * @param home the installation directory, if there is one
 * @param embedded whether the member shares its JVM with an application
 */
public record ConfigLoader(
        Map<String, String> environment, Optional<Path> home, ConfigLog log, boolean embedded) {

    /**
     * Loads the configuration of a member in an application, which has neither environment
     * variables nor an installation.
     *
     * @throws ConfigException if it is invalid
     */
    public static ServerConfig loadEmbedded(List<String> arguments) {
        Arguments parsed = parse(Configuration.DEFAULT, arguments);
        if (parsed.helpRequested()) {
            throw new ConfigException("--help is not a setting; see docs/reference/flags.md");
        }
        PluginRegistry plugins = PluginRegistry.load(Optional.empty());
        ServerConfig config =
                new ConfigLoader(Map.of(), Optional.empty(), new ApplicationLog(), true)
                        .load(arguments, parsed.withDefaults(embeddedDefaults(plugins)));
        List<String> transientBackends =
                plugins.storagePlugins().stream()
                        .filter(plugin -> !plugin.provider().capabilities().durable())
                        .map(PluginRegistry.StoragePlugin::name)
                        .toList();
        if (config.get(DATA_DIR).isEmpty()
                && !transientBackends.containsAll(
                        List.of(config.get(STORAGE_LOG), config.get(STORAGE_STATE)))) {
            throw new ConfigException(
                    "an embedded member has no default data directory, because it would start empty in another working directory; set data-dir, for example to "
                            + config.dataDir().toAbsolutePath());
        }
        return config;
    }

    private static Arguments parse(Configuration base, List<String> arguments) {
        try {
            return CommandLine.parse(base, arguments);
        } catch (UsageException e) {
            throw new ConfigException(Redaction.maskUrlCredentials(e.getMessage()));
        }
    }

    /** An application has no operator who would compact its member. */
    private static Map<Setting<?>, String> embeddedDefaults(PluginRegistry plugins) {
        Map<Setting<?>, String> defaults = new HashMap<>(soleProviders(plugins));
        defaults.put(AUTO_COMPACTION_MODE, "bounded");
        defaults.put(AUTO_COMPACTION_RETENTION, "1h");
        return defaults;
    }

    /**
     * Makes the only durable backend and the only transport among the dependencies the defaults.
     */
    private static Map<Setting<?>, String> soleProviders(PluginRegistry plugins) {
        Map<Setting<?>, String> defaults = new HashMap<>();
        Map.of(
                        STORAGE_LOG, durableBackends(plugins, Part.LOG),
                        STORAGE_STATE, durableBackends(plugins, Part.STATE),
                        TRANSPORT,
                                plugins.list().stream()
                                        .filter(plugin -> plugin.kind().equals("transport"))
                                        .map(PluginRegistry.PluginInfo::name)
                                        .toList())
                .forEach((flag, names) -> {
                    if (names.size() == 1) defaults.put(flag, names.getFirst());
                });
        return defaults;
    }

    private static List<String> durableBackends(PluginRegistry plugins, Part part) {
        return plugins.storagePlugins().stream()
                .filter(plugin -> plugin.provider().parts().contains(part))
                .filter(plugin -> plugin.provider().capabilities().durable())
                .map(PluginRegistry.StoragePlugin::name)
                .toList();
    }

    /**
     * Loads the configuration. As in etcd, a configuration file replaces the flags and variables,
     * within the limits of {@link SettingsBesideFile}. An application's flags override the file.
     *
     * @param parsed the result of parsing the arguments
     * @throws ConfigException if it is invalid
     */
    public ServerConfig load(List<String> arguments, Arguments parsed) {
        if (parsed.positional().isPresent()) {
            throw new ConfigException(
                    "\"%s\" is not a valid flag; join a value to its flag with =, as in --pre-vote=false, or see etcd --help for the commands"
                            .formatted(parsed.positional().get()));
        }
        String file = parsed.values().get(CONFIG_FILE);
        if (file.isEmpty()) {
            file = EnvironmentVariables.read(environment, CONFIG_FILE::equals).get(CONFIG_FILE);
        }
        List<IgnoredSetting> ignored =
                new ArrayList<>(EnvironmentVariables.findIgnored(environment));
        if (file.isEmpty()) {
            return build(
                    EnvironmentVariables.apply(environment, parsed.values(), log),
                    "",
                    ignored,
                    arguments);
        }
        Configuration values =
                ConfigFile.read(Path.of(file), log, ignored::add)
                        .withDefaults(parsed.values().defaultOverrides());
        if (embedded) return build(parse(values, arguments).values(), file, ignored, arguments);
        warnAboutIgnorableSettings(parsed.values(), values);
        DistributionConfig distribution = DistributionDefaults.read(home);
        Configuration variables =
                EnvironmentVariables.read(environment, SettingsBesideFile::isRelevant);
        values =
                new SettingsBesideFile(parsed.values(), Setting::toString, distribution, log)
                        .reconcile(values, ignored::add);
        values =
                new SettingsBesideFile(
                                variables, EnvironmentVariables::variableName, distribution, log)
                        .reconcile(values, ignored::add);
        try {
            return build(values, file, ignored, arguments);
        } finally {
            log.info(
                    "loaded server configuration, other configuration command line flags and"
                            + " environment variables will be ignored if provided",
                    "path",
                    file);
        }
    }

    /** Names the flags and variables that the file drops without a value of its own. */
    private void warnAboutIgnorableSettings(Configuration flags, Configuration file) {
        List<String> names = new ArrayList<>();
        for (Setting<?> setting : SettingCatalog.ALL) {
            if (!setting.has(Setting.Trait.IGNORABLE) || file.isSet(setting)) continue;
            String variable = EnvironmentVariables.variableName(setting);
            if (flags.hasValue(setting)) names.add(setting.toString());
            if (!environment.getOrDefault(variable, "").isEmpty()) names.add(variable);
        }
        if (names.isEmpty()) return;
        log.warn(
                "ignoring settings beside the configuration file; move them into it",
                "names",
                names);
    }

    /**
     * Adds the defaults, and validates the result.
     *
     * @param file the path of the configuration file; empty if there is none
     */
    private ServerConfig build(
            Configuration explicit,
            String file,
            List<IgnoredSetting> ignored,
            List<String> arguments) {
        DistributionConfig distribution = DistributionDefaults.read(home);
        Configuration values =
                DistributionDefaults.apply(
                        distribution, RecordedPlugins.apply(distribution, explicit), log);
        Configuration effective = values.with(CONFIG_FILE, file);
        ignored.forEach(setting -> setting.check(effective));
        SelectedPlugins.rejectJoinedSettings(values);
        return new ServerConfigFactory(values, !file.isEmpty(), log)
                .build(home, CommandLine.redact(arguments, Setting::redactForHttp), embedded);
    }
}
