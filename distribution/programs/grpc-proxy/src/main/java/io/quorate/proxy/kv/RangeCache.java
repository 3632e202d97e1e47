package io.quorate.proxy.kv;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.MessageTranslation;
import io.quorate.proxy.upstream.UnaryCall;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * An LRU cache of Range responses that serves serializable reads. Writes through this proxy
 * invalidate the entries that they affect; other writes become visible when an entry expires after
 * one minute.
 *
 * <p>Requests with an auth token bypass the cache, because users have different read permissions.
 * So do large requests and those with unknown fields, to bound its memory.
 *
 * <p>Authentication can be enabled at a member, unnoticed by the proxy. The cache therefore answers
 * only shortly after a member has served an anonymous read. Thread-safe.
 */
public final class RangeCache {
    private static final int MAX_ENTRIES = 2048;
    private static final long MAX_TOTAL_BYTES =
            Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 16);
    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    private static final long MAX_AGE_NANOS = Duration.ofMinutes(1).toNanos();

    /** How long a member's response to an anonymous read permits reads from the cache. */
    private static final long PERMISSION_NANOS = Duration.ofMillis(100).toNanos();

    /** Requests are the keys of the cache, and do not count toward its total size. */
    private static final int MAX_REQUEST_BYTES = 1 << 10;

    private final LongSupplier nanoClock;
    private final Counter hits;
    private final Counter misses;

    // Guarded by this. Keyed by request, least recently used first.
    private final Map<RangeRequest, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    /** Index of the single-key requests by key, so that a put need not scan them all. */
    private final Map<ByteString, Set<RangeRequest>> singleKeyRequests = new HashMap<>();

    private final Set<RangeRequest> multiKeyRequests = new HashSet<>();
    private final Set<PendingRead> pendingReads = new HashSet<>();
    private long totalBytes;

    /** When a member last served an anonymous read. It is set before the first entry is added. */
    private long permittedAtNanos;

    private record Entry(byte[] response, long cachedAtNanos) {}

    /** A read in flight. If its range is written concurrently, the response is not cached. */
    private static final class PendingRead {
        private final KeyRange range;
        private boolean stale;

        PendingRead(KeyRange range) {
            this.range = range;
        }
    }

    public RangeCache(MetricRegistry metrics, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.hits =
                metrics.counter(
                        "etcd_grpc_proxy_cache_hits_total",
                        "Number of serializable reads served from the cache.");
        this.misses =
                metrics.counter(
                        "etcd_grpc_proxy_cache_misses_total",
                        "Number of serializable reads not found in the cache.");
        metrics.gauge(
                "etcd_grpc_proxy_cache_keys_total",
                "Number of responses in the cache.",
                () -> {
                    synchronized (this) {
                        return entries.size();
                    }
                });
    }

    // ---- reads

    /** Decorates the Range RPC with the cache. */
    public UnaryCall cacheReads(UnaryCall next) {
        return (message, caller) -> {
            if (!caller.token().isEmpty() || message.length > MAX_REQUEST_BYTES) {
                return next.invoke(message, caller);
            }
            RangeRequest request = MessageTranslation.parse(RangeRequest.parser(), message);
            if (!request.getUnknownFields().asMap().isEmpty()) {
                return next.invoke(message, caller);
            }
            RangeRequest cacheKey = request.toBuilder().setSerializable(true).build();
            if (request.getSerializable()) {
                byte[] cachedResponse = getCachedResponse(cacheKey);
                if (cachedResponse != null) {
                    hits.increment();
                    return cachedResponse;
                }
                misses.increment();
            }
            return readThrough(next, message, caller, cacheKey);
        };
    }

    private byte[] readThrough(
            UnaryCall next, byte[] message, CallerMetadata caller, RangeRequest cacheKey) {
        PendingRead pendingRead =
                new PendingRead(KeyRange.of(cacheKey.getKey(), cacheKey.getRangeEnd()));
        synchronized (this) {
            pendingReads.add(pendingRead);
        }
        byte[] response = null;
        try {
            response = next.invoke(message, caller);
            return response;
        } finally {
            completeRead(pendingRead, cacheKey, response);
        }
    }

    /** Returns the cached response, or null if a member has to be asked. */
    private synchronized byte @Nullable [] getCachedResponse(RangeRequest cacheKey) {
        Entry entry = entries.get(cacheKey);
        if (entry == null || nanoClock.getAsLong() - permittedAtNanos > PERMISSION_NANOS) {
            return null;
        }
        if (nanoClock.getAsLong() - entry.cachedAtNanos > MAX_AGE_NANOS) {
            evict(cacheKey);
            return null;
        }
        return entry.response;
    }

    private synchronized void completeRead(
            PendingRead pendingRead, RangeRequest cacheKey, byte @Nullable [] response) {
        pendingReads.remove(pendingRead);
        if (response == null) return;
        permittedAtNanos = nanoClock.getAsLong();
        if (pendingRead.stale || response.length > MAX_RESPONSE_BYTES) {
            return;
        }
        evict(cacheKey);
        entries.put(cacheKey, new Entry(response, nanoClock.getAsLong()));
        totalBytes += response.length;
        if (cacheKey.getRangeEnd().isEmpty()) {
            singleKeyRequests
                    .computeIfAbsent(cacheKey.getKey(), key -> new HashSet<>())
                    .add(cacheKey);
        } else {
            multiKeyRequests.add(cacheKey);
        }
        while (entries.size() > MAX_ENTRIES || totalBytes > MAX_TOTAL_BYTES) {
            evict(entries.keySet().iterator().next());
        }
    }

    private void evict(RangeRequest cacheKey) {
        Entry entry = entries.remove(cacheKey);
        if (entry == null) {
            return;
        }
        totalBytes -= entry.response.length;
        if (!multiKeyRequests.remove(cacheKey)) {
            Set<RangeRequest> requestsForKey =
                    requireNonNull(singleKeyRequests.get(cacheKey.getKey()));
            requestsForKey.remove(cacheKey);
            if (requestsForKey.isEmpty()) {
                singleKeyRequests.remove(cacheKey.getKey());
            }
        }
    }

    // ---- writes

    public UnaryCall invalidateOnPut(UnaryCall next) {
        return withInvalidation(
                next,
                message -> {
                    PutRequest put = MessageTranslation.parse(PutRequest.parser(), message);
                    return List.of(KeyRange.of(put.getKey(), ByteString.EMPTY));
                });
    }

    public UnaryCall invalidateOnDelete(UnaryCall next) {
        return withInvalidation(
                next,
                message -> {
                    var delete = MessageTranslation.parse(DeleteRangeRequest.parser(), message);
                    return List.of(KeyRange.of(delete.getKey(), delete.getRangeEnd()));
                });
    }

    public UnaryCall invalidateOnTxn(UnaryCall next) {
        return withInvalidation(
                next,
                message -> {
                    List<KeyRange> writtenRanges = new ArrayList<>();
                    addWrittenRanges(
                            MessageTranslation.parse(TxnRequest.parser(), message), writtenRanges);
                    return writtenRanges;
                });
    }

    private static void addWrittenRanges(TxnRequest txn, List<KeyRange> writtenRanges) {
        for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
            for (RequestOp operation : branch) {
                switch (operation.getRequestCase()) {
                    case REQUEST_PUT ->
                            writtenRanges.add(
                                    KeyRange.of(
                                            operation.getRequestPut().getKey(), ByteString.EMPTY));
                    case REQUEST_DELETE_RANGE ->
                            writtenRanges.add(
                                    KeyRange.of(
                                            operation.getRequestDeleteRange().getKey(),
                                            operation.getRequestDeleteRange().getRangeEnd()));
                    case REQUEST_TXN -> addWrittenRanges(operation.getRequestTxn(), writtenRanges);
                    case REQUEST_RANGE, REQUEST_NOT_SET -> {}
                }
            }
        }
    }

    /**
     * Decorates an RPC that may change keys that its request does not name, such as a lease
     * revocation. It invalidates the whole cache.
     */
    public UnaryCall invalidateAll(UnaryCall next) {
        return withInvalidation(next, message -> List.of(KeyRange.ALL));
    }

    /**
     * Decorates a write so that it invalidates the affected entries. It does so even on failure,
     * because the write may still have been applied.
     */
    private UnaryCall withInvalidation(
            UnaryCall next, Function<byte[], List<KeyRange>> writtenRanges) {
        return (message, caller) -> {
            try {
                return next.invoke(message, caller);
            } finally {
                if (!hasNothingToInvalidate()) {
                    writtenRanges.apply(message).forEach(this::invalidate);
                }
            }
        };
    }

    private synchronized boolean hasNothingToInvalidate() {
        return entries.isEmpty() && pendingReads.isEmpty();
    }

    private synchronized void invalidate(KeyRange range) {
        for (PendingRead pendingRead : pendingReads) {
            pendingRead.stale |= pendingRead.range.overlaps(range);
        }
        Set<RangeRequest> staleKeys = new HashSet<>();
        if (range.equals(KeyRange.of(range.from(), ByteString.EMPTY))) {
            staleKeys.addAll(singleKeyRequests.getOrDefault(range.from(), Set.of()));
        } else {
            singleKeyRequests.forEach((key, cacheKeys) -> {
                if (KeyRange.of(key, ByteString.EMPTY).overlaps(range)) {
                    staleKeys.addAll(cacheKeys);
                }
            });
        }
        for (RangeRequest cacheKey : multiKeyRequests) {
            if (KeyRange.of(cacheKey.getKey(), cacheKey.getRangeEnd()).overlaps(range)) {
                staleKeys.add(cacheKey);
            }
        }
        staleKeys.forEach(this::evict);
    }
}
