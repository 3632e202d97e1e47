package io.quorate.etcd.config;

import io.quorate.api.http.server.ConfigException;
import io.quorate.cli.flag.UsageException;
import io.quorate.cli.system.DistributionConfig;
import io.quorate.cli.system.DistributionConfig.Default;
import io.quorate.etcd.flags.CommandLine;
import io.quorate.etcd.flags.ParsedFlags;
import io.quorate.etcd.flags.ServerFlag;
import io.quorate.etcd.flags.ServerFlags;
import io.quorate.etcd.logging.Log;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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
    private static final String EXTENSION_URLS_FLAG = "listen-extension-urls";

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
    public static void apply(DistributionConfig distribution, ParsedFlags values, Log log) {
        if (distribution.defaults().isEmpty()) return;
        Set<String> overriddenFlags = new HashSet<>(values.explicitFlagNames());
        overriddenFlags.addAll(values.defaultOverrides().keySet());
        overriddenFlags.addAll(DiscoverySelection.conflictingFlags(values));
        if (!hasServicePlugin(distribution, values)) overriddenFlags.add(EXTENSION_URLS_FLAG);
        for (Default entry : distribution.defaults()) {
            if (!isPluginSetting(entry) && !overriddenFlags.contains(entry.flag())) {
                applyDefault(entry, values, log);
            }
        }
        // Plugin settings come last, once it is known which plugins are in use.
        for (Default entry : distribution.defaults()) {
            if (isPluginSetting(entry) && isApplicable(entry, values)) {
                applyDefault(entry, values, log);
            }
        }
    }

    private static boolean hasServicePlugin(DistributionConfig distribution, ParsedFlags values) {
        return values.isSet("service-plugin")
                ? !values.list("service-plugin").isEmpty()
                : !distribution.value("service-plugin").orElse("").isEmpty();
    }

    private static boolean isPluginSetting(Default entry) {
        return ServerFlags.get(entry.flag()).type() == ServerFlag.Type.SETTINGS
                && !entry.value().isEmpty();
    }

    private static boolean isApplicable(Default setting, ParsedFlags values) {
        String text = setting.value();
        String plugin = text.substring(0, text.indexOf('.'));
        String key = text.substring(plugin.length() + 1, text.indexOf('='));
        Map<String, String> explicitSettings =
                values.settings(setting.flag()).getOrDefault(plugin, Map.of());
        return isPluginSelected(plugin, setting.flag(), values)
                && !explicitSettings.containsKey(key);
    }

    private static boolean isPluginSelected(String plugin, String flag, ParsedFlags values) {
        return switch (flag) {
            case "storage-setting" ->
                    plugin.equals(values.string("storage-log"))
                            || plugin.equals(values.string("storage-state"))
                            || plugin.equals(values.string("storage-decorator"));
            case "authentication-setting" -> values.list("authentication-plugin").contains(plugin);
            case "transport-setting" -> plugin.equals(values.string("transport"));
            case "audit-setting" -> plugin.equals(values.string("audit-plugin"));
            case "service-setting" -> values.list("service-plugin").contains(plugin);
            case "admission-setting" -> values.list("admission-plugin").contains(plugin);
            case "backup-setting" -> values.string("backup-url").startsWith(plugin + ":");
            case "discovery-setting" -> plugin.equals(DiscoverySelection.of(values, "").plugin());
            default -> true;
        };
    }

    private static void applyDefault(Default entry, ParsedFlags values, Log log) {
        ServerFlag flag = ServerFlags.get(entry.flag());
        values.set(flag, entry.value());
        log.info(
                "using distribution default",
                "flag-name",
                flag.name(),
                "value",
                flag.redact(entry.value()));
    }
}
