package io.quorate.etcd.config;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig.Bootstrap;
import io.quorate.etcd.flags.ParsedFlags;
import io.quorate.etcd.flags.ServerFlags;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Which plugin finds the members of a new cluster: the one that is named, or that of etcd's own
 * flags for discovery.
 *
 * @param plugin its name
 * @param settings those of etcd's flags under the plugin's names, and those of {@code
 *     --discovery-setting}
 */
record DiscoverySelection(String plugin, Map<String, String> settings) {
    private static final String PLUGIN_FLAG = "discovery-plugin";
    private static final String SETTING_FLAG = "discovery-setting";

    /**
     * etcd's ways to a cluster: the flag that asks for one, the plugin that goes it, and the flags
     * that are settings of the plugin.
     */
    private enum DiscoveryMethod {
        STATIC_LIST("initial-cluster", Bootstrap.STATIC),
        DNS_SRV("discovery-srv", "dns", "discovery-srv", "discovery-srv-name"),
        URL("discovery", "url", "discovery", "discovery-proxy"),
        TOKEN(
                "discovery-endpoints",
                "token",
                "discovery-token",
                "discovery-endpoints",
                "discovery-dial-timeout",
                "discovery-request-timeout",
                "discovery-keepalive-time",
                "discovery-keepalive-timeout",
                "discovery-insecure-transport",
                "discovery-insecure-skip-tls-verify",
                "discovery-cert",
                "discovery-key",
                "discovery-cacert",
                "discovery-user",
                "discovery-password");

        private final String flag;
        private final String plugin;
        private final List<String> settings;

        DiscoveryMethod(String flag, String plugin, String... settings) {
            this.flag = flag;
            this.plugin = plugin;
            this.settings = List.of(settings);
        }

        private Map<String, String> settings(ParsedFlags values) {
            Map<String, String> result = new HashMap<>();
            for (String name : settings) {
                if (values.isSet(name)) result.put(settingName(name), settingValue(values, name));
            }
            return result;
        }

        private static String settingName(String name) {
            return name.equals("discovery") ? "url" : name.substring("discovery-".length());
        }

        /** A value as plugins read it, who know less forms than Go. */
        private static String settingValue(ParsedFlags values, String name) {
            return switch (ServerFlags.get(name).type()) {
                case BOOL -> String.valueOf(values.bool(name));
                case DURATION -> values.duration(name).toNanos() + "ns";
                default -> values.string(name);
            };
        }

        private boolean isRequested(ParsedFlags values) {
            return values.isSet(flag) && !values.string(flag).isEmpty();
        }
    }

    /**
     * Refuses flags that do not go together, in etcd's words.
     *
     * @throws ConfigException when they ask for several ways, or for half of one
     */
    static void check(ParsedFlags values) {
        List<DiscoveryMethod> requested = requestedMethods(values);
        if (requested.size() > 1) {
            throw new ConfigException(
                    "multiple discovery or bootstrap flags are set. Choose one of"
                            + " \"initial-cluster\", "
                            + (requested.contains(DiscoveryMethod.URL) ? "\"discovery\", " : "")
                            + "\"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (requested.contains(DiscoveryMethod.TOKEN)
                == values.string("discovery-token").isEmpty()) {
            throw new ConfigException(
                    "both --discovery-token and --discovery-endpoints must be set");
        }
    }

    /** The flags of all ways but the one that the values ask for; none when they ask for none. */
    static List<String> conflictingFlags(ParsedFlags values) {
        String plugin = values.string(PLUGIN_FLAG);
        if (plugin.isEmpty() && requestedMethods(values).isEmpty()) return List.of();
        List<String> flags = new ArrayList<>(List.of(PLUGIN_FLAG));
        for (DiscoveryMethod method : DiscoveryMethod.values()) {
            if (method.isRequested(values) || method.plugin.equals(plugin)) continue;
            flags.add(method.flag);
            flags.addAll(method.settings);
        }
        return flags;
    }

    private static List<DiscoveryMethod> requestedMethods(ParsedFlags values) {
        return Arrays.stream(DiscoveryMethod.values())
                .filter(method -> method.isRequested(values))
                .toList();
    }

    /**
     * @param initialCluster the members that {@code --initial-cluster} lists, or this one alone
     * @throws ConfigException when the named plugin is not that of the other flags
     */
    static DiscoverySelection of(ParsedFlags values, String initialCluster) {
        String plugin = values.string(PLUGIN_FLAG);
        Map<String, String> settings = new HashMap<>();
        for (DiscoveryMethod method : requestedMethods(values)) {
            if (plugin.isEmpty()) plugin = method.plugin;
            if (!plugin.equals(method.plugin)) {
                throw new ConfigException(
                        "--%s and --%s=%s are two ways to find the members of a new cluster; choose one"
                                .formatted(method.flag, PLUGIN_FLAG, plugin));
            }
            settings.putAll(method.settings(values));
        }
        if (plugin.isEmpty()) plugin = Bootstrap.STATIC;
        if (plugin.equals(Bootstrap.STATIC)) {
            settings.put(DiscoveryMethod.STATIC_LIST.flag, initialCluster);
        }
        settings.putAll(values.pluginSettings(plugin, SETTING_FLAG, "discovery", PLUGIN_FLAG));
        return new DiscoverySelection(plugin, settings);
    }
}
