package io.quorate.api.common;

import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Lets other virtual threads run during a long computation. An instance belongs to one computation,
 * and is not thread-safe. It is for work that also waits for a client or for memory; other work
 * belongs on a {@link PlatformThreadPool}.
 *
 * <p>Virtual threads are not preempted, and {@link Thread#yield} is not enough: a carrier of the
 * JDK's scheduler takes tasks from the same queue until that queue is empty. A few threads that
 * keep yielding never let it run empty, so threads that were woken by I/O, a timer or a platform
 * thread wait until the computations end.
 *
 * <p>Instead, a thread sleeps briefly while it holds a fair lock. At most one such thread is queued
 * at a time, so a carrier finds its queue empty and scans the others. This limits a process to
 * about 10,000 yields per second. With several locks, the queue might never run empty.
 */
public final class FairYield {
    /** Long enough for the carrier to begin its scan before the sleeping thread is queued again. */
    private static final long SLEEP_NANOS = 20_000;

    private static final ReentrantLock SLEEP_LOCK = new ReentrantLock(true);

    private static final long TIME_SLICE_NANOS = 2_000_000;

    private static final long RESPONSE_SLICE_NANOS = 5_000_000;
    private static final long RESPONSE_SLICE_BYTES = 1 << 20;

    private long sliceStartNanos = System.nanoTime();
    private long sliceBytes;

    /** Starts the first time slice of a computation. */
    public FairYield() {}

    /** Calls {@link #yieldCarrier} if the computation has run for 2 ms. Cheap enough for loops. */
    public void yieldIfDue() {
        if (System.nanoTime() - sliceStartNanos >= TIME_SLICE_NANOS) endSlice();
    }

    /**
     * Records the progress of a response, and calls {@link #yieldCarrier} after 1 MiB or 5 ms. A
     * fast client may never make the sender block. Bytes alone do not bound a slice: their cost
     * varies widely with the backend, encryption and JIT compilation.
     *
     * @param bytes the bytes produced since the previous call; 0 to check only the time
     */
    public void onResponseProgress(int bytes) {
        sliceBytes += bytes;
        if (sliceBytes >= RESPONSE_SLICE_BYTES
                || System.nanoTime() - sliceStartNanos >= RESPONSE_SLICE_NANOS) {
            endSlice();
        }
    }

    private void endSlice() {
        yieldCarrier();
        sliceStartNanos = System.nanoTime();
        sliceBytes = 0;
    }

    /**
     * Gives up the carrier, or does nothing on a platform thread. Takes about 0.1 ms if nothing
     * else is runnable, so call it about once per millisecond of work. Keeps the interrupt status.
     */
    public static void yieldCarrier() {
        if (!Thread.currentThread().isVirtual()) {
            return;
        }
        SLEEP_LOCK.lock();
        try {
            LockSupport.parkNanos(SLEEP_NANOS);
        } finally {
            SLEEP_LOCK.unlock();
        }
    }
}
