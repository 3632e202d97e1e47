package io.quorate.engine.service.console.query;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Limits the processing time, bytes read and response size of one query. An expensive query calls
 * {@link #tryStep} before each step. When that returns false, the query returns a partial result
 * and marks it as such. Not thread-safe.
 */
public final class QueryBudget implements AutoCloseable {
    public static final long SLICE_NANOS = 500_000;
    static final int MAX_SLICES = 400;
    static final long MAX_READ_BYTES = 64 << 20;
    static final long MAX_RESPONSE_BYTES = 1 << 20;
    private static final long MAX_ELAPSED_NANOS = Duration.ofSeconds(5).toNanos();

    /** A response exists as objects, as a string of base64, and as bytes. */
    private static final int RESPONSE_EXPANSION = 4;

    private final QueryThrottle throttle;
    private final BooleanSupplier cancelled;
    private final LongConsumer reserveMemory;
    private boolean holdsThrottle;
    private boolean timeExhausted;
    private long startNanos;
    private int slices;
    private long readBytes;
    private long responseBytes;

    /**
     * Creates a budget.
     *
     * @param cancelled whether the browser has abandoned the request
     * @param reserveMemory reserves more bytes of heap, or throws {@link ConsoleException}
     */
    public QueryBudget(
            QueryThrottle throttle, BooleanSupplier cancelled, LongConsumer reserveMemory) {
        this.reserveMemory = reserveMemory;
        this.throttle = throttle;
        this.cancelled = cancelled;
    }

    /**
     * Returns whether the query may take another step, waiting for its next time slice if
     * necessary. The first step is always allowed.
     */
    public boolean tryStep() {
        if (!holdsThrottle) {
            throttle.acquire();
            holdsThrottle = true;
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

    /** Returns whether a limit has been reached or the request was cancelled. */
    public boolean isExhausted() {
        return timeExhausted
                || readBytes >= MAX_READ_BYTES
                || responseBytes >= MAX_RESPONSE_BYTES
                || cancelled.getAsBoolean();
    }

    /** Charges bytes read from the store to the budget, and returns them. */
    public byte[] chargeRead(byte[] bytes) {
        readBytes += bytes.length;
        return bytes;
    }

    /** Charges bytes added to the response to the budget, and returns them. */
    public byte[] chargeResponse(byte[] bytes) {
        chargeResponse(bytes.length);
        return bytes;
    }

    /** Charges a number of bytes added to the response to the budget. */
    public void chargeResponse(long bytes) {
        chargeMemory(RESPONSE_EXPANSION * bytes);
        responseBytes += bytes;
    }

    /**
     * Reserves heap until the response has been sent.
     *
     * @throws ConsoleException if the member has no memory to spare
     */
    public void chargeMemory(long bytes) {
        reserveMemory.accept(bytes);
    }

    /**
     * Releases the throttle for other queries. A query that is about to wait for another member
     * calls this early, so that it does not block other queries while it waits.
     */
    @Override
    public void close() {
        if (holdsThrottle) throttle.release();
        holdsThrottle = false;
    }
}
