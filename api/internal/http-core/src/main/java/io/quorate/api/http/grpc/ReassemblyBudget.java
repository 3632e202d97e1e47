package io.quorate.api.http.grpc;

import java.util.ArrayDeque;

/**
 * Which large request messages of a connection may be put together at the same time.
 *
 * <p>A message larger than its stream's window needs credit before it is complete. If every stream
 * got it, a client could leave thousands of messages half sent; if none did, a large message would
 * never end. So reservations are granted in order while they fit, one at least; the others wait
 * with no more than a window each, and nothing deadlocks: what has been granted can complete.
 *
 * <p>Thread-safe.
 */
public final class ReassemblyBudget {
    private record Waiter(MessageDeframer deframer, int bytes) {}

    private final long capacity;
    private long reserved;
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    public ReassemblyBudget(long capacity) {
        this.capacity = capacity;
    }

    /**
     * @return true when granted; otherwise {@link MessageDeframer#granted()} is called later,
     *     unless {@link #cancel} comes first
     */
    synchronized boolean reserve(MessageDeframer deframer, int bytes) {
        if (waiters.isEmpty() && fits(bytes)) {
            reserved += bytes;
            return true;
        }
        waiters.add(new Waiter(deframer, bytes));
        return false;
    }

    private boolean fits(int bytes) {
        return reserved == 0 || reserved + bytes <= capacity;
    }

    /** Gives back what was granted and grants to the calls that wait. */
    void release(int bytes) {
        synchronized (this) {
            reserved -= bytes;
        }
        grantWaiters();
    }

    /** Takes a waiting reservation back. */
    void cancel(MessageDeframer deframer) {
        synchronized (this) {
            waiters.removeIf(waiter -> waiter.deframer() == deframer);
        }
        grantWaiters();
    }

    private void grantWaiters() {
        while (true) {
            Waiter next;
            synchronized (this) {
                next = waiters.peek();
                if (next == null || !fits(next.bytes())) {
                    return;
                }
                waiters.poll();
                reserved += next.bytes();
            }
            next.deframer().onReservationGranted(next.bytes());
        }
    }
}
