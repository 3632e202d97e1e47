package io.quorate.spi.storage;

import io.quorate.spi.plugin.Plugin;
import io.quorate.spi.plugin.Settings;
import io.quorate.spi.plugin.Stable;

import java.util.Set;

/**
 * The entry point of a storage plugin, discovered with {@link java.util.ServiceLoader}. A plugin
 * implements the Raft log, the state store, or both; a server can combine parts from different
 * plugins.
 */
@Stable(since = "1.0")
public interface StorageProvider extends Plugin {
    /**
     * The major version of this SPI. The server rejects a provider that was built against another
     * major version.
     */
    int SPI_MAJOR = 1;

    /**
     * The minor version of this SPI, which increases with backward-compatible additions. The server
     * rejects a provider that was built against a later minor version.
     */
    int SPI_MINOR = 2;

    /**
     * Returns the SPI major version that this provider was built against. Implement it as {@code
     * return SPI_MAJOR;}: the compiler inlines the constant into the provider. A default method
     * would return the server's version instead.
     */
    int spiMajor();

    /**
     * Returns the SPI minor version that this provider was built against. Implement it as {@code
     * return SPI_MINOR;}. With the default of 0, a provider that needs a newer API is not rejected
     * at startup, and fails only when it calls that API.
     */
    default int spiMinor() {
        return 0;
    }

    /** Returns the parts that this provider implements. */
    Set<Part> parts();

    /** Returns the limits and guarantees of this provider, which the TCK verifies. */
    Capabilities capabilities();

    /**
     * Like {@link #checkSettings(Settings)}, for the settings of one part. The default
     * implementation calls that method.
     */
    default void checkSettings(Part part, Settings settings) {
        checkSettings(settings);
    }

    /**
     * Opens the Raft log in {@code env.directory()} and performs crash recovery. Creates a new log
     * if the directory is empty. Called only if {@link #parts()} contains {@link Part#LOG}.
     *
     * <p>The first open writes a {@link FormatMarker}. Repeated opens do not accumulate data on
     * disk.
     *
     * @throws StorageException.CorruptionException if durable data is corrupt or missing, which
     *     includes a truncated or deleted file; the next open must then fail too
     * @throws StorageException.LockedException if another process or another open store holds the
     *     directory lock
     * @throws StorageException.IncompatibleFormatException if the directory holds data of another
     *     plugin or format
     */
    RaftLog openLog(StorageEnv env);

    /**
     * Opens the state store in {@code env.directory()} and performs crash recovery. Creates a new
     * store if the directory is empty. Called only if {@link #parts()} contains {@link Part#STATE}.
     * Throws the same exceptions as {@link #openLog}.
     */
    StateStore openState(StorageEnv env);

    /** The two parts of a member's storage: the {@link RaftLog} and the {@link StateStore}. */
    enum Part {
        LOG,
        STATE
    }

    /**
     * The fixed limits and guarantees of a backend. A member rejects the requests that could exceed
     * these limits, whatever its {@code --max-request-bytes} is.
     *
     * @param maxKeyBytes the maximum key size; at least 32 KiB
     * @param maxValueBytes the maximum value size; at least 8 MiB
     * @param maxBatchBytes the maximum size of a {@link WriteBatch}, and of a log entry; at least
     *     64 MiB
     * @param durable whether synced data survives the process; false only for ephemeral backends
     * @param stateInHeap whether the entire state is kept on the heap, so that {@code -Xmx} limits
     *     its size
     */
    record Capabilities(
            int maxKeyBytes,
            int maxValueBytes,
            long maxBatchBytes,
            boolean durable,
            boolean stateInHeap) {}
}
