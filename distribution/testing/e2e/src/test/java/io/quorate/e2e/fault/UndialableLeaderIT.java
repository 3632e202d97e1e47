package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses leases through a follower while nothing listens at the leader's advertised peer URL. */
final class UndialableLeaderIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("ci")
    void leasesWorkOverAReverseConnection() {
        assertLeasesWork();
    }

    @ParameterizedTest
    @ValueSource(strings = {"http2", "rafthttp"})
    @Tag("nightly")
    void leasesWorkWithOtherTransports(String transport) {
        assertLeasesWork("--transport=" + transport);
    }

    private void assertLeasesWork(String... flags) {
        var cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember("a", flags)
                        .withMember("b", flags);
        cluster.member("a").withAdvertisedPeerPort(Member.freePort());
        // Only the other member campaigns.
        cluster.member("b")
                .addFlags(Member.LONG_TIMEOUT_FLAG, "--initial-election-tick-advance=false");
        assertEquals(cluster.member("a"), cluster.start().awaitLeader());

        String lease = runOnFollower(cluster, "lease", "grant", "600").split(" ", -1)[1];
        assertTrue(
                runOnFollower(cluster, "lease", "keep-alive", "--once", lease)
                        .contains("TTL(600)"));
        assertTrue(runOnFollower(cluster, "lease", "timetolive", lease).contains("TTL(600s)"));
    }

    private static String runOnFollower(Cluster cluster, String... arguments) {
        Exec.Result result = cluster.etcdctlAt(cluster.member("b"), arguments);
        assertEquals(0, result.exitCode(), () -> result + cluster.diagnostics());
        return result.stdout();
    }
}
