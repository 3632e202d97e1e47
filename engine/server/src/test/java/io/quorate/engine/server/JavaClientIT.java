package io.quorate.engine.server;

import static io.quorate.engine.node.settings.MemberSettings.LISTEN_CLIENT_URLS;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.RetryPolicy;
import io.quorate.api.client.Watch;
import io.quorate.api.client.WatchCanceledException;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Tests Quorate's Java client against a real member, including restarts. */
@Timeout(120)
@Tag("ci")
final class JavaClientIT {
    @TempDir Path directory;

    private EtcdServer start(List<MemberUrl> clientUrls) throws Exception {
        EtcdServer server =
                EtcdServer.start(
                        TestConfigs.singleMember(directory.resolve("data"), "file")
                                .with(LISTEN_CLIENT_URLS, clientUrls));
        server.ready().get(60, TimeUnit.SECONDS);
        return server;
    }

    private EtcdServer start() throws Exception {
        return start(MemberUrl.parseList("http://127.0.0.1:" + FreePorts.next()));
    }

    private static Client connect(EtcdServer server) {
        return Client.connect(
                ClientConfig.of(server.clientUrls().getFirst().toString())
                        .withRetries(10_000, Duration.ofMillis(20)));
    }

    @Test
    void supportsKeysTransactionsAndRangeStreams() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server)) {
            client.kv().put("a", "1");
            var compareAndSwap =
                    TxnRequest.newBuilder()
                            .addCompare(
                                    Compare.newBuilder()
                                            .setKey(Keys.of("a"))
                                            .setTarget(Compare.CompareTarget.VALUE)
                                            .setValue(Keys.of("1")))
                            .addSuccess(
                                    RequestOp.newBuilder()
                                            .setRequestPut(
                                                    PutRequest.newBuilder()
                                                            .setKey(Keys.of("a"))
                                                            .setValue(Keys.of("2"))))
                            .build();
            assertTrue(client.kv().txn(compareAndSwap).getSucceeded());
            assertFalse(client.kv().txn(compareAndSwap).getSucceeded());
            assertEquals("2", client.kv().get("a").orElseThrow().getValue().toStringUtf8());
            ByteString largeValue = ByteString.copyFromUtf8("x".repeat(100_000));
            for (int i = 0; i < 50; i++) {
                var put =
                        PutRequest.newBuilder().setKey(Keys.of("large/" + i)).setValue(largeValue);
                // Retry, because a disk stall under this much data can exceed the request timeout.
                client.call(KVGrpc.getPutMethod(), put.build(), RetryPolicy.IDEMPOTENT);
            }
            assertEquals(50, client.kv().prefix("large/").size());
            int streamedKeyCount = 0;
            var prefixRange =
                    RangeRequest.newBuilder()
                            .setKey(Keys.of("large/"))
                            .setRangeEnd(Keys.prefixEnd(Keys.of("large/")))
                            .build();
            try (var chunks = client.kv().rangeStream(prefixRange, Duration.ZERO)) {
                for (var chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
                    streamedKeyCount += chunk.get().getRangeResponse().getKvsCount();
                }
            }
            assertEquals(50, streamedKeyCount);
            assertTrue(client.kv().delete("a"));
            assertFalse(client.kv().delete("a"));
        }
    }

    @Test
    @Tag("WA-19")
    void watchResumesAcrossRestarts() throws Exception {
        EtcdServer server = start();
        List<MemberUrl> clientUrls = server.clientUrls();
        try (Client client = connect(server);
                Watch watch = client.watch("k")) {
            CompletableFuture<List<Long>> observedRevisions =
                    CompletableFuture.supplyAsync(() -> {
                        var revisions = new java.util.ArrayList<Long>();
                        while (revisions.size() < 60) {
                            for (var event : watch.next().orElseThrow().getEventsList()) {
                                revisions.add(event.getKv().getModRevision());
                            }
                        }
                        return revisions;
                    });
            for (int restart = 0; restart < 3; restart++) {
                for (int i = 0; i < 20; i++) {
                    client.kv().put("k", "v" + i);
                }
                server.close();
                server = start(clientUrls);
            }
            List<Long> revisions = observedRevisions.get(60, TimeUnit.SECONDS);
            for (int i = 0; i < revisions.size(); i++) {
                assertEquals(i + 2L, revisions.get(i));
            }
        } finally {
            server.close();
        }
    }

    @Test
    void compactedWatchReportsCompactRevision() throws Exception {
        try (EtcdServer server = start();
                Client client = connect(server)) {
            for (int i = 0; i < 9; i++) {
                client.kv().put("k", "v" + i);
            }
            client.kv().compact(6, true);
            var request = WatchCreateRequest.newBuilder().setKey(Keys.of("k")).setStartRevision(2);
            long compactRevision;
            try (Watch watch = client.watch(request.build())) {
                compactRevision =
                        assertThrows(WatchCanceledException.class, watch::next).compactRevision();
            }
            assertEquals(6, compactRevision);
            try (Watch watch = client.watch(request.setStartRevision(compactRevision).build())) {
                assertEquals(6, watch.next().orElseThrow().getEvents(0).getKv().getModRevision());
            }
        }
    }

    @Test
    @Tag("LE-07")
    void leaseKeepAliveSurvivesRestart() throws Exception {
        EtcdServer server = start();
        List<MemberUrl> clientUrls = server.clientUrls();
        try (Client client = connect(server)) {
            long leaseId = client.leases().grant(60).getID();
            var renewedTtls = new LinkedBlockingQueue<Long>();
            try (var keepAlive =
                    client.leases()
                            .keepAlive(leaseId, response -> renewedTtls.add(response.getTTL()))) {
                assertEquals(60, renewedTtls.take());
                server.close();
                renewedTtls.clear();
                server = start(clientUrls);
                assertEquals(60, renewedTtls.take());
                assertFalse(keepAlive.completion().isDone());
            }
            client.leases().revoke(leaseId);
            assertEquals(-1, client.leases().timeToLive(leaseId, false).getTTL());
        } finally {
            server.close();
        }
    }
}
