package io.quorate.engine.server.config;

import io.quorate.api.http.server.ConfigException;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The admission plugins of a member.
 *
 * @param plugins their names, in the order in which they are asked
 * @param settings their settings, by plugin name
 * @param timeout the time limit for one call to a plugin; positive
 */
public record Admission(
        List<String> plugins, Map<String, Map<String, String>> settings, Duration timeout) {
    /** No admission control. */
    public static final Admission NONE = new Admission(List.of(), Map.of(), Duration.ofSeconds(3));

    private static final long MAX_TIMEOUT_MILLIS = 60_000;

    public Admission {
        plugins = List.copyOf(plugins);
        settings = Map.copyOf(settings);
        for (String plugin : settings.keySet()) {
            if (plugins.contains(plugin)) continue;
            throw new ConfigException(
                    "--admission-setting refers to the plugin \"%s\", but --admission-plugin is \"%s\""
                            .formatted(plugin, String.join(",", plugins)));
        }
        if (timeout.toMillis() < 1 || timeout.toMillis() > MAX_TIMEOUT_MILLIS) {
            throw new ConfigException("--admission-timeout must be from 1ms to 1m");
        }
    }

    /** Omits the settings, which may be secret. */
    @Override
    public String toString() {
        return "Admission" + plugins;
    }
}
