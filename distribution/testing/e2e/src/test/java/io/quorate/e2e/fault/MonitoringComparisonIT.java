package io.quorate.e2e.fault;

import static com.google.protobuf.ByteString.copyFromUtf8;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the same workloads on etcd and Quorate, and compares which signals move. A signal is one of
 * etcd's counters, the count of a histogram, its count above one second, or a warning in the log.
 */
@Tag("nightly")
@Tag("timing")
final class MonitoringComparisonIT {
    private static final String SLOW_APPLY = "apply request took too long";
    private static final List<String> WARNINGS =
            List.of(
                    SLOW_APPLY,
                    "request stats",
                    "slow fdatasync",
                    "waiting for ReadIndex response",
                    "timed out waiting for read index",
                    "failed to send out heartbeat");

    /** Timers move these, whatever the workload. */
    private static final String PERIODIC = "etcd_network_peer_round_trip.*";

    /** Only checkpoints sync the state store; see the differences from etcd. */
    private static final String SYNCED_COMMITS =
            "etcd_debugging_disk_backend_commit_.*|etcd_disk_backend_commit_.* slow";

    private static final RangeRequest LIST =
            RangeRequest.newBuilder()
                    .setKey(copyFromUtf8("/pods/"))
                    .setRangeEnd(copyFromUtf8("/pods0"))
                    .build();

    @RegisterExtension final Members factory = Members.perTest();

    @Test
    void healthyClustersMoveTheSameSignals() throws Exception {
        Map<String, Double> etcd = runHealthy(Binaries.etcd37());
        Map<String, Double> quorate = runHealthy(Binaries.quorate());
        // etcd copies its members to a v2 store for each snapshot.
        assertSameSignals(etcd, quorate, "etcd_debugging_store_.*");
        // Each of etcd's three members reads its revision with a range after each compaction.
        etcd.merge("etcd_mvcc_range_total", -9.0, Double::sum);
        assertFalse(quorate.containsKey("etcd_server_slow_read_indexes_total"));
        assertAll(
                Stream.of("put", "delete", "range", "txn")
                        .map(operation -> "etcd_mvcc_" + operation + "_total")
                        .map(name -> () -> assertEquals(etcd.get(name), quorate.get(name), name)));
    }

    @Test
    void slowDisksMoveTheSameSignals() throws Exception {
        Map<String, Double> etcd = runWithSlowDisks(Binaries.etcd37());
        Map<String, Double> quorate = runWithSlowDisks(Binaries.quorate());
        // An fsync delays etcd's heartbeats, and a commit its applies. Neither waits in Quorate.
        String blocked =
                ".*heartbeat.*|etcd_server_slow_apply_total|etcd_server_apply_.* slow|"
                        + SLOW_APPLY;
        assertSameSignals(etcd, quorate, blocked);
        assertTrue(quorate.containsKey("slow fdatasync"));
        assertTrue(quorate.containsKey("etcd_disk_wal_fsync_duration_seconds slow"));
    }

    @Test
    void largeListsMoveTheSameSignals() throws Exception {
        Map<String, Double> etcd = runLargeLists(Binaries.etcd37());
        Map<String, Double> quorate = runLargeLists(Binaries.quorate());
        // Whether a list takes a second depends on the host. etcd commits the last put on a timer.
        assertSameSignals(etcd, quorate, ".* slow|etcd_disk_backend_commit_.*");
        assertEquals(
                etcd.get("etcd_server_slow_apply_total"),
                quorate.get("etcd_server_slow_apply_total"));
    }

    private Map<String, Double> runHealthy(Path server) throws Exception {
        List<Member> members = startCluster(server, "10s");
        Map<String, Double> before = signals(members);
        for (Member member : members) {
            try (var client = new EtcdClient(member)) {
                sendMixedRequests(client);
            }
        }
        awaitApplied(members);
        return stopAndSubtract(members, before);
    }

    private static void sendMixedRequests(EtcdClient client) throws Exception {
        var watch = WatchGrpc.newBlockingV2Stub(client.channel).watch();
        watch.write(
                WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(put(0).getKey()))
                        .build());
        watch.read();
        for (int i = 0; i < 100; i++) {
            var write = client.kv.put(put(i).build());
            client.kvBlocking.range(LIST);
            write.get();
        }
        watch.read();
        long lease =
                client.lease
                        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
                        .get()
                        .getID();
        var create =
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(put(100).getKey()))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put(100).setLease(lease)))
                        .build();
        assertTrue(client.kvBlocking.txn(create).getSucceeded());
        assertFalse(client.kvBlocking.txn(create).getSucceeded());
        client.kvBlocking.txn(listTxn());
        client.kvBlocking.put(put(0).setLease(lease).setPrevKv(true).build());
        client.lease.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build()).get();
        var delete = DeleteRangeRequest.newBuilder().setKey(put(1).getKey()).setPrevKv(true);
        long revision = client.kvBlocking.deleteRange(delete.build()).getHeader().getRevision();
        client.kvBlocking.compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
        watch.cancel("done", null);
    }

    private Map<String, Double> runWithSlowDisks(Path server) throws Exception {
        List<Member> members = startCluster(server, "1s");
        Map<String, Double> before = signals(members);
        List<Path> stalls =
                members.stream().map(member -> member.directory().resolve("stall")).toList();
        for (Path stall : stalls) Files.createFile(stall);
        try (var client = new EtcdClient(members.getFirst())) {
            var write = client.kv.put(put(0).build());
            Wait.until(
                    () -> stalls.stream().allMatch(stall -> stall.toFile().length() > 0),
                    members.getFirst()::diagnostics);
            assertThrows(TimeoutException.class, () -> write.get(2, TimeUnit.SECONDS));
            for (Path stall : stalls) Files.delete(stall);
            write.get();
        }
        for (Member member : members) member.awaitLog("slow fdatasync");
        members.getFirst().awaitLog("/etcdserverpb.KV/Put");
        String commits = "etcd_disk_backend_commit_duration_seconds_count";
        Wait.until(
                () ->
                        members.stream().mapToDouble(member -> member.metric(commits)).sum()
                                > before.get(commits),
                members.getFirst()::diagnostics);
        return stopAndSubtract(members, before);
    }

    private Map<String, Double> runLargeLists(Path server) throws Exception {
        Member member =
                factory.start(
                        "lists",
                        server,
                        "--warning-apply-duration=1ms",
                        "--warning-unary-request-duration=1ms");
        try (var client = new EtcdClient(member)) {
            var value = copyFromUtf8("secret".repeat(20_000));
            for (int i = 0; i < 400; i++) client.kvBlocking.put(put(i).setValue(value).build());
        }
        // Both servers limit the rate of their warnings, and the puts can have used up that limit.
        member.stop();
        member.start();
        try (var client = new EtcdClient(member)) {
            Map<String, Double> before = signals(List.of(member));
            int size = client.kvBlocking.range(LIST).getSerializedSize();
            client.kvBlocking.txn(listTxn());
            client.kvBlocking.rangeStream(LIST).forEachRemaining(_ -> {});
            member.awaitLog("/etcdserverpb.KV/Txn");
            Map<String, Double> moved = stopAndSubtract(List.of(member), before);

            // Go's protobuf library varies the spaces between fields.
            String log = member.log().replaceAll(" +", " ").replace("\\", "").replace('"', '\'');
            String range = "key:'/pods/' range_end:'/pods0'";
            for (String fields :
                    List.of(
                            "'prefix':'read-only range ','request':'" + range,
                            "'response':'range_response_count:400 size:4801",
                            "'prefix':'read-only txn '",
                            "'response count':400,'response size':"
                                    + size
                                    + ",'request content':'"
                                    + range)) {
                assertTrue(log.contains(fields), () -> fields + member.diagnostics());
            }
            assertFalse(log.contains("secretsecret"));
            return moved;
        }
    }

    private List<Member> startCluster(Path server, String warningDuration) {
        var cluster = new Cluster(factory, server);
        var faults = new DiskFaults(factory);
        List<Member> members = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            cluster.withMember(
                    name,
                    "--heartbeat-interval=500",
                    "--election-timeout=5000",
                    "--metrics=extensive",
                    "--warning-apply-duration=" + warningDuration,
                    "--warning-unary-request-duration=" + warningDuration);
            members.add(cluster.member(name));
            faults.intercept(cluster.member(name));
        }
        cluster.start();
        for (Member member : members) member.awaitLog("set initial cluster version");
        awaitApplied(members);
        return members;
    }

    private static void awaitApplied(List<Member> members) {
        for (Member member : members) {
            try (var client = new EtcdClient(member)) {
                client.kvBlocking.range(LIST);
            }
        }
    }

    private static PutRequest.Builder put(int index) {
        return PutRequest.newBuilder().setKey(copyFromUtf8("/pods/" + index));
    }

    private static TxnRequest listTxn() {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(copyFromUtf8("absent")))
                .addSuccess(RequestOp.newBuilder().setRequestRange(LIST))
                .build();
    }

    private static void assertSameSignals(
            Map<String, Double> etcd, Map<String, Double> quorate, String exceptions) {
        Set<String> names = new TreeSet<>(etcd.keySet());
        names.addAll(quorate.keySet());
        for (String name : names) {
            System.out.println(
                    name + ": etcd " + etcd.get(name) + ", Quorate " + quorate.get(name));
        }
        names.removeIf(name -> etcd.containsKey(name) && quorate.containsKey(name));
        names.removeIf(
                name -> name.matches(String.join("|", PERIODIC, SYNCED_COMMITS, exceptions)));
        assertEquals(Set.of(), names, "signals that moved in only one server");
    }

    /** Returns the increase of each signal that has moved. */
    private static Map<String, Double> stopAndSubtract(
            List<Member> members, Map<String, Double> before) throws IOException {
        Map<String, Double> moved = signals(members);
        members.forEach(Member::kill);
        moved.replaceAll((name, value) -> value - before.getOrDefault(name, 0.0));
        moved.values().removeIf(value -> value <= 0);
        return moved;
    }

    /** Sums each signal over the members, and over the labels that name a peer. */
    private static Map<String, Double> signals(List<Member> members) throws IOException {
        Map<String, Double> signals = new TreeMap<>();
        for (Member member : members) {
            try (var in =
                    URI.create("http://" + member.endpoint() + "/metrics").toURL().openStream()) {
                addMetrics(new String(in.readAllBytes(), StandardCharsets.UTF_8), signals);
            }
            List<String> log = member.log().lines().toList();
            for (String warning : WARNINGS) {
                double count = (double) log.stream().filter(line -> line.contains(warning)).count();
                signals.merge(warning, count, Double::sum);
            }
        }
        return signals;
    }

    private static void addMetrics(String text, Map<String, Double> signals) {
        Pattern sample = Pattern.compile("(?m)^((?:etcd|grpc)_\\w+)(.*) (\\S+)$");
        Pattern bound = Pattern.compile("le=\"([\\d.]+)\"");
        double withinOneSecond = 0;
        for (var match : sample.matcher(text).results().toList()) {
            String name = match.group(1);
            String labels = match.group(2).replaceAll("\\{(To|From|Local)=.*", "");
            double value = Double.parseDouble(match.group(3));
            var bucket = bound.matcher(match.group(2));
            if (bucket.find() && Double.parseDouble(bucket.group(1)) < 1.1) withinOneSecond = value;
            if (name.endsWith("_count") || text.contains("# TYPE " + name + " counter\n")) {
                signals.merge(name + labels, value, Double::sum);
            }
            if (name.endsWith("_seconds_count")) {
                signals.merge(
                        name.replace("_count", "") + labels + " slow",
                        value - withinOneSecond,
                        Double::sum);
            }
        }
    }
}
