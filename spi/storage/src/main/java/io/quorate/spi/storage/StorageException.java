package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;

/** Everything a backend throws. The subtype decides what the engine does next. */
@Stable(since = "1.0")
public abstract sealed class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private StorageException(String message, Throwable cause) {
        super(message, cause);
    }

    /**
     * What an I/O error means: a full disk is {@link NoSpaceException}; any other failure leaves
     * the outcome unknown, so it is {@link FatalException}.
     *
     * @param operation what was tried and on which file, such as {@code cannot write
     *     /data/log/1.wal}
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
     * Nothing of the failed call took effect and the store stays usable; the engine raises NOSPACE.
     */
    public static final class NoSpaceException extends StorageException {
        private static final long serialVersionUID = 1;

        public NoSpaceException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** Durable bytes are not what was written. Never repaired by dropping acknowledged data. */
    public static final class CorruptionException extends StorageException {
        private static final long serialVersionUID = 1;

        /** The message names the file and the offset. */
        public CorruptionException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * An fsync failed, or an I/O error left the outcome unknown: every later call throws until a
     * restart.
     */
    public static final class FatalException extends StorageException {
        private static final long serialVersionUID = 1;

        public FatalException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** Another process, or another open store of this one, holds the directory. */
    public static final class LockedException extends StorageException {
        private static final long serialVersionUID = 1;

        public LockedException(String message) {
            super(message, null);
        }
    }

    /** The directory was written by another backend or format; the message says by which. */
    public static final class IncompatibleFormatException extends StorageException {
        private static final long serialVersionUID = 1;

        public IncompatibleFormatException(String message) {
            super(message, null);
        }
    }

    /** A call after {@code close}. */
    public static final class ClosedException extends StorageException {
        private static final long serialVersionUID = 1;

        public ClosedException(String resource) {
            super(resource + " is closed", null);
        }
    }
}
