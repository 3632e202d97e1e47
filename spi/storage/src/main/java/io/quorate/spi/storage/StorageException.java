package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

/**
 * The base class of all storage failures. The subclass determines how the engine reacts. The
 * wording of the message is free; it should name the file and the next step for the operator.
 */
@Stable(since = "1.0")
public abstract sealed class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private StorageException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * Converts an I/O error. A full disk becomes {@link NoSpaceException}. Any other error leaves
     * the outcome unknown and becomes {@link FatalException}.
     *
     * @param operation the start of the message, naming the operation and the file, such as {@code
     *     cannot write /data/log/1.wal}
     * @param e the cause
     */
    public static StorageException of(String operation, IOException e) {
        if (e instanceof FileIo.DiskFullException) {
            return new NoSpaceException(
                    operation + ": the disk or its quota is full; free space", e);
        }
        return new FatalException(
                operation + ": " + e.getMessage() + "; check the disk, then restart this member",
                e);
    }

    /**
     * Signals that the disk is full. The failed call had no effect, and the store remains usable.
     * The engine raises the NOSPACE alarm.
     */
    public static final class NoSpaceException extends StorageException {
        private static final long serialVersionUID = 1;

        public NoSpaceException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * Signals that durable data differs from what was written. A backend must never repair
     * corruption by dropping acknowledged data.
     */
    public static final class CorruptionException extends StorageException {
        private static final long serialVersionUID = 1;

        /** Creates an exception whose message should name the file and the offset. */
        public CorruptionException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * Signals a failed fsync, or another I/O error with an unknown outcome. Every later call fails
     * until the store is reopened.
     */
    public static final class FatalException extends StorageException {
        private static final long serialVersionUID = 1;

        public FatalException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * Signals that the directory is locked by another process, or by another open store in this
     * process.
     */
    public static final class LockedException extends StorageException {
        private static final long serialVersionUID = 1;

        public LockedException(String message) {
            super(message, null);
        }
    }

    /**
     * Signals that the directory was written by another backend or in an unsupported format. The
     * message says which.
     */
    public static final class IncompatibleFormatException extends StorageException {
        private static final long serialVersionUID = 1;

        public IncompatibleFormatException(String message) {
            super(message, null);
        }
    }

    /** Signals that a log, store, view or installer was used after it was closed. */
    public static final class ClosedException extends StorageException {
        private static final long serialVersionUID = 1;

        public ClosedException(String resource) {
            super(resource + " is closed", null);
        }
    }
}
