package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.nio.file.Path;

/**
 * The exclusive hold on a data directory, and what its holder may tidy up: a support class for
 * backends.
 */
@Stable(since = "1.0")
public final class DirectoryLock {
    private static final String FILE_NAME = "LOCK";

    /** How the names of files end that are being written and that nothing refers to yet. */
    public static final String TEMP_SUFFIX = ".tmp";

    private DirectoryLock() {}

    /**
     * @throws StorageException.LockedException when somebody else has it
     */
    public static AutoCloseable acquire(StorageEnv env) {
        Path path = env.directory().resolve(FILE_NAME);
        try {
            return env.io().lock(path);
        } catch (IOException e) {
            throw StorageException.of("cannot lock " + path, e);
        }
    }

    /**
     * Gives the directory up.
     *
     * @throws StorageException.FatalException when the lock cannot be given up
     */
    public static void release(AutoCloseable lock) {
        try {
            lock.close();
        } catch (Exception e) {
            throw new StorageException.FatalException(
                    "cannot give up a lock: " + e.getMessage(), e);
        }
    }

    /**
     * First thing at an open: removes files that were being written when a crash came, to which
     * nothing refers, and makes the names of all others durable. A process that was killed may have
     * left a rename in the page cache, and what is found at an open counts as durable from then on.
     */
    public static void recover(FileIo io, Path directory) throws IOException {
        io.syncDirectory(directory);
        for (Path path : io.list(directory)) {
            if (path.getFileName().toString().endsWith(TEMP_SUFFIX)) io.delete(path);
        }
    }
}
