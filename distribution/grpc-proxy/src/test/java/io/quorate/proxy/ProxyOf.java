package io.quorate.proxy;

import io.quorate.api.client.ClientConfig;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.text.MemberUrl;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Proxies in this process, on ports that the system chooses. */
final class ProxyOf {
    private ProxyOf() {}

    static GrpcProxy members(ClientConfig cluster) {
        return GrpcProxy.start(of(cluster));
    }

    static ProxyConfig of(ClientConfig cluster) {
        return new ProxyConfig(
                FRONT,
                new ProxyConfig.Back(cluster, Duration.ZERO, "", false),
                "127.0.0.1:23790",
                Optional.empty());
    }

    /** One whose clients have a part of the keys to themselves. */
    static GrpcProxy namespace(String prefix, ClientConfig cluster) {
        return GrpcProxy.start(
                new ProxyConfig(
                        FRONT,
                        new ProxyConfig.Back(cluster, Duration.ZERO, prefix, false),
                        "127.0.0.1:23790",
                        Optional.empty()));
    }

    /** One that registers for others. */
    static GrpcProxy registered(String address, ClientConfig cluster) {
        return GrpcProxy.start(
                new ProxyConfig(
                        FRONT,
                        new ProxyConfig.Back(cluster, Duration.ZERO, "", false),
                        address,
                        Optional.of(new ProxyConfig.Registry("proxies", 60))));
    }

    static final ProxyConfig.Front FRONT =
            new ProxyConfig.Front(
                    MemberUrl.parse("http://127.0.0.1:0"),
                    List.of(),
                    Optional.empty(),
                    ConnectionSettings.DEFAULTS,
                    false);
}
