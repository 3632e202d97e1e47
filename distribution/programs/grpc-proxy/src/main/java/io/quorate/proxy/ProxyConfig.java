package io.quorate.proxy;

import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.grpc.server.GrpcServerSettings;
import io.quorate.api.tls.TlsContexts;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What a proxy is told when it starts.
 *
 * @param listener what clients meet
 * @param upstream what is behind the proxy
 * @param advertisedAddress where clients can reach it, {@code host:port}; empty to show them the
 *     members of the cluster instead (GP-10)
 * @param registry where proxies of the same cluster find each other; empty for nowhere
 */
public record ProxyConfig(
        ListenerConfig listener,
        UpstreamConfig upstream,
        String advertisedAddress,
        Optional<Registry> registry) {

    /**
     * @param listen where clients connect, for gRPC and for the pages
     * @param metrics further addresses for the pages alone (GP-14)
     * @param tls for those of the addresses that ask for it
     * @param connections limits and timings of clients' connections
     * @param logRequests whether a line is logged for each call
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
     * @param client how they are reached; without credentials, since each client brings its own
     * @param syncInterval how often the members are asked where members are (GP-02); zero for never
     * @param namespace what stands before the keys of this proxy's clients at the members (GP-08);
     *     may be empty
     * @param monotonicReads whether serializable reads never go back, whichever member answers
     */
    public record UpstreamConfig(
            ClientConfig client, Duration syncInterval, String namespace, boolean monotonicReads) {}

    /**
     * @param prefix common to the proxies of a cluster (GP-09)
     * @param ttlSeconds how long a proxy that was killed is still listed; at least 1
     */
    public record Registry(String prefix, long ttlSeconds) {}
}
