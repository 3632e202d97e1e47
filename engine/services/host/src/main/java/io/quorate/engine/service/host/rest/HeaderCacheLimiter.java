package io.quorate.engine.service.host.rest;

import io.grpc.Status;
import io.quorate.engine.service.host.call.Statuses;

import jakarta.ws.rs.core.MultivaluedMap;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * Bounds Jersey's JVM-wide caches of parsed header lists, which keep each distinct list until five
 * seconds after its last use. Thread-safe.
 */
final class HeaderCacheLimiter {
    private static final List<String> HEADERS =
            List.of("Accept", "Accept-Charset", "Accept-Encoding", "Accept-Language", "Allow");
    private static final int MAX_LIST_BYTES = 32 << 10;
    private static final int MAX_TOTAL_BYTES = 1 << 20;
    private static final long RETENTION_NANOS = Duration.ofSeconds(10).toNanos();

    private record CachedList(String header, String value) {
        long bytes() {
            return ChargedRequest.headerBytes(header, value);
        }
    }

    private final LongSupplier nanoTime;

    // Guarded by this. The least recently used list is first.
    private final SequencedMap<CachedList, Long> lastUseNanos = new LinkedHashMap<>();
    private long totalBytes;

    HeaderCacheLimiter(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Accounts for the lists of a request.
     *
     * @throws io.grpc.StatusRuntimeException if one is too long, or is new and does not fit
     */
    void admit(MultivaluedMap<String, String> headers) {
        for (String header : HEADERS) {
            List<String> values = headers.get(header);
            if (values == null) continue;
            CachedList list = new CachedList(header, String.join(",", values));
            if (list.bytes() > MAX_LIST_BYTES) {
                throw Status.INVALID_ARGUMENT
                        .withDescription("the header field " + header + " is too long")
                        .asRuntimeException();
            }
            if (!use(list)) throw Statuses.OVERLOADED.asRuntimeException();
        }
    }

    private synchronized boolean use(CachedList list) {
        long now = nanoTime.getAsLong();
        while (!lastUseNanos.isEmpty()
                && now - lastUseNanos.firstEntry().getValue() > RETENTION_NANOS) {
            totalBytes -= lastUseNanos.pollFirstEntry().getKey().bytes();
        }
        if (!lastUseNanos.containsKey(list)) {
            if (totalBytes + list.bytes() > MAX_TOTAL_BYTES) return false;
            totalBytes += list.bytes();
        }
        lastUseNanos.putLast(list, now);
        return true;
    }
}
