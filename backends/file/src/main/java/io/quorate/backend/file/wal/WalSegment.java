package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * One file of the log. The writer thread alone writes; readers use a channel of their own, which an
 * interrupt cannot break for the writer. A segment that is read is not recycled: see {@link
 * #retain()}.
 */
final class WalSegment {
    private final FileIo io;
    final Path path;
    final long id;
    final long bytes;
    private final FileIo.Channel writeChannel;
    // Guarded by the lock of the log.
    long maxIndex;
    // The following are guarded by this.
    private FileIo.Channel readChannel;
    private int readers;
    private Runnable onLastRelease;

    WalSegment(FileIo io, Path path, long id) throws IOException {
        this.io = io;
        this.path = path;
        this.id = id;
        writeChannel = io.open(path, FileIo.Mode.READ_WRITE);
        bytes = writeChannel.size();
    }

    static String fileName(long id) {
        return "%016x.wal".formatted(id);
    }

    /** The id in a file name, or 0 when it is not a segment's. */
    static long parseId(Path path) {
        String name = path.getFileName().toString();
        return name.matches("[0-9a-f]{16}\\.wal") ? Long.parseUnsignedLong(name, 0, 16, 16) : 0;
    }

    void write(ByteBuffer source, long offset) throws IOException {
        writeChannel.write(source, offset);
    }

    void sync() throws IOException {
        writeChannel.sync(false);
    }

    /** Keeps the file from being recycled until {@link #release()}. */
    synchronized void retain() {
        readers++;
    }

    void release() {
        Runnable action = null;
        synchronized (this) {
            readers--;
            if (readers == 0) action = onLastRelease;
            if (action != null) onLastRelease = null;
        }
        if (action != null) action.run();
    }

    /** Runs this once nobody reads, which may be at once. */
    void runWhenUnreferenced(Runnable action) {
        synchronized (this) {
            if (readers > 0) {
                onLastRelease = action;
                return;
            }
        }
        action.run();
    }

    /** Fills the buffer from the file. */
    void readFully(ByteBuffer target, long offset) throws IOException {
        FileIo.Channel channel = readChannel();
        while (target.hasRemaining()) {
            int count = channel.read(target, offset);
            if (count < 0) {
                throw new StorageException.CorruptionException(
                        path + " ends at " + offset + " where the log needs more", null);
            }
            offset += count;
        }
    }

    private synchronized FileIo.Channel readChannel() throws IOException {
        if (readChannel == null) readChannel = io.open(path, FileIo.Mode.READ);
        return readChannel;
    }

    void close() throws IOException {
        try {
            writeChannel.close();
        } finally {
            synchronized (this) {
                if (readChannel != null) readChannel.close();
            }
        }
    }
}
