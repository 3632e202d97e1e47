package io.quorate.engine.server.storage;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.FileErrors;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The exclusive right to inspect and rearrange a member's directories. Not thread-safe.
 *
 * <p>A starting member holds it until its stores are open; from then on, their own locks protect
 * them. A {@link MemberReplacement} holds it throughout, because it must close the stores before it
 * can move them. The lock file exists only while the lock is held, or after a crash.
 */
public final class MemberLock implements AutoCloseable {
    private final Path file;

    /** Null if there is no member directory, and therefore nothing to protect. */
    private final @Nullable LockFile lock;

    private MemberLock(Path file, @Nullable LockFile lock) {
        this.file = file;
        this.lock = lock;
    }

    /**
     * Takes the lock without blocking, and then completes or discards an interrupted {@link
     * MemberReplacement}.
     *
     * @throws StorageException.LockedException if another process holds the lock
     * @throws ConfigException if the directory is inaccessible or of a newer format
     */
    public static MemberLock acquire(MemberLayout layout) {
        Path file = layout.lockFile();
        if (!Files.isDirectory(layout.memberDir())) return new MemberLock(file, null);
        MemberLock lock;
        try {
            lock = new MemberLock(file, LockFile.acquire(file));
        } catch (IOException e) {
            throw new ConfigException(
                    "cannot access data directory: open %s: %s"
                            .formatted(file, FileErrors.reason(e)),
                    e);
        }
        try {
            MemberReplacement.recover(layout);
            return lock;
        } catch (RuntimeException | Error e) {
            lock.close();
            throw e;
        }
    }

    /** Like {@link #acquire}, but waits while another process holds the lock. */
    public static MemberLock await(MemberLayout layout) {
        return Stores.openWhenUnlocked(layout.memberDir(), () -> acquire(layout));
    }

    @Override
    public void close() {
        if (lock == null) return;
        try {
            lock.close();
        } catch (IOException e) {
            throw StorageException.of("cannot delete " + file, e);
        }
    }
}
