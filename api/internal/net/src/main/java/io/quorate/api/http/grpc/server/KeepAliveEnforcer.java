package io.quorate.api.http.grpc.server;

import io.grpc.Deadline;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

import java.util.concurrent.TimeUnit;

/**
 * Enforces gRPC's server-side keepalive policy (gRFC A8). A PING that arrives too early is a
 * strike, and the third strike closes the connection with {@code too_many_pings}. Without active
 * calls, one PING per two hours is allowed. Sending HEADERS or DATA resets the strikes, because
 * pings on a busy connection are harmless.
 *
 * <p>Confined to the reader thread.
 */
final class KeepAliveEnforcer {
    private static final int MAX_STRIKES = 2;
    private static final long MIN_IDLE_INTERVAL_NANOS = TimeUnit.HOURS.toNanos(2);

    private final long minIntervalNanos;
    private final Deadline.Ticker ticker;
    private boolean pingSeen;
    private long lastValidPingNanos;
    private int strikes;

    KeepAliveEnforcer(GrpcServerSettings settings, Deadline.Ticker ticker) {
        this.minIntervalNanos = settings.permitKeepAliveTime().toNanos();
        this.ticker = ticker;
    }

    /** Resets the strikes. Called if HEADERS or DATA frames have been sent since the last PING. */
    void resetStrikes() {
        pingSeen = false;
        strikes = 0;
    }

    /**
     * Records a PING from the client.
     *
     * @throws Http2ConnectionException ENHANCE_YOUR_CALM on the third strike
     */
    void onPing(boolean hasActiveCalls) throws Http2ConnectionException {
        long now = ticker.nanoTime();
        long requiredIntervalNanos = hasActiveCalls ? minIntervalNanos : MIN_IDLE_INTERVAL_NANOS;
        if (!pingSeen || now - lastValidPingNanos >= requiredIntervalNanos) {
            pingSeen = true;
            lastValidPingNanos = now;
            return;
        }
        if (++strikes > MAX_STRIKES) {
            throw new Http2ConnectionException(Http2ErrorCode.ENHANCE_YOUR_CALM, "too_many_pings");
        }
    }
}
