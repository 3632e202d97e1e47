package io.quorate.proxy;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.tls.TlsContexts;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The configuration of a proxy.
 *
 * @param listener the client-facing settings
 * @param upstream the cluster-facing settings
 * @param advertisedAddress the proxy's {@code host:port}, which MemberList returns; if empty,
 *     MemberList returns the cluster's members
 * @param registry where the proxies of a cluster register themselves; empty to disable registration
 */
public record ProxyConfig(
        ListenerConfig listener,
        UpstreamConfig upstream,
        String advertisedAddress,
        Optional<Registry> registry) {

    /**
     * Client-facing settings.
     *
     * @param listen the address for gRPC and the HTTP endpoints
     * @param metrics additional addresses for the HTTP endpoints only
     * @param tls the TLS contexts for {@code https} addresses
     * @param connections limits and keep-alive settings of client connections
     * @param logRequests whether to log every RPC
     */
    public record ListenerConfig(
            MemberUrl listen,
            List<MemberUrl> metrics,
            Optional<TlsContexts> tls,
            GrpcServerSettings connections,
            boolean logRequests) {
        public ListenerConfig {
            metrics = List.copyOf(metrics);
        }
    }

    /**
     * Cluster-facing settings.
     *
     * @param client the client configuration, without credentials, because each client's token is
     *     forwarded
     * @param syncInterval how often to refresh the endpoints from the member list; zero to disable
     * @param namespace the prefix added to all keys; may be empty
     * @param monotonicReads whether serializable reads are monotonic across members
     */
    public record UpstreamConfig(
            ClientConfig client, Duration syncInterval, String namespace, boolean monotonicReads) {}

    /**
     * Settings for endpoint registration.
     *
     * @param prefix the key prefix shared by the proxies of a cluster
     * @param ttlSeconds how long a killed proxy stays registered; at least 1
     */
    public record Registry(String prefix, long ttlSeconds) {}
}
