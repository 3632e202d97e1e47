package io.quorate.spi.toolkit;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * The storage under a {@link BufferedRaftLog}: entries by index, and one {@link LogHeader}. A store
 * always holds exactly the entries that its header describes.
 *
 * <p>One platform thread, which is never interrupted, opens, changes and closes the store. {@link
 * #read}, {@link #sizeOnDisk} and {@link #memoryBytes} run on any thread, which may be interrupted.
 * They overlap with each other and with changes, but never with {@link #close}.
 *
 * <p>A method reports a failure with a {@link StorageException}, or with an {@link IOException},
 * which {@link StorageException#of} converts. A change that finds the disk full must have no
 * effect. Any other failure is permanent.
 */
@Stable(since = "1.2")
public interface LogStore {
    /**
     * Returns the stored header, or {@link LogHeader#EMPTY} for a new store. Called once, first.
     */
    LogHeader header() throws IOException;

    /** Makes a change atomically. It is durable on return. */
    void write(Change change) throws IOException;

    /**
     * Makes a change that deletes the oldest entries and adds none. It must be atomic, but need not
     * be durable before the next {@link #write}. The default implementation calls that method.
     */
    default void deleteOldest(Change change) throws IOException {
        write(change);
    }

    /**
     * Passes the entries in [from, toExclusive) to a consumer in order, until it returns false. An
     * entry may have been deleted meanwhile, so stop without an error at one that is missing.
     */
    void read(long from, long toExclusive, Predicate<LogEntry> consumer) throws IOException;

    /** Returns the disk space that the store occupies, in bytes. */
    long sizeOnDisk() throws IOException;

    /** Returns the memory in use, in bytes. The default implementation returns 0, for unknown. */
    default long memoryBytes() {
        return 0;
    }

    /** Releases all resources. Called once, last, also after a failure. */
    void close() throws IOException;

    /**
     * A change: delete a range of entries, then add entries, and replace the header.
     *
     * @param deleteFrom the first index to delete
     * @param deleteTo the end of the range, exclusive; equal to {@code deleteFrom} if it is empty
     * @param entries consecutive entries that follow all that remain; may be empty
     */
    record Change(long deleteFrom, long deleteTo, List<LogEntry> entries, LogHeader header) {}

    /** Opens a store. */
    @FunctionalInterface
    interface Opener {
        /**
         * Opens and recovers the store in a directory that the log has locked, or creates one.
         * Verifies or writes the {@link io.quorate.spi.storage.FormatMarker}. Everything that the
         * store then contains must be durable.
         */
        LogStore open(Host host) throws IOException;
    }

    /** The services of the log for a store that has background work. Thread-safe. */
    interface Host {
        /**
         * Returns the thread that changes the store. It runs a task between changes, and rejects
         * tasks once the log is closed. A task may still run after {@link #close}.
         */
        Executor writer();

        /** Fails the log permanently, and reports the first failure to the member. */
        void fail(StorageException failure);

        /**
         * Marks the start of the fsync within a {@link #write}, for the latency metrics. Without
         * this call, the whole write counts as the fsync.
         */
        void beginSync();
    }
}
