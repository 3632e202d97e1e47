package io.quorate.engine.server.bootstrap;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Fetches the ID and members of a running cluster from its peers, before this member has joined.
 */
final class ClusterProbe {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /**
     * The timeout for a whole request. It is generous because it includes local processing, which
     * is slow while the JVM is starting.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private final Duration timeout;
    private final Optional<TlsContexts> tls;

    /**
     * Creates a probe.
     *
     * @param timeout the connect and read timeout
     * @param tls the TLS contexts for peers with https URLs
     */
    ClusterProbe(Duration timeout, Optional<TlsContexts> tls) {
        this.timeout = timeout;
        this.tls = tls;
    }

    /**
     * Returns the cluster as reported by the first peer that responds, or empty if none does.
     *
     * @param warnOnFailure whether to log an unreachable peer as a warning rather than at debug
     *     level
     */
    Optional<ExistingCluster> fetchCluster(List<MemberUrl> peers, boolean warnOnFailure) {
        for (MemberUrl peer : peers) {
            String address = peer.text() + "/members";
            try {
                ExistingCluster cluster = fetchFrom(peer);
                if (!cluster.members().isEmpty()) return Optional.of(cluster);
            } catch (IOException
                    | StorageException.CorruptionException
                    | IllegalArgumentException e) {
                LOG.log(
                        warnOnFailure ? WARNING : DEBUG,
                        "failed to get cluster response",
                        LogFields.of("address", address, "error", e));
            }
        }
        return Optional.empty();
    }

    private ExistingCluster fetchFrom(MemberUrl peer) throws IOException {
        TlsLayer tlsLayer =
                tls.map(TlsContexts::clientSocketFactory)
                        .map(TlsLayer::of)
                        .orElse(TlsLayer.DEFAULT);
        try (var client = new HttpClient(tlsLayer, timeout, 1)) {
            Response response =
                    client.send(
                            peer,
                            Request.of("GET", "/members", REQUEST_TIMEOUT)
                                    .withReadTimeout(timeout));
            if (response.status() != 200) {
                throw new IOException("the peer responded with status " + response.status());
            }
            String clusterId =
                    response.header("X-Etcd-Cluster-ID")
                            .orElseThrow(() ->
                                    new IOException("response has no X-Etcd-Cluster-ID header"));
            List<Member> members = MemberJson.readList(response.body());
            return new ExistingCluster(Long.parseUnsignedLong(clusterId, 16), members);
        }
    }
}
