package io.quorate.proxy;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.http.memory.ServerMemory;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Starts in-process proxies on ephemeral ports. */
public final class TestProxies {
    private TestProxies() {}

    public static GrpcProxy start(ClientConfig upstreamConfig) {
        return GrpcProxy.start(config(upstreamConfig));
    }

    /** Starts a proxy with its own memory budget. */
    static GrpcProxy start(ClientConfig upstreamConfig, MemoryBudget budget) {
        ProxyConfig config = config(upstreamConfig);
        return GrpcProxy.start(
                new ProxyConfig(
                        new ProxyConfig.ListenerConfig(
                                config.listener().listen(),
                                List.of(),
                                Optional.empty(),
                                GrpcServerSettings.DEFAULTS.withMemory(
                                        new ServerMemory(budget, new ProxyRequestClassifier())),
                                false),
                        config.upstream(),
                        config.advertisedAddress(),
                        config.registry()));
    }

    static ProxyConfig config(ClientConfig upstreamConfig) {
        return new ProxyConfig(
                LISTENER_CONFIG,
                new ProxyConfig.UpstreamConfig(upstreamConfig, Duration.ZERO, "", false),
                "127.0.0.1:23790",
                Optional.empty());
    }

    /** Starts a proxy whose clients are confined to a key prefix. */
    public static GrpcProxy startWithNamespace(String prefix, ClientConfig upstreamConfig) {
        return GrpcProxy.start(
                new ProxyConfig(
                        LISTENER_CONFIG,
                        new ProxyConfig.UpstreamConfig(
                                upstreamConfig, Duration.ZERO, prefix, false),
                        "127.0.0.1:23790",
                        Optional.empty()));
    }

    /** Starts a proxy that registers its address under {@code proxies/}. */
    static GrpcProxy startRegistered(String address, ClientConfig upstreamConfig) {
        return GrpcProxy.start(
                new ProxyConfig(
                        LISTENER_CONFIG,
                        new ProxyConfig.UpstreamConfig(upstreamConfig, Duration.ZERO, "", false),
                        address,
                        Optional.of(new ProxyConfig.Registry("proxies", 60))));
    }

    static final ProxyConfig.ListenerConfig LISTENER_CONFIG =
            new ProxyConfig.ListenerConfig(
                    MemberUrl.parse("http://127.0.0.1:0"),
                    List.of(),
                    Optional.empty(),
                    GrpcServerSettings.DEFAULTS,
                    false);
}
