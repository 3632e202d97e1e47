package io.quorate.engine.node.runtime;

import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.state.model.EtcdError;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the number of small asynchronous requests in progress. They outlive a canceled RPC until
 * they time out, so the limits of the client transports do not cover them. Thread-safe.
 */
public final class PendingRequestLimit {

    private static final int REQUEST_BYTES = 128;

    private final MemoryPool pool;

    public PendingRequestLimit(MemoryPool pool) {
        this.pool = pool;
    }

    /** Starts a request, or fails with OVERLOADED if the pool is full. */
    public <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> request) {
        if (pool.usedBytes() >= pool.capacityBytes()) {
            pool.recordRejection();
            return CompletableFuture.failedFuture(EtcdError.OVERLOADED.exception());
        }
        CompletableFuture<T> future = request.get();
        if (!future.isDone()) {
            pool.forceAcquire(REQUEST_BYTES);
            var unused = future.whenComplete((result, thrown) -> pool.release(REQUEST_BYTES));
        }
        return future;
    }
}
