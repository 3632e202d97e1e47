package io.quorate.engine.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.api.http.HttpClient;
import io.quorate.api.http.Request;
import io.quorate.api.http.TlsLayer;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.text.MemberUrl;
import io.quorate.api.tls.TlsFiles;
import io.quorate.api.tls.TlsRange;
import io.quorate.engine.server.ServerConfig.Cluster;
import io.quorate.engine.server.ServerConfig.Security;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import javax.net.ssl.SSLException;

/** Members whose peer URLs are sockets of the file system. */
final class UnixPeersTest extends ServerCluster {
    /**
     * A join, and a question about a lease, go by the pages of the peer address and not by Raft.
     */
    @ParameterizedTest
    @CsvSource({"unix, tcp", "unixs, tcp", "unixs, http2"})
    @Tag("HT-24")
    @Tag("TL-17")
    void aMemberJoinsReplicatesAndAsksItsLeader(String scheme, String plugin) throws Exception {
        transport = plugin;
        Path firstFile = directory.resolve("localhost:1");
        peers.put("a", MemberUrl.parse(scheme + "://" + firstFile));
        EtcdServer first = ready("a", false);
        long lease =
                LeaseGrpc.newBlockingStub(channel(first))
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .getID();
        peers.put("b", MemberUrl.parse(scheme + "://" + directory.resolve("localhost:2")));
        once(() -> add(first, peers.get("b").text()));

        EtcdServer second = ready("b", true);
        put(second, "k", "v");

        assertEquals("v", get(first, "k"));
        var ask = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
        for (EtcdServer server : List.of(first, second)) {
            var leases = LeaseGrpc.newBlockingStub(channel(server));
            assertEquals(600, led(() -> leases.leaseTimeToLive(ask)).getGrantedTTL());
        }
        try (var stranger = new HttpClient(TlsLayer.DEFAULT, Duration.ofSeconds(60), 1)) {
            Request version = Request.of("GET", "/version", Duration.ofSeconds(60));
            if (scheme.equals("unixs")) {
                assertThrows(SSLException.class, () -> stranger.send(peers.get("a"), version));
            } else {
                assertEquals(200, stranger.send(peers.get("a"), version).status());
            }
        }
        first.close();
        assertFalse(Files.exists(firstFile));
    }

    private EtcdServer ready(String name, boolean existing) throws Exception {
        ServerConfig plain = config(name, name, existing, Cluster.DEFAULT);
        Security security =
                new Security(
                        TlsFiles.NONE,
                        false,
                        TlsFiles.NONE,
                        peers.get(name).secure(),
                        1,
                        TlsRange.DEFAULT);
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
                                plain.upkeep(),
                                plain.storage(),
                                plain.cluster(),
                                plain.web(),
                                security,
                                plain.auth(),
                                plain.machine(),
                                plain.calls(),
                                plain.features()));
        server.ready().get(60, TimeUnit.SECONDS);
        return server;
    }
}
