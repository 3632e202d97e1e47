package io.quorate.e2e.cluster;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Keeps 10,000 leases alive through a follower of a {@link ProductionCluster} while the leader
 * changes.
 */
@Tag("nightly")
@Tag("timing")
final class LeaseFailoverIT {
    private static final int LEASES = Integer.getInteger("production.leases", 10_000);

    @RegisterExtension final Members members = Members.perTest();

    @ParameterizedTest(name = "{0} storage, {1} tokens, {2} the leader")
    @CsvSource({"file, simple, kill", "xodus, jwt, pause"})
    @Tag("LE-09")
    void leasesSurviveLeaderChanges(String storage, String tokenType, String fault)
            throws Exception {
        Certificates certificates =
                ProductionCluster.issueCertificates(members.newDirectory("tls"));
        String[] flags = {
            Member.SHORT_TIMEOUT_FLAG,
            "--storage-log=" + storage,
            "--storage-state=" + storage,
            ProductionCluster.tokenFlag(tokenType, certificates)
        };
        try (var cluster =
                        new ProductionCluster(members, Binaries.quorate(), certificates, 3, flags);
                var leases = new LeaseLoad(cluster.openAuthenticatedChannel())) {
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
