package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Restores a snapshot as a smaller cluster on the old addresses while one member of the old
 * cluster, which still dials them, keeps running. The same scenario runs against etcd to confirm
 * the expected messages.
 */
@Tag("ci")
final class RestoredClusterIT {
    private static final String OLD_TOKEN = "checks";
    private static final String MISMATCH_MESSAGE = "cluster ID mismatch";
    private static final int KEYS = 30;

    /** A member without a leader starts an election within this time. */
    private static final long ELECTION_SECONDS = 2;

    @RegisterExtension final Members members = Members.perTest();

    /** The state of the old cluster when the snapshot was taken. */
    private record OldCluster(
            Set<String> memberIds, String clusterId, String keyDump, Path snapshot) {}

    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    @Tag("T15")
    @Tag("UT-03")
    @Tag("EX-08")
    @Tag("PK-22")
    @Tag("SD-39")
    @Tag("UT-04")
    void survivingOldMemberNeitherJoinsNorDisruptsRestoredCluster(String server)
            throws IOException {
        boolean isQuorate = server.equals("quorate");
        Path etcdutl = isQuorate ? Binaries.quorateEtcdutl() : Binaries.etcdutl37();
        Cluster cluster =
                new Cluster(members, isQuorate ? Binaries.quorate() : Binaries.etcd37())
                        .withMember("a", Member.SHORT_TIMEOUT_FLAG)
                        .withMember("b", Member.SHORT_TIMEOUT_FLAG)
                        .withMember("c", Member.SHORT_TIMEOUT_FLAG)
                        .start();
        Member a = cluster.member("a");
        Member b = cluster.member("b");
        Member survivor = cluster.member("c");
        OldCluster oldCluster = saveSnapshot(cluster, survivor);
        a.kill();
        b.kill();
        if (isQuorate) {
            restore(etcdutl, oldCluster, "other", List.of(a));
            assertClustersIgnoreEachOther(cluster, survivor, oldCluster, List.of(a), 0);
            a.kill();
        }
        // With the old token, the restored members also get their old IDs.
        List<Member> restoredMembers = List.of(a, b);
        restore(etcdutl, oldCluster, OLD_TOKEN, restoredMembers);
        assertClustersIgnoreEachOther(cluster, survivor, oldCluster, restoredMembers, 2);

        configureAsJoining(survivor, restoredMembers);
        assertRejectedWithOldData(cluster, survivor, a);
        assertRejectedWithoutData(survivor);

        restoredMembers.forEach(Member::kill);
        Member.startAll(restoredMembers);
        for (Member member : restoredMembers) {
            assertEquals(memberIds(cluster, a), memberIds(cluster, member));
            assertEquals("restart", cluster.get(member, "after"));
            assertEquals("", cluster.get(member, "late"));
        }
    }

    private OldCluster saveSnapshot(Cluster cluster, Member survivor) {
        for (int i = 0; i < KEYS; i++) cluster.putAt(survivor, "key" + i, "value" + i);
        OldCluster oldCluster =
                new OldCluster(
                        memberIds(cluster, survivor),
                        statusField(cluster, survivor, "cluster_id"),
                        dumpKeys(cluster, survivor),
                        members.newDirectory("files").resolve("saved.db"));
        Exec.Result saveResult =
                cluster.etcdctlAt(survivor, "snapshot", "save", oldCluster.snapshot().toString());
        assertEquals(0, saveResult.exitCode(), saveResult::stderr);
        cluster.put("late", "lost");
        assertEquals("lost", cluster.get(survivor, "late"));
        return oldCluster;
    }

    /**
     * Starts the restored cluster and asserts that it and the old member do not affect each other.
     */
    private static void assertClustersIgnoreEachOther(
            Cluster cluster,
            Member survivor,
            OldCluster oldCluster,
            List<Member> restoredMembers,
            int expectedReusedIds) {
        Member restoredMember = restoredMembers.getFirst();
        CompletableFuture<String> mismatchLogged = restoredMember.whenLogged(MISMATCH_MESSAGE);
        Member.startAll(restoredMembers);
        restoredMember.await(mismatchLogged);
        Wait.until(() -> survivor.log().contains(MISMATCH_MESSAGE), survivor::diagnostics);

        assertNotEquals(oldCluster.clusterId(), statusField(cluster, restoredMember, "cluster_id"));
        Set<String> ids = memberIds(cluster, restoredMember);
        assertEquals(restoredMembers.size(), ids.size());
        assertEquals(
                expectedReusedIds, ids.stream().filter(oldCluster.memberIds()::contains).count());
        for (Member member : restoredMembers) {
            assertEquals(ids, memberIds(cluster, member));
            assertEquals(oldCluster.keyDump(), dumpKeys(cluster, member));
        }
        // Retry, because a busy machine may cause an election that is unrelated to the old member.
        cluster.await(() -> isTermStableForElectionTimeout(cluster, restoredMember));
        assertTrue(survivor.isAlive(), survivor::diagnostics);
        Exec.Result putOnOldMember =
                cluster.etcdctlAt(survivor, "put", "x", "zombie", "--command-timeout=1s");
        assertNotEquals(0, putOnOldMember.exitCode());
        assertEquals("lost\n", serializableGet(cluster, survivor, "late"));
        assertEquals("", serializableGet(cluster, survivor, "after"));
    }

    /** A disruptive member would raise the term within every election timeout. */
    private static boolean isTermStableForElectionTimeout(Cluster cluster, Member restoredMember) {
        String term = statusField(cluster, restoredMember, "raft_term");
        long start = System.nanoTime();
        while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(ELECTION_SECONDS)) {
            cluster.putAt(restoredMember, "after", "restore");
        }
        return term.equals(statusField(cluster, restoredMember, "raft_term"));
    }

    /**
     * Asserts that the old member cannot join with its old data, which takes precedence over the
     * flags that name the new cluster.
     */
    private static void assertRejectedWithOldData(
            Cluster cluster, Member survivor, Member restoredMember) {
        survivor.kill();
        CompletableFuture<String> mismatchLogged = survivor.whenLogged(MISMATCH_MESSAGE);
        CompletableFuture<String> ready = survivor.whenReady();
        survivor.launch();
        survivor.await(mismatchLogged);
        cluster.putAt(restoredMember, "after", "restart");
        assertFalse(ready.isDone(), survivor::diagnostics);
        survivor.kill();
    }

    /**
     * Asserts that the old member cannot join with an empty data directory, because it was never
     * added to the new cluster.
     */
    private static void assertRejectedWithoutData(Member survivor) throws IOException {
        deleteRecursively(survivor.dataDir());
        survivor.launch();
        assertEquals(1, survivor.awaitExit(), survivor::diagnostics);
        assertTrue(survivor.log().contains("error validating peerURLs"), survivor::diagnostics);
        assertTrue(survivor.log().contains("member count is unequal"), survivor::diagnostics);
    }

    /** Restores the snapshot into the data directories of the old members. */
    private static void restore(
            Path etcdutl, OldCluster oldCluster, String token, List<Member> clusterMembers)
            throws IOException {
        for (Member member : clusterMembers) {
            deleteRecursively(member.dataDir());
            restore(
                    etcdutl,
                    oldCluster.snapshot(),
                    member,
                    initialClusterOf(clusterMembers),
                    token);
        }
    }

    private static void restore(
            Path etcdutl, Path snapshot, Member member, String initialCluster, String token) {
        member.addFlags("--initial-cluster", initialCluster, "--initial-cluster-token", token);
        List<String> command = new ArrayList<>(List.of(etcdutl.toString(), "snapshot", "restore"));
        command.addAll(List.of(snapshot.toString(), "--name", member.name()));
        command.addAll(List.of("--data-dir", member.dataDir().toString()));
        command.addAll(
                List.of("--initial-cluster", initialCluster, "--initial-cluster-token", token));
        command.addAll(List.of("--initial-advertise-peer-urls", member.peerUrl()));
        // The revisions are compared with those of the old cluster.
        command.add("--bump-revision=0");
        Map<String, String> environment = Map.of("JAVA_HOME", System.getProperty("java.home"));
        Exec.run(command, environment, "").output();
    }

    private static String initialClusterOf(List<Member> clusterMembers) {
        return clusterMembers.stream()
                .map(member -> member.name() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
    }

    /** Gives the old member the flags of a member that joins the new cluster. */
    private static void configureAsJoining(Member survivor, List<Member> restoredMembers) {
        List<Member> clusterMembers = new ArrayList<>(restoredMembers);
        clusterMembers.add(survivor);
        survivor.addFlags(
                "--initial-cluster",
                initialClusterOf(clusterMembers),
                "--initial-cluster-state",
                "existing");
    }

    /** Returns the member IDs as one member lists them. */
    private static Set<String> memberIds(Cluster cluster, Member member) {
        Exec.Result list = cluster.etcdctlAt(member, "member", "list", "--command-timeout=30s");
        assertEquals(0, list.exitCode(), () -> list.stderr() + member.diagnostics());
        return list.stdout()
                .lines()
                .map(line -> line.substring(0, line.indexOf(',')))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns all keys with their values, revisions and versions. */
    private static String dumpKeys(Cluster cluster, Member member) {
        Exec.Result result = cluster.etcdctlAt(member, "get", "", "--prefix", "-w", "fields");
        assertEquals(0, result.exitCode(), () -> result.stderr() + member.diagnostics());
        assertTrue(result.stdout().contains("\"Count\" : " + KEYS), result::stdout);
        return result.stdout().replaceAll("\"(ClusterID|MemberID|RaftTerm)\" : \\d+\n", "");
    }

    /** Reads a key from a member's local state, even without a leader. */
    private static String serializableGet(Cluster cluster, Member member, String key) {
        return cluster.etcdctlAt(member, "get", key, "--consistency=s", "--print-value-only")
                .stdout();
    }

    private static String statusField(Cluster cluster, Member member, String field) {
        String status = cluster.etcdctlAt(member, "endpoint", "status", "-w", "json").stdout();
        Matcher matcher = Pattern.compile("\"" + field + "\":(\\d+)").matcher(status);
        assertTrue(matcher.find(), () -> status + member.diagnostics());
        return matcher.group(1);
    }

    private static void deleteRecursively(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        }
    }
}
