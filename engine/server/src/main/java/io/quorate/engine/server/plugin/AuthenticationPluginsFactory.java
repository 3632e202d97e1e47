package io.quorate.engine.server.plugin;

import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SESSION_TTL;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_SETTING;
import static io.quorate.engine.settings.PluginSettings.AUTHENTICATION_TIMEOUT;
import static io.quorate.engine.settings.PluginSettings.TRANSPORT;

import static java.util.Objects.requireNonNull;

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
                open(
                        provider,
                        registry.settings("authentication", provider, values),
                        authenticators);
            }
        } catch (RuntimeException e) {
            newChain(authenticators, config, memoryBytes).close();
            throw e;
        }
        return Optional.of(newChain(authenticators, config, memoryBytes));
    }

    /** Opens a plugin, and adds it to a map before the remaining checks so that it gets closed. */
    private static void open(
            AuthenticationProvider provider, Settings settings, Map<String, Authenticator> opened) {
        PluginCalls.run(
                "authentication",
                provider,
                "open its authenticator",
                () -> {
                    Authenticator authenticator =
                            requireNonNull(provider.open(settings), "it returned null");
                    opened.put(provider.name(), authenticator);
                    settings.rejectUnknown();
                    return authenticator;
                });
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
