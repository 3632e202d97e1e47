package io.quorate.proxy.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Keys;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.UnaryCall;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/** Tests the cache against a fake upstream that numbers its responses. */
final class RangeCacheTest {
    private static final CallerMetadata ANONYMOUS = new CallerMetadata("", false, "");
    private static final CallerMetadata ALICE = new CallerMetadata("token", false, "");

    private long nowNanos;
    private int upstreamCalls;
    private final MetricRegistry metrics = new MetricRegistry();
    private final RangeCache cache = new RangeCache(metrics, () -> nowNanos);
    private final UnaryCall upstream = (request, caller) -> bytes("response " + ++upstreamCalls);
    private final UnaryCall cachedRangeCall = cache.cacheReads(upstream);

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static RangeRequest.Builder keyRequest(String key) {
        return RangeRequest.newBuilder().setKey(Keys.of(key));
    }

    private static RangeRequest.Builder prefixRequest(String prefix) {
        return keyRequest(prefix).setRangeEnd(Keys.prefixEnd(Keys.of(prefix)));
    }

    private String read(RangeRequest.Builder request, CallerMetadata caller) {
        return new String(
                cachedRangeCall.invoke(request.build().toByteArray(), caller),
                StandardCharsets.UTF_8);
    }

    private String readSerializable(RangeRequest.Builder request) {
        return read(request.setSerializable(true), ANONYMOUS);
    }

    @Test
    @Tag("GP-07")
    @Tag("SD-48")
    @Tag("ME-41")
    void serializableReadIsServedFromCache() throws IOException {
        assertEquals("response 1", read(keyRequest("a"), ANONYMOUS));
        assertEquals("response 1", readSerializable(keyRequest("a")));
        assertEquals("response 2", read(keyRequest("a"), ANONYMOUS));
        assertEquals("response 2", readSerializable(keyRequest("a")));
        assertEquals("response 3", readSerializable(keyRequest("a").setKeysOnly(true)));
        StringBuilder text = new StringBuilder();
        metrics.writeText(text);
        assertEquals(
                List.of(
                        "etcd_grpc_proxy_cache_hits_total 2",
                        "etcd_grpc_proxy_cache_keys_total 2",
                        "etcd_grpc_proxy_cache_misses_total 1"),
                text.toString().lines().filter(line -> !line.startsWith("#")).toList());
    }

    @Test
    void largeRequestIsNotCached() {
        assertEquals("response 1", readSerializable(keyRequest("k".repeat(2000))));
        assertEquals("response 2", readSerializable(keyRequest("k".repeat(2000))));
    }

    @Test
    @Tag("GP-07")
    void writesInvalidateOverlappingEntries() {
        readSerializable(keyRequest("a"));
        readSerializable(keyRequest("b"));
        readSerializable(prefixRequest("a"));
        UnaryCall writeCall = (request, caller) -> bytes("done");
        var putRequest = PutRequest.newBuilder().setKey(Keys.of("a")).build().toByteArray();
        cache.invalidateOnPut(writeCall).invoke(putRequest, ALICE);
        assertEquals("response 4", readSerializable(keyRequest("a")));
        assertEquals("response 2", readSerializable(keyRequest("b")));
        assertEquals("response 5", readSerializable(prefixRequest("a")));
        var deleteRequest =
                DeleteRangeRequest.newBuilder()
                        .setKey(Keys.of("b"))
                        .setRangeEnd(Keys.unboundedEnd())
                        .build();
        cache.invalidateOnDelete(writeCall).invoke(deleteRequest.toByteArray(), ANONYMOUS);
        assertEquals("response 4", readSerializable(keyRequest("a")));
        assertEquals("response 6", readSerializable(keyRequest("b")));
        var txn =
                TxnRequest.newBuilder()
                        .addFailure(
                                RequestOp.newBuilder()
                                        .setRequestPut(
                                                PutRequest.newBuilder().setKey(Keys.of("b"))));
        cache.invalidateOnTxn(writeCall).invoke(txn.build().toByteArray(), ANONYMOUS);
        assertEquals("response 7", readSerializable(keyRequest("b")));
        cache.invalidateAll(writeCall).invoke(new byte[0], ANONYMOUS);
        assertEquals("response 8", readSerializable(keyRequest("a")));
    }

    /**
     * The read's response may predate the write. If it were cached after the write's invalidation,
     * it would be served stale until it expires.
     */
    @Test
    void readConcurrentWithWriteIsNotCached() {
        var putRequest = PutRequest.newBuilder().setKey(Keys.of("a")).build().toByteArray();
        UnaryCall racingRead =
                cache.cacheReads((request, caller) -> {
                    cache.invalidateOnPut((writeRequest, writeCaller) -> bytes("done"))
                            .invoke(putRequest, ANONYMOUS);
                    return bytes("before the write");
                });
        racingRead.invoke(keyRequest("a").build().toByteArray(), ANONYMOUS);
        assertEquals("response 1", readSerializable(keyRequest("a")));
    }

    @Test
    void authenticatedRequestsBypassCache() {
        assertEquals("response 1", read(keyRequest("a").setSerializable(true), ALICE));
        assertEquals("response 2", readSerializable(keyRequest("a")));
        assertEquals("response 3", read(keyRequest("a").setSerializable(true), ALICE));
        assertEquals("response 2", readSerializable(keyRequest("a")));
    }

    @Test
    void entryExpiresAfterOneMinute() {
        readSerializable(keyRequest("a"));
        nowNanos += Duration.ofSeconds(59).toNanos();
        assertEquals("response 2", readSerializable(keyRequest("other")));
        assertEquals("response 1", readSerializable(keyRequest("a")));
        nowNanos += Duration.ofSeconds(2).toNanos();
        assertEquals("response 3", readSerializable(keyRequest("other")));
        assertEquals("response 4", readSerializable(keyRequest("a")));
    }

    @Test
    void cacheStopsAnsweringWhenMembersRefuseAnonymousReads() {
        readSerializable(keyRequest("a"));
        UnaryCall afterAuthEnable =
                cache.cacheReads((request, caller) -> {
                    if (!caller.token().isEmpty()) return bytes("for a user");
                    throw Status.INVALID_ARGUMENT.asRuntimeException();
                });
        byte[] request = keyRequest("a").setSerializable(true).build().toByteArray();

        // Neither a hit nor the read of a user extends the time.
        nowNanos += Duration.ofMillis(60).toNanos();
        assertEquals("response 1", readSerializable(keyRequest("a")));
        afterAuthEnable.invoke(request, ALICE);
        nowNanos += Duration.ofMillis(60).toNanos();
        for (int i = 0; i < 2; i++) {
            assertThrows(
                    StatusRuntimeException.class, () -> afterAuthEnable.invoke(request, ANONYMOUS));
        }
    }

    @Test
    @Tag("GP-07")
    void leastRecentlyUsedEntryIsEvicted() {
        for (int i = 0; i < 2048; i++) {
            readSerializable(keyRequest("k" + i));
        }
        assertEquals("response 1", readSerializable(keyRequest("k0")));
        readSerializable(keyRequest("overflow"));
        assertEquals("response 1", readSerializable(keyRequest("k0")));
        assertEquals("response 2050", readSerializable(keyRequest("k1")));
    }
}
