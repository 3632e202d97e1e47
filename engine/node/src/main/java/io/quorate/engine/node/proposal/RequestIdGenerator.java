package io.quorate.engine.node.proposal;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates request IDs from 16 bits of the member ID, 40 bits of the start time in milliseconds,
 * and an 8-bit counter that overflows into the time. IDs are unique across members if the low 16
 * bits of the member IDs differ, and across restarts if a member generates fewer than 256 IDs per
 * millisecond on average. Thread-safe.
 */
public final class RequestIdGenerator {
    private static final int SUFFIX_BITS = 48;
    private static final long SUFFIX_MASK = (1L << SUFFIX_BITS) - 1;

    private final long prefix;
    private final AtomicLong suffix;

    public RequestIdGenerator(long memberId, long unixMillis) {
        prefix = memberId << SUFFIX_BITS;
        suffix = new AtomicLong(unixMillis << 8);
    }

    public long next() {
        return prefix | suffix.incrementAndGet() & SUFFIX_MASK;
    }
}
