package io.quorate.etcd.config;

import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ExternalAuth;
import io.quorate.etcd.flags.ParsedFlags;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Builds the configuration of the authentication plugins from the flags. */
final class ExternalAuthFactory {
    private static final Duration MIN_DURATION = Duration.ofSeconds(1);
    private static final Duration MAX_DURATION = Duration.ofHours(24);

    private ExternalAuthFactory() {}

    /**
     * Returns the configuration, or empty if no plugin is selected.
     *
     * @throws ConfigException if the flags are inconsistent
     */
    static Optional<ExternalAuth> create(ParsedFlags values) {
        List<String> plugins = values.list("authentication-plugin");
        Map<String, Map<String, String>> settings = values.settings("authentication-setting");
        for (String plugin : settings.keySet()) {
            if (plugins.contains(plugin)) continue;
            throw new ConfigException(
                    "--authentication-setting refers to the plugin \"%s\", but --authentication-plugin is \"%s\""
                            .formatted(plugin, String.join(",", plugins)));
        }
        if (plugins.isEmpty()) return Optional.empty();
        return Optional.of(
                new ExternalAuth(
                        plugins,
                        settings,
                        duration(values, "authentication-timeout"),
                        duration(values, "authentication-session-ttl")));
    }

    private static Duration duration(ParsedFlags values, String flag) {
        Duration value = values.duration(flag);
        if (value.compareTo(MIN_DURATION) < 0 || value.compareTo(MAX_DURATION) > 0) {
            throw new ConfigException("--" + flag + " must be from 1s to 24h");
        }
        return value;
    }
}
