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
 * Lays the defaults of a distribution under what the user has set. A default gives way to the same
 * flag, and also to a choice that it would contradict: of another plugin than its setting is about,
 * or of another way to find the cluster.
 */
public final class DistributionDefaults {
    private static final Set<String> FLAGS_WITHOUT_DEFAULT = Set.of("config-file", "version");

    private DistributionDefaults() {}

    /**
     * The distribution in a folder.
     *
     * @throws ConfigException when one of its defaults would be refused on a command line
     */
    public static DistributionConfig read(Optional<Path> home) {
        try {
            DistributionConfig distribution = DistributionConfig.load(home);
            for (Default entry : distribution.defaults()) {
                boolean help =
                        CommandLine.parse(List.of("--" + entry.flag() + "=" + entry.value()))
                                .help();
                if (help || FLAGS_WITHOUT_DEFAULT.contains(entry.flag())) {
                    throw new ConfigException(
                            "--" + entry.flag() + " can have no default; remove it");
                }
            }
            return distribution;
        } catch (UsageException e) {
            throw new ConfigException(
                    "a default in " + DistributionConfig.FILE + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    /** Sets what flags, variables or the file have left open, and logs it. */
    public static void apply(DistributionConfig distribution, ParsedFlags values, Log log) {
        if (distribution.defaults().isEmpty()) return;
        Set<String> overridden = new HashSet<>(values.names());
        overridden.addAll(values.defaultOverrides().keySet());
        overridden.addAll(DiscoverySelection.conflictingFlags(values));
        for (Default entry : distribution.defaults()) {
            if (!isSetting(entry) && !overridden.contains(entry.flag())) set(entry, values, log);
        }
        // Only now is it known which plugins are used.
        for (Default entry : distribution.defaults()) {
            if (isSetting(entry) && isApplicable(entry, values)) set(entry, values, log);
        }
    }

    private static boolean isSetting(Default entry) {
        return ServerFlags.get(entry.flag()).type() == ServerFlag.Type.SETTINGS
                && !entry.value().isEmpty();
    }

    private static boolean isApplicable(Default setting, ParsedFlags values) {
        String text = setting.value();
        String plugin = text.substring(0, text.indexOf('.'));
        String key = text.substring(plugin.length() + 1, text.indexOf('='));
        Map<String, String> explicit =
                values.settings(setting.flag()).getOrDefault(plugin, Map.of());
        return isUsed(plugin, setting.flag(), values) && !explicit.containsKey(key);
    }

    private static boolean isUsed(String plugin, String flag, ParsedFlags values) {
        return switch (flag) {
            case "storage-setting" ->
                    plugin.equals(values.string("storage-log"))
                            || plugin.equals(values.string("storage-state"));
            case "transport-setting" -> plugin.equals(values.string("transport"));
            case "audit-setting" -> plugin.equals(values.string("audit-plugin"));
            case "discovery-setting" -> plugin.equals(DiscoverySelection.of(values, "").plugin());
            default -> true;
        };
    }

    private static void set(Default entry, ParsedFlags values, Log log) {
        ServerFlag flag = ServerFlags.get(entry.flag());
        values.set(flag, entry.value());
        log.info(
                "used a default of the distribution",
                "flag-name",
                flag.name(),
                "value",
                flag.redact(entry.value()));
    }
}
