package io.quorate.engine.server.config;

import static io.quorate.engine.settings.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_CACERT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_CERT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_DIAL_TIMEOUT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_ENDPOINTS;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_INSECURE_SKIP_TLS_VERIFY;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_INSECURE_TRANSPORT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_KEEPALIVE_TIME;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_KEEPALIVE_TIMEOUT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_KEY;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_PASSWORD;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_REQUEST_TIMEOUT;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_SRV;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_SRV_NAME;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_TOKEN;
import static io.quorate.engine.settings.ClusteringSettings.DISCOVERY_USER;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.quorate.engine.settings.ClusteringSettings.INITIAL_CLUSTER;
import static io.quorate.engine.settings.LegacySettings.DISCOVERY;
import static io.quorate.engine.settings.LegacySettings.DISCOVERY_PROXY;
import static io.quorate.engine.settings.MemberSettings.LISTEN_CLIENT_URLS;
import static io.quorate.engine.settings.MemberSettings.NAME;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.DISCOVERY_SETTING;
import static io.quorate.engine.settings.SecuritySettings.KEY_PASSPHRASE_FILE;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.Setting;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The discovery plugin that resolves the initial cluster membership: either the one named by {@code
 * --discovery-plugin} or the one implied by etcd's discovery flags.
 *
 * @param plugin the name of the plugin
 * @param settings etcd's discovery flags, translated to the plugin's setting names, and the values
 *     of {@code --discovery-setting}
 */
public record DiscoverySelection(String plugin, Map<String, String> settings) {
    /** The discovery plugin for a static member list. */
    public static final String STATIC = "static";

    /**
     * etcd's bootstrap methods, each with the flag that selects it, the plugin that implements it,
     * and the flags that become settings of that plugin.
     */
    private enum DiscoveryMethod {
        STATIC_LIST(INITIAL_CLUSTER, STATIC),
        DNS_SRV(DISCOVERY_SRV, "dns", DISCOVERY_SRV, DISCOVERY_SRV_NAME),
        URL(DISCOVERY, "url", DISCOVERY, DISCOVERY_PROXY),
        TOKEN(
                DISCOVERY_ENDPOINTS,
                "token",
                DISCOVERY_TOKEN,
                DISCOVERY_ENDPOINTS,
                DISCOVERY_DIAL_TIMEOUT,
                DISCOVERY_REQUEST_TIMEOUT,
                DISCOVERY_KEEPALIVE_TIME,
                DISCOVERY_KEEPALIVE_TIMEOUT,
                DISCOVERY_INSECURE_TRANSPORT,
                DISCOVERY_INSECURE_SKIP_TLS_VERIFY,
                DISCOVERY_CERT,
                DISCOVERY_KEY,
                KEY_PASSPHRASE_FILE,
                DISCOVERY_CACERT,
                DISCOVERY_USER,
                DISCOVERY_PASSWORD);

        private final Setting<?> selectingFlag;
        private final String plugin;
        private final List<Setting<?>> settingFlags;

        DiscoveryMethod(Setting<?> selectingFlag, String plugin, Setting<?>... settingFlags) {
            this.selectingFlag = selectingFlag;
            this.plugin = plugin;
            this.settingFlags = List.of(settingFlags);
        }

        private Map<String, String> collectSettings(Configuration values) {
            Map<String, String> result = new HashMap<>();
            for (Setting<?> flag : settingFlags) {
                if (values.isSet(flag)) {
                    result.put(settingName(flag.name()), settingValue(values, flag));
                }
            }
            return result;
        }

        private static String settingName(String flagName) {
            return flagName.equals("discovery") ? "url" : flagName.replaceFirst("^discovery-", "");
        }

        /**
         * Returns a flag value in normalized form, because plugins accept fewer spellings than Go
         * does.
         */
        private static String settingValue(Configuration values, Setting<?> flag) {
            return switch (values.get(flag)) {
                case Boolean enabled -> enabled.toString();
                case Duration duration -> duration.toNanos() + "ns";
                default -> values.text(flag);
            };
        }

        private boolean isRequested(Configuration values) {
            return values.hasValue(selectingFlag);
        }
    }

    /** Returns the flag of etcd's that has the same meaning as a setting of a built-in plugin. */
    public static Optional<Setting<?>> flagOf(String plugin, String key) {
        return Arrays.stream(DiscoveryMethod.values())
                .filter(method -> method.plugin.equals(plugin))
                .flatMap(method -> method.settingFlags.stream())
                .filter(flag -> DiscoveryMethod.settingName(flag.name()).equals(key))
                .findAny();
    }

    /** Returns the flags that each select a way to find the initial members. */
    public static List<Setting<?>> selectingFlags() {
        List<Setting<?>> flags = new ArrayList<>(List.of(DISCOVERY_PLUGIN));
        for (DiscoveryMethod method : DiscoveryMethod.values()) flags.add(method.selectingFlag);
        return List.copyOf(flags);
    }

    /**
     * Rejects conflicting discovery flags with etcd's error messages.
     *
     * @throws ConfigException if several methods are selected, or if the flags of one are
     *     incomplete
     */
    public static void validateFlags(Configuration values) {
        List<DiscoveryMethod> methods = requestedMethods(values);
        if (methods.size() > 1) {
            throw new ConfigException(
                    "multiple discovery or bootstrap flags are set. Choose one of"
                            + " \"initial-cluster\", "
                            + (methods.contains(DiscoveryMethod.URL) ? "\"discovery\", " : "")
                            + "\"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (methods.contains(DiscoveryMethod.TOKEN) == values.get(DISCOVERY_TOKEN).isEmpty()) {
            throw new ConfigException(
                    "both --discovery-token and --discovery-endpoints must be set");
        }
    }

    /**
     * Requires advertised client URLs if the listen URLs are set, as etcd does. Only automatic
     * membership derives them.
     *
     * @throws ConfigException if they are missing
     */
    public static void requireAdvertisedClientUrls(Configuration values) {
        if (values.isSet(LISTEN_CLIENT_URLS) && !values.isSet(ADVERTISE_CLIENT_URLS)) {
            throw new ConfigException(
                    "--advertise-client-urls is required when --listen-client-urls is set"
                            + " explicitly");
        }
    }

    /**
     * Returns the flags of all methods other than the selected one, or an empty list if none is
     * selected.
     */
    public static List<Setting<?>> conflictingFlags(Configuration values) {
        String plugin = values.get(DISCOVERY_PLUGIN);
        if (plugin.isEmpty() && requestedMethods(values).isEmpty()) return List.of();
        List<Setting<?>> flags = new ArrayList<>(List.of(DISCOVERY_PLUGIN));
        for (DiscoveryMethod method : DiscoveryMethod.values()) {
            if (method.isRequested(values) || method.plugin.equals(plugin)) continue;
            flags.add(method.selectingFlag);
            flags.addAll(method.settingFlags);
        }
        // The other TLS keys use it too.
        flags.remove(KEY_PASSPHRASE_FILE);
        return flags;
    }

    private static List<DiscoveryMethod> requestedMethods(Configuration values) {
        return Arrays.stream(DiscoveryMethod.values())
                .filter(method -> method.isRequested(values))
                .toList();
    }

    /**
     * Selects the plugin and collects its settings.
     *
     * @throws ConfigException if {@code --discovery-plugin} conflicts with another discovery flag
     */
    public static DiscoverySelection of(Configuration values) {
        String plugin = values.get(DISCOVERY_PLUGIN);
        Map<String, String> settings = new HashMap<>();
        for (DiscoveryMethod method : requestedMethods(values)) {
            if (plugin.isEmpty()) plugin = method.plugin;
            if (!plugin.equals(method.plugin)) {
                throw new ConfigException(
                        "%s and %s=%s select different discovery methods; choose one"
                                .formatted(method.selectingFlag, DISCOVERY_PLUGIN, plugin));
            }
            settings.putAll(method.collectSettings(values));
        }
        if (plugin.isEmpty()) plugin = STATIC;
        if (plugin.equals(STATIC)) settings.put(INITIAL_CLUSTER.name(), staticMembers(values));
        values.get(DISCOVERY_SETTING).requireOnly(List.of(plugin), "discovery", DISCOVERY_PLUGIN);
        settings.putAll(values.get(DISCOVERY_SETTING).of(plugin));
        return new DiscoverySelection(plugin, Map.copyOf(settings));
    }

    /** A member with a name but no {@code --initial-cluster} forms a single-member cluster. */
    private static String staticMembers(Configuration values) {
        String name = values.get(NAME);
        String members = values.get(INITIAL_CLUSTER);
        if (NAME.isDefault(name) || !INITIAL_CLUSTER.isDefault(members)) return members;
        String memberName = name.isEmpty() ? NAME.defaultValue() : name;
        return values.get(INITIAL_ADVERTISE_PEER_URLS).stream()
                .map(url -> memberName + "=" + url)
                .collect(Collectors.joining(","));
    }

    /** Returns the static member list, or an empty string for other discovery plugins. */
    public String initialCluster() {
        return plugin.equals(STATIC) ? settings.getOrDefault(INITIAL_CLUSTER.name(), "") : "";
    }

    /** Omits the setting values, which may contain passwords. */
    @Override
    public String toString() {
        return "DiscoverySelection[plugin=%s, settings=%s]".formatted(plugin, settings.keySet());
    }
}
