package io.quorate.api.client.worker;

import io.grpc.Deadline;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.rpc.RpcClient;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/** The {@link Worker}s of a client: their start, their suspension and their end. Thread-safe. */
public final class Workers {
    private static final int LOADER_THREADS = 8;

    private final RpcClient rpc;
    private final Set<Worker> running = ConcurrentHashMap.newKeySet();

    /** Loads caches and creates the sessions of registrations. Has at most one task for each. */
    private final ExecutorService loaders =
            RpcClient.newThreadPool(
                    LOADER_THREADS,
                    Thread.ofPlatform().daemon().name("quorate-client-loader").factory());

    /** Those that make this process visible to others. */
    private final Set<Worker> suspendable = ConcurrentHashMap.newKeySet();

    /** A worker whose start has timed out, unless the cluster has answered a worker since. */
    private volatile @Nullable Worker stalled;

    /** Guarded by this. */
    private boolean isSuspended;

    public Workers(RpcClient rpc) {
        this.rpc = rpc;
    }

    /** Returns the executor for the steps of recipes that wait for the cluster. */
    public Executor loaders() {
        return loaders;
    }

    /** Returns a worker that has not started. */
    public Worker newWorker(String description, Worker.Round round) {
        return new Worker(rpc, () -> stalled = null, description, round);
    }

    /**
     * Starts a worker, and waits until it works, unless it is suspended. After a refusal or an
     * interrupt, it stops the worker and throws.
     */
    public void start(Worker worker, boolean isSuspendable) {
        boolean waits;
        synchronized (this) {
            running.add(worker);
            if (isSuspendable) suspendable.add(worker);
            waits = !(isSuspendable && isSuspended);
            if (!waits) {
                var unused = worker.suspend();
            }
        }
        var unused = worker.start().thenRun(() -> remove(worker));
        try {
            if (waits) awaitStart(List.of(worker));
        } catch (RuntimeException e) {
            var unusedEnd = worker.stop();
            throw e;
        }
    }

    private void remove(Worker worker) {
        running.remove(worker);
        suspendable.remove(worker);
    }

    /** An outage delays a series of starts by one timeout, and not by one for each. */
    private void awaitStart(List<Worker> starting) {
        Worker earlier = stalled;
        boolean isOutage = earlier != null && running.contains(earlier);
        Deadline deadline =
                Futures.deadlineAfter(isOutage ? Duration.ZERO : rpc.config().connectTimeout());
        for (Worker worker : starting) {
            if (!worker.awaitStart(deadline)) stalled = worker;
        }
    }

    /** Returns a future that completes once no suspendable worker has a round. */
    public synchronized CompletableFuture<Void> suspend() {
        isSuspended = true;
        return CompletableFuture.allOf(
                suspendable.stream().map(Worker::suspend).toArray(CompletableFuture<?>[]::new));
    }

    /** Waits and throws like {@link #start}, but stops no worker. */
    public void resume() {
        List<Worker> resumed;
        synchronized (this) {
            resumed = isSuspended ? List.copyOf(suspendable) : List.of();
            isSuspended = false;
            resumed.forEach(Worker::resume);
        }
        awaitStart(resumed);
    }

    /** Returns a future for the end of all workers. */
    public CompletableFuture<Void> stop() {
        return CompletableFuture.allOf(
                running.stream().map(Worker::stop).toArray(CompletableFuture<?>[]::new));
    }

    /** Lets the threads exit. Later tasks still run. */
    public void shutDown() {
        loaders.shutdown();
    }
}
