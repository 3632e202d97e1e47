package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.security.SecureRandom;

/**
 * A WAL segment file. Only the writer thread writes to it. Readers use a separate channel, so that
 * interrupting a reader cannot close the writer's channel. A segment is not recycled while it is
 * being read; see {@link #retain()}.
 */
final class WalSegment {
    private final FileIo io;
    final Path path;
    final long id;
    final long bytes;
    private final FileIo.Channel writeChannel;
    // The highest entry index in this segment. Guarded by the log's lock.
    long maxIndex;
    // The following are guarded by this.
    private FileIo.@Nullable Channel readChannel;
    private boolean closed;
    private int readerCount;
    private @Nullable Runnable onLastRelease;

    WalSegment(FileIo io, Path path, long id) throws IOException {
        this.io = io;
        this.path = path;
        this.id = id;
        writeChannel = io.open(path, FileIo.Mode.READ_WRITE);
        bytes = writeChannel.size();
    }

    /**
     * Returns an unpredictable ID that is greater than the given one, and far from overflowing.
     * Recovery searches the old content of a recycled file for record headers with the segment's
     * ID. A small ID also occurs as the term of an entry or in its data, and each false match costs
     * a checksum of megabytes.
     */
    static long randomIdAbove(long id) {
        return Math.max(id + 1, new SecureRandom().nextLong(1L << 62));
    }

    static String fileName(long id) {
        return "%016x.wal".formatted(id);
    }

    /** Returns the segment ID in a file name, or 0 if the file is not a segment. */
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

    /** Prevents the file from being recycled until {@link #release()} is called. */
    synchronized void retain() {
        readerCount++;
    }

    void release() {
        Runnable action = null;
        synchronized (this) {
            readerCount--;
            if (readerCount == 0) action = onLastRelease;
            if (action != null) onLastRelease = null;
        }
        if (action != null) action.run();
    }

    /** Runs the action as soon as the segment has no readers, which may be immediately. */
    void runWhenUnreferenced(Runnable action) {
        synchronized (this) {
            if (readerCount > 0) {
                onLastRelease = action;
                return;
            }
        }
        action.run();
    }

    /** Fills the buffer from the given file offset. */
    void readFully(ByteBuffer target, long offset) throws IOException {
        FileIo.Channel channel = readChannel();
        while (target.hasRemaining()) {
            int count = channel.read(target, offset);
            if (count < 0) {
                throw new StorageException.CorruptionException(
                        path + " is truncated at offset " + offset, null);
            }
            offset += count;
        }
    }

    private synchronized FileIo.Channel readChannel() throws IOException {
        if (closed) throw new ClosedChannelException();
        if (readChannel == null) readChannel = io.open(path, FileIo.Mode.READ);
        return readChannel;
    }

    void close() throws IOException {
        try {
            writeChannel.close();
        } finally {
            synchronized (this) {
                closed = true;
                if (readChannel != null) readChannel.close();
            }
        }
    }
}
