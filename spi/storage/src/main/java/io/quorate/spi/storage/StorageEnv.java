package io.quorate.spi.storage;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

import java.nio.file.Path;
import java.util.concurrent.Executor;

/**
 * The resources and callbacks that the engine passes to a {@link StorageProvider} when it opens a
 * log or a state store.
 */
@Stable(since = "1.0")
public interface StorageEnv {
    /**
     * Returns the data directory. It exists, and is used exclusively by this log or state store. It
     * may contain subdirectories of others, such as {@code lost+found}, which must be left alone.
     */
    Path directory();

    /**
     * Returns the file system to use. Pure Java backends should perform all file access through it,
     * so that the TCK can inject disk faults.
     */
    FileIo io();

    /**
     * Returns the backend's settings. The backend reads those that it supports and then calls
     * {@link Settings#rejectUnknown()}.
     */
    Settings settings();

    /**
     * Returns the memory that this log or state store may use, on and off the heap, in bytes.
     * Backends derive the default sizes of their caches and buffers from it, and stay within it
     * however much data they hold, also during recovery. Batches that are being written may exceed
     * it, because the engine limits those.
     *
     * <p>The default implementation returns 1/16 of the maximum heap.
     */
    default long memoryBudgetBytes() {
        return Runtime.getRuntime().maxMemory() / 16;
    }

    /**
     * Returns the memory outside the heap that this log or state store may use in addition to
     * {@link #memoryBudgetBytes()}, in bytes. It is meant for the caches of a native engine, and
     * cannot be used for direct buffers. It is 0 unless the member has a memory limit and {@code
     * --storage-native-memory}.
     *
     * <p>The default implementation returns 0.
     */
    default long nativeMemoryBytes() {
        return 0;
    }

    /**
     * Returns whether a damaged log may be opened with only its valid prefix, although that loses
     * synced entries. True only for a temporary copy that an offline restore reads and then
     * deletes, and never for a member. A backend may ignore it, and report the corruption.
     *
     * <p>The default implementation returns false.
     */
    default boolean acceptsLogPrefix() {
        return false;
    }

    /**
     * Returns an executor for background work such as compaction. Tasks may block. Its threads may
     * be interrupted at shutdown, so file writes belong on a dedicated thread such as an {@link
     * IoThread}.
     */
    Executor background();

    /**
     * Reports an unrecoverable failure, including one detected by a background thread. The engine
     * stops the member in response.
     *
     * <p>Do not report a full disk. Background work that runs out of space, such as an SSTable
     * compaction, must be retried by the backend after its next flush or once it has freed space.
     * Stopping the member would only prevent it from freeing space.
     *
     * @param failure a {@link StorageException.FatalException} or a {@link
     *     StorageException.CorruptionException}
     */
    void reportFailure(StorageException failure);

    /**
     * Has the engine watch a background thread. The member fails its health checks while the thread
     * has neither started a task nor used any CPU time for about a minute. A long task is therefore
     * not a stall, unless it waits that long at once. Thread-safe.
     *
     * <p>The default implementation does nothing.
     *
     * @param name identifies the thread in the health checks and the log
     * @param thread runs tasks on one platform thread, without blocking the caller. The engine
     *     submits an empty task every few seconds
     * @return the action that ends the watch, which the backend must run before the thread ends
     */
    default Runnable watchThread(String name, Executor thread) {
        return () -> {};
    }

    /**
     * Records the duration of an operation, which the engine exports in a latency histogram.
     *
     * @param timing the operation
     * @param nanos its duration in nanoseconds
     */
    void observe(Timing timing, long nanos);

    /** The operations whose latency a backend reports. */
    enum Timing {
        /** One fsync of the Raft log. */
        LOG_FSYNC,
        /** One group-commit write to the Raft log, excluding its fsync. */
        LOG_WRITE,
        /** One synced commit to the state store. */
        STATE_COMMIT
    }
}
