package io.quorate.launcher;

import io.quorate.api.listener.ConfigException;
import io.quorate.engine.server.ServerConfig.Bootstrap;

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
record DiscoveryChoice(String plugin, Map<String, String> settings) {
    private static final String NAMED = "discovery-plugin";
    private static final String SETTING = "discovery-setting";

    /**
     * etcd's ways to a cluster: the flag that asks for one, the plugin that goes it, and the flags
     * that are settings of the plugin.
     */
    private enum Way {
        LISTED("initial-cluster", Bootstrap.STATIC),
        RECORDS("discovery-srv", "dns", "discovery-srv", "discovery-srv-name"),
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

        Way(String flag, String plugin, String... settings) {
            this.flag = flag;
            this.plugin = plugin;
            this.settings = List.of(settings);
        }

        private Map<String, String> settings(Values values) {
            Map<String, String> given = new HashMap<>();
            for (String name : settings) {
                if (values.isSet(name)) given.put(setting(name), text(values, name));
            }
            return given;
        }

        private static String setting(String name) {
            return name.equals("discovery") ? "url" : name.substring("discovery-".length());
        }

        /** A value as plugins read it, who know less forms than Go. */
        private static String text(Values values, String name) {
            return switch (Flags.get(name).type()) {
                case BOOL -> String.valueOf(values.bool(name));
                case DURATION -> values.duration(name).toNanos() + "ns";
                default -> values.text(name);
            };
        }

        private boolean isAsked(Values values) {
            return values.isSet(flag) && !values.text(flag).isEmpty();
        }
    }

    /**
     * Refuses flags that do not go together, in etcd's words.
     *
     * @throws ConfigException when they ask for several ways, or for half of one
     */
    static void check(Values values) {
        List<Way> asked = asked(values);
        if (asked.size() > 1) {
            throw new ConfigException(
                    "multiple discovery or bootstrap flags are set. Choose one of"
                            + " \"initial-cluster\", "
                            + (asked.contains(Way.URL) ? "\"discovery\", " : "")
                            + "\"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (asked.contains(Way.TOKEN) == values.text("discovery-token").isEmpty()) {
            throw new ConfigException(
                    "both --discovery-token and --discovery-endpoints must be set");
        }
    }

    /** The flags of all ways but the one that the values ask for; none when they ask for none. */
    static List<String> ruledOut(Values values) {
        String plugin = values.text(NAMED);
        if (plugin.isEmpty() && asked(values).isEmpty()) return List.of();
        List<String> flags = new ArrayList<>(List.of(NAMED));
        for (Way way : Way.values()) {
            if (way.isAsked(values) || way.plugin.equals(plugin)) continue;
            flags.add(way.flag);
            flags.addAll(way.settings);
        }
        return flags;
    }

    private static List<Way> asked(Values values) {
        return Arrays.stream(Way.values()).filter(way -> way.isAsked(values)).toList();
    }

    /**
     * @param listed the members that {@code --initial-cluster} lists, or this one alone
     * @throws ConfigException when the named plugin is not that of the other flags
     */
    static DiscoveryChoice of(Values values, String listed) {
        String plugin = values.text(NAMED);
        Map<String, String> settings = new HashMap<>();
        for (Way way : asked(values)) {
            if (plugin.isEmpty()) plugin = way.plugin;
            if (!plugin.equals(way.plugin)) {
                throw new ConfigException(
                        "--%s and --%s=%s are two ways to find the members of a new cluster; choose one"
                                .formatted(way.flag, NAMED, plugin));
            }
            settings.putAll(way.settings(values));
        }
        if (plugin.isEmpty()) plugin = Bootstrap.STATIC;
        if (plugin.equals(Bootstrap.STATIC)) settings.put(Way.LISTED.flag, listed);
        settings.putAll(values.settingsOf(plugin, SETTING, "discovery", NAMED));
        return new DiscoveryChoice(plugin, settings);
    }
}
