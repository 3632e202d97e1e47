package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SESSION_TTL;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SETTING;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.auth.AuthenticationPlugins;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.spi.authentication.AuthenticationProvider;
import io.quorate.spi.authentication.Authenticator;
import io.quorate.spi.plugin.Settings;

import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** Opens the authentication plugins that a configuration selects. */
public final class AuthenticationPluginsFactory {
    private AuthenticationPluginsFactory() {}

    /**
     * Opens the plugins.
     *
     * @return empty if none is selected
     * @throws ConfigException if a plugin is missing or fails to open, or if the transport admits
     *     etcd members
     */
    public static Optional<AuthenticationPlugins> open(
            ServerConfig config, PluginRegistry registry, long memoryBytes) {
        if (config.get(AUTHENTICATION_PLUGIN).isEmpty()) return Optional.empty();

        checkTransport(config, registry);
        SequencedMap<String, Authenticator> authenticators = new LinkedHashMap<>();
        try {
            for (String name : config.get(AUTHENTICATION_PLUGIN)) {
                Map<String, String> values = config.get(AUTHENTICATION_SETTING).of(name);
                AuthenticationProvider provider = registry.authentication(name);
                Settings settings = registry.settings("authentication", provider, values);
                PluginCalls.open(
                        "authentication",
                        provider,
                        "open its authenticator",
                        settings,
                        provider::open,
                        authenticators);
            }
        } catch (RuntimeException e) {
            newChain(authenticators, config, memoryBytes).close();
            throw e;
        }
        return Optional.of(newChain(authenticators, config, memoryBytes));
    }

    private static AuthenticationPlugins newChain(
            SequencedMap<String, Authenticator> authenticators,
            ServerConfig config,
            long memoryBytes) {
        return new AuthenticationPlugins(
                authenticators,
                config.get(AUTHENTICATION_TIMEOUT),
                config.get(AUTHENTICATION_SESSION_TTL),
                memoryBytes / 2,
                InstantSource.system(),
                System::nanoTime);
    }

    /** Throws {@link ConfigException} if there are such plugins, and etcd members are admitted. */
    public static void checkTransport(ServerConfig config, PluginRegistry registry) {
        if (config.get(AUTHENTICATION_PLUGIN).isEmpty()) return;
        String transport = config.get(TRANSPORT);
        if (registry.transport(transport).supportsEtcdPeers()) {
            throw new ConfigException(
                    "--authentication-plugin cannot be used with --transport=%s, because etcd members cannot authorize external users; replace all etcd members and change the transport first"
                            .formatted(transport));
        }
    }
}
