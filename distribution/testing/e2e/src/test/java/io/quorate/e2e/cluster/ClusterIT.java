package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.history.WatchClient;
import io.quorate.engine.checker.WatchValidator.Change;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Tests multi-process clusters with etcd's own etcdctl, following the procedures in etcd's
 * documentation.
 */
@Tag("ci")
final class ClusterIT {
    private static final String LAST_KEY = "z/end";

    @RegisterExtension final Members members = Members.perTest();
    private final List<Client> clients = new ArrayList<>();

    @AfterEach
    void closeClients() {
        clients.forEach(Client::close);
    }

    @Test
    @Tag("CS-01")
    @Tag("RC-09")
    @Tag("RC-11")
    @Tag("EX-03")
    @Tag("FL-101")
    @Tag("T24")
    @Tag("SD-34")
    @Tag("SD-42")
    @Tag("SD-72")
    void survivesLeaderKillMemberReplacementAndForcedNewCluster() {
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember("a")
                        .withMember("b")
                        .withMember("c")
                        .start();
        Exec.Result memberList = cluster.etcdctl("member", "list", "-w", "table");
        assertEquals(3, countMatches("started", memberList.stdout()), memberList.stdout());
        // Members are queried sequentially, so an election in between can show no leader or two.
        cluster.await(() -> {
            Exec.Result status = cluster.etcdctl("endpoint", "status", "--cluster", "-w", "table");
            assertEquals(0, status.exitCode(), status::stderr);
            return countMatches("true", status.stdout()) == 1;
        });
        for (String name : new String[] {"a", "b", "c"}) {
            Member receivingMember = cluster.member(name);
            cluster.putAt(receivingMember, name, "value");
            for (String reader : new String[] {"a", "b", "c"}) {
                assertEquals("value", cluster.get(cluster.member(reader), name));
            }
        }

        Member killedLeader = cluster.awaitLeader();
        long start = System.nanoTime();
        killedLeader.kill();
        cluster.await(() ->
                cluster.etcdctl("put", "after", "kill", "--command-timeout=2s").exitCode() == 0);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        System.out.println("first write " + millis + " ms after kill -9 of the leader");
        Member newLeader = cluster.awaitLeader();
        assertNotSame(killedLeader, newLeader);
        assertEquals("value", cluster.get(newLeader, "a"));
        killedLeader.start();
        assertEquals("kill", cluster.get(killedLeader, "after"));
        cluster.awaitSameHash();

        replaceMember(cluster, cluster.anyMemberExcept(cluster.awaitLeader()));

        // Disaster recovery: all members but one are lost permanently.
        Member lastSurvivor = cluster.member("d");
        for (String name : new String[] {"a", "b", "c"}) {
            if (cluster.member(name) != null) cluster.member(name).kill();
        }
        lastSurvivor.kill();
        lastSurvivor.addFlags("--force-new-cluster").start();
        assertEquals(
                1,
                countMatches(
                        "started", cluster.etcdctlAt(lastSurvivor, "member", "list").stdout()));
        assertEquals("kill", cluster.get(lastSurvivor, "after"));
        cluster.putAt(lastSurvivor, "alone", "value");
    }

    private static void replaceMember(Cluster cluster, Member victim) {
        String id = cluster.memberId(victim);
        // A member is not considered healthy for the first five seconds after it starts.
        Exec.Result removeResult =
                cluster.etcdctlWithRetry("unhealthy cluster", "member", "remove", id);
        // etcdctl pads IDs to 16 characters with spaces, and one ID in 16 has a leading zero.
        assertEquals(
                1,
                countMatches("Member +" + id + " removed from cluster", removeResult.stdout()),
                removeResult::toString);
        assertEquals(0, victim.awaitExit(), victim::diagnostics);
        String removalMessage = "the member has been permanently removed from the cluster";
        assertTrue(victim.log().contains(removalMessage), victim::diagnostics);
        assertTrue(victim.log().contains("data-dir used by this member must be removed"));
        // When restarted on its old data, the removed member learns again that it was removed.
        victim.launch();
        assertEquals(0, victim.awaitExit(), victim::diagnostics);
        assertEquals(2, countMatches(removalMessage, victim.log()), victim::diagnostics);
        Member newMember = cluster.addMember("d");
        newMember.start();
        assertEquals("kill", cluster.get(newMember, "after"));
        cluster.put("after", "kill");
        assertEquals(
                3,
                countMatches("started", cluster.etcdctlAt(newMember, "member", "list").stdout()));
        for (String name : new String[] {"a", "b", "c"}) {
            if (cluster.member(name) == victim) cluster.excludeMember(name);
        }
        cluster.awaitSameHash();
    }

    @ParameterizedTest
    @ValueSource(strings = {"http2", "tcp"})
    @Tag("SE-25")
    @Tag("T12")
    @Tag("T16")
    @Tag("T24")
    @Tag("T25")
    @Tag("T31")
    @Tag("SD-38")
    void mixedStorageClusterStaysConsistentThroughMinorityAndMajorityLoss(String transport)
            throws Exception {
        String transportFlag = "--transport=" + transport;
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember("a", transportFlag, Member.SHORT_TIMEOUT_FLAG)
                        .withMember(
                                "b",
                                transportFlag,
                                Member.SHORT_TIMEOUT_FLAG,
                                logStorageFlag("xodus"),
                                stateStorageFlag("xodus"))
                        .withMember(
                                "c",
                                transportFlag,
                                Member.SHORT_TIMEOUT_FLAG,
                                logStorageFlag("memory"),
                                stateStorageFlag("memory"))
                        .start();
        List<WatchClient> watches = new ArrayList<>();
        List<Thread> watchThreads = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            Client client = Client.connect(ClientConfig.of(cluster.member(name).endpoint()));
            clients.add(client);
            watches.add(new WatchClient(client, LAST_KEY));
            watchThreads.add(Thread.ofVirtual().start(watches.getLast()));
        }
        for (int i = 0; i < 20; i++) cluster.put("key" + i, "value" + i);
        cluster.awaitSameHash();

        // With a minority down, the cluster serves requests but must reject new members.
        Member b = cluster.member("b");
        String disconnectMessage = "lost the connection to peer " + cluster.memberId(b);
        b.kill();
        // Wait for a leader: as in etcd, a write forwarded to a dead leader times out.
        cluster.awaitLeader();
        // A member that has not noticed the failure would still accept the addition.
        for (Member other : List.of(cluster.member("a"), cluster.member("c"))) {
            cluster.await(() -> other.log().contains(disconnectMessage));
        }
        cluster.put("minority", "down");
        Exec.Result memberAdd =
                cluster.etcdctl("member", "add", "d", "--peer-urls=http://127.0.0.1:1");
        assertNotEquals(0, memberAdd.exitCode());
        assertTrue(memberAdd.stderr().contains("etcdserver: unhealthy cluster"), memberAdd::stderr);

        // With a majority down, only serializable reads succeed.
        Member a = cluster.member("a");
        Member c = cluster.member("c");
        c.pause();
        Exec.Result write =
                cluster.etcdctlAt(a, "put", "majority", "down", "--command-timeout=50s");
        assertNotEquals(0, write.exitCode());
        assertTrue(write.stderr().contains("etcdserver: request timed out"), write::stderr);
        Exec.Result linearizableRead =
                cluster.etcdctlAt(a, "get", "minority", "--command-timeout=3s");
        assertNotEquals(0, linearizableRead.exitCode());
        Exec.Result serializableRead =
                cluster.etcdctlAt(a, "get", "minority", "--consistency=s", "--print-value-only");
        assertEquals("down", serializableRead.stdout().strip());

        // The cluster recovers by itself. The pending write completes too, unless leadership
        // changed.
        CompletableFuture<Exec.Result> pendingPut =
                CompletableFuture.supplyAsync(() ->
                        cluster.etcdctlAt(a, "put", "waited", "yes", "--command-timeout=50s"));
        c.resume();
        Exec.Result putResult = pendingPut.join();
        boolean timedOut = putResult.stderr().contains("etcdserver: request timed out");
        assertTrue(
                putResult.exitCode() == 0 || timedOut,
                () -> putResult.stderr() + cluster.diagnostics());
        if (timedOut) cluster.putAt(a, "waited", "yes");
        b.start();
        assertEquals("yes", cluster.get(b, "waited"));
        cluster.awaitSameHash();

        // A leader that is paused through an election must not serve stale reads afterwards.
        Member pausedLeader = cluster.awaitLeader();
        cluster.put("x", "old");
        long pausedAtNanos = System.nanoTime();
        pausedLeader.pause();
        Member survivor = cluster.anyMemberExcept(pausedLeader);
        cluster.await(() ->
                cluster.etcdctlAt(survivor, "put", "x", "new", "--command-timeout=10s").exitCode()
                        == 0);
        // Pause for as long as a worst-case JVM pause.
        cluster.await(() -> System.nanoTime() - pausedAtNanos > TimeUnit.SECONDS.toNanos(5));
        pausedLeader.resume();
        Exec.Result readAfterResume =
                cluster.etcdctlAt(
                        pausedLeader, "get", "x", "--print-value-only", "--command-timeout=30s");
        if (readAfterResume.exitCode() == 0) assertEquals("new", readAfterResume.stdout().strip());
        assertEquals("new", cluster.get(pausedLeader, "x"));
        cluster.awaitSameHash();

        // All watches must have received the same events, regardless of storage plugin and faults.
        cluster.put(LAST_KEY, "");
        for (Thread watcher : watchThreads) {
            watcher.join(TimeUnit.SECONDS.toMillis(60));
            assertFalse(watcher.isAlive(), cluster::diagnostics);
        }
        Map<Long, List<Change>> expectedChanges = watches.getFirst().changes();
        assertTrue(expectedChanges.size() > 20, expectedChanges::toString);
        for (WatchClient watch : watches) {
            assertEquals(expectedChanges, watch.changes());
            assertEquals(List.of(), watch.violations(expectedChanges));
        }
    }

    /** Also runs against etcd, to confirm that the expected errors are etcd's. */
    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    @Tag("T16")
    @Tag("CL-05")
    @Tag("ER-53")
    @Tag("nightly")
    void memberAddIsRejectedWhileMembersAreDown(String server) {
        Cluster cluster = startCluster(server, "--max-learners=3");
        Member survivor = cluster.member("a");
        String[] addVoterArgs = {"member", "add", "d", "--peer-urls=http://127.0.0.1:1"};
        String[] addLearnerArgs = {
            "member", "add", "d", "--peer-urls=http://127.0.0.1:1", "--learner"
        };
        for (String victimName : List.of("b", "c")) {
            String label = "Remote=\"" + cluster.memberId(cluster.member(victimName)) + "\"";
            cluster.await(() -> survivor.metric("etcd_network_active_peers", label) == 1);
            cluster.member(victimName).kill();
            // Peers notice the failure with a short delay.
            cluster.await(() -> survivor.metric("etcd_network_active_peers", label) == 0);
            for (String[] args : List.of(addVoterArgs, addLearnerArgs)) {
                Exec.Result addResult = cluster.etcdctlAt(survivor, args);
                assertEquals(
                        1, addResult.exitCode(), () -> addResult.stdout() + cluster.diagnostics());
                assertTrue(
                        addResult.stderr().endsWith("Error: etcdserver: unhealthy cluster\n"),
                        addResult::stderr);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    @Tag("T16")
    @Tag("nightly")
    void secondConcurrentMembershipChangeTimesOut(String server) {
        // Pausing the followers keeps the first change from being committed.
        Cluster cluster =
                startCluster(server, "--strict-reconfig-check=false", "--election-timeout=8000");
        Member leader = cluster.awaitLeader();
        List<Member> followers =
                List.of("a", "b", "c").stream()
                        .map(cluster::member)
                        .filter(member -> member != leader)
                        .toList();
        followers.forEach(Member::pause);
        List<CompletableFuture<Exec.Result>> pendingAdds = new ArrayList<>();
        for (int port = 1; port <= 2; port++) {
            String url = "--peer-urls=http://127.0.0.1:" + port;
            pendingAdds.add(
                    CompletableFuture.supplyAsync(
                            () ->
                                    cluster.etcdctlAt(
                                            leader,
                                            "member",
                                            "add",
                                            "d",
                                            url,
                                            "--command-timeout=30s"),
                            task -> Thread.ofVirtual().start(task)));
        }
        cluster.await(() ->
                leader.metric("grpc_server_started_total", "\"MemberAdd\"") == pendingAdds.size());
        long start = System.nanoTime();
        cluster.await(() -> System.nanoTime() - start > TimeUnit.MILLISECONDS.toNanos(1000));
        followers.forEach(Member::resume);
        List<Exec.Result> results = pendingAdds.stream().map(CompletableFuture::join).toList();
        Exec.Result successfulAdd = results.get(results.get(0).exitCode() == 0 ? 0 : 1);
        Exec.Result failedAdd = results.get(results.get(0).exitCode() == 0 ? 1 : 0);
        assertEquals(
                0, successfulAdd.exitCode(), () -> successfulAdd.stderr() + failedAdd.stderr());
        assertEquals(1, failedAdd.exitCode(), failedAdd::stdout);
        // With etcd, the client's deadline may expire before the server reports its timeout.
        boolean serverTimedOut =
                failedAdd.stderr().endsWith("Error: etcdserver: request timed out\n");
        boolean clientTimedOut = failedAdd.stderr().endsWith("Error: context deadline exceeded\n");
        assertTrue(serverTimedOut || clientTimedOut && server.equals("etcd"), failedAdd::stderr);
        assertEquals(4, cluster.etcdctl("member", "list").stdout().lines().count());
    }

    private Cluster startCluster(String server, String... flags) {
        Path executable = server.equals("quorate") ? Binaries.quorate() : Binaries.etcd37();
        Cluster cluster = new Cluster(members, executable);
        for (String name : List.of("a", "b", "c")) cluster.withMember(name, flags);
        return cluster.start();
    }

    private static String logStorageFlag(String plugin) {
        return "--storage-log=" + plugin;
    }

    private static String stateStorageFlag(String plugin) {
        return "--storage-state=" + plugin;
    }

    private static int countMatches(String pattern, String text) {
        return (int) Pattern.compile(pattern).matcher(text).results().count();
    }
}
