package io.quorate.api.http.grpc;

import java.util.ArrayDeque;

/**
 * Limits the total size of the large messages that one connection reassembles concurrently.
 *
 * <p>A message larger than its stream's window can complete only if the window is replenished
 * before delivery. If all streams were replenished, a client could leave thousands of messages half
 * sent; if none were, large messages would never complete. Reservations are therefore granted in
 * FIFO order while they fit, and always at least one. Waiting streams buffer at most one window
 * each. There is no deadlock, because a granted message can always complete.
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
     * Requests a reservation.
     *
     * @return true if it was granted immediately. Otherwise {@link MessageDeframer#granted} is
     *     called later, unless {@link #cancel} is called first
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

    /** Releases a granted reservation and grants waiting ones that now fit. */
    void release(int bytes) {
        synchronized (this) {
            reserved -= bytes;
        }
        grantWaiters();
    }

    /** Cancels a reservation that has not been granted yet. */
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
