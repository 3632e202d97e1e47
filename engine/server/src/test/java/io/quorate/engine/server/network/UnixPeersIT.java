package io.quorate.engine.server.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.tls.TlsConfig;
import io.quorate.api.tls.TlsPolicy;
import io.quorate.engine.server.ClusterTestBase;
import io.quorate.engine.server.EtcdServer;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.config.ServerConfig.Cluster;
import io.quorate.engine.server.config.ServerConfig.Security;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;

/** Tests members whose peer URLs are Unix domain sockets. */
final class UnixPeersIT extends ClusterTestBase {
    /** Joining and lease queries use the peer HTTP endpoints rather than Raft messages. */
    @ParameterizedTest
    @CsvSource({"unix, tcp", "unixs, tcp", "unixs, http2"})
    @Tag("HT-24")
    @Tag("TL-17")
    void memberJoinsReplicatesAndForwardsLeaseQueries(String scheme, String plugin)
            throws Exception {
        transport = plugin;
        Path firstFile = directory.resolve("localhost:1");
        peers.put("a", MemberUrl.parse(scheme + "://" + firstFile));
        EtcdServer first = startAndAwait("a", false);
        long lease =
                LeaseGrpc.newBlockingStub(channel(first))
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .getID();
        peers.put("b", MemberUrl.parse(scheme + "://" + directory.resolve("localhost:2")));
        retryChange(() -> addMember(first, peers.get("b").text()));

        EtcdServer second = startAndAwait("b", true);
        put(second, "k", "v");

        assertEquals("v", get(first, "k"));
        var request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        for (EtcdServer server : List.of(first, second)) {
            var leases = LeaseGrpc.newBlockingStub(channel(server));
            assertEquals(
                    600, retryUnavailable(() -> leases.leaseTimeToLive(request)).getGrantedTTL());
        }
        try (var untrustedClient = new HttpClient(TlsLayer.DEFAULT, Duration.ofSeconds(60), 1)) {
            Request version = Request.of("GET", "/version", Duration.ofSeconds(60));
            if (scheme.equals("unixs")) {
                assertThrows(
                        SSLException.class, () -> untrustedClient.send(peers.get("a"), version));
            } else {
                assertEquals(200, untrustedClient.send(peers.get("a"), version).status());
            }
        }
        first.close();
        assertFalse(Files.exists(firstFile));
    }

    private EtcdServer startAndAwait(String name, boolean existing) throws Exception {
        ServerConfig plain = config(name, name, existing, Cluster.DEFAULT);
        Security security =
                new Security(
                        TlsConfig.NONE,
                        false,
                        TlsConfig.NONE,
                        peers.get(name).isSecure(),
                        1,
                        TlsPolicy.DEFAULT);
        EtcdServer server =
                start(
                        new ServerConfig(
                                name,
                                plain.dataDir(),
                                plain.walDir(),
                                plain.addresses(),
                                plain.bootstrap(),
                                plain.raft(),
                                plain.limits(),
                                plain.maintenance(),
                                plain.storage(),
                                plain.cluster(),
                                plain.http(),
                                security,
                                plain.auth(),
                                plain.hostOptions(),
                                plain.policies(),
                                plain.features()));
        server.ready().get(60, TimeUnit.SECONDS);
        return server;
    }
}
