package io.quorate.engine.backup.capture;

import io.quorate.api.common.MemberScope;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.backup.Listing;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;

/**
 * Protects the member from its store. Every call ends in time or when the store is closed, and can
 * fail only with an {@link IOException}. Thread-safe.
 *
 * <p>Calls run on other threads, so that the callers, which hold the log and read views, never
 * hang. A call that times out is abandoned, because an interrupt would not end blocked file I/O.
 */
final class GuardedStore implements BackupStore {
    /** Bounds the threads and the memory that abandoned calls hold. */
    static final int MAX_CALLS = 8;

    private final BackupStore delegate;
    private final Duration timeout;
    private final LongConsumer onUploaded;
    private final Set<CompletableFuture<?>> pendingCalls = ConcurrentHashMap.newKeySet();
    private final Semaphore freeSlots = new Semaphore(MAX_CALLS);
    private final ExecutorService threads =
            Executors.newCachedThreadPool(
                    MemberScope.platformThread().daemon().name("backup-store-", 0).factory());

    /**
     * Wraps a store, and takes ownership of it.
     *
     * @param onUploaded receives the size of each object that was stored
     */
    GuardedStore(BackupStore delegate, Duration timeout, LongConsumer onUploaded) {
        this.delegate = delegate;
        this.timeout = timeout;
        this.onUploaded = onUploaded;
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
        onUploaded.accept(
                call(() -> {
                    delegate.put(name, content);
                    return content.length;
                }));
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
        return call(() -> delegate.get(name));
    }

    @Override
    public Listing list(String directory) throws IOException {
        return call(() -> delegate.list(directory));
    }

    @Override
    public void delete(String name) throws IOException {
        call(() -> {
            delegate.delete(name);
            return name;
        });
    }

    private <T> T call(Callable<T> operation) throws IOException {
        if (!freeSlots.tryAcquire()) {
            throw new IOException(
                    "the backup store has not responded to " + MAX_CALLS + " requests");
        }
        var result = new CompletableFuture<T>();
        pendingCalls.add(result);
        try {
            threads.execute(() -> complete(result, operation));
            return result.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS).join();
        } catch (RejectedExecutionException e) {
            freeSlots.release();
            throw closedException();
        } catch (CompletionException e) {
            throw switch (e.getCause()) {
                case IOException cause -> cause;
                case TimeoutException _ ->
                        new IOException(
                                "the backup store did not respond within "
                                        + timeout.toSeconds()
                                        + " s",
                                e);
                case null, default ->
                        new IOException("the backup store plugin failed: " + e.getCause(), e);
            };
        } finally {
            pendingCalls.remove(result);
        }
    }

    private <T> void complete(CompletableFuture<T> result, Callable<T> operation) {
        try {
            T value = operation.call();
            freeSlots.release();
            result.complete(value);
        } catch (Throwable t) {
            freeSlots.release();
            result.completeExceptionally(new CompletionException(t));
        }
    }

    private static IOException closedException() {
        return new IOException("the member is stopping");
    }

    /** Fails all calls in progress, and closes the store without waiting for it. */
    @Override
    public void close() {
        if (threads.isShutdown()) return;
        threads.shutdown();
        pendingCalls.forEach(call -> call.completeExceptionally(closedException()));
        MemberScope.daemonThread("backup-store-close").start(delegate::close);
    }
}
