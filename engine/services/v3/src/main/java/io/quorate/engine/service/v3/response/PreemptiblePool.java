package io.quorate.engine.service.v3.response;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.state.model.EtcdError;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Time-shares memory between readers whose buffers can be discarded and filled again. While others
 * wait, a reader loses its buffers at the end of its time slice, and queues for them again when its
 * client wants more data. Each slow client therefore delays the others by about a time slice, and
 * no request is rejected. Thread-safe.
 *
 * <p>A time slice grows with the time that the reader has spent working, which limits the share of
 * work that is repeated.
 */
final class PreemptiblePool {
    /** Smaller buffers count as part of the call's own overhead. */
    private static final long UNRESERVED_BYTES = 8 << 10;

    private static final long MIN_SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int SLICE_PER_WORK_TIME = 4;

    private final MemoryPool pool;
    private final LongSupplier nanoClock;
    private final Set<Reservation> holders = ConcurrentHashMap.newKeySet();
    private volatile long lastSweep;

    PreemptiblePool(MemoryPool pool, LongSupplier nanoClock) {
        this.pool = pool;
        this.nanoClock = nanoClock;
        lastSweep = nanoClock.getAsLong();
    }

    long capacityBytes() {
        return pool.capacityBytes();
    }

    /**
     * Returns a reservation, which holds nothing until it is used.
     *
     * @param discard drops the buffers; runs on any thread, but never during {@link
     *     Reservation#use}
     */
    Reservation reservation(long bytes, Runnable discard) {
        return new Reservation(bytes, discard);
    }

    private void await(long bytes, Runnable check) {
        CompletableFuture<Void> grant = pool.acquire(bytes);
        try {
            while (!awaitGrant(grant)) {
                check.run();
                preemptOverdueHolders();
            }
        } catch (RuntimeException e) {
            if (!grant.cancel(false)) pool.release(bytes);
            throw e;
        }
    }

    private static boolean awaitGrant(CompletableFuture<Void> grant) {
        try {
            grant.get(MIN_SLICE_NANOS, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException | ExecutionException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw EtcdError.CANCELED.exception();
        }
    }

    private void preemptOverdueHolders() {
        long now = nanoClock.getAsLong();
        if (now - lastSweep < MIN_SLICE_NANOS / 2) return;
        lastSweep = now;
        holders.forEach(holder -> holder.preemptIfOverdue(now));
    }

    /** The memory of one reader. One thread at a time may use it, and any thread may close it. */
    final class Reservation implements AutoCloseable {
        private final long bytes;
        private final Runnable discard;

        // Guarded by this.
        private boolean held;
        private boolean inUse;
        private boolean closed;
        private long sliceStart;
        private long workNanos;

        private Reservation(long bytes, Runnable discard) {
            this.bytes = bytes;
            this.discard = discard;
        }

        /**
         * Waits for the memory if necessary, and runs an action that may fill the buffers.
         *
         * @param check runs periodically while waiting, and throws to give up
         */
        void use(Runnable check, Runnable action) {
            if (bytes <= UNRESERVED_BYTES) {
                action.run();
                return;
            }
            boolean wasHeld = beginUse();
            if (!wasHeld) await(bytes, check);
            long start = nanoClock.getAsLong();
            if (!wasHeld) beginSlice(start);
            try {
                action.run();
            } finally {
                endUse(start, nanoClock.getAsLong());
            }
        }

        private synchronized boolean beginUse() {
            inUse = true;
            return held;
        }

        private synchronized void beginSlice(long now) {
            held = true;
            sliceStart = now;
            workNanos = 0;
            holders.add(this);
        }

        private synchronized void endUse(long start, long now) {
            inUse = false;
            workNanos += now - start;
            if (closed) release();
            else if (pool.waiterCount() > 0) preemptIfOverdue(now);
        }

        private synchronized void preemptIfOverdue(long now) {
            long sliceNanos = Math.min(SLICE_PER_WORK_TIME * workNanos, workNanos + MAX_IDLE_NANOS);
            if (!inUse && now - sliceStart > MIN_SLICE_NANOS + sliceNanos) release();
        }

        private void release() {
            if (!held) return;
            held = false;
            discard.run();
            holders.remove(this);
            pool.release(bytes);
        }

        @Override
        public synchronized void close() {
            closed = true;
            if (!inUse) release();
        }
    }
}
