package io.quorate.engine.server.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The authentication plugins of a member.
 *
 * @param plugins their names, in the order in which they are asked
 * @param settings their settings, by plugin name
 * @param timeout the time limit for one call to a plugin
 * @param sessionTtl the maximum lifetime of an external user's session
 */
public record ExternalAuth(
        List<String> plugins,
        Map<String, Map<String, String>> settings,
        Duration timeout,
        Duration sessionTtl) {
    public ExternalAuth {
        plugins = List.copyOf(plugins);
        settings = Map.copyOf(settings);
    }

    /** Omits the settings, which may be secret. */
    @Override
    public String toString() {
        return "ExternalAuth" + plugins;
    }
}
