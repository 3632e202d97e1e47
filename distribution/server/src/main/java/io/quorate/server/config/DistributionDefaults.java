package io.quorate.server.config;

import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.SERVICE_PLUGIN;

import io.quorate.api.common.ConfigException;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.cli.system.DistributionConfig.Default;
import io.quorate.engine.server.config.DiscoverySelection;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.PluginOptions;
import io.quorate.engine.settings.Setting;
import io.quorate.engine.settings.SettingCatalog;
import io.quorate.engine.settings.SettingType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Applies the flag defaults of a custom distribution, with lower precedence than the user's
 * configuration.
 *
 * <p>A default is skipped if the user sets the same flag or makes a conflicting choice: a plugin
 * other than the one that the setting belongs to, no service plugin for the extension listener, or
 * another discovery method.
 */
public final class DistributionDefaults {
    private static final Set<String> FLAGS_THAT_CANNOT_HAVE_DEFAULT =
            Set.of("config-file", "version");

    private DistributionDefaults() {}

    /**
     * Reads and validates the distribution configuration of an installation directory.
     *
     * @throws ConfigException if a default would be rejected on the command line
     */
    public static DistributionConfig read(Optional<Path> home) {
        try {
            DistributionConfig distribution = DistributionConfig.load(home);
            for (Default entry : distribution.defaults()) {
                boolean helpRequested =
                        CommandLine.parse(List.of("--" + entry.flag() + "=" + entry.value()))
                                .helpRequested();
                if (helpRequested || FLAGS_THAT_CANNOT_HAVE_DEFAULT.contains(entry.flag())) {
                    throw new ConfigException(
                            "--" + entry.flag() + " cannot have a default; remove it");
                }
            }
            return distribution;
        } catch (UsageException e) {
            throw new ConfigException(
                    "invalid default in " + DistributionConfig.FILE + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Applies and logs the defaults that are not overridden by a flag, an environment variable or
     * the configuration file.
     */
    public static Configuration apply(
            DistributionConfig distribution, Configuration values, ConfigLog log) {
        if (distribution.defaults().isEmpty()) return values;
        Set<Setting<?>> overriddenFlags = new HashSet<>(values.explicitSettings());
        overriddenFlags.addAll(values.defaultOverrides().keySet());
        overriddenFlags.addAll(DiscoverySelection.conflictingFlags(values));
        if (!hasServicePlugin(distribution, values)) overriddenFlags.add(LISTEN_EXTENSION_URLS);
        for (Default entry : distribution.defaults()) {
            if (!isPluginSetting(entry)
                    && !overriddenFlags.contains(SettingCatalog.get(entry.flag()))) {
                values = applyDefault(entry, values, log);
            }
        }
        // Plugin settings come last, once it is known which plugins are in use.
        for (Default entry : distribution.defaults()) {
            if (isPluginSetting(entry) && isApplicable(entry, values)) {
                values = applyDefault(entry, values, log);
            }
        }
        return values;
    }

    private static boolean hasServicePlugin(DistributionConfig distribution, Configuration values) {
        return values.isSet(SERVICE_PLUGIN)
                ? !values.get(SERVICE_PLUGIN).isEmpty()
                : !distribution.value("service-plugin").orElse("").isEmpty();
    }

    private static boolean isPluginSetting(Default entry) {
        return SettingCatalog.get(entry.flag()).type() == SettingType.SETTINGS
                && !entry.value().isEmpty();
    }

    private static boolean isApplicable(Default setting, Configuration values) {
        String text = setting.value();
        String plugin = text.substring(0, text.indexOf('.'));
        String key = text.substring(plugin.length() + 1, text.indexOf('='));
        return SelectedPlugins.contains(plugin, setting.flag(), values)
                && values.get(SettingCatalog.get(setting.flag())) instanceof PluginOptions explicit
                && !explicit.of(plugin).containsKey(key);
    }

    private static Configuration applyDefault(Default entry, Configuration values, ConfigLog log) {
        Setting<?> flag = SettingCatalog.get(entry.flag());

        log.info(
                "using distribution default",
                "flag-name",
                flag.name(),
                "value",
                flag.redact(entry.value()));
        return values.with(flag, entry.value());
    }
}
