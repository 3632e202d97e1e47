package io.quorate.api.http.http2;

import io.grpc.Deadline;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

/**
 * Limits the rate of events that are cheap for the peer but costly for this endpoint, using a fixed
 * window. Confined to the reader thread.
 */
public final class FloodGuard {
    private final String eventName;
    private final int maxEvents;
    private final long intervalNanos;
    private final Deadline.Ticker ticker;
    private long intervalStartNanos;
    private int eventCount;

    public FloodGuard(String eventName, int maxEvents, long intervalNanos, Deadline.Ticker ticker) {
        this.eventName = eventName;
        this.maxEvents = maxEvents;
        this.intervalNanos = intervalNanos;
        this.ticker = ticker;
        this.intervalStartNanos = ticker.nanoTime();
    }

    /**
     * Records one event.
     *
     * @throws Http2ConnectionException ENHANCE_YOUR_CALM if the limit is exceeded
     */
    public void recordEvent() throws Http2ConnectionException {
        recordEvents(1);
    }

    /** Records an event that costs as much as {@code weight} ordinary ones. */
    public void recordEvents(int weight) throws Http2ConnectionException {
        long now = ticker.nanoTime();
        if (now - intervalStartNanos >= intervalNanos) {
            intervalStartNanos = now;
            eventCount = 0;
        }
        eventCount += weight;
        if (eventCount > maxEvents) {
            throw new Http2ConnectionException(
                    Http2ErrorCode.ENHANCE_YOUR_CALM, "too many " + eventName);
        }
    }
}
