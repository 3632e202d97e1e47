package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Exclusive locking and post-crash cleanup of a data directory. This is a support class for
 * backends.
 */
@Stable(since = "1.0")
public final class DirectoryLock {
    private static final String FILE_NAME = "LOCK";

    /**
     * File name suffix of temporary files, which are still being written and are not yet
     * referenced. {@link #recover} deletes them.
     */
    public static final String TEMP_SUFFIX = ".tmp";

    private DirectoryLock() {}

    /**
     * Locks {@code env.directory()} without blocking.
     *
     * @return the lock, to be passed to {@link #release}
     * @throws StorageException.LockedException if another process or another open store holds the
     *     lock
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
     * Releases a lock that {@link #acquire} returned.
     *
     * @throws StorageException.FatalException if the lock cannot be released
     */
    public static void release(AutoCloseable lock) {
        try {
            lock.close();
        } catch (Exception e) {
            throw new StorageException.FatalException(
                    "cannot release the directory lock: " + e.getMessage(), e);
        }
    }

    /**
     * Syncs the directory and deletes the temporary files that a crash left behind. Call this first
     * when opening a store.
     *
     * <p>The fsync is needed because a killed process may have left a rename in the page cache
     * only, and everything that a store finds when it opens is treated as durable from then on.
     */
    public static void recover(FileIo io, Path directory) throws IOException {
        io.syncDirectory(directory);
        for (Path path : io.list(directory)) {
            if (path.getFileName().toString().endsWith(TEMP_SUFFIX)) io.delete(path);
        }
    }
}
