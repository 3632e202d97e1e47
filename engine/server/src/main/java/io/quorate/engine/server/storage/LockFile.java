package io.quorate.engine.server.storage;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.NioFileIo;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * An exclusive lock among processes, whose file exists only while it is held, or after a crash.
 * Thread-safe.
 *
 * <p>The holder deletes the file before it unlocks it. Another process may have opened the file by
 * then, and would lock a file without a name. So each new holder opens the path a second time, and
 * checks that it leads to the locked file. File keys cannot show that, because Windows has none.
 */
public final class LockFile implements Closeable {
    private final Path path;
    private final AutoCloseable lock;

    /** Stays open, because closing any descriptor of a file releases a POSIX lock on it. */
    private final FileChannel reopened;

    private LockFile(Path path, AutoCloseable lock, FileChannel reopened) {
        this.path = path;
        this.lock = lock;
        this.reopened = reopened;
    }

    /**
     * Creates the file if necessary, and locks it without blocking.
     *
     * @throws StorageException.LockedException if this or another process holds the lock
     * @throws IOException if the file cannot be opened, or is a symbolic link
     */
    public static LockFile acquire(Path path) throws IOException {
        return acquire(path, () -> {});
    }

    /**
     * Is synchronized, so that a lock of this JVM on the reopened file can only be the caller's.
     *
     * @param afterLock runs before each check of the path; tests use it to replace the file
     */
    static synchronized LockFile acquire(Path path, Runnable afterLock) throws IOException {
        while (true) {
            AutoCloseable lock = new NioFileIo().lock(path);
            FileChannel reopened = null;
            try {
                afterLock.run();
                reopened = openIfLockedByThisJvm(path);
                if (reopened != null) return new LockFile(path, lock, reopened);
            } finally {
                if (reopened == null) DirectoryLock.release(lock);
            }
        }
    }

    private static @Nullable FileChannel openIfLockedByThisJvm(Path path) throws IOException {
        FileChannel channel;
        try {
            channel =
                    FileChannel.open(
                            path,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE,
                            LinkOption.NOFOLLOW_LINKS);
        } catch (NoSuchFileException e) {
            return null;
        }
        boolean isLocked = false;
        try {
            var _ = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            isLocked = true;
        } finally {
            if (!isLocked) channel.close();
        }
        return isLocked ? channel : null;
    }

    /** Deletes the file, and releases the lock even if that fails. Call it only once. */
    @Override
    public void close() throws IOException {
        try (reopened) {
            Files.deleteIfExists(path);
        } finally {
            DirectoryLock.release(lock);
        }
    }
}
