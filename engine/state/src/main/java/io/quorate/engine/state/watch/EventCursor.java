package io.quorate.engine.state.watch;

import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

/**
 * Iterates over the events of a message of any size. Every pass yields the same events. Confined to
 * the stream's consumer, and valid until its next call to {@link WatchStream#next}.
 */
public sealed interface EventCursor extends AutoCloseable permits ResidentEvents, PagedEvents {
    /** Returns the total number of events, which is at least 1. */
    int count();

    /**
     * Returns the size of the events that the cursor holds outside the memory budget: at most 32
     * KiB, or 0 if it reads them in pages. A consumer that waits for its client must charge it.
     */
    long residentBytes();

    /**
     * Returns the current event, or null after the last one. May read from the store.
     *
     * @throws EtcdException COMPACTED if physical compaction has stopped waiting for the stream
     * @throws StorageException if the store fails, or the stream is closed
     */
    @Nullable WatchEvent peek();

    /** Moves past the event that {@link #peek} has just returned. */
    void advance();

    /**
     * Marks the current position, and starts a pass that needs only the sizes of events. Until
     * {@link #endMeasuring}, an event may lack its previous key-value, whose length is then taken
     * from the key index.
     */
    void beginMeasuring();

    /** Returns to the marked position. May be called again after each further pass. */
    void endMeasuring();

    /** Releases the cursor's memory. Idempotent and thread-safe. */
    @Override
    default void close() {}
}
