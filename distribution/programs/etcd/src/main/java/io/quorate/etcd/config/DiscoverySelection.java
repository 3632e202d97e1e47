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
 * The discovery plugin that resolves the initial cluster membership: either the one named by {@code
 * --discovery-plugin} or the one implied by etcd's discovery flags.
 *
 * @param plugin the name of the plugin
 * @param settings etcd's discovery flags, translated to the plugin's setting names, and the values
 *     of {@code --discovery-setting}
 */
record DiscoverySelection(String plugin, Map<String, String> settings) {
    private static final String PLUGIN_FLAG = "discovery-plugin";
    private static final String SETTING_FLAG = "discovery-setting";

    /**
     * etcd's bootstrap methods, each with the flag that selects it, the plugin that implements it,
     * and the flags that become settings of that plugin.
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

        private final String selectingFlag;
        private final String plugin;
        private final List<String> settingFlags;

        DiscoveryMethod(String selectingFlag, String plugin, String... settingFlags) {
            this.selectingFlag = selectingFlag;
            this.plugin = plugin;
            this.settingFlags = List.of(settingFlags);
        }

        private Map<String, String> collectSettings(ParsedFlags values) {
            Map<String, String> result = new HashMap<>();
            for (String name : settingFlags) {
                if (values.isSet(name)) result.put(settingName(name), settingValue(values, name));
            }
            return result;
        }

        private static String settingName(String flagName) {
            return flagName.equals("discovery") ? "url" : flagName.substring("discovery-".length());
        }

        /**
         * Returns a flag value in normalized form, because plugins accept fewer spellings than Go
         * does.
         */
        private static String settingValue(ParsedFlags values, String flagName) {
            return switch (ServerFlags.get(flagName).type()) {
                case BOOL -> String.valueOf(values.bool(flagName));
                case DURATION -> values.duration(flagName).toNanos() + "ns";
                default -> values.string(flagName);
            };
        }

        private boolean isRequested(ParsedFlags values) {
            return values.isSet(selectingFlag) && !values.string(selectingFlag).isEmpty();
        }
    }

    /**
     * Rejects conflicting discovery flags with etcd's error messages.
     *
     * @throws ConfigException if several methods are selected, or if the flags of one are
     *     incomplete
     */
    static void validateFlags(ParsedFlags values) {
        List<DiscoveryMethod> methods = requestedMethods(values);
        if (methods.size() > 1) {
            throw new ConfigException(
                    "multiple discovery or bootstrap flags are set. Choose one of"
                            + " \"initial-cluster\", "
                            + (methods.contains(DiscoveryMethod.URL) ? "\"discovery\", " : "")
                            + "\"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (methods.contains(DiscoveryMethod.TOKEN) == values.string("discovery-token").isEmpty()) {
            throw new ConfigException(
                    "both --discovery-token and --discovery-endpoints must be set");
        }
    }

    /**
     * Returns the flags of all methods other than the selected one, or an empty list if none is
     * selected.
     */
    static List<String> conflictingFlags(ParsedFlags values) {
        String plugin = values.string(PLUGIN_FLAG);
        if (plugin.isEmpty() && requestedMethods(values).isEmpty()) return List.of();
        List<String> flags = new ArrayList<>(List.of(PLUGIN_FLAG));
        for (DiscoveryMethod method : DiscoveryMethod.values()) {
            if (method.isRequested(values) || method.plugin.equals(plugin)) continue;
            flags.add(method.selectingFlag);
            flags.addAll(method.settingFlags);
        }
        return flags;
    }

    private static List<DiscoveryMethod> requestedMethods(ParsedFlags values) {
        return Arrays.stream(DiscoveryMethod.values())
                .filter(method -> method.isRequested(values))
                .toList();
    }

    /**
     * Selects the plugin and collects its settings.
     *
     * @param initialCluster the value of {@code --initial-cluster}, or only this member if that is
     *     not set
     * @throws ConfigException if {@code --discovery-plugin} conflicts with another discovery flag
     */
    static DiscoverySelection of(ParsedFlags values, String initialCluster) {
        String plugin = values.string(PLUGIN_FLAG);
        Map<String, String> settings = new HashMap<>();
        for (DiscoveryMethod method : requestedMethods(values)) {
            if (plugin.isEmpty()) plugin = method.plugin;
            if (!plugin.equals(method.plugin)) {
                throw new ConfigException(
                        "--%s and --%s=%s select different discovery methods; choose one"
                                .formatted(method.selectingFlag, PLUGIN_FLAG, plugin));
            }
            settings.putAll(method.collectSettings(values));
        }
        if (plugin.isEmpty()) plugin = Bootstrap.STATIC;
        if (plugin.equals(Bootstrap.STATIC)) {
            settings.put(DiscoveryMethod.STATIC_LIST.selectingFlag, initialCluster);
        }
        settings.putAll(values.pluginSettings(plugin, SETTING_FLAG, "discovery", PLUGIN_FLAG));
        return new DiscoverySelection(plugin, settings);
    }
}
