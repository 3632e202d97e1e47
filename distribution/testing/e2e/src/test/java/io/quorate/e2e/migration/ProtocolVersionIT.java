package io.quorate.e2e.migration;

import static io.quorate.e2e.migration.MixedCluster.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Runs this build together with older builds, etcd and newer clusters. */
@Tag("ci")
final class ProtocolVersionIT {
    @RegisterExtension final Members memberFactory = Members.perTest();

    private final MixedCluster cluster =
            new MixedCluster(memberFactory, "http", _ -> List.of("--strict-reconfig-check=false"));

    @AfterEach
    void closeClients() {
        cluster.close();
    }

    /** {@code -Dupgrade.from} is the {@code bin/etcd} of a build without version negotiation. */
    @Test
    @EnabledIfSystemProperty(named = "upgrade.from", matches = ".+")
    void rollingUpgradeUnderLoadRaisesTheVersionAfterTheLastMember() throws IOException {
        Path oldBuild = launcher(Path.of(System.getProperty("upgrade.from")));
        cluster.bootstrap(oldBuild, oldBuild, oldBuild);
        List<Member> members = cluster.members();
        try (var load = new MigrationLoad(members)) {
            load.awaitProgress(50);
            Member joiner = cluster.addAndStartLearner(launcher(Binaries.quorate()));
            awaitVersion(joiner, 1);
            for (Member member : members) {
                assertEquals(1, version(joiner));
                member.stop();
                load.awaitProgress(50);
                member.withEnv("BINARY", Binaries.quorate().toString()).start();
                cluster.transferLeadership(member);
                load.awaitProgress(50);
                assertHashesMatch(load.watchedRevision());
            }
            for (Member member : cluster.members()) awaitVersion(member, 3);
            load.awaitProgress(50);
            load.stopAndVerify();
            assertHashesMatch(load.watchedRevision());
        }
    }

    @Test
    @Tag("PK-23")
    void etcdReceivesNoEntriesUntilTheClusterReturnsToVersion0() throws IOException {
        cluster.bootstrap(launcher(Binaries.quorate()));
        Member quorate = cluster.members().getFirst();
        assertEquals(3, version(quorate));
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
        quorate.addFlags("--transport=rafthttp").start();
        awaitVersion(quorate, 0);
        etcd.await(ready);
        assertTrue(etcd.log().contains("applied snapshot"), etcd::diagnostics);
        assertEquals(revision, etcd.metric("etcd_debugging_mvcc_current_revision"));
    }

    @ParameterizedTest
    @CsvSource({"3.8.0,0,it has version 3.8.0", "3.7.0,99,uses protocol version 99"})
    @Tag("DG-02")
    void joiningANewerClusterFailsBeforeTheFirstMessage(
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

    /** Returns a script that runs {@code $BINARY}, or else the given binary. */
    private Path launcher(Path binary) throws IOException {
        Path script = Files.createTempFile(memberFactory.newDirectory("bin"), "etcd", ".sh");
        Files.writeString(script, "#!/bin/sh\nexec \"${BINARY:-" + binary + "}\" \"$@\"\n");
        assertTrue(script.toFile().setExecutable(true));
        return script;
    }

    private static int version(Member member) {
        return (int) member.metric("quorate_cluster_protocol_version");
    }

    private static void awaitVersion(Member member, int version) {
        Cluster.await(() -> version(member) == version, member::diagnostics);
    }

    /** Compares the voters, because a learner does not serve this request. */
    private void assertHashesMatch(long revision) {
        Map<String, Integer> hashes = new TreeMap<>();
        for (Member member : cluster.members().subList(0, 3)) {
            hashes.put(
                    member.name(),
                    retry(() -> cluster.client(member).maintenance().hashKv(revision)).getHash());
        }
        assertEquals(1, Set.copyOf(hashes.values()).size(), hashes::toString);
    }
}
