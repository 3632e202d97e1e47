package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Runs this build together with etcd, and with clusters of unsupported versions. */
@Tag("ci")
final class ProtocolVersionIT {
    @RegisterExtension final Members memberFactory = Members.perTest();

    private final MixedCluster cluster =
            new MixedCluster(memberFactory, "http", _ -> List.of("--strict-reconfig-check=false"));

    @AfterEach
    void closeClients() {
        cluster.close();
    }

    @Test
    @Tag("PK-23")
    void etcdReceivesNoEntriesUntilTheClusterReturnsToVersion0() throws IOException {
        cluster.bootstrap(Binaries.quorate());
        Member quorate = cluster.members().getFirst();
        quorate.stop();
        quorate.removeFlags("--transport").addFlags("--transport=tcp").start();
        awaitVersion(quorate, 4);
        long revision = cluster.client(quorate).kv().put("k", "v").getHeader().getRevision();
        Member etcd = memberFactory.create("etcd", Binaries.etcd37()).asClusterMember();
        cluster.client(quorate).cluster().add(List.of(etcd.peerUrl()), true);
        etcd.addFlags(
                "--name=etcd",
                "--initial-cluster-state=existing",
                "--initial-cluster=etcd=%s,%s=%s"
                        .formatted(etcd.peerUrl(), quorate.name(), quorate.peerUrl()));
        var ready = etcd.whenReady();
        etcd.launch();

        quorate.awaitLog("cannot follow the cluster protocol version");
        assertFalse(ready.isDone());

        quorate.stop();
        quorate.removeFlags("--transport").addFlags("--transport=rafthttp").start();
        awaitVersion(quorate, 0);
        etcd.await(ready);
        assertTrue(etcd.log().contains("applied snapshot"), etcd::diagnostics);
        assertEquals(revision, etcd.metric("etcd_debugging_mvcc_current_revision"));
    }

    @ParameterizedTest
    @CsvSource({
        "3.8.0,0,it has version 3.8.0",
        "3.7.0,99,uses protocol version 99",
        "3.7.0,2,no longer supports"
    })
    @Tag("DG-02")
    void joiningAnUnsupportedClusterFailsBeforeTheFirstMessage(
            String clusterVersion, String protocolVersion, String expectedError)
            throws IOException {
        HttpServer peer = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        String peerUrl = "http://127.0.0.1:" + peer.getAddress().getPort();
        Map<String, String> bodies =
                Map.of(
                        "/members", "[{\"id\":1,\"peerURLs\":[\"" + peerUrl + "\"]}]",
                        "/version", "{\"etcdcluster\":\"" + clusterVersion + "\"}");
        bodies.forEach((path, body) ->
                peer.createContext(
                        path,
                        exchange -> {
                            try (exchange) {
                                exchange.getResponseHeaders().add("X-Etcd-Cluster-ID", "1");
                                exchange.getResponseHeaders()
                                        .add("X-Quorate-Protocol-Version", protocolVersion);
                                exchange.sendResponseHeaders(200, 0);
                                exchange.getResponseBody()
                                        .write(body.getBytes(StandardCharsets.UTF_8));
                            }
                        }));
        peer.start();
        try {
            Member member = memberFactory.create("joiner", Binaries.quorate()).asClusterMember();
            member.addFlags(
                            "--name=joiner",
                            "--initial-cluster-state=existing",
                            "--initial-cluster=peer=" + peerUrl + ",joiner=" + member.peerUrl())
                    .launch();

            assertEquals(1, member.awaitExit());
            assertTrue(member.log().contains(expectedError), member::diagnostics);
        } finally {
            peer.stop(0);
        }
    }

    private static int version(Member member) {
        return (int) member.metric("quorate_cluster_protocol_version");
    }

    private static void awaitVersion(Member member, int version) {
        Wait.until(() -> version(member) == version, member::diagnostics);
    }
}
