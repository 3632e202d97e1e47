package io.quorate.engine.server.storage;

import io.quorate.api.common.Platform;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Copies the files of a stopped member's stores without modifying them. Opening a store would: it
 * creates lock files, and recovers from a crash.
 */
public final class StoreCopy implements AutoCloseable {
    /** Ends a cycle of symbolic links. */
    private static final int MAX_DEPTH = 8;

    /** The locked source files, by the paths of their copies. */
    private final Map<Path, FileChannel> sources = new HashMap<>();

    private StoreCopy() {}

    /**
     * Copies the Raft log and the state store. The copy is not synced. Thread-safe.
     *
     * @param to an empty data directory that no other user can write to
     * @throws StorageException.LockedException if the member is running
     */
    public static void copy(MemberLayout from, MemberLayout to) throws IOException {
        try (var copy = new StoreCopy()) {
            // Each plugin chooses its lock file, so all files are locked. The first pass only keeps
            // the member from running, because it may have stopped after a directory was listed.
            for (boolean transfer : new boolean[] {false, true}) {
                copy.visit(from.logDir(), to.defaultLogDir(), transfer, 0);
                copy.visit(from.stateDir(), to.stateDir(), transfer, 0);
            }
        }
    }

    private void visit(Path from, Path to, boolean transfer, int depth) throws IOException {
        try (var resolver = new PathResolver()) {
            Path source = resolver.resolve(from);
            if (Files.isRegularFile(source)) {
                FileChannel file = lock(source, to);
                if (transfer) Files.copy(Channels.newInputStream(file), to);
            } else if (Files.isDirectory(source) && depth < MAX_DEPTH) {
                if (transfer) Files.createDirectories(to);
                for (String name : MemberLayout.listData(source)) {
                    visit(source.resolve(name), to.resolve(name), transfer, depth + 1);
                }
            } else {
                throw new IOException(
                        source.toRealPath()
                                + " is a special file or is nested too deeply; move it out of the member's directories");
            }
        } catch (NoSuchFileException e) {
            if (transfer) throw e;
        }
    }

    /** Opens each file only once, because closing any of its descriptors would release the lock. */
    private FileChannel lock(Path source, Path target) throws IOException {
        FileChannel file = sources.get(target);
        if (file != null) return file;
        file = FileChannel.open(source);
        sources.put(target, file);
        try {
            if (file.tryLock(0, Long.MAX_VALUE, true) != null) return file;
        } catch (OverlappingFileLockException e) {
            // This process has the lock; it is one of these if the file has several hard links.
            if (Platform.hasSeveralLinks(source)) return file;
        }
        throw new StorageException.LockedException(source.toRealPath() + " is locked");
    }

    @Override
    public void close() throws IOException {
        for (FileChannel file : sources.values()) file.close();
    }
}
