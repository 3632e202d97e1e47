package io.quorate.api.http.memory;

/**
 * Counts the requests of one connection that hold memory. Thread-safe.
 *
 * <p>A handler retains its connection even after the client has disconnected, so the connection
 * must stay charged until {@link #awaitReleased} returns.
 */
public final class ConnectionRequests {
    // Guarded by this.
    private int count;
    private int essentialCount;

    /** Creates the counter of a connection without requests. */
    public ConnectionRequests() {}

    synchronized void add(boolean essential) {
        count++;
        if (essential) essentialCount++;
    }

    synchronized void remove(boolean essential) {
        if (essential) essentialCount--;
        if (--count == 0) notifyAll();
    }

    /** Returns the number of requests that use the reserve. */
    synchronized int essentialCount() {
        return essentialCount;
    }

    /** Blocks until no request holds memory, or the thread is interrupted. Keeps the interrupt. */
    public synchronized void awaitReleased() {
        try {
            while (count > 0) wait();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
