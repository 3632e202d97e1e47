package io.quorate.engine.server.network;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;
import static io.quorate.engine.settings.PluginSettings.LISTEN_EXTENSION_URLS;
import static io.quorate.engine.settings.PluginSettings.SERVICE_PLUGIN;
import static io.quorate.engine.settings.PluginSettings.SERVICE_SETTING;
import static io.quorate.engine.settings.PluginSettings.SERVICE_TIMEOUT;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.optional.OptionalModules;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.extension.ServiceHost;
import io.quorate.engine.service.extension.ServiceHostEnv;
import io.quorate.spi.loader.ContextScope;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.ServiceProvider;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The service plugins of a member and their listeners. Without such plugins, this class does
 * nothing, and the jars in {@code lib/service-host} are never opened (ADR 34). Thread-safe.
 */
public final class ExtensionListeners implements AutoCloseable {
    private final ServerConfig config;
    private final PluginRegistry registry;

    /** Guarded by this. */
    private @Nullable ServiceHost host;

    public ExtensionListeners(ServerConfig config, PluginRegistry registry) {
        this.config = config;
        this.registry = registry;
    }

    /**
     * Opens the selected plugins. The caller must {@link #close} this object even after a failure.
     *
     * @throws ConfigException if a plugin or the host is missing, or a plugin is invalid
     */
    public synchronized void openPlugins() {
        if (config.get(SERVICE_PLUGIN).isEmpty()) return;
        rejectSharedSockets();
        ServiceHost loadedHost =
                OptionalModules.load(ServiceHost.class, "engine/service-host", "--service-plugin");
        host = loadedHost;
        for (String name : config.get(SERVICE_PLUGIN).stream().sorted().toList()) {
            ServiceProvider provider = registry.service(name);
            Settings settings =
                    registry.settings("service", provider, config.get(SERVICE_SETTING).of(name));
            PluginCalls.run(
                    "service",
                    provider,
                    "open its services",
                    () -> {
                        try (var _ = ContextScope.of(provider)) {
                            loadedHost.add(
                                    name,
                                    () ->
                                            Objects.requireNonNull(
                                                    provider.open(settings), "it returned null"),
                                    config.get(SERVICE_TIMEOUT));
                        }
                        settings.rejectUnknown();
                        return provider;
                    });
        }
    }

    /**
     * Binding would fail only after storage has been opened, or succeed with {@code SO_REUSEPORT}.
     */
    private void rejectSharedSockets() {
        List<MemberUrl> used = new ArrayList<>(config.allClientListenUrls());
        used.addAll(config.get(LISTEN_PEER_URLS));
        used.addAll(config.get(LISTEN_METRICS_URLS));
        for (MemberUrl url : config.get(LISTEN_EXTENSION_URLS)) {
            if (url.port() != 0 && used.stream().anyMatch(url::isSameSocket)) {
                throw new ConfigException(
                        "--listen-extension-urls cannot share "
                                + url.hostPort()
                                + " with another listener; choose another port");
            }
            used.add(url);
        }
    }

    /** Binds the listeners, if there are plugins. */
    synchronized void start(Supplier<ServiceHostEnv> env) {
        if (host != null) host.start(env.get());
    }

    /** Starts a graceful shutdown of the listeners. Does not block. */
    synchronized void stopAccepting() {
        if (host != null) host.stopAccepting();
    }

    /** Waits until the connections have ended, or have been closed after their grace period. */
    synchronized void awaitDrained() {
        if (host != null) host.awaitDrained();
    }

    @Override
    public synchronized void close() {
        if (host != null) host.close();
        host = null;
    }
}
