package io.quorate.proxy;

import io.quorate.api.client.ClientConfig;
import io.quorate.api.grpc.ConnectionSettings;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.TlsContexts;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What a proxy is told when it starts.
 *
 * @param front what clients meet
 * @param back what is behind the proxy
 * @param advertised where clients can reach it, {@code host:port}; empty to show them the members
 *     of the cluster instead (GP-10)
 * @param registry where proxies of the same cluster find each other; empty for nowhere
 */
public record ProxyConfig(Front front, Back back, String advertised, Optional<Registry> registry) {

    /**
     * @param listen where clients connect, for gRPC and for the pages
     * @param metrics further addresses for the pages alone (GP-14)
     * @param tls for those of the addresses that ask for it
     * @param connections limits and timings of clients' connections
     * @param logCalls whether a line is logged for each call
     */
    public record Front(
            MemberUrl listen,
            List<MemberUrl> metrics,
            Optional<TlsContexts> tls,
            ConnectionSettings connections,
            boolean logCalls) {
        public Front {
            metrics = List.copyOf(metrics);
        }
    }

    /**
     * @param members how they are reached; without credentials, since each client brings its own
     * @param syncInterval how often the members are asked where members are (GP-02); zero for never
     * @param namespace what stands before the keys of this proxy's clients at the members (GP-08);
     *     may be empty
     * @param ordered whether serializable reads never go back, whichever member answers
     */
    public record Back(
            ClientConfig members, Duration syncInterval, String namespace, boolean ordered) {}

    /**
     * @param prefix common to the proxies of a cluster (GP-09)
     * @param ttlSeconds how long a proxy that was killed is still listed; at least 1
     */
    public record Registry(String prefix, long ttlSeconds) {}
}
