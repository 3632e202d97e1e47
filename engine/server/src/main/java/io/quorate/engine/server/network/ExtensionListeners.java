package io.quorate.engine.server.network;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.ConfigException;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServicePluginConfig;
import io.quorate.engine.server.plugin.PluginCalls;
import io.quorate.engine.server.plugin.PluginRegistry;
import io.quorate.engine.service.extension.ServiceHost;
import io.quorate.engine.service.extension.ServiceHostEnv;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.service.ServiceProvider;
import io.quorate.spi.service.ServiceSet;

import jakarta.inject.Inject;
import jakarta.inject.Singleton;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The service plugins of a member and their listeners. Without such plugins, this class does
 * nothing, and the jars in {@code lib/service-host} are never opened (ADR 34). Thread-safe.
 */
@Singleton
public final class ExtensionListeners implements AutoCloseable {
    private final ServerConfig serverConfig;
    private final ServicePluginConfig config;
    private final PluginRegistry registry;

    /** Guarded by this. */
    private @Nullable ServiceHost host;

    @Inject
    ExtensionListeners(ServerConfig config, PluginRegistry registry) {
        this.serverConfig = config;
        this.config = config.http().extensions().services();
        this.registry = registry;
    }

    /**
     * Opens the selected plugins. The caller must {@link #close} this object even after a failure.
     *
     * @throws ConfigException if a plugin or the host is missing, or a plugin is invalid
     */
    public synchronized void openPlugins() {
        if (config.plugins().isEmpty()) return;
        rejectSharedSockets();
        ServiceHost loadedHost =
                OptionalModules.load(ServiceHost.class, "service-host", "--service-plugin");
        host = loadedHost;
        new TreeMap<>(config.plugins())
                .forEach((name, values) -> {
                    ServiceProvider provider = registry.service(name);
                    Settings settings = new Settings("service " + name, values);
                    PluginCalls.run(
                            "service",
                            provider,
                            "open its services",
                            () -> {
                                ServiceSet services =
                                        Objects.requireNonNull(
                                                provider.open(settings), "it returned null");
                                loadedHost.add(name, services, config.timeout());
                                settings.rejectUnknown();
                                return services;
                            });
                });
    }

    /**
     * Binding would fail only after storage has been opened, or succeed with {@code SO_REUSEPORT}.
     */
    private void rejectSharedSockets() {
        ServerConfig.Addresses addresses = serverConfig.addresses();
        List<MemberUrl> used = new ArrayList<>(addresses.allClientListenUrls());
        used.addAll(addresses.listenPeer());
        used.addAll(addresses.listenMetrics());
        for (MemberUrl url : config.listenUrls()) {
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

    @Override
    public synchronized void close() {
        if (host != null) host.close();
        host = null;
    }
}
