package io.quorate.engine.server.bootstrap;

import static java.lang.System.Logger.Level.DEBUG;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.JsonReader;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.Response;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.service.peer.PeerHeaders;
import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.compat.EtcdReleaseLine;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Fetches the ID and members of a running cluster from its peers, before this member has joined.
 */
final class ClusterProbe {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.server");

    /**
     * The timeout for a whole request. It is generous because it includes local processing, which
     * is slow while the JVM is starting.
     */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private final Duration timeout;
    private final Optional<TlsContexts> tls;
    private final boolean replica;

    /**
     * Creates a probe.
     *
     * @param timeout the connect and read timeout
     * @param tls the TLS contexts for peers with https URLs
     * @param replica whether this member joins as a replica
     */
    ClusterProbe(Duration timeout, Optional<TlsContexts> tls, boolean replica) {
        this.replica = replica;
        this.timeout = timeout;
        this.tls = tls;
    }

    /**
     * Returns the cluster as reported by the first peer that responds, or empty if none does.
     *
     * @param joining whether this member is about to join. If so, an unreachable peer is logged as
     *     a warning, and the cluster's versions are checked
     * @throws ConfigException if the cluster is too new for this build, or cannot have replicas
     */
    Optional<ExistingCluster> fetchCluster(List<MemberUrl> peers, boolean joining) {
        for (MemberUrl peer : peers) {
            String address = peer.text() + "/members";
            try {
                ExistingCluster cluster = fetchFrom(peer, joining);
                if (!cluster.members().isEmpty()) return Optional.of(cluster);
            } catch (IOException
                    | StorageException.CorruptionException
                    | IllegalArgumentException e) {
                LOG.log(
                        joining ? WARNING : DEBUG,
                        "failed to get cluster response",
                        LogFields.of("address", address, "error", e));
            }
        }
        return Optional.empty();
    }

    private ExistingCluster fetchFrom(MemberUrl peer, boolean joining) throws IOException {
        try (var client = new HttpClient(TlsLayer.forPeers(tls), timeout, 1)) {
            Response response = get(client, peer, "/members");
            if (response.status() != 200) {
                throw new IOException("the peer responded with status " + response.status());
            }
            String clusterId =
                    response.header("X-Etcd-Cluster-ID")
                            .orElseThrow(() ->
                                    new IOException("response has no X-Etcd-Cluster-ID header"));
            List<Member> members = MemberJson.readList(response.body());
            if (joining) checkVersions(client, peer, response);
            return new ExistingCluster(Long.parseUnsignedLong(clusterId, 16), members);
        }
    }

    /** Rejects a cluster whose version or protocol version this build does not support. */
    private void checkVersions(HttpClient client, MemberUrl peer, Response members)
            throws IOException {
        Response versions = get(client, peer, "/version");
        if (versions.status() == 200
                && JsonReader.parse(versions.text()) instanceof Map<?, ?> fields
                && fields.get("etcdcluster") instanceof String version
                && !version.equals("not_decided")
                && EtcdReleaseLine.of(version) == EtcdReleaseLine.LATER) {
            throw new ConfigException(
                    "incompatible with current running cluster: it has version %s, but this build supports only versions up to %s; upgrade this member, or downgrade the cluster"
                            .formatted(version, ServerVersion.CLUSTER));
        }
        // etcd does not send the header.
        int protocolVersion =
                members.header(PeerHeaders.PROTOCOL_VERSION)
                        .map(Integer::parseInt)
                        .orElse(ClusterProtocol.ETCD);
        if (replica && protocolVersion == ClusterProtocol.ETCD) {
            throw new ConfigException(
                    "the cluster is in etcd compatibility mode, which does not support --replica; finish the migration from etcd, and restart members that have --transport=rafthttp without it");
        }
        if (!ClusterProtocol.isSupported(protocolVersion)) {
            throw new ConfigException(
                    "incompatible with current running cluster: "
                            + ClusterProtocol.unsupportedMessage(protocolVersion));
        }
    }

    private Response get(HttpClient client, MemberUrl peer, String path) throws IOException {
        return client.send(peer, Request.of("GET", path, REQUEST_TIMEOUT).withReadTimeout(timeout));
    }
}
