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

/** Asks members of a cluster what the cluster is, before this member is one of it (PE-01). */
final class ClusterProbe {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.server");

    /** Includes this member's own work, which is slow while its JVM is starting. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private final Duration timeout;
    private final Optional<TlsContexts> tls;

    /**
     * @param timeout for a connection and for each answer
     * @param tls keys and trust for peers with https URLs
     */
    ClusterProbe(Duration timeout, Optional<TlsContexts> tls) {
        this.timeout = timeout;
        this.tls = tls;
    }

    /**
     * The cluster as the first of these peers that answers knows it; empty when none does.
     *
     * @param warn whether a peer that does not answer is worth a warning
     */
    Optional<ExistingCluster> fetch(List<MemberUrl> peers, boolean warn) {
        for (MemberUrl peer : peers) {
            String address = peer.text() + "/members";
            try {
                ExistingCluster cluster = get(peer);
                if (!cluster.members().isEmpty()) return Optional.of(cluster);
            } catch (IOException
                    | StorageException.CorruptionException
                    | IllegalArgumentException e) {
                LOG.log(
                        warn ? WARNING : DEBUG,
                        "failed to get cluster response",
                        LogFields.of("address", address, "error", e));
            }
        }
        return Optional.empty();
    }

    private ExistingCluster get(MemberUrl peer) throws IOException {
        TlsLayer layer =
                tls.map(TlsContexts::clientSocketFactory)
                        .map(TlsLayer::of)
                        .orElse(TlsLayer.DEFAULT);
        try (var client = new HttpClient(layer, timeout, 1)) {
            Response response =
                    client.send(
                            peer,
                            Request.of("GET", "/members", REQUEST_TIMEOUT)
                                    .withReadTimeout(timeout));
            if (response.status() != 200) {
                throw new IOException("the peer responded with status " + response.status());
            }
            String cluster =
                    response.header("X-Etcd-Cluster-ID")
                            .orElseThrow(() -> new IOException("the answer names no cluster"));
            List<Member> members = MemberJson.readList(response.body());
            return new ExistingCluster(Long.parseUnsignedLong(cluster, 16), members);
        }
    }
}
