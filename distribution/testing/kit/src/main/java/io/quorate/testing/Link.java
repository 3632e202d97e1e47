package io.quorate.testing;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * One direction of a network path through a {@link TcpProxy}, and its faults. A fault applies to
 * all connections that use the link, including those that are already open. Thread-safe.
 */
public final class Link {
    private enum State {
        OPEN,
        BLOCKED,
        DROPPING
    }

    private State state = State.OPEN;
    private Duration delay = Duration.ZERO;
    private long bytesPerSecond = Long.MAX_VALUE;
    private long transferredBytes;
    private long nextFreeNanos = System.nanoTime();

    /**
     * Delays the data that is sent from now on. The delay does not limit the throughput, and zero
     * ends it.
     */
    public synchronized void delay(Duration oneWay) {
        delay = oneWay;
    }

    /** Returns the one-way delay. */
    public synchronized Duration delay() {
        return delay;
    }

    /** Holds back all data, and delivers it after {@link #heal}, as TCP does after a partition. */
    public synchronized void block() {
        state = State.BLOCKED;
    }

    /**
     * Discards all data until {@link #heal}. A connection that has lost data stays open, but never
     * delivers anything in this direction again. {@link TcpProxy#resetConnections} makes the
     * clients reconnect.
     */
    public synchronized void drop() {
        state = State.DROPPING;
        notifyAll();
    }

    /** Ends {@link #block} and {@link #drop}. The delay and the bandwidth limit remain. */
    public synchronized void heal() {
        state = State.OPEN;
        notifyAll();
    }

    /**
     * Limits the total bandwidth. Connections share it fairly, so short messages overtake a long
     * transfer.
     *
     * @param limit bytes per second; positive
     */
    public synchronized void throttle(long limit) {
        bytesPerSecond = limit;
    }

    /** Returns the bytes that have passed the link. */
    public synchronized long transferredBytes() {
        return transferredBytes;
    }

    /** Blocks until these bytes may pass. Returns false if they must be discarded. */
    boolean admit(int bytes) throws InterruptedException {
        long dueNanos;
        synchronized (this) {
            while (state == State.BLOCKED) wait();
            if (state == State.DROPPING) return false;
            transferredBytes += bytes;
            long nanos = TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
            dueNanos = nextFreeNanos = Math.max(nextFreeNanos, System.nanoTime()) + nanos;
        }
        TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
        return true;
    }
}
