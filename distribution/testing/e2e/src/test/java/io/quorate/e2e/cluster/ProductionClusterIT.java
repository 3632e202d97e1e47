package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.DeleteOption;
import io.quorate.e2e.clients.JetcdConcurrencyIT;
import io.quorate.e2e.clients.JetcdKvIT;
import io.quorate.e2e.clients.JetcdLeaseIT;
import io.quorate.e2e.clients.JetcdScenario;
import io.quorate.e2e.clients.JetcdWatchIT;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Runs the KV, watch, lease, election and lock suites through a follower of a {@link
 * ProductionCluster} and compares the responses with those of etcd 3.7. Then keeps 10,000 leases
 * alive through that follower while the leader changes. Both parts share one cluster to save time.
 */
@Timeout(900)
@Tag("slow")
final class ProductionClusterIT {
    private static final int LEASES = Integer.getInteger("production.leases", 10_000);

    private static Certificates certificates;
    private static Map<String, String> etcdOutputBySuite;

    @RegisterExtension final Members members = Members.perTest();

    @BeforeAll
    static void issueCertificates(@TempDir Path directory) throws Exception {
        certificates = ProductionCluster.issueCertificates(directory);
    }

    @ParameterizedTest(name = "{0} storage, {1} tokens, {2} the leader")
    @CsvSource({"file, simple, kill", "xodus, jwt, pause"})
    @Tag("LE-09")
    @Tag("LE-11")
    void followerMatchesEtcdAndKeepsLeasesAcrossLeaderChanges(
            String storage, String tokenType, String fault) throws Exception {
        if (etcdOutputBySuite == null) {
            try (var etcd = new ProductionCluster(members, Binaries.etcd37(), certificates, 1)) {
                etcdOutputBySuite = runSuites(etcd);
                etcd.follower().kill();
            }
        }
        String jwtOptions =
                "jwt,sign-method=ES256,ttl=1h,pub-key=%s,priv-key=%s"
                        .formatted(certificates.certificate("member"), certificates.key("member"));
        String[] flags = {
            "--storage-log=" + storage,
            "--storage-state=" + storage,
            "--auth-token=" + (tokenType.equals("jwt") ? jwtOptions : tokenType)
        };
        try (var cluster =
                new ProductionCluster(members, Binaries.quorate(), certificates, 3, flags)) {
            cluster.ensureRemoteLeader();
            runSuites(cluster)
                    .forEach((suite, lines) ->
                            assertEquals(etcdOutputBySuite.get(suite), lines, suite));
            assertLeasesSurviveLeaderChanges(cluster, fault);
        }
    }

    /**
     * Returns the output of each suite. The suites share a store, so the revisions in the output
     * depend on their order.
     */
    private static Map<String, String> runSuites(ProductionCluster cluster) throws Exception {
        Map<String, String> output = new LinkedHashMap<>();
        Member member = cluster.follower();
        try (Client client = cluster.connectJetcd();
                Client root = cluster.connectJetcdAsRoot()) {
            output.put("kv", String.join("\n", JetcdKvIT.runRequests(client)));
            long baseRevision = deleteAllKeys(client) - 1;
            output.put(
                    "watch",
                    String.join(
                            "\n",
                            JetcdWatchIT.runSession(client, root.getKVClient(), baseRevision)));
            output.put(
                    "lease",
                    JetcdScenario.run(
                            member,
                            client,
                            deleteAllKeys(client),
                            JetcdLeaseIT::runGrantAndRevokeScenario));
            output.put(
                    "election",
                    JetcdScenario.run(
                            member,
                            client,
                            deleteAllKeys(client),
                            JetcdConcurrencyIT::runElectionScenario));
            output.put(
                    "lock",
                    JetcdScenario.run(
                            member,
                            client,
                            deleteAllKeys(client),
                            JetcdConcurrencyIT::runLockScenario));
        }
        return output;
    }

    /** Deletes all keys and returns the revision. */
    private static long deleteAllKeys(Client client) {
        ByteSequence zero = ByteSequence.from(new byte[1]);
        DeleteOption allKeys = DeleteOption.builder().withRange(zero).build();
        return JetcdScenario.await(client.getKVClient().delete(zero, allKeys))
                .getHeader()
                .getRevision();
    }

    private static void assertLeasesSurviveLeaderChanges(ProductionCluster cluster, String fault)
            throws Exception {
        try (var leases = new LeaseLoad(cluster.openAuthenticatedChannel())) {
            cluster.ensureRemoteLeader();
            leases.grant(LEASES);
            // A new leader extends all leases, which would hide renewals that are too slow.
            leases.assertAllOutliveTheirTtl();

            cluster.ensureRemoteLeader();
            cluster.moveLeader();
            leases.awaitRenewalRound();

            Member leader = cluster.ensureRemoteLeader();
            if (fault.equals("kill")) leader.kill();
            else leader.pause();
            cluster.exclude(leader);
            cluster.ensureRemoteLeader();
            leases.assertAllOutliveTheirTtl();
            leases.awaitRenewalRound();
        }
    }
}
