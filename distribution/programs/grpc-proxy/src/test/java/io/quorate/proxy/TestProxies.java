package io.quorate.proxy;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.GrpcServerSettings;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Starts in-process proxies on ephemeral ports. */
public final class TestProxies {
    private TestProxies() {}

    public static GrpcProxy start(ClientConfig upstreamConfig) {
        return GrpcProxy.start(config(upstreamConfig));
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
