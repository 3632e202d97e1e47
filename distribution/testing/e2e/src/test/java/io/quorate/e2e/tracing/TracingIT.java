package io.quorate.e2e.tracing;

import static com.google.protobuf.ByteString.copyFromUtf8;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.opentelemetry.proto.trace.v1.Span;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCancelRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.tracing.OtlpCollector.Received;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs a cluster in which one member follows the sampling decision of clients, one samples every
 * request, and one has tracing disabled.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("nightly")
class TracingIT {
    private static final String STAGE_SCOPE = "io.quorate";
    private static final String SPANS_LOST = "failed to export the remaining spans at shutdown";
    private static final int LAST = Integer.MAX_VALUE;

    @RegisterExtension static final Members members = Members.perClass();
    private static OtlpCollector collector;
    private static Cluster cluster;
    private static Member parentBased;
    private static Member alwaysOn;
    private static Member disabled;
    private static Member etcd;

    @BeforeAll
    static void start() throws Exception {
        collector = new OtlpCollector(Member.freePort());
        String address = "--distributed-tracing-address=" + collector.address();
        etcd =
                members.create(
                        "etcd",
                        Binaries.etcd37(),
                        "--enable-distributed-tracing",
                        address,
                        "--distributed-tracing-sampling-rate=1000000",
                        "--distributed-tracing-instance-id=reference");
        etcd.withEnv("OTEL_BSP_SCHEDULE_DELAY", "100").start();
        cluster =
                new Cluster(members, Binaries.quorate())
                        .withMember(
                                "a",
                                "--experimental-enable-distributed-tracing",
                                "--experimental-distributed-tracing-address=" + collector.address(),
                                "--experimental-distributed-tracing-service-name=store")
                        .withMember(
                                "b",
                                "--enable-distributed-tracing",
                                address,
                                "--distributed-tracing-sampling-rate=1000000",
                                "--distributed-tracing-instance-id=b")
                        .withMember("c", address, "--distributed-tracing-sampling-rate=1000001");
        parentBased = cluster.member("a");
        alwaysOn = cluster.member("b");
        disabled =
                cluster.member("c")
                        .withEnv("QUORATE_JAVA_OPTS", "-Xlog:class+load:file=classes.log");
        // The default limit of the final export is too short for a busy machine.
        alwaysOn.withEnv("QUORATE_JAVA_OPTS", "-Dquorate.tracing.flush.seconds=50");
        // Keeps a stall or a pause from causing an election.
        for (Member member : List.of(parentBased, alwaysOn, disabled)) {
            member.addFlags("--election-timeout=10000");
        }
        cluster.start();
    }

    @AfterAll
    static void stopCollector() {
        collector.close();
    }

    @Test
    @Tag("PK-27")
    @Tag("FL-89")
    void spansMatchEtcd() throws Exception {
        List<String> expected = describeSpansOfAllOperations(etcd);
        assertEquals(
                String.join("\n", expected),
                String.join("\n", describeSpansOfAllOperations(alwaysOn)));
    }

    private static List<String> describeSpansOfAllOperations(Member member) throws Exception {
        try (var client = new TracedClient(member)) {
            useKeys(client);
            useLeases(client);
            useWatches(client);
            MaintenanceGrpc.newBlockingStub(client.channel)
                    .status(StatusRequest.getDefaultInstance());
            // 18 RPCs, of which Status has no operation, and the two streams have two each.
            List<Received> spans =
                    collector.await(
                            37, span -> client.owns(span) && !span.scope().equals(STAGE_SCOPE));
            return spans.stream().map(span -> describe(span, spans, member)).sorted().toList();
        }
    }

    private static void useKeys(TracedClient client) {
        RangeRequest range =
                RangeRequest.newBuilder()
                        .setKey(copyFromUtf8("/é"))
                        .setRangeEnd(copyFromUtf8("\0"))
                        .setLimit(3)
                        .build();
        DeleteRangeRequest delete =
                DeleteRangeRequest.newBuilder()
                        .setKey(copyFromUtf8("x"))
                        .setRangeEnd(copyFromUtf8("y"))
                        .build();
        RequestOp read = RequestOp.newBuilder().setRequestRange(range).build();
        client.kv.put(put("/é"));
        client.kv.range(range.toBuilder().setKeysOnly(true).build());
        client.kv.range(range.toBuilder().setCountOnly(true).setSerializable(true).build());
        assertThrows(
                StatusRuntimeException.class,
                () -> client.kv.range(range.toBuilder().setRevision(1 << 30).build()));
        client.kv.rangeStream(range).forEachRemaining(_ -> {});
        client.kv.deleteRange(delete);
        client.kv.txn(TxnRequest.getDefaultInstance());
        client.kv.txn(TxnRequest.newBuilder().addSuccess(read).build());
        client.kv.txn(
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(copyFromUtf8("compared")))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put("first")))
                        .addSuccess(read)
                        .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete))
                        .build());
        client.kv.txn(
                TxnRequest.newBuilder()
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestTxn(TxnRequest.getDefaultInstance()))
                        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                        .build());
        client.kv.compact(CompactionRequest.newBuilder().setRevision(2).setPhysical(true).build());
        assertThrows(
                StatusRuntimeException.class,
                () -> client.kv.put(put("k").toBuilder().setLease(9).build()));
    }

    private static void useLeases(TracedClient client) throws Exception {
        client.lease.leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
        var renewals = client.lease.leaseKeepAlive();
        for (long id : new long[] {7, 8}) {
            renewals.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            renewals.read();
        }
        renewals.halfClose();
        renewals.read();
        LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(7).build();
        client.lease.leaseRevoke(revoke);
        assertThrows(StatusException.class, () -> client.lease.leaseRevoke(revoke));
    }

    /** Ends one watcher by a request, and the other with its stream. */
    private static void useWatches(TracedClient client) throws Exception {
        var watches = client.watch.watch();
        var create =
                WatchCreateRequest.newBuilder()
                        .setKey(copyFromUtf8("w"))
                        .setRangeEnd(copyFromUtf8("\0"))
                        .setPrevKv(true);
        watches.write(WatchRequest.newBuilder().setCreateRequest(create).build());
        long id = watches.read().getWatchId();
        create.setRangeEnd(copyFromUtf8("x"))
                .setStartRevision(1 << 30)
                .setFragment(true)
                .setProgressNotify(true);
        watches.write(WatchRequest.newBuilder().setCreateRequest(create).build());
        watches.read();
        watches.write(
                WatchRequest.newBuilder()
                        .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                        .build());
        watches.read();
        assertEquals(
                1,
                collector
                        .await(1, span -> client.owns(span) && span.name().equals("watch"))
                        .size());
        watches.cancel("done", null);
    }

    private static String describe(Received received, List<Received> trace, Member member) {
        Span span = received.span();
        Map<String, Object> attributes = new TreeMap<>(received.attributes());
        attributes.remove("server.port", (long) member.clientPort());
        attributes.replaceAll((_, value) -> value instanceof String ? "\"" + value + "\"" : value);
        String parent =
                trace.stream()
                        .filter(other -> other.span().getSpanId().equals(span.getParentSpanId()))
                        .map(Received::name)
                        .findFirst()
                        .orElse("client");
        List<String> events = span.getEventsList().stream().map(Span.Event::getName).toList();
        return "%s under %s: %s %s %s %d attributes %s %s %s"
                .formatted(
                        span.getName(),
                        parent,
                        received.scope(),
                        span.getKind(),
                        span.getStatus().getCode(),
                        span.getAttributesCount(),
                        attributes,
                        events,
                        span.getTraceState());
    }

    @Test
    @Tag("FL-91")
    void healthCheckHasARootSpanAsInEtcd() throws Exception {
        List<String> descriptions = new ArrayList<>();
        for (Member member : List.of(etcd, alwaysOn)) {
            send(HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + "/health")));
            String instance = member == etcd ? "reference" : "b";
            Received span =
                    collector
                            .await(
                                    1,
                                    other ->
                                            isFrom(other, instance)
                                                    && other.name().equals("range")
                                                    && other.span().getParentSpanId().isEmpty())
                            .getFirst();
            assertEquals(
                    Map.of("service.name", "etcd", "service.instance.id", instance),
                    span.resource());
            descriptions.add(describe(span, List.of(), member));
        }
        assertEquals(descriptions.getFirst(), descriptions.getLast());
    }

    @Test
    @Tag("FL-91")
    void parentDecidesAndTheRateAppliesToOtherRequests() {
        try (var unsampled = new TracedClient(alwaysOn, false, "a=b");
                var sampled = new TracedClient(parentBased)) {
            unsampled.kv.put(put("unsampled parent"));
            cluster.putAt(alwaysOn, "rate one", "v");
            cluster.putAt(parentBased, "rate zero", "v");
            sampled.kv.put(put("sampled parent"));
        }
        // Each member exports its spans in order.
        collector.await(1, hasKey("rate one"));
        assertEquals(
                Map.of("service.name", "store"),
                collector.await(1, hasKey("sampled parent")).getFirst().resource());
        assertEquals(List.of(), collector.find(hasKey("unsampled parent").or(hasKey("rate zero"))));
    }

    @Test
    void gatewayHonorsOnlyThePrefixedHeader() throws Exception {
        try (var ignored = new TracedClient(parentBased);
                var honored = new TracedClient(parentBased)) {
            var put =
                    HttpRequest.newBuilder(
                                    URI.create("http://" + parentBased.endpoint() + "/v3/kv/put"))
                            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"));
            send(put.copy().header("traceparent", ignored.traceparent));
            send(put.copy().header("Grpc-Metadata-traceparent", honored.traceparent));
            assertEquals(
                    "OK",
                    awaitCall(honored)
                            .get("etcdserverpb.KV/Put")
                            .attributes()
                            .get("rpc.response.status_code"));
            assertEquals(List.of(), collector.find(ignored::owns));
        }
    }

    @Test
    void invalidUtf8IsEscapedAndValuesAreNotExported() {
        try (var client = new TracedClient(parentBased)) {
            ByteString key = ByteString.copyFrom(new byte[] {'/', (byte) 0xc3, (byte) 0xbf});
            ByteString end = ByteString.copyFrom(new byte[] {'/', (byte) 0xc3, (byte) 0xc0});
            client.kv.put(put("").toBuilder().setKey(end).build());
            client.kv.range(RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build());
            collector.await(1, hasKey("/\\xc3\\xc0"));
            Received range =
                    collector
                            .await(1, span -> client.owns(span) && span.name().equals("range"))
                            .getFirst();
            assertEquals("/ÿ", range.attributes().get("range_begin"));
            assertEquals("/\\xc3\\xc0", range.attributes().get("range_end"));
            collector.await(1, span -> client.owns(span) && span.name().equals("read_index"));
            assertFalse(collector.find(client::owns).toString().contains("secret"));
        }
    }

    @Test
    @Order(LAST - 2)
    void writesHaveASpanForEachStageOnLeaderAndFollower() throws Exception {
        Member leader = cluster.awaitLeader();
        if (leader != parentBased) {
            assertEquals(
                    0,
                    cluster.etcdctlAt(leader, "move-leader", cluster.memberId(parentBased))
                            .exitCode());
        }
        try (var client = new TracedClient(parentBased)) {
            client.kv.put(put("through the leader"));
            assertEquals(
                    false,
                    checkStages(awaitCall(client)).get("replicate").attributes().get("forwarded"));
        }
        try (var client = new TracedClient(alwaysOn)) {
            client.kv.range(RangeRequest.newBuilder().setKey(copyFromUtf8("connect")).build());
            parentBased.pause();
            disabled.pause();
            var response = KVGrpc.newFutureStub(client.channel).put(put("through a follower"));
            long resumedAt;
            try {
                cluster.await(() -> alwaysOn.metric("etcd_server_proposals_pending") > 0);
                resumedAt = ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
            } finally {
                parentBased.resume();
                disabled.resume();
            }
            response.get();
            Map<String, Received> spans = checkStages(awaitCall(client));
            assertTrue(
                    spans.get("put").start() < resumedAt
                            && resumedAt < spans.get("replicate").end());
            assertTrue(
                    resumedAt < spans.get("fsync").start(),
                    "the wait for the leader is not part of fsync");
            assertTrue(collector.find(client::owns).stream().allMatch(span -> isFrom(span, "b")));
        }
    }

    /** Checks that the stages are children of the put, and follow each other within it. */
    private static Map<String, Received> checkStages(Map<String, Received> spans) {
        Received put = spans.get("put");
        for (String name : List.of("queue", "replicate", "fsync", "apply_queue", "apply")) {
            Received stage = spans.get(name);
            assertEquals(put.span().getSpanId(), stage.span().getParentSpanId(), name);
            assertTrue(
                    put.start() <= stage.start()
                            && stage.start() < stage.end()
                            && stage.end() <= put.end(),
                    name);
            assertEquals(0, stage.span().getStatus().getCodeValue(), name);
        }
        assertEquals(spans.get("queue").end(), spans.get("replicate").start());
        assertEquals(
                Math.max(spans.get("replicate").end(), spans.get("fsync").end()),
                spans.get("apply_queue").start());
        assertEquals(spans.get("apply_queue").end(), spans.get("apply").start());
        return spans;
    }

    /** Whatever allocates or reads a clock for tracing is, or creates, one of these classes. */
    @Test
    @Order(LAST - 1)
    @Tag("FL-89")
    void disabledTracingLoadsNothing() throws Exception {
        try (var client = new TracedClient(disabled)) {
            client.kv.put(put("not traced"));
            client.kv.range(RangeRequest.newBuilder().setKey(copyFromUtf8("k")).build());
            useLeases(client);
            var watches = client.watch.watch();
            watches.write(
                    WatchRequest.newBuilder()
                            .setCreateRequest(
                                    WatchCreateRequest.newBuilder().setKey(copyFromUtf8("w")))
                            .build());
            watches.read();
        }
        send(HttpRequest.newBuilder(URI.create("http://" + disabled.endpoint() + "/health")));
        String classes = Files.readString(disabled.directory().resolve("classes.log"));
        assertTrue(classes.contains("io.quorate.engine.service.v3.service.KvService"));
        for (String name :
                List.of(
                        "io.opentelemetry",
                        "io.quorate.engine.tracing",
                        "ProposalTimeline$Point",
                        "TimelineRecorder$Tracked",
                        "OperationSpans")) {
            assertFalse(classes.contains(name), name);
        }
        try (var jars = Files.list(Binaries.home().resolve("lib"))) {
            assertEquals(
                    List.of(),
                    jars.filter(jar ->
                                    jar.getFileName()
                                            .toString()
                                            .matches(".*(opentelemetry|-tracing-).*"))
                            .toList());
        }
    }

    @Test
    @Order(LAST)
    void sigtermExportsTheRemainingSpans() throws Exception {
        try (var client = new TracedClient(alwaysOn)) {
            var watches = client.watch.watch();
            watches.write(
                    WatchRequest.newBuilder()
                            .setCreateRequest(
                                    WatchCreateRequest.newBuilder().setKey(copyFromUtf8("w")))
                            .build());
            watches.read();
            client.kv.put(put("last"));
            alwaysOn.stop();
            Set<String> names =
                    collector.find(client::owns).stream()
                            .map(Received::name)
                            .collect(Collectors.toSet());
            assertTrue(
                    names.containsAll(
                            List.of(
                                    "put",
                                    "etcdserverpb.KV/Put",
                                    "watch",
                                    "etcdserverpb.Watch/Watch")),
                    names::toString);
        }
        assertEquals(
                List.of(),
                alwaysOn.log().lines().filter(line -> line.startsWith("WARNING")).toList());
        assertFalse(alwaysOn.log().contains(SPANS_LOST), alwaysOn::log);
    }

    @Test
    @Tag("FL-90")
    void collectorFailuresAndHostileClientsDoNotAffectTheMember() throws Exception {
        int port = Member.freePort();
        Member member =
                members.start(
                        "alone",
                        Binaries.quorate(),
                        "--enable-distributed-tracing",
                        "--distributed-tracing-address=0.0.0.0:" + port,
                        "--memory-limit=256MiB");
        String tracestate = "a=" + "x".repeat(30_000);
        try (var client = new TracedClient(member, true, tracestate)) {
            client.kv.put(put("collector is down"));
            member.awaitLog("cannot connect to --distributed-tracing-address");
            Wait.until(
                    () -> member.metric("quorate_tracing_spans_dropped_total") > 0,
                    member::diagnostics);
            try (var lateCollector = new OtlpCollector(port)) {
                client.kv.put(put("k".repeat(1 << 20)));
                assertEquals(
                        "",
                        lateCollector
                                .await(1, hasKey("k".repeat(256) + "..."))
                                .getFirst()
                                .span()
                                .getTraceState());

                double droppedBefore = member.metric("quorate_tracing_spans_dropped_total");
                lateCollector.reject(1);
                client.kv.put(put("rejected"));
                member.awaitLog("the collector rejected 1 spans: span is too old");
                Wait.until(
                        () -> member.metric("quorate_tracing_spans_dropped_total") > droppedBefore,
                        member::diagnostics);

                lateCollector.stall();
                double dropped = member.metric("quorate_tracing_spans_dropped_total");
                var watches = client.watch.watch();
                var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8("w".repeat(300)));
                var renewals = client.lease.leaseKeepAlive();
                for (int i = 0; i < 3000; i++) {
                    watches.write(WatchRequest.newBuilder().setCreateRequest(create).build());
                    renewals.write(LeaseKeepAliveRequest.newBuilder().setID(i).build());
                }
                for (int i = 0; i < 3000; i++) {
                    assertFalse(watches.read().getCanceled());
                    assertEquals(i, renewals.read().getID());
                }
                assertTrue(member.metric("quorate_tracing_spans_dropped_total") > dropped + 3000);
                client.kv.put(put("collector is stalled"));

                member.stop();
                member.awaitLog(SPANS_LOST);
            }
        }
    }

    @Test
    @Tag("FL-91")
    void samplingRateAboveOneMillionIsRejected() {
        Member member =
                members.create(
                        "rate",
                        Binaries.quorate(),
                        "--enable-distributed-tracing",
                        "--distributed-tracing-sampling-rate=1000001");
        member.launch();
        assertEquals(1, member.awaitExit());
        assertTrue(
                member.log().contains("--distributed-tracing-sampling-rate is 1000001"),
                member::log);
    }

    /** Returns the spans of a client by name, once those of its put have arrived. */
    private static Map<String, Received> awaitCall(TracedClient client) {
        Received call =
                collector
                        .await(
                                1,
                                span ->
                                        client.owns(span)
                                                && span.name().equals("etcdserverpb.KV/Put"))
                        .getFirst();
        collector.await(7, span -> client.owns(span) && span.start() >= call.start());
        return collector.find(client::owns).stream()
                .collect(Collectors.toMap(Received::name, span -> span));
    }

    private static boolean isFrom(Received span, String instanceId) {
        return instanceId.equals(span.resource().get("service.instance.id"));
    }

    private static Predicate<Received> hasKey(String key) {
        return span -> key.equals(span.attributes().get("key"));
    }

    private static PutRequest put(String key) {
        return PutRequest.newBuilder()
                .setKey(copyFromUtf8(key))
                .setValue(copyFromUtf8("secret"))
                .build();
    }

    private static void send(HttpRequest.Builder request) throws Exception {
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            assertEquals(
                    200,
                    http.send(request.build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode());
        }
    }
}
