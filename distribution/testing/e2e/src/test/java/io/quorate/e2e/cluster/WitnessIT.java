package io.quorate.e2e.cluster;

import static io.quorate.e2e.framework.WitnessState.ALONE;
import static io.quorate.e2e.framework.WitnessState.DIVERGED;
import static io.quorate.e2e.framework.WitnessState.INACTIVE;
import static io.quorate.e2e.framework.WitnessState.PROTECTED;
import static io.quorate.e2e.framework.WitnessState.UNPROTECTED;
import static io.quorate.e2e.framework.WitnessState.WAITING;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.e2e.framework.WitnessState;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Runs the procedures of {@code two-hosts.md}. {@code WitnessFaultIT} covers the failovers. */
@Tag("ci")
final class WitnessIT {
    @RegisterExtension final Members members = Members.perTest();

    private final Cluster cluster = new Cluster(members, Binaries.quorate());
    private String[] flags;
    private Member a;
    private Member b;

    @BeforeEach
    void createMembers() {
        flags = new String[] {newWitnessFlag()};
        a = cluster.withMember("a", flags).member("a");
        b = cluster.withMember("b", flags).member("b");
    }

    @Test
    void loneMemberIsHealthyAndReplacesItsPeer() throws IOException {
        start();
        String lostId = cluster.memberId(b);
        b.kill();
        awaitState(ALONE, a);
        cluster.putAt(a, "key", "written alone");
        for (String path : List.of("/livez", "/readyz", "/health")) {
            assertEquals(200, statusCode(a, path), path);
        }
        Exec.Result refusal = cluster.etcdctl("member", "add", "c", "--peer-urls=http://c:2380");
        assertTrue(refusal.stderr().contains("unhealthy cluster"), refusal::stderr);

        remove(b, lostId);
        Member c = addVoter("c");
        awaitState(PROTECTED, a, c);
        assertContinuesWithout(a, c, "written alone");
    }

    @Test
    @Tag("nightly")
    void unsharedDirectoriesProtectNothing() {
        b.addFlags(newWitnessFlag());
        cluster.start();
        for (Member member : List.of(a, b)) member.awaitLog("that its location is shared");
        cluster.put("key", "value");
        a.awaitLog("witness does not protect the cluster");
        awaitState(UNPROTECTED, a, b);
        b.kill();
        awaitState(WAITING, a);
        assertFalse(a.log().contains("\"state\":\"protected\""), a::diagnostics);
    }

    @Test
    @Tag("nightly")
    void rollingRestartNeedsNoPauseBetweenTheMembers() {
        start();
        for (int i = 0; i < 4; i++) {
            Member stopped = i % 2 == 0 ? a : b;
            stopped.stop();
            cluster.putAt(cluster.anyMemberExcept(stopped), "key", "value " + i);
            stopped.start();
        }
    }

    @Test
    @Tag("nightly")
    void waitingMemberContinuesOnlyWithForceNewCluster() {
        start();
        b.kill();
        cluster.putAt(a, "key", "written alone");
        a.kill();
        // The client URLs do not respond until the member has a leader.
        String metrics = "127.0.0.1:" + Member.freePort();
        b.addFlags("--listen-metrics-urls=http://" + metrics).launch();
        b.awaitLog("may have writes that this member lacks");
        cluster.await(() -> WAITING.isReportedBy(metrics));

        b.stop();
        b.addFlags("--force-new-cluster").start();
        b.removeFlags("--force-new-cluster");
        cluster.excludeMember("a");
        Member c = addVoter("c");
        awaitState(PROTECTED, b, c);
        assertContinuesWithout(b, c, "value");
    }

    @Test
    @Tag("nightly")
    void divergedMembersKeepBothCopiesUntilOneIsChosen() throws IOException {
        start();
        ReleaseArtifacts.sh(
                a.directory(), "kill -STOP $1 && cp -a data snapshot && kill -CONT $1", a.pid());
        for (int i = 0; i < 10; i++) cluster.putAt(b, "key", "after the snapshot");
        a.pause();
        b.kill();
        a.kill();
        ReleaseArtifacts.sh(a.directory(), "rm -r data && mv snapshot data");
        a.start();
        cluster.putAt(a, "key", "after the revert");

        b.launch();
        for (Member member : List.of(a, b)) member.awaitLog("the members have diverged");
        awaitState(DIVERGED, a);
        assertEquals(503, statusCode(a, "/readyz"));
        assertEquals(503, statusCode(a, "/health"));
        a.stop();
        b.stop();

        a.addFlags("--force-new-cluster").start();
        assertEquals("after the revert", cluster.get(a, "key"));
        a.stop();
        b.addFlags("--force-new-cluster").start();
        b.removeFlags("--force-new-cluster");
        cluster.excludeMember("a");
        Member c = addVoter("c");
        awaitState(PROTECTED, b, c);
        assertContinuesWithout(b, c, "after the snapshot");
    }

    @Test
    @Tag("nightly")
    void clusterGrowsToThreeVotersAndBack() {
        start();
        Member c = addVoter("c");
        awaitState(INACTIVE, a, b, c);
        remove(c, cluster.memberId(c));
        awaitState(PROTECTED, a, b);
        assertContinuesWithout(a, b, "value");
    }

    @Test
    @Tag("nightly")
    void restoredClusterIgnoresTheClaimOfItsPredecessor() {
        start();
        Path snapshot = members.newDirectory("snapshot").resolve("snapshot.db");
        assertEquals(0, cluster.etcdctlAt(a, "snapshot", "save", snapshot.toString()).exitCode());
        b.kill();
        cluster.putAt(a, "key", "after the snapshot");
        a.kill();
        for (Member member : List.of(a, b)) {
            Members.deleteRecursively(member.dataDir());
            // With the same token, the members have their former IDs.
            ReleaseArtifacts.sh(
                    member.directory(),
                    "\"$1\" snapshot restore \"$2\" --data-dir=data --name=$3"
                            + " --initial-advertise-peer-urls=$4 --initial-cluster=a=$5,b=$6"
                            + " --initial-cluster-token=checks",
                    Binaries.quorateEtcdutl(),
                    snapshot,
                    member.name(),
                    member.peerUrl(),
                    a.peerUrl(),
                    b.peerUrl());
            member.launch();
        }
        awaitState(PROTECTED, a, b);
        assertContinuesWithout(a, b, "value");
    }

    @Test
    @Tag("nightly")
    void witnessIsMovedAndTurnedOffByRollingRestarts() {
        start();
        String moved = newWitnessFlag();
        for (Member member : List.of(a, b)) {
            member.stop();
            member.addFlags(moved).start();
            cluster.putAt(member, "key", "value");
        }
        awaitState(PROTECTED, a, b);
        for (Member member : List.of(a, b)) {
            member.stop();
            member.removeFlags("--witness-url").start();
            cluster.putAt(member, "key", "value");
        }
        assertEquals(0, a.metric("quorate_witness_state"));
    }

    private static int statusCode(Member member, String path) throws IOException {
        var connection = URI.create("http://" + member.endpoint() + path).toURL().openConnection();
        return ((HttpURLConnection) connection).getResponseCode();
    }

    private String newWitnessFlag() {
        return "--witness-url=" + members.newDirectory("witness").toUri();
    }

    private void start() {
        cluster.start();
        cluster.put("key", "value");
        awaitState(PROTECTED, a, b);
    }

    private Member addVoter(String name) {
        Member member = cluster.addLearner(name, flags);
        member.start();
        change("promote", cluster.memberId(member));
        return member;
    }

    private void remove(Member member, String id) {
        cluster.excludeMember(member.name());
        change("remove", id);
    }

    /** Retries until the members have been connected for long enough, and are in sync. */
    private void change(String operation, String id) {
        cluster.await(() -> cluster.etcdctl("member", operation, id).exitCode() == 0);
    }

    private void assertContinuesWithout(Member victim, Member survivor, String expectedValue) {
        victim.kill();
        awaitState(ALONE, survivor);
        cluster.putAt(survivor, "another key", "value");
        assertEquals(expectedValue, cluster.get(survivor, "key"));
    }

    private void awaitState(WitnessState state, Member... expected) {
        Wait.until(
                () -> Stream.of(expected).map(Member::endpoint).allMatch(state::isReportedBy),
                () -> ": " + state);
    }
}
