package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.PeerNetwork;
import io.quorate.e2e.framework.Runbook;
import io.quorate.e2e.framework.ServiceHost;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the procedures and the failures of {@code multi-site.md}. */
@Tag("nightly")
final class ReplicaIT {
    private static final String GUIDE = "multi-site.md";

    @RegisterExtension final Members members = Members.perTest();

    private final Cluster client = new Cluster(members, Binaries.quorate());
    private final Random random = new Random(1);

    @Test
    void replicaServesTheApiAndNoticesASilentPartition() {
        try (var network = new PeerNetwork()) {
            Member voter =
                    members.create("voter", Binaries.quorate(), "--corrupt-check-time=500ms");
            Member replica =
                    members.create("replica", Binaries.quorate(), "--corrupt-check-time=500ms");
            network.add(voter);
            network.add(replica);
            voter.start();
            register(voter, replica).start();
            assertEquals(200, probe(replica, "/readyz"));
            assertEquals(1, replica.metric("quorate_server_is_replica"));

            client.putAt(replica, "key", "first");
            assertEquals("first", client.get(replica, "key"));
            String lease = run(replica, "lease", "grant", "600").split(" ", -1)[1];
            assertTrue(run(replica, "lease", "keep-alive", "--once", lease).contains("TTL(600)"));
            run(replica, "lock", "mutex", "true");

            // The watch resumes at a revision, and requires a leader.
            var watch =
                    CompletableFuture.supplyAsync(
                            () -> client.etcdctlAt(replica, "watch", "key", "--rev=2"));
            Wait.until(
                    () -> replica.metric("etcd_debugging_mvcc_watcher_total") == 1,
                    replica::diagnostics);
            network.partition(voter, replica);
            client.putAt(voter, "key", "second");
            assertEquals("PUT\nkey\nfirst\n", watch.join().stdout());
            assertTrue(watch.join().stderr().contains("no leader"), watch.join()::toString);
            assertEquals(503, probe(replica, "/readyz"));
            assertEquals("key\nfirst\n", run(replica, "get", "key", "--consistency=s"));
            run(replica, "snapshot", "save", replica.directory().resolve("snapshot").toString());
            assertTrue(voter.metric("quorate_replica_lag_entries") > 0);

            network.heal();
            Wait.until(() -> probe(replica, "/readyz") == 200, replica::diagnostics);
            assertEquals("second", client.get(replica, "key"));
            // The voter's checks leave the replica out.
            assertFalse(voter.log().contains("failed hash kv request"), voter::diagnostics);

            replica.kill();
            replica.removeFlags("--replica").start();
            assertTrue(
                    client.etcdctlAt(replica, "put", "a", "b")
                            .stderr()
                            .contains("not supported for learner"));
        }
    }

    @Test
    void wrongFlagsAreRejectedBeforeAnythingIsChanged() {
        assertRejected(
                "cannot be an initial member",
                members.create("new", Binaries.quorate(), "--replica"));
        Map.of(
                        "--leader-priority=1",
                        "cannot be the leader",
                        "--transport=rafthttp",
                        "remove one of the two flags",
                        "--force-new-cluster",
                        "needs a voter")
                .forEach((flag, message) ->
                        assertRejected(
                                message,
                                members.create("flags", Binaries.quorate(), "--replica", flag)));
        assertRejected(
                "must be from 0 to 100",
                members.create("priority", Binaries.quorate(), "--leader-priority=101"));

        Member etcd = members.start("etcd", Binaries.etcd37());
        assertRejected(
                "etcd compatibility mode",
                register(etcd, members.create("replica", Binaries.quorate())));

        Member voter = members.start("voter", Binaries.quorate());
        Member second = members.create("second", Binaries.quorate());
        run(voter, "member", "add", "second", "--peer-urls=" + second.peerUrl());
        assertRejected("add it again with --learner", configure(voter, second));

        assertTrue(second.log().contains("start it once without --replica"), second::diagnostics);
        String[] removal = printedCommands(second).getFirst();
        second.removeFlags("--replica").start();
        // The cluster counts as unhealthy until its members have been connected for five seconds.
        Wait.until(() -> client.etcdctlAt(voter, removal).exitCode() == 0, voter::diagnostics);
        second.awaitExit();
        Members.deleteRecursively(second.dataDir());
        register(voter, second).start();
        assertEquals(1, second.metric("quorate_server_is_replica"));
    }

    @Test
    void commandsPrintedForLostDataKeepTheQuorumOfASingleVoter() {
        Member voter = members.start("voter", Binaries.quorate());
        Member replica = register(voter, members.create("replica", Binaries.quorate()));
        replica.start();
        replica.kill();
        Members.deleteRecursively(replica.dataDir());
        replica.launch();
        assertEquals(1, replica.awaitExit(), replica::diagnostics);

        List<String[]> commands = printedCommands(replica);
        assertEquals(2, commands.size(), replica::diagnostics);
        run(voter, commands.getFirst());
        String settings = run(voter, commands.getLast());
        client.putAt(voter, "key", "written");

        Pattern.compile("(ETCD_NAME|ETCD_INITIAL_CLUSTER\\w*)=\"(.*)\"")
                .matcher(settings)
                .results()
                .forEach(setting -> replica.withEnv(setting.group(1), setting.group(2)));
        replica.removeFlags("--name=").removeFlags("--initial-cluster").start();
        assertEquals("written", client.get(replica, "key"));
        assertEquals(1, replica.metric("quorate_server_is_replica"));
    }

    /** Returns the arguments of the quoted etcdctl commands in a member's log. */
    private static List<String[]> printedCommands(Member member) {
        return Pattern.compile("\"etcdctl ([^\"\\\\]+)")
                .matcher(member.log())
                .results()
                .map(command -> command.group(1))
                .distinct()
                .map(arguments -> arguments.split(" ", -1))
                .toList();
    }

    private static void assertRejected(String message, Member member) {
        member.launch();
        assertEquals(1, member.awaitExit(), member::diagnostics);
        assertTrue(member.log().contains(message), member::diagnostics);
        assertFalse(Files.exists(member.dataDir().resolve("member")), member::diagnostics);
    }

    @Test
    void fullDiskOfAReplicaBlocksNoWrite() {
        Path disk = members.newDirectory("small");
        assumeTrue(
                mount("-t", "tmpfs", "-o", "size=96m", "tmpfs", disk.toString()),
                "mounting is not allowed");
        try {
            Member voter = members.start("voter", Binaries.quorate());
            Member replica =
                    members.create(
                            "replica",
                            Binaries.quorate(),
                            "--enable-v2",
                            "--data-dir=" + disk.resolve("data"));
            register(voter, replica).start();
            String lock = "{\"name\":\"bG9jaw==\"}";
            assertEquals(200, http(voter, "/v3/lock/lock", lock).join().statusCode());
            var waiter = http(replica, "/v3/lock/lock", lock);
            var v2Watch = http(replica, "/v2/keys/a?wait=true", "");
            Wait.until(
                    () ->
                            replica.metric("etcd_debugging_mvcc_watcher_total") > 0
                                    && replica.metric("etcd_debugging_store_watchers") == 1,
                    replica::diagnostics);
            fillUntil(voter, 10, 1 << 20, () -> replica.log().contains("free space on its disk"));
            assertIsolated(voter, replica);
            assertEquals(503, waiter.join().statusCode());
            assertEquals("", v2Watch.join().body());
            for (String body : List.of("", "value=1")) {
                var reset =
                        assertThrows(
                                CompletionException.class, http(replica, "/v2/keys/a", body)::join);
                assertInstanceOf(IOException.class, reset.getCause());
            }

            assertTrue(mount("-o", "remount,size=1g", disk.toString()));
            Wait.until(
                    () -> probe(replica, "/health") == 200 && probe(replica, "/readyz") == 200,
                    replica::diagnostics);
            assertEquals("written", client.get(replica, "key"));
            assertEquals("", run(voter, "alarm", "list"));
            replica.kill();
        } finally {
            Exec.run(List.of("umount", "-l", disk.toString()), Map.of(), "");
        }
    }

    @Test
    void replicaWithLessMemoryAndQuotaPausesWithoutBlockingWrites() {
        Member voter = members.start("voter", Binaries.quorate(), "--memory-limit=2GiB");
        Member replica =
                members.create(
                        "replica",
                        Binaries.quorate(),
                        "--memory-limit=256MiB",
                        "--quota-backend-bytes=1000000");
        register(voter, replica).start();
        fillUntil(voter, 50_000, 0, () -> replica.log().contains("raise its memory limit"));
        assertIsolated(voter, replica);
        assertTrue(replica.isAlive());

        replica.kill();
        replica.removeFlags("--memory-limit=").removeFlags("--quota-").start();
        assertEquals("written", client.get(replica, "key"));
    }

    private void fillUntil(Member voter, int keyBytes, int valueBytes, BooleanSupplier condition) {
        try (var writer = new EtcdClient(voter)) {
            Wait.until(
                    () -> {
                        writer.kvBlocking
                                .withDeadlineAfter(60, TimeUnit.SECONDS)
                                .put(
                                        PutRequest.newBuilder()
                                                .setKey(randomBytes(keyBytes))
                                                .setValue(randomBytes(valueBytes))
                                                .build());
                        return condition.getAsBoolean();
                    },
                    voter::diagnostics);
        }
    }

    private ByteString randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    private void assertIsolated(Member voter, Member replica) {
        client.putAt(voter, "key", "written");
        assertEquals("", run(voter, "alarm", "list"));
        assertEquals(200, probe(voter, "/health"));
        assertEquals(503, probe(replica, "/health"));
        assertEquals(503, probe(replica, "/readyz"));
        assertEquals(200, probe(replica, "/livez"));
        assertEquals(1, replica.metric("quorate_server_out_of_space"));
        run(replica, "get", "key", "--consistency=s");
        for (String method :
                List.of(
                        "kv/put",
                        "kv/range",
                        "kv/deleterange",
                        "lease/grant",
                        "lease/keepalive",
                        "watch")) {
            String body = http(replica, "/v3/" + method, "{\"key\":\"YQ==\"}").join().body();
            assertTrue(body.contains("code\":14"), method + ": " + body);
        }
    }

    /** Sends a POST, or a GET if the body is empty. */
    private static CompletableFuture<HttpResponse<String>> http(
            Member member, String path, String body) {
        var request = HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + path));
        if (!body.isEmpty()) request.POST(HttpRequest.BodyPublishers.ofString(body));
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .whenComplete((_, _) -> http.shutdown());
    }

    @Test
    void guideAddsAReplicaAndRecoversFromIt() throws Exception {
        var certificates = new Certificates(members.newDirectory("keys"));
        certificates.issueForJdk("member");
        certificates.issueForJdk("root");
        var voter = new ServiceHost(members, "voter", Binaries.quorate(), certificates);
        var replica = new ServiceHost(members, "replica", Binaries.quorate(), certificates);
        voter.member().addFlags("--initial-cluster=voter=" + voter.member().peerUrl()).start();
        for (ServiceHost host : List.of(voter, replica)) {
            host.withEnv("NAME", "replica")
                    .withEnv("PEER_URL", replica.member().peerUrl())
                    .withEnv("REPLICA_ENDPOINT", replica.member().endpoint());
        }
        var guide = new Runbook(GUIDE);
        assertEquals(
                List.of(
                        "Add a read replica",
                        "Choose the replica",
                        "Restore it as a voter",
                        "Verify the new cluster"),
                guide.sectionsWithCommands());

        List<String> add = guide.blocks("Add a read replica");
        String settings =
                voter.run(add.getFirst()).replaceAll("(?m)^(?!ETCD_INITIAL_CLUSTER).*\n", "");
        Files.writeString(replica.file("/etc/etcd/etcd.conf"), settings + "ETCD_REPLICA=true\n");
        replica.member().start();
        voter.run(add.getLast());
        replica.run("etcdctl put key replicated");
        voter.member().kill();

        assertTrue(replica.follow(GUIDE, "Choose the replica").matches("\\w+ [1-9]\\d*\n"));
        replica.follow(GUIDE, "Restore it as a voter");
        String list = replica.follow(GUIDE, "Verify the new cluster");
        assertTrue(
                list.matches("(?s)\\w+, started, replica, [^\n]*, false\n[^,]*(is healthy.*)?"),
                list);
        assertEquals("key\nreplicated\n", replica.run("etcdctl get key"));
        // The clock, in steps of 10 microseconds since 2026.
        String put = replica.run("etcdctl put key new -w fields");
        assertTrue(put.matches("(?s).*\"Revision\" : \\d{13,14}\n.*"), put);
    }

    /** The simulator covers the decisions. This adds the flag, the wire format and the shutdown. */
    @Test
    @Tag("timing")
    void leadershipFollowsPriorityAlsoOnShutdown() {
        // Each transfer takes 30 election timeouts.
        client.withMember("a", Member.SHORT_TIMEOUT_FLAG)
                .withMember("b", Member.SHORT_TIMEOUT_FLAG, "--leader-priority=10")
                .withMember("c", Member.SHORT_TIMEOUT_FLAG, "--leader-priority=90")
                .start();
        client.await(() -> client.member("c").metric("etcd_server_is_leader") == 1);
        assertEquals(10, client.member("b").metric("quorate_server_leader_priority"));
        run(client.member("c"), "move-leader", client.memberId(client.member("a")));
        client.member("a").awaitLog("transferring leadership to a member with a higher priority");
        client.await(() -> client.member("c").metric("etcd_server_is_leader") == 1);
        // A successor must have kept up for an election timeout.
        double heartbeats = client.member("b").metric("etcd_network_peer_received_bytes_total");
        client.await(() ->
                client.member("b").metric("etcd_network_peer_received_bytes_total")
                        > heartbeats + 10_000);
        client.member("c").stop();
        assertEquals(client.member("b"), client.awaitLeader());
    }

    /** Adds a learner to a cluster of one, and returns it unstarted. */
    private Member register(Member voter, Member replica) {
        run(
                voter,
                "member",
                "add",
                replica.name(),
                "--learner",
                "--peer-urls=" + replica.peerUrl());
        return configure(voter, replica);
    }

    private static Member configure(Member voter, Member replica) {
        return replica.asClusterMember()
                .addFlags(
                        "--replica",
                        "--name=" + replica.name(),
                        "--initial-cluster-state=existing",
                        "--initial-cluster=m1=%s,%s=%s"
                                .formatted(voter.peerUrl(), replica.name(), replica.peerUrl()));
    }

    private String run(Member member, String... arguments) {
        return client.etcdctlAt(member, arguments).output();
    }

    private static boolean mount(String... arguments) {
        return Exec.run(
                                Stream.concat(Stream.of("mount"), Stream.of(arguments)).toList(),
                                Map.of(),
                                "")
                        .exitCode()
                == 0;
    }

    private static int probe(Member member, String path) {
        try {
            URI uri = URI.create("http://" + member.endpoint() + path);
            return ((HttpURLConnection) uri.toURL().openConnection()).getResponseCode();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
