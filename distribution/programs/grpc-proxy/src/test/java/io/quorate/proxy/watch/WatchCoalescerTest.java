package io.quorate.proxy.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest.FilterType;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.GrpcProxy;
import io.quorate.proxy.TestProxies;
import io.quorate.proxy.TestWatchStream;
import io.quorate.proxy.UpstreamMember;
import io.quorate.proxy.UpstreamMember.ClientListener;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Tests watch delivery and coalescing through the proxy. */
@Timeout(120)
final class WatchCoalescerTest {
    private static UpstreamMember member;

    private ClientListener firstListener;
    private ClientListener secondListener;
    private GrpcProxy proxy;
    private Client client;

    /** Connects to the member without the proxy. */
    private Client directClient;

    private long baseRevision;
    private final List<AutoCloseable> resources = new ArrayList<>();

    @BeforeAll
    static void startMember() {
        member = new UpstreamMember();
    }

    @AfterAll
    static void stopMember() {
        member.close();
    }

    @BeforeEach
    void startProxy() {
        firstListener = member.openListener();
        secondListener = member.openListener();
        ClientListener directListener = member.openListener();
        proxy =
                TestProxies.start(
                        ClientConfig.of(firstListener.endpoint(), secondListener.endpoint()));
        client = UpstreamMember.connectClient(proxy.address().text());
        directClient = UpstreamMember.connectClient(directListener.endpoint());
        resources.addAll(
                List.of(
                        firstListener,
                        secondListener,
                        directListener,
                        proxy,
                        client,
                        directClient));
        baseRevision = member.revision();
    }

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : resources.reversed()) {
            closeable.close();
        }
        Wait.until(() -> member.watcherCount() == 0);
    }

    private TestWatchStream openWatchStream() {
        TestWatchStream stream = new TestWatchStream(client, baseRevision);
        resources.add(stream);
        return stream;
    }

    @Test
    void watchReceivesSubsequentEvents() {
        TestWatchStream watch = openWatchStream().create(TestWatchStream.prefixRequest("next/"));
        watch.expect("0 created @0");
        directClient.kv().put("next/a", "1");
        directClient.kv().put("unwatched", "2");
        client.kv().put("next/b", "3");
        directClient.kv().delete("next/a");
        watch.expect("0 @1: next/a=1 (1)", "0 @3: next/b=3 (3)", "0 @4: del next/a (4)");
    }

    @Test
    @Tag("GP-04")
    @Tag("SD-48")
    @Tag("ME-41")
    void watchesOnSameRangeShareOneUpstreamWatch() throws IOException {
        List<TestWatchStream> streams = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            TestWatchStream watch = openWatchStream();
            for (int j = 0; j < 4; j++) {
                watch.create(TestWatchStream.keyRequest("one"));
                watch.expect(j + " created @0");
            }
            streams.add(watch);
        }
        Wait.until(() -> member.watcherCount() == 1);
        directClient.kv().put("one", "x");
        for (TestWatchStream watch : streams) {
            List<Long> ids = new ArrayList<>();
            for (int j = 0; j < 4; j++) {
                WatchResponse response = watch.next();
                assertEquals("x", response.getEvents(0).getKv().getValue().toStringUtf8());
                ids.add(response.getWatchId());
            }
            assertEquals(List.of(0L, 1L, 2L, 3L), ids.stream().sorted().toList());
        }
        assertProxyMetric("etcd_grpc_proxy_watchers_coalescing_total 19");
        assertProxyMetric("etcd_grpc_proxy_events_coalescing_total 19");
        streams.subList(1, 5).forEach(TestWatchStream::close);
        directClient.kv().put("one", "y");
        assertEquals(List.of(2L, 2L, 2L, 2L), streams.getFirst().nextRevisions(4));
        assertEquals(1, member.watcherCount());
    }

    private void assertProxyMetric(String sample) throws IOException {
        URI uri = URI.create(proxy.address().text() + "/proxy/metrics");
        try (InputStream in = uri.toURL().openStream()) {
            String metrics = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(metrics.contains("\n" + sample + "\n"), metrics);
        }
    }

    @Test
    @Tag("GP-04")
    void historicalWatchCatchesUpBeforeCoalescing() {
        for (int i = 1; i <= 50; i++) {
            directClient.kv().put("past", "v" + i);
        }
        TestWatchStream liveWatch = openWatchStream().create(TestWatchStream.keyRequest("past"));
        liveWatch.expect("0 created @50");
        directClient.kv().put("past", "v51");
        TestWatchStream historicalWatch =
                openWatchStream()
                        .create(
                                TestWatchStream.keyRequest("past")
                                        .setStartRevision(baseRevision + 11));
        historicalWatch.expect("0 created @51");
        for (int i = 52; i <= 70; i++) {
            directClient.kv().put("past", "v" + i);
        }
        assertEquals(
                LongStream.rangeClosed(11, 70).boxed().toList(), historicalWatch.nextRevisions(60));
        assertEquals(LongStream.rangeClosed(51, 70).boxed().toList(), liveWatch.nextRevisions(20));
        Wait.until(() -> member.watcherCount() == 1);
        directClient.kv().put("past", "last");
        historicalWatch.expect("0 @71: past=last (71)");
        liveWatch.expect("0 @71: past=last (71)");
    }

    @Test
    void futureWatchSkipsEventsBeforeStartRevision() {
        TestWatchStream futureWatch =
                openWatchStream()
                        .create(
                                TestWatchStream.keyRequest("future")
                                        .setStartRevision(baseRevision + 3));
        futureWatch.expect("0 created @0");
        for (int i = 1; i <= 4; i++) {
            directClient.kv().put("future", "v" + i);
        }
        futureWatch.expect("0 @3: future=v3 (3)", "0 @4: future=v4 (4)");
    }

    @Test
    void filtersAndPrevKvApplyPerWatch() {
        TestWatchStream watch = openWatchStream();
        watch.create(
                TestWatchStream.keyRequest("key").addFilters(FilterType.NOPUT).setPrevKv(true));
        watch.expect("0 created @0");
        watch.create(TestWatchStream.keyRequest("key").addFilters(FilterType.NODELETE));
        watch.expect("1 created @0");
        directClient.kv().put("key", "a");
        watch.expect("1 @1: key=a (1)");
        directClient.kv().delete("key");
        watch.expect("0 @2: del key was a (2)");
    }

    @Test
    void watchIdsAreAssignedAsOnMember() {
        TestWatchStream watch = openWatchStream();
        watch.create(TestWatchStream.keyRequest("ids").setWatchId(7));
        watch.create(TestWatchStream.keyRequest("ids"));
        watch.create(TestWatchStream.keyRequest("ids").setWatchId(7));
        watch.create(
                TestWatchStream.keyRequest("z")
                        .setRangeEnd(TestWatchStream.keyRequest("a").getKey()));
        watch.expect(
                "7 created @0",
                "0 created @0",
                "-1 created canceled @0: mvcc: duplicate watch ID provided on the WatchStream",
                "-1 created canceled @0: mvcc: watcher range is empty");
        watch.cancel(7);
        watch.expect("7 canceled @0");
        watch.create(TestWatchStream.keyRequest("ids").setWatchId(7));
        watch.expect("7 created @0");
    }

    @Test
    @Tag("GP-05")
    void requestedProgressFollowsPendingEvents() {
        TestWatchStream watch = openWatchStream();
        watch.create(TestWatchStream.keyRequest("progress"));
        watch.expect("0 created @0");
        watch.create(TestWatchStream.keyRequest("idle"));
        watch.expect("1 created @0");
        for (int i = 1; i <= 20; i++) {
            directClient.kv().put("progress", "v" + i);
            watch.requestProgress();
            WatchResponse eventResponse = watch.next();
            assertEquals(baseRevision + i, eventResponse.getEvents(0).getKv().getModRevision());
            watch.expect("-1 @" + i);
        }
    }

    @Test
    @Tag("GP-05")
    void periodicProgressGoesOnlyToWatchesThatEnableIt() {
        TestWatchStream plainWatch = openWatchStream().create(TestWatchStream.keyRequest("notify"));
        plainWatch.expect("0 created @0");
        TestWatchStream progressWatch =
                openWatchStream()
                        .create(TestWatchStream.keyRequest("notify").setProgressNotify(true));
        progressWatch.expect("0 created @0", "0 @0");
        directClient.kv().put("unwatched", "x");
        WatchResponse progress = progressWatch.next();
        while (progress.getHeader().getRevision() == baseRevision) {
            progress = progressWatch.next();
        }
        assertEquals(0, progress.getEventsCount());
        directClient.kv().put("notify", "y");
        plainWatch.expect("0 @2: notify=y (2)");
    }

    @Test
    void watchesResumeAfterMemberFailure() {
        TestWatchStream watchA = openWatchStream().create(TestWatchStream.keyRequest("move"));
        watchA.expect("0 created @0");
        TestWatchStream watchB = openWatchStream().create(TestWatchStream.keyRequest("move"));
        watchB.expect("0 created @0");
        for (int i = 1; i <= 90; i++) {
            directClient.kv().put("move", "v" + i);
            if (i == 30) {
                firstListener.close();
            }
            if (i == 60) {
                firstListener = member.openListener();
                resources.add(firstListener);
                proxy.setEndpoints(List.of(firstListener.endpoint(), secondListener.endpoint()));
                secondListener.close();
            }
        }
        List<Long> expected = LongStream.rangeClosed(1, 90).boxed().toList();
        assertEquals(expected, watchA.nextRevisions(90));
        assertEquals(expected, watchB.nextRevisions(90));
    }

    @Test
    void compactedWatchIsCanceledWhileOthersResume() {
        TestWatchStream idleWatch = openWatchStream().create(TestWatchStream.keyRequest("idle"));
        idleWatch.expect("0 created @0");
        for (int i = 1; i <= 9; i++) {
            directClient.kv().put("busy", "v" + i);
        }
        idleWatch.requestProgress();
        idleWatch.expect("-1 @9");
        directClient.kv().compact(baseRevision + 8, true);
        TestWatchStream historicalWatch =
                openWatchStream()
                        .create(
                                TestWatchStream.keyRequest("busy")
                                        .setStartRevision(baseRevision + 2));
        historicalWatch.expect("0 created @9", "0 canceled compacted 8");
        firstListener.close();
        secondListener.close();
        ClientListener thirdListener = member.openListener();
        resources.add(thirdListener);
        proxy.setEndpoints(List.of(thirdListener.endpoint()));
        directClient.kv().put("idle", "resumed");
        idleWatch.expect("0 @10: idle=resumed (10)");
    }

    @Test
    void slowClientNeitherBlocksOthersNorMissesEvents() {
        String largeValue = "x".repeat(100_000);
        TestWatchStream slowWatch = openWatchStream().create(TestWatchStream.keyRequest("slow"));
        slowWatch.expect("0 created @0");
        TestWatchStream fastWatch = openWatchStream().create(TestWatchStream.keyRequest("slow"));
        fastWatch.expect("0 created @0");
        for (int i = 1; i <= 60; i++) {
            directClient.kv().put("slow", largeValue);
            fastWatch.next();
        }
        assertEquals(LongStream.rangeClosed(1, 60).boxed().toList(), slowWatch.nextRevisions(60));
        Wait.until(() -> member.watcherCount() == 1);
        directClient.kv().put("slow", "end");
        slowWatch.expect("0 @61: slow=end (61)");
        fastWatch.expect("0 @61: slow=end (61)");
    }

    @Test
    void largeResponsesAreFragmentedWhenRequested() {
        TestWatchStream watch =
                openWatchStream()
                        .create(
                                TestWatchStream.prefixRequest("fragment/")
                                        .setFragment(true)
                                        .setPrevKv(true));
        watch.expect("0 created @0");
        directClient.kv().txn(twoLargePuts("a"));
        assertFalse(watch.next().getFragment());
        directClient.kv().txn(twoLargePuts("b"));
        WatchResponse fragment = watch.next();
        assertTrue(fragment.getFragment());
        assertEquals(1, fragment.getEventsCount());
        fragment = watch.next();
        assertFalse(fragment.getFragment());
        assertEquals(1, fragment.getEventsCount());
    }

    /**
     * Together with their previous values, these puts exceed the member's fragment size of 2 MiB.
     */
    private static TxnRequest twoLargePuts(String letter) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : List.of("fragment/1", "fragment/2")) {
            txn.addSuccess(
                    RequestOp.newBuilder()
                            .setRequestPut(
                                    PutRequest.newBuilder()
                                            .setKey(Keys.of(key))
                                            .setValue(Keys.of(letter.repeat(700_000)))));
        }
        return txn.build();
    }
}
