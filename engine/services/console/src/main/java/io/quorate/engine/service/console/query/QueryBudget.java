package io.quorate.engine.service.console.query;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * What one question may cost. A heavy one asks {@link #tryStep} before each step; when that says
 * no, it answers with what it has and says so. Used by one thread.
 */
public final class QueryBudget implements AutoCloseable {
    public static final long SLICE_NANOS = 500_000;
    static final int MAX_SLICES = 400;
    static final long MAX_READ_BYTES = 64 << 20;
    static final long MAX_RESPONSE_BYTES = 1 << 20;
    private static final long MAX_ELAPSED_NANOS = Duration.ofSeconds(5).toNanos();

    private final QueryThrottle throttle;
    private final BooleanSupplier cancelled;
    private boolean admitted;
    private boolean timeExhausted;
    private long startNanos;
    private int slices;
    private long readBytes;
    private long responseBytes;

    /**
     * @param cancelled whether the page has given the question up
     */
    public QueryBudget(QueryThrottle throttle, BooleanSupplier cancelled) {
        this.throttle = throttle;
        this.cancelled = cancelled;
    }

    /** Waits for a turn in the lane, where one is due. The first step is always allowed. */
    public boolean tryStep() {
        if (!admitted) {
            throttle.enter();
            admitted = true;
            startNanos = throttle.now();
            return true;
        }
        if (isExhausted()) return false;
        if (throttle.sliceNanos() >= SLICE_NANOS) {
            throttle.yieldSlice();
            timeExhausted =
                    ++slices >= MAX_SLICES || throttle.now() - startNanos >= MAX_ELAPSED_NANOS;
        }
        return !timeExhausted;
    }

    /** Whether a limit is reached, or nobody waits for the answer any more. */
    public boolean isExhausted() {
        return timeExhausted
                || readBytes >= MAX_READ_BYTES
                || responseBytes >= MAX_RESPONSE_BYTES
                || cancelled.getAsBoolean();
    }

    /** Counts bytes that were read from the store, and gives them back. */
    public byte[] countRead(byte[] bytes) {
        readBytes += bytes.length;
        return bytes;
    }

    /** Counts bytes that go into the answer, and gives them back. */
    public byte[] countResponse(byte[] bytes) {
        responseBytes += bytes.length;
        return bytes;
    }

    /** Leaves the lane. A question does so early before it waits for another member. */
    @Override
    public void close() {
        if (admitted) throttle.leave();
        admitted = false;
    }
}
