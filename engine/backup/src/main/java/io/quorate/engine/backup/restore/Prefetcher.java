package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.format.CorruptObjectException;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

/**
 * Reads from the store a bounded number of requests ahead of its caller, which gets the results in
 * order. Not thread-safe.
 *
 * @param <K> what is requested
 * @param <V> the result
 */
final class Prefetcher<K, V> implements AutoCloseable {
    /**
     * Allows 64 MiB of heap per request. An object typically has 2 MiB or less, but one with the
     * largest recommended entry has 10 MiB, and exists in four copies while it is decoded.
     */
    private static final int WINDOW = Math.clamp(Runtime.getRuntime().maxMemory() >> 26, 2, 16);

    /** Produces the requests. */
    interface Source<K> {
        Optional<K> next() throws IOException;
    }

    /** Runs one request. Must be thread-safe. */
    interface Loader<K, V> {
        V load(K key) throws IOException;
    }

    private record Request<K, V>(K key, Future<V> result) {}

    private final Source<K> source;
    private final Function<K, String> nameOf;
    private final Loader<K, V> loader;
    private final Deque<Request<K, V>> window = new ArrayDeque<>();
    private final ExecutorService executor =
            Executors.newFixedThreadPool(
                    WINDOW, Thread.ofPlatform().daemon().name("backup-download-", 0).factory());

    /**
     * Creates a prefetcher.
     *
     * @param nameOf returns the name in the store, for messages
     */
    Prefetcher(Source<K> source, Function<K, String> nameOf, Loader<K, V> loader) {
        this.source = source;
        this.nameOf = nameOf;
        this.loader = loader;
    }

    /** Returns a source of the elements of a list. */
    static <K> Source<K> sourceOf(List<K> keys) {
        Iterator<K> iterator = keys.iterator();
        return () -> iterator.hasNext() ? Optional.of(iterator.next()) : Optional.empty();
    }

    /** Returns the request whose result {@link #take} returns next, or empty at the end. */
    Optional<K> peek() throws IOException {
        while (window.size() < WINDOW) {
            Optional<K> next = source.next();
            if (next.isEmpty()) break;
            K key = next.get();
            window.add(
                    new Request<>(
                            key, executor.submit(() -> load(nameOf.apply(key), key, loader))));
        }
        return window.isEmpty() ? Optional.empty() : Optional.of(window.getFirst().key());
    }

    /** Waits for the result of the request that {@link #peek} returned. Throws as {@link #load}. */
    V take() throws IOException {
        try {
            return window.removeFirst().result().get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException cause) throw cause;
            throw new RestoreException("cannot read the backup store: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while reading the backup store");
        }
    }

    /**
     * Runs one request on the calling thread.
     *
     * @throws UnusableObjectException if the object is corrupt or missing, or needs another key or release
     * @throws RestoreException if the store fails, which says nothing about the object
     */
    static <K, V> V load(String name, K key, Loader<K, V> loader) throws IOException {
        try {
            return loader.load(key);
        } catch (CorruptObjectException e) {
            throw UnusableObjectException.corrupt(String.valueOf(e.getMessage()));
        } catch (StorageException.IncompatibleFormatException e) {
            throw UnusableObjectException.unreadable(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw new RestoreException(
                    "cannot read %s from the backup store: %s".formatted(name, e.getMessage()), e);
        }
    }

    /** Abandons the outstanding requests. */
    @Override
    public void close() {
        executor.shutdownNow();
    }
}
