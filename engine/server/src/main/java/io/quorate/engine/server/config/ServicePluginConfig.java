package io.quorate.engine.server.config;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The service plugins of a member. Immutable.
 *
 * @param listenUrls the URLs on which they are served ({@code --listen-extension-urls})
 * @param plugins the settings of each selected plugin, by plugin name
 * @param timeout the limit for each invocation of a plugin ({@code --service-timeout})
 */
public record ServicePluginConfig(
        List<MemberUrl> listenUrls, Map<String, Map<String, String>> plugins, Duration timeout) {
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1);

    /** No plugins and no listener. */
    public static final ServicePluginConfig NONE =
            new ServicePluginConfig(List.of(), Map.of(), Duration.ofSeconds(15));

    public ServicePluginConfig {
        listenUrls = List.copyOf(listenUrls);
        plugins = Map.copyOf(plugins);
        if (listenUrls.isEmpty() != plugins.isEmpty()) {
            throw new ConfigException(
                    "--service-plugin and --listen-extension-urls must be used together; set both or neither");
        }
        for (MemberUrl url : listenUrls) {
            if (url.isUnixSocket()) {
                throw new ConfigException(
                        "--listen-extension-urls does not support "
                                + url
                                + "; use an http or https URL");
            }
        }
        ServerConfig.Addresses.requireBindable(listenUrls);
        if (!timeout.isPositive() || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new ConfigException("--service-timeout must be positive and at most 1h");
        }
    }

    /** Omits the settings, which may be secret. */
    @Override
    public String toString() {
        return "ServicePluginConfig[listenUrls=%s, plugins=%s, timeout=%s]"
                .formatted(listenUrls, plugins.keySet(), timeout);
    }
}
