package io.quorate.api.client.rpc;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/**
 * The connections, the permits and the thread of one class of calls. A call never waits for those
 * of another lane. Thread-safe; never blocks.
 *
 * <p>The permits keep a burst of calls in the client, where a waiting call costs little. On a
 * member, it would exhaust the memory that all clients share.
 */
final class Lane {
    static final int MAX_WAITING_CALLS = 250_000;

    private static final Status FULL =
            Status.RESOURCE_EXHAUSTED.withDescription(
                    "the client has "
                            + MAX_WAITING_CALLS
                            + " calls that wait to be sent; start fewer calls at a time");

    private static final CompletableFuture<Boolean> GRANTED =
            CompletableFuture.completedFuture(true);

    private final Connections connections;
    private final ExecutorService tasks;

    // Guarded by this.
    private final SequencedSet<CompletableFuture<Boolean>> waiting = new LinkedHashSet<>();
    private int freePermits;

    /**
     * Creates a lane, which owns its connections and its executor.
     *
     * @param maxCalls the number of calls that may be in flight
     */
    Lane(Connections connections, int maxCalls, ExecutorService tasks) {
        this.connections = connections;
        this.freePermits = maxCalls;
        this.tasks = tasks;
    }

    Connections connections() {
        return connections;
    }

    /** Returns the executor that starts the calls which have waited. */
    Executor tasks() {
        return tasks;
    }

    /**
     * Returns a future for a permit, which is granted in the order of arrival. A caller that stops
     * waiting must cancel it.
     */
    synchronized CompletableFuture<Boolean> acquirePermit() {
        if (freePermits > 0) {
            freePermits--;
            return GRANTED;
        }
        if (waiting.size() == MAX_WAITING_CALLS) {
            return CompletableFuture.failedFuture(FULL.asRuntimeException());
        }
        var permit = new CompletableFuture<Boolean>();
        waiting.add(permit);
        var unused = permit.exceptionally(failure -> stopWaiting(permit));
        return permit;
    }

    private synchronized boolean stopWaiting(CompletableFuture<Boolean> permit) {
        return waiting.remove(permit);
    }

    void releasePermit() {
        CompletableFuture<Boolean> next;
        synchronized (this) {
            if (waiting.isEmpty()) {
                freePermits++;
                return;
            }
            next = waiting.removeFirst();
        }
        tasks.execute(() -> {
            if (!next.complete(true)) releasePermit();
        });
    }

    /** Fails the calls that wait or are in flight. */
    void close() {
        List<CompletableFuture<Boolean>> unsent;
        synchronized (this) {
            unsent = List.copyOf(waiting);
        }
        StatusRuntimeException closed = Statuses.CLIENT_CLOSED.asRuntimeException();
        unsent.forEach(permit -> permit.completeExceptionally(closed));
        connections.close();
    }

    void shutDownTasks() {
        tasks.shutdown();
    }
}
