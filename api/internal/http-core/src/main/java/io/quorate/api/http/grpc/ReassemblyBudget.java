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

    private final long capacityBytes;
    private long reservedBytes;
    private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

    public ReassemblyBudget(long capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    /**
     * Requests a reservation.
     *
     * @return true if it was granted immediately. Otherwise {@link
     *     MessageDeframer#onReservationGranted} is called later, unless {@link #cancel} is called
     *     first
     */
    synchronized boolean reserve(MessageDeframer deframer, int bytes) {
        if (waiters.isEmpty() && fits(bytes)) {
            reservedBytes += bytes;
            return true;
        }
        waiters.add(new Waiter(deframer, bytes));
        return false;
    }

    private boolean fits(int bytes) {
        return reservedBytes == 0 || reservedBytes + bytes <= capacityBytes;
    }

    /** Releases a granted reservation and grants waiting ones that now fit. */
    void release(int bytes) {
        synchronized (this) {
            reservedBytes -= bytes;
        }
        grantWaitingReservations();
    }

    /** Cancels a reservation that has not been granted yet. */
    void cancel(MessageDeframer deframer) {
        synchronized (this) {
            waiters.removeIf(waiter -> waiter.deframer() == deframer);
        }
        grantWaitingReservations();
    }

    private void grantWaitingReservations() {
        while (true) {
            Waiter nextWaiter;
            synchronized (this) {
                nextWaiter = waiters.peek();
                if (nextWaiter == null || !fits(nextWaiter.bytes())) {
                    return;
                }
                waiters.poll();
                reservedBytes += nextWaiter.bytes();
            }
            nextWaiter.deframer().onReservationGranted(nextWaiter.bytes());
        }
    }
}
