package io.quorate.packager;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.system.DistributionConfig.Default;

import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks that a distribution can run the plugins that it selects by default. */
final class DefaultPlugins {
    /** For each flag that selects plugins, a pattern for their kind in {@code etcd plugins}. */
    private static final Map<String, String> KINDS_BY_FLAG =
            Map.of(
                    "storage-log", "storage \\(.*log.*\\)",
                    "storage-state", "storage \\(.*state.*\\)",
                    "storage-decorator", "storage decorator",
                    "transport", "transport",
                    "authentication-plugin", "authentication",
                    "discovery-plugin", "discovery",
                    "service-plugin", "service",
                    "audit-plugin", "audit",
                    "admission-plugin", "admission");

    /** Matches such a flag, with its default, in the output of {@code etcd --help}. */
    private static final Pattern PLUGIN_FLAG =
            Pattern.compile("--(" + String.join("|", KINDS_BY_FLAG.keySet()) + ") '([^ ']+)'");

    private DefaultPlugins() {}

    /**
     * Checks the defaults.
     *
     * @param help the output of {@code etcd --help}
     * @param pluginTable the output of {@code etcd plugins}
     * @throws PackagingException if a plugin is missing, is of another kind, or lacks its host
     */
    static void check(String help, String pluginTable, boolean hasServiceHost) {
        Matcher matcher = PLUGIN_FLAG.matcher(help);
        while (matcher.find()) {
            String flag = matcher.group(1);
            String value = matcher.group(2);
            for (String plugin : value.split(",")) {
                requireInstalled(
                        plugin,
                        requireNonNull(KINDS_BY_FLAG.get(flag)),
                        pluginTable,
                        "the default of --%s is \"%s\"".formatted(flag, value));
            }
            if (flag.equals("service-plugin") && !hasServiceHost) {
                throw new PackagingException(
                        "the default of --service-plugin is \"%s\", but the module engine/service-host is excluded; keep the module or remove the default"
                                .formatted(value));
            }
        }
    }

    /**
     * Checks the plugins that default settings name. The server ignores those of a plugin that is
     * not selected, so it cannot report a misspelled name.
     *
     * @param defaults the defaults, which the server has found well-formed
     * @param pluginTable the output of {@code etcd plugins}
     * @throws PackagingException if a plugin is missing or is of another kind
     */
    static void checkSettings(List<Default> defaults, String pluginTable) {
        for (Default entry : defaults) {
            if (!entry.flag().endsWith("-setting") || entry.value().isEmpty()) continue;
            String plugin = entry.value().substring(0, entry.value().indexOf('.'));
            requireInstalled(
                    plugin,
                    entry.flag().replace("-setting", ".*"),
                    pluginTable,
                    "a default of --%s names the plugin \"%s\"".formatted(entry.flag(), plugin));
        }
    }

    private static void requireInstalled(
            String plugin, String kindPattern, String pluginTable, String reason) {
        List<String> installed =
                pluginTable
                        .lines()
                        .map(line -> line.split(" {2,}", -1))
                        .filter(row -> row.length > 1 && row[1].matches(kindPattern))
                        .map(row -> row[0])
                        .toList();
        if (installed.contains(plugin)) return;
        throw new PackagingException(
                "%s, but the installed plugins of that kind are: %s; add the plugin or change the default"
                        .formatted(
                                reason,
                                installed.isEmpty() ? "none" : String.join(", ", installed)));
    }
}
