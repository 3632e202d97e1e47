package io.quorate.engine.backup.restore;

import io.quorate.api.common.MemberScope;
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
import java.util.function.ToLongFunction;

/**
 * Reads from the store ahead of its caller, which gets the results in order. The number of
 * outstanding requests is bounded, and so is the size of their results. Not thread-safe.
 *
 * @param <K> what is requested
 * @param <V> the result
 */
final class Prefetcher<K, V> implements AutoCloseable {
    /** Allows 64 MiB of heap per request, which is ample for a listing or a snapshot part. */
    private final int maxRequests = Math.clamp(MemberScope.current().heapBytes() >> 26, 2, 16);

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
    private final ToLongFunction<K> bytesOf;
    private final long maxBytes;
    private final Deque<Request<K, V>> window = new ArrayDeque<>();
    private final ExecutorService executor =
            Executors.newFixedThreadPool(
                    maxRequests,
                    MemberScope.platformThread().daemon().name("backup-download-", 0).factory());

    /** The request that follows the window, if the source has produced it. */
    private Optional<K> next = Optional.empty();

    private long windowBytes;

    /** Creates a prefetcher for results that are always small. */
    Prefetcher(Source<K> source, Function<K, String> nameOf, Loader<K, V> loader) {
        this(source, nameOf, loader, _ -> 0, 0);
    }

    /**
     * Creates a prefetcher.
     *
     * @param nameOf returns the name in the store, for messages
     * @param bytesOf returns the size of the result of a request
     * @param maxBytes limits the results that have not been taken. A larger one is requested alone
     */
    Prefetcher(
            Source<K> source,
            Function<K, String> nameOf,
            Loader<K, V> loader,
            ToLongFunction<K> bytesOf,
            long maxBytes) {
        this.source = source;
        this.nameOf = nameOf;
        this.loader = loader;
        this.bytesOf = bytesOf;
        this.maxBytes = maxBytes;
    }

    /** Returns a source of the elements of a list. */
    static <K> Source<K> sourceOf(List<K> keys) {
        Iterator<K> iterator = keys.iterator();
        return () -> iterator.hasNext() ? Optional.of(iterator.next()) : Optional.empty();
    }

    /** Returns the request whose result {@link #take} returns next, or empty at the end. */
    Optional<K> peek() throws IOException {
        while (window.size() < maxRequests) {
            if (next.isEmpty()) next = source.next();
            if (next.isEmpty()) break;
            K key = next.get();
            long bytes = bytesOf.applyAsLong(key);
            if (!window.isEmpty() && bytes > maxBytes - windowBytes) break;
            next = Optional.empty();
            windowBytes += bytes;
            window.add(
                    new Request<>(
                            key, executor.submit(() -> load(nameOf.apply(key), key, loader))));
        }
        return window.isEmpty() ? Optional.empty() : Optional.of(window.getFirst().key());
    }

    /** Returns the size of the results that have been requested and not taken. */
    long windowBytes() {
        return windowBytes;
    }

    /** Waits for the result of the request that {@link #peek} returned. Throws as {@link #load}. */
    V take() throws IOException {
        Request<K, V> request = window.removeFirst();
        windowBytes -= bytesOf.applyAsLong(request.key());
        try {
            return request.result().get();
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
     * @throws UnusableObjectException if the object is corrupt or missing, or needs another key or
     *     release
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
