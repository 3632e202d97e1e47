package io.quorate.e2e.cluster;

import static io.quorate.e2e.clients.JetcdScenario.await;
import static io.quorate.e2e.clients.JetcdScenario.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.DeleteOption;
import io.quorate.e2e.clients.JetcdConcurrencyIT;
import io.quorate.e2e.clients.JetcdKvIT;
import io.quorate.e2e.clients.JetcdLeaseIT;
import io.quorate.e2e.clients.JetcdScenario;
import io.quorate.e2e.clients.JetcdWatchIT;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;

/**
 * Runs the released tarball as a {@link ProductionCluster}, and uses it through jetcd. The expected
 * responses are a recording of etcd 3.7, so only the test that verifies the recording needs etcd.
 */
final class ProductionClusterIT {
    /** {@code -Dquorate.write.transcript=true} records it again. */
    private static final Path ETCD_TRANSCRIPT = Path.of("src/test/resources/jetcd-transcript.txt");

    private static Certificates certificates;
    private static Path server;

    @RegisterExtension final Members members = Members.perTest();

    @BeforeAll
    static void unpackTarball(@TempDir Path directory) throws Exception {
        certificates = ProductionCluster.issueCertificates(directory);
        Path tarball = ReleaseArtifacts.findBySuffix(ReleaseArtifacts.VERSION + ".tar.gz");
        ReleaseArtifacts.sh(directory, "tar -xzf \"$1\" --strip-components=1", tarball);
        server = directory.resolve("bin/etcd");
    }

    @ParameterizedTest(name = "{0} storage, {1} tokens")
    @CsvSource({"file, simple", "xodus, jwt"})
    void followerRespondsLikeEtcdAndSurvivesTheLeader(String storage, String tokenType)
            throws Exception {
        String[] flags = {
            "--storage-log=" + storage,
            "--storage-state=" + storage,
            ProductionCluster.tokenFlag(tokenType, certificates)
        };
        try (var cluster = new ProductionCluster(members, server, certificates, 3, flags);
                Client client = cluster.connectJetcd()) {
            Member leader = cluster.ensureRemoteLeader();
            assertEquals(Files.readAllLines(ETCD_TRANSCRIPT), runSuites(cluster));

            var denied =
                    assertThrows(
                            ExecutionException.class,
                            () -> client.getAuthClient().roleAdd(bytes("admin")).get());
            assertTrue(denied.getMessage().contains("permission denied"), denied::toString);

            await(client.getKVClient().put(bytes("before"), bytes("the failover")));
            leader.kill();
            cluster.exclude(leader);
            cluster.ensureRemoteLeader();
            await(client.getKVClient().put(bytes("after"), bytes("the failover")));
            for (String key : List.of("before", "after")) {
                assertEquals(1, await(client.getKVClient().get(bytes(key))).getCount(), key);
            }
        }
    }

    @Test
    @Tag("ci")
    void transcriptIsThatOfEtcd() throws Exception {
        try (var etcd = new ProductionCluster(members, Binaries.etcd37(), certificates, 1)) {
            List<String> transcript = runSuites(etcd);
            if (Boolean.getBoolean("quorate.write.transcript")) {
                Files.write(ETCD_TRANSCRIPT, transcript);
            }
            assertEquals(Files.readAllLines(ETCD_TRANSCRIPT), transcript);
        }
    }

    /**
     * Runs the KV, watch, lease, election and lock suites, and returns a line for each response.
     * The suites share a store, so the revisions in the output depend on their order.
     */
    private static List<String> runSuites(ProductionCluster cluster) throws Exception {
        try (Client client = cluster.connectJetcd();
                Client root = cluster.connectJetcdAsRoot()) {
            List<String> lines = new ArrayList<>(JetcdKvIT.runRequests(client));
            long baseRevision = deleteAllKeys(client) - 1;
            lines.addAll(JetcdWatchIT.runSession(client, root.getKVClient(), baseRevision));
            for (JetcdScenario.Steps steps :
                    List.<JetcdScenario.Steps>of(
                            JetcdLeaseIT::runGrantAndRevokeScenario,
                            JetcdConcurrencyIT::runElectionScenario,
                            JetcdConcurrencyIT::runLockScenario)) {
                String output =
                        JetcdScenario.run(cluster.follower(), client, deleteAllKeys(client), steps);
                lines.addAll(output.lines().toList());
            }
            return lines.stream().map(String::strip).toList();
        }
    }

    /** Deletes all keys and returns the revision. */
    private static long deleteAllKeys(Client client) {
        ByteSequence zero = ByteSequence.from(new byte[1]);
        DeleteOption allKeys = DeleteOption.builder().withRange(zero).build();
        return await(client.getKVClient().delete(zero, allKeys)).getHeader().getRevision();
    }
}
