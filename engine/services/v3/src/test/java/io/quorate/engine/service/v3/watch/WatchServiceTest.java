package io.quorate.engine.service.v3.watch;

import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.delete;
import static io.quorate.engine.service.v3.TestRequests.op;
import static io.quorate.engine.service.v3.TestRequests.txnOf;
import static io.quorate.engine.service.v3.WatchClient.keyRequest;
import static io.quorate.engine.service.v3.WatchClient.rangeRequest;
import static io.quorate.engine.settings.FeatureSettings.WATCH_PROGRESS_NOTIFY_INTERVAL;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.WatchCreateRequest.FilterType;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.engine.service.v3.NativeGrpcServer;
import io.quorate.engine.service.v3.TestRequests;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.WatchClient;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.MemberSettings;
import io.quorate.engine.state.watch.Watches;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Tests the Watch service through a gRPC client, both on the production HTTP/2 stack and on
 * grpc-java.
 */
@ParameterizedClass
@EnumSource
class WatchServiceTest {
    private static final int MAX_REQUEST_BYTES = 64 << 10;
    private static final int MAX_FRAGMENT_BYTES = MAX_REQUEST_BYTES + 512 * 1024;

    enum ServerType {
        NATIVE,
        GRPC_JAVA
    }

    private final V3Server server =
            new V3Server(
                    Configuration.DEFAULT
                            .with(MemberSettings.MAX_REQUEST_BYTES, MAX_REQUEST_BYTES)
                            .with(WATCH_PROGRESS_NOTIFY_INTERVAL, "100ms"));
    private final Watches watches = server.node.state().watches();
    private final Optional<NativeGrpcServer> nativeServer;
    private final ManagedChannel channel;
    private final WatchClient client;

    WatchServiceTest(ServerType serverType) {
        nativeServer =
                switch (serverType) {
                    case NATIVE -> Optional.of(new NativeGrpcServer(server.services));
                    case GRPC_JAVA -> Optional.empty();
                };
        channel =
                nativeServer
                        .map(grpcServer -> V3Server.newChannel(grpcServer.port()))
                        .orElse(server.channel);
        client = new WatchClient(channel);
    }

    @AfterEach
    void stop() {
        client.close();
        channel.shutdownNow();
        nativeServer.ifPresent(NativeGrpcServer::close);
        server.close();
    }

    @Test
    @Tag("WA-01")
    @Tag("WA-03")
    @Tag("WA-12")
    void watchesOnOneStreamReceiveOnlyTheirKeys() {
        putAndAssertRevision("a", "0", 2);
        client.createWatch("a");
        client.createWatch(rangeRequest("b", "d"));
        client.expect("0 created @2", "1 created @2");
        putAndAssertRevision("a", "1", 3);
        putAndAssertRevision("c", "1", 4);
        server.kv.deleteRange(delete("a"));
        client.expect("0 @3: PUT a=1 3", "1 @4: PUT c=1 4", "0 @5: DELETE a= 5");
    }

    private void putAndAssertRevision(String key, String value, long revision) {
        assertEquals(
                revision, server.kv.put(TestRequests.put(key, value)).getHeader().getRevision());
    }

    @Test
    @Tag("WA-16")
    @Tag("WA-17")
    @Tag("WA-18")
    @Tag("SE-27")
    void eventsAndHeadersHaveAllFields() {
        client.createWatch("a");
        WatchResponse created = client.next();
        assertEquals(server.node.cluster().clusterId(), created.getHeader().getClusterId());
        assertEquals(server.node.cluster().memberId(), created.getHeader().getMemberId());
        assertEquals(server.node.cluster().term(), created.getHeader().getRaftTerm());
        putAndAssertRevision("a", "1", 2);
        putAndAssertRevision("a", "2", 3);
        server.kv.deleteRange(delete("a"));
        Event first = client.next().getEvents(0);
        assertEquals(first.getKv().getCreateRevision(), first.getKv().getModRevision());
        WatchResponse message = client.next();
        assertEquals(created.getHeader().getClusterId(), message.getHeader().getClusterId());
        Event second = message.getEvents(0);
        assertEquals(Event.EventType.PUT, second.getType());
        assertEquals(bytes("2"), second.getKv().getValue());
        assertEquals(2, second.getKv().getCreateRevision());
        assertEquals(3, second.getKv().getModRevision());
        assertEquals(2, second.getKv().getVersion());
        assertFalse(second.hasPrevKv());
        Event deleted = client.next().getEvents(0);
        assertEquals(Event.EventType.DELETE, deleted.getType());
        assertEquals(bytes("a"), deleted.getKv().getKey());
        assertEquals(4, deleted.getKv().getModRevision());
        assertEquals(0, deleted.getKv().getVersion());
    }

    @Test
    @Tag("WA-19")
    @Tag("WA-20")
    @Tag("WA-22")
    void txnIsOneResponseBothLiveAndReplayed() {
        client.createWatch(rangeRequest("a", "z"));
        client.expect("0 created @1");
        server.kv.txn(
                txnOf(
                        op(TestRequests.put("c", "1")),
                        op(TestRequests.put("a", "2")),
                        op(TestRequests.put("b", "3"))));
        server.kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("c")).build());
        String putEvents = "PUT c=1 2, PUT a=2 2, PUT b=3 2";
        String deleteEvents = "DELETE a= 3, DELETE b= 3";
        client.expect("0 @2: " + putEvents, "0 @3: " + deleteEvents);
        client.createWatch(rangeRequest("a", "z").setStartRevision(1));
        client.expect("1 created @3", "1 @3: " + putEvents + ", " + deleteEvents);
    }

    @Test
    @Tag("WA-06")
    @Tag("WA-09")
    @Tag("WA-13")
    void invalidWatchIsCreatedAndCanceledInOneResponse() {
        client.createWatch(keyRequest("a").setWatchId(7));
        client.createWatch(keyRequest("a").setWatchId(7));
        client.createWatch(rangeRequest("b", "a"));
        client.createWatch(keyRequest("a").setStartRevision(-1));
        client.expect(
                "7 created @1",
                "-1 created canceled @1: mvcc: duplicate watch ID provided on the WatchStream",
                "-1 created canceled @1: mvcc: watcher range is empty",
                "-1 created canceled @1: etcdserver: mvcc: required revision has been compacted");
    }

    @Test
    @Tag("WA-10")
    @Tag("WA-11")
    @Tag("T9")
    void compactedWatchIsCreatedThenCanceled() {
        putAndAssertRevision("a", "1", 2);
        server.kv.deleteRange(delete("a"));
        putAndAssertRevision("b", "1", 4);
        server.kv.compact(CompactionRequest.newBuilder().setRevision(3).setPhysical(true).build());
        client.createWatch(keyRequest("a").setStartRevision(2));
        client.expect("0 created @4", "0 canceled compacted 3 @0");
        client.createWatch(keyRequest("a").setStartRevision(3));
        client.expect("1 created @4", "1 @4: DELETE a= 3");
    }

    @Test
    @Tag("WA-27")
    void cancelIsAcknowledgedOnlyForKnownWatch() {
        client.createWatch("a");
        client.cancelWatch(99);
        client.cancelWatch(0);
        client.cancelWatch(0);
        client.createWatch("a");
        client.expect("0 created @1", "0 canceled @1", "1 created @1");
    }

    @Test
    @Tag("WA-14")
    @Tag("WA-15")
    void appliesFiltersAndPrevKv() {
        putAndAssertRevision("a", "0", 2);
        client.createWatch(keyRequest("a").setPrevKv(true));
        client.createWatch(keyRequest("a").addFilters(FilterType.NOPUT));
        client.createWatch(keyRequest("a").addFilters(FilterType.NODELETE));
        client.expect("0 created @2", "1 created @2", "2 created @2");
        putAndAssertRevision("a", "1", 3);
        List<String> puts = readSorted(2);
        assertEquals(List.of("0 @3: PUT a=1 3 was 0", "2 @3: PUT a=1 3"), puts);
        server.kv.deleteRange(delete("a"));
        assertEquals(List.of("0 @4: DELETE a= 4 was 1", "1 @4: DELETE a= 4"), readSorted(2));
        putAndAssertRevision("a", "2", 5);
        assertEquals(List.of("0 @5: PUT a=2 5", "2 @5: PUT a=2 5"), readSorted(2));
    }

    /**
     * Reads messages and sorts them, because the order in which different watches receive the
     * events of one revision is unspecified.
     */
    private List<String> readSorted(int messageCount) {
        return IntStream.range(0, messageCount)
                .mapToObj(i -> client.nextFormatted())
                .sorted()
                .toList();
    }

    @Test
    @Tag("WA-08")
    @Tag("T10")
    void watchAtFutureRevisionWaitsForIt() {
        client.createWatch(keyRequest("a").setStartRevision(4));
        client.expect("0 created @1");
        putAndAssertRevision("a", "1", 2);
        client.requestProgress();
        // Requests are handled in order, so the progress request is handled before the next put.
        client.createWatch("b");
        client.expect("1 created @2");
        putAndAssertRevision("a", "2", 3);
        putAndAssertRevision("a", "3", 4);
        client.expect("0 @4: PUT a=3 4");
        client.requestProgress();
        client.expect("-1 @4");
    }

    @Test
    @Tag("WA-25")
    @Tag("WA-26")
    @Tag("T5")
    void requestedProgressFollowsPendingEvents() {
        client.requestProgress();
        client.createWatch("a");
        client.createWatch("b");
        client.expect("0 created @1", "1 created @1");
        putAndAssertRevision("a", "1", 2);
        putAndAssertRevision("c", "1", 3);
        client.requestProgress();
        client.expect("0 @2: PUT a=1 2", "-1 @3");
        client.cancelWatch(1);
        client.requestProgress();
        client.expect("1 canceled @3", "-1 @3");
    }

    @Test
    @Tag("WA-24")
    @Tag("FL-96")
    void idleWatchGetsPeriodicProgressNotifications() {
        client.createWatch("b");
        client.createWatch(keyRequest("a").setProgressNotify(true));
        client.expect("0 created @1", "1 created @1", "1 @1", "1 @1");
        putAndAssertRevision("z", "1", 2);
        String notification = client.nextFormatted();
        while (notification.equals("1 @1")) {
            notification = client.nextFormatted();
        }
        assertEquals("1 @2", notification);
    }

    @Test
    @Tag("WA-21")
    void largeResponseIsFragmentedOnlyOnRequest() {
        client.createWatch(rangeRequest("a", "z").setFragment(true));
        client.createWatch(rangeRequest("a", "z"));
        client.expect("0 created @1", "1 created @1");
        String value = "v".repeat(MAX_REQUEST_BYTES / 20);
        int putCount = 0;
        while (putCount * value.length() < 3 * MAX_FRAGMENT_BYTES) {
            List<RequestOp> ops = new ArrayList<>();
            for (int i = 0; i < 15; i++) {
                ops.add(op(TestRequests.put("k" + String.format("%04d", putCount++), value)));
            }
            server.kv.txn(txnOf(ops.toArray(RequestOp[]::new)));
            client.next();
            client.next();
        }
        server.kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build());
        client.next();
        client.next();
        client.createWatch(
                rangeRequest("a", "z")
                        .setFragment(true)
                        .setPrevKv(true)
                        .addFilters(FilterType.NOPUT)
                        .setStartRevision(1));
        client.next();
        int eventCount = 0;
        int fragmentCount = 0;
        WatchResponse fragment;
        do {
            fragment = client.next();
            fragmentCount++;
            eventCount += fragment.getEventsCount();
            assertTrue(fragment.getSerializedSize() < MAX_FRAGMENT_BYTES);
            assertEquals(2, fragment.getWatchId());
        } while (fragment.getFragment());
        assertEquals(putCount, eventCount);
        assertEquals(4, fragmentCount);
        client.createWatch(
                rangeRequest("a", "z")
                        .setPrevKv(true)
                        .addFilters(FilterType.NOPUT)
                        .setStartRevision(1));
        client.next();
        WatchResponse unfragmented = client.next();
        assertFalse(unfragmented.getFragment());
        assertEquals(putCount, unfragmented.getEventsCount());
    }

    @Test
    void largeRevisionArrivesIntactAsOneResponse() {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            // Event boundaries fall at varying offsets in the transport's chunks.
            values.add(Integer.toString(i).repeat(i % 3 == 0 ? i : 307 * i));
            server.kv.put(TestRequests.put("k" + (100 + i), values.get(i)));
        }
        client.createWatch(rangeRequest("k", "l").setPrevKv(true));
        client.expect("0 created @101");
        server.kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build());
        WatchResponse response = client.next();
        assertFalse(response.getFragment());
        assertEquals(
                values,
                response.getEventsList().stream()
                        .map(event -> event.getPrevKv().getValue().toStringUtf8())
                        .toList());
        putAndAssertRevision("k", "1", 103);
        client.expect("0 @103: PUT k=1 103");
    }

    @Test
    @Tag("WA-33")
    @Tag("T7")
    void slowClientLosesNoEventsAndDoesNotBlockOthers() {
        try (WatchClient slowClient = new WatchClient(channel, new Metadata(), 1)) {
            slowClient.createWatch("k");
            slowClient.expect("0 created @1");
            client.createWatch("k");
            client.expect("0 created @1");
            String value = "v".repeat(20_000);
            int writeCount = 300;
            for (int i = 0; i < writeCount; i++) {
                server.kv.put(TestRequests.put("k", value + i));
                assertEquals(i + 2, client.next().getHeader().getRevision());
            }
            assertEquals(1, watches.slowWatcherCount());
            assertTrue(
                    watches.pendingEventCount() < writeCount / 2,
                    watches.pendingEventCount() + " events are pending");
            slowClient.request(Integer.MAX_VALUE);
            long lastRevision = 1;
            while (lastRevision < writeCount + 1) {
                for (Event event : slowClient.next().getEventsList()) {
                    assertEquals(++lastRevision, event.getKv().getModRevision());
                    assertEquals(
                            ByteString.copyFromUtf8(value + (lastRevision - 2)),
                            event.getKv().getValue());
                }
            }
            server.kv.put(TestRequests.put("k", "end"));
            assertEquals("0 @302: PUT k=end 302", slowClient.nextFormatted());
        }
    }

    @Test
    @Tag("T29")
    void cancelledCallsReleaseTheirWatchers() {
        for (int i = 0; i < 20; i++) {
            try (WatchClient abandonedClient = new WatchClient(channel)) {
                abandonedClient.createWatch(keyRequest("a").setProgressNotify(true));
                abandonedClient.expect("0 created @1");
            }
        }
        client.createWatch("a");
        client.expect("0 created @1");
        awaitStreamCount(1);
        assertEquals(1, watches.watcherCount());
    }

    /** Waits for the stream count, because the server observes cancellation asynchronously. */
    private void awaitStreamCount(int expected) {
        Wait.until(() -> watches.openStreamCount() == expected);
    }

    @Test
    @Tag("WA-31")
    void serverStopClosesTheCall() {
        client.createWatch("a");
        client.expect("0 created @1");
        watches.close();
        Status closeStatus = client.awaitCloseStatus();
        assertEquals(Status.Code.UNAVAILABLE, closeStatus.getCode());
        assertEquals("etcdserver: server stopped", closeStatus.getDescription());
    }

    @Test
    void halfClosedClientStillReceivesEvents() {
        client.createWatch("a");
        client.halfClose();
        client.expect("0 created @1");
        putAndAssertRevision("a", "1", 2);
        client.expect("0 @2: PUT a=1 2");
    }

    @Test
    void unknownRequestIsIgnored() {
        client.send(WatchRequest.getDefaultInstance());
        client.send(
                WatchRequest.newBuilder()
                        .setUnknownFields(
                                UnknownFieldSet.newBuilder()
                                        .addField(
                                                99,
                                                UnknownFieldSet.Field.newBuilder()
                                                        .addVarint(1)
                                                        .build())
                                        .build())
                        .build());
        client.createWatch("a");
        client.expect("0 created @1");
    }

    /** A client that sends requests without reading the responses must experience backpressure. */
    @Test
    @Tag("ci")
    void requestsAreNotReadWhileResponsesAreBacklogged() {
        try (WatchClient slowClient = new WatchClient(channel, new Metadata(), 1)) {
            // The responses exceed the client's flow-control window.
            int requestCount = 40_000;
            for (int i = 0; i < requestCount; i++) {
                slowClient.createWatch("k" + i);
            }
            slowClient.expect("0 created @1");
            assertTrue(watches.watcherCount() < requestCount);
            slowClient.request(Integer.MAX_VALUE);
            for (int i = 1; i < requestCount; i++) {
                assertEquals(i, slowClient.next().getWatchId());
            }
            assertEquals(requestCount, watches.watcherCount());
        }
    }

    @Test
    @Tag("ME-31")
    @Tag("ME-36")
    void watchMetricsAreExported() {
        client.createWatch("a");
        client.expect("0 created @1");
        putAndAssertRevision("a", "1", 2);
        client.expect("0 @2: PUT a=1 2");
        String metrics = server.metricsText();
        for (String sample :
                List.of(
                        "etcd_debugging_mvcc_watch_stream_total 1",
                        "etcd_debugging_mvcc_watcher_total 1",
                        "etcd_debugging_mvcc_slow_watcher_total 0",
                        "etcd_debugging_mvcc_events_total 1",
                        "etcd_debugging_mvcc_pending_events_total 0",
                        "etcd_debugging_server_watch_send_loop_progress_duration_seconds_count 0",
                        "etcd_debugging_server_watch_send_loop_control_stream_duration_seconds_count"
                                + " 1")) {
            assertTrue(metrics.contains("\n" + sample + "\n"), sample + " in\n" + metrics);
        }
    }
}
