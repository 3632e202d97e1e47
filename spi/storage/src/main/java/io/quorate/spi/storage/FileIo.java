package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * The file system operations of a backend. The TCK substitutes an implementation that injects
 * failures and reorders unsynced writes.
 *
 * <p>A full disk is reported as {@link DiskFullException}, and every other failure as another
 * {@link IOException}.
 */
@Stable(since = "1.0")
public interface FileIo {
    /** Opens a file. An existing file is never truncated. */
    Channel open(Path path, Mode mode) throws IOException;

    /**
     * Renames a file atomically within one file system, replacing the target if it exists. The
     * rename is durable only after {@link #syncDirectory}.
     */
    void rename(Path from, Path to) throws IOException;

    /** Deletes a file. The deletion is durable only after {@link #syncDirectory}. */
    void delete(Path path) throws IOException;

    /** Creates a directory. It is durable only after {@link #syncDirectory} on its parent. */
    void createDirectory(Path path) throws IOException;

    /**
     * Calls fsync on a directory, which makes file creations, renames and deletions in it durable.
     * A failure is always thrown, never just logged.
     */
    void syncDirectory(Path directory) throws IOException;

    /** Returns the entries of a directory in sorted order. */
    List<Path> list(Path directory) throws IOException;

    /** Returns whether the file or directory exists. */
    boolean exists(Path path) throws IOException;

    /**
     * Returns an estimate of the free space in a directory in bytes, or {@link Long#MAX_VALUE} if
     * it is unknown. Backends check this before optional large writes, such as an SSTable
     * compaction, so that these do not use up the space that required writes need.
     */
    default long usableBytes(Path directory) throws IOException {
        return Long.MAX_VALUE;
    }

    /**
     * Acquires an exclusive file lock without blocking. The lock is held until it is closed or the
     * process exits.
     *
     * @throws StorageException.LockedException if the lock is already held
     */
    AutoCloseable lock(Path path) throws IOException;

    /**
     * Signals that the disk is full or a disk quota is exceeded. The failed operation had no
     * effect, except that a write or a preallocation may have been partially performed.
     */
    final class DiskFullException extends IOException {
        private static final long serialVersionUID = 1;

        public DiskFullException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * How a file is opened. {@code READ} and {@code READ_WRITE} require an existing file; {@code
     * CREATE_NEW} creates a file for reading and writing and fails if it exists.
     */
    enum Mode {
        READ,
        READ_WRITE,
        CREATE_NEW
    }

    /** An open file with positional reads and writes. Positions and sizes are in bytes. */
    interface Channel extends AutoCloseable {
        /**
         * Reads into {@code target}, possibly fewer bytes than requested. Thread-safe. Interrupting
         * the caller neither aborts the read nor closes the channel.
         *
         * @return the number of bytes read, or -1 at the end of the file
         */
        int read(ByteBuffer target, long position) throws IOException;

        /**
         * Writes all remaining bytes of {@code source}. Must not be called from a thread that may
         * be interrupted.
         */
        void write(ByteBuffer source, long position) throws IOException;

        /**
         * Calls fdatasync, or fsync if {@code metadata} is true. After a failure, the state of
         * everything written since the last successful sync is unknown.
         */
        void sync(boolean metadata) throws IOException;

        /**
         * Extends the file to {@code bytes} by writing zeros, so that later writes to that region
         * need no block allocation.
         */
        void preallocate(long bytes) throws IOException;

        /**
         * Extends the file to {@code bytes} like {@link #preallocate}, but without writing the
         * zeros if the platform can allocate blocks otherwise. A sync after the first write to a
         * block may then be slower, because it also updates the file system's metadata.
         */
        default void reserve(long bytes) throws IOException {
            preallocate(bytes);
        }

        /** Returns the current size of the file. */
        long size() throws IOException;

        /** Truncates the file to {@code size} bytes. */
        void truncate(long size) throws IOException;

        @Override
        void close() throws IOException;
    }
}
