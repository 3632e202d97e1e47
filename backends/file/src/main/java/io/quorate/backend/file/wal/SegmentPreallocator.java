package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Prepares the next WAL segment before it is needed. It recycles an old segment file if possible,
 * because fdatasync on already allocated blocks avoids the file system journal; otherwise it
 * creates a zero-filled file. All file operations run on a dedicated thread. Thread-safe.
 *
 * <p>A new log starts with a small segment, and each following one is four times as large until the
 * configured size is reached. This way, a new member does not wait for the preallocation of space
 * that it may never need.
 *
 * <p>Zero-filling writes every byte of a new segment twice, to save a journal commit per sync. That
 * pays only for small groups. While groups are large, the blocks are reserved without being
 * written.
 */
final class SegmentPreallocator {
    /** Maximum number of released files that are kept for recycling. */
    private static final int MAX_SPARES = 2;

    /** The first segment of a new log has 1/64 of the configured size, and at most 1 MiB. */
    private static final int FIRST_SEGMENT_DIVISOR = 64;

    private static final long MAX_FIRST_SEGMENT_BYTES = 1 << 20;
    private static final int GROWTH_FACTOR = 4;

    /** A journal commit writes at least three blocks, so more zeros per group save no bytes. */
    private static final long LARGE_GROUP_BYTES = 12 << 10;

    private final FileIo io;
    private final Path directory;
    private final long segmentBytes;
    private final Consumer<StorageException> failureHandler;
    private final IoThread thread;
    private volatile boolean largeGroups;

    // Guarded by this.
    private final ArrayDeque<SpareFile> spares = new ArrayDeque<>();
    private long nextId;
    private long nextSegmentBytes; // minimum size of the next segment; at most segmentBytes
    private @Nullable WalSegment nextSegment;
    private boolean preparing;
    private boolean closed;
    private @Nullable StorageException failure; // why the next segment could not be prepared
    private long idleBytes; // total size of the spares and the next segment

    private record SpareFile(Path path, long bytes) {}

    /**
     * @param currentSegmentBytes the size of the current segment, or 0 if there is none
     * @param nextId greater than the ID of every segment in the directory
     */
    SegmentPreallocator(
            FileIo io,
            Path directory,
            long segmentBytes,
            long currentSegmentBytes,
            long nextId,
            Consumer<StorageException> failureHandler) {
        this.io = io;
        this.directory = directory;
        this.segmentBytes = segmentBytes;
        this.nextId = nextId;
        this.failureHandler = failureHandler;
        nextSegmentBytes = Math.min(segmentBytes / FIRST_SEGMENT_DIVISOR, MAX_FIRST_SEGMENT_BYTES);
        if (currentSegmentBytes > 0) growNextSegmentSize(currentSegmentBytes);
        thread = new IoThread("quorate-log-files");
    }

    /** Sets the mean size of recent groups, which determines how later segments are allocated. */
    void setMeanGroupBytes(long bytes) {
        largeGroups = bytes >= LARGE_GROUP_BYTES;
    }

    /** Starts preparing the next segment, unless it is ready or in progress. */
    synchronized void prepareAsync() {
        if (nextSegment != null || preparing) return;
        preparing = true;
        failure = null;
        thread.execute(this::prepareNext);
    }

    /**
     * Returns the failure of the last preparation, or null if there was none. If the disk was full,
     * retries once first.
     */
    @Nullable StorageException retryAndGetFailure() {
        synchronized (this) {
            if (!(failure instanceof StorageException.NoSpaceException)) return failure;
        }
        prepareAsync();
        thread.call(() -> null);
        synchronized (this) {
            return failure;
        }
    }

    /**
     * Returns the next segment, of at least {@code minBytes}. Blocks while it is being prepared.
     */
    WalSegment take(long minBytes) throws IOException {
        WalSegment undersizedSegment;
        long id;
        long bytes;
        synchronized (this) {
            prepareAsync();
            awaitPreparation();
            if (nextSegment == null) throw failure;
            WalSegment preparedSegment = nextSegment;
            nextSegment = null;
            idleBytes -= preparedSegment.bytes;
            if (preparedSegment.bytes >= minBytes) {
                growNextSegmentSize(preparedSegment.bytes);
                return preparedSegment;
            }
            undersizedSegment = preparedSegment;
            // Keep IDs ascending: above the discarded segment, and below any that is prepared
            // later.
            id = nextId++;
            // Round up to a multiple of 4 KiB, which leaves some space for the next group.
            bytes = Math.max(nextSegmentBytes, minBytes + 4095 & ~4095L);
            growNextSegmentSize(bytes);
        }
        release(undersizedSegment);
        return thread.call(() -> allocate(id, bytes, null));
    }

    private void growNextSegmentSize(long bytes) {
        nextSegmentBytes =
                Math.min(segmentBytes, Math.max(nextSegmentBytes, bytes * GROWTH_FACTOR));
    }

    /**
     * Asynchronously recycles or deletes a segment whose content is no longer needed. A reader can
     * call this after {@link #close}. The file is then only closed, as if the process had crashed.
     */
    void release(WalSegment segment) {
        synchronized (this) {
            if (!closed) {
                thread.execute(() -> release(segment, true));
                return;
            }
        }
        release(segment, false);
    }

    private void release(WalSegment segment, boolean ownsDirectory) {
        try {
            segment.close();
            if (ownsDirectory) recycleOrDelete(segment.path, segment.bytes);
        } catch (IOException e) {
            failureHandler.accept(StorageException.of("cannot release " + segment.path, e));
        }
    }

    /** Returns the total size of the prepared and spare files. */
    synchronized long idleBytes() {
        return idleBytes;
    }

    void close() throws IOException {
        synchronized (this) {
            closed = true;
        }
        thread.shutdown();
        synchronized (this) {
            if (nextSegment != null) nextSegment.close();
            nextSegment = null;
        }
    }

    private void prepareNext() {
        List<SpareFile> undersizedSpares = new ArrayList<>();
        SpareFile spare;
        long id;
        long bytes;
        synchronized (this) {
            spare = pollSpare(undersizedSpares);
            id = nextId++;
            bytes = nextSegmentBytes;
        }
        WalSegment newSegment = null;
        StorageException error = null;
        try {
            for (SpareFile undersizedSpare : undersizedSpares) delete(undersizedSpare.path);
            newSegment = allocate(id, bytes, spare);
        } catch (StorageException e) {
            error = e;
        } catch (RuntimeException | Error e) {
            // Record any failure, or a thread in take() would wait forever.
            error = new StorageException.FatalException("cannot prepare a log segment: " + e, e);
        }
        // Report first, so that the log has already failed when waiting threads see the error.
        if (error instanceof StorageException.FatalException) failureHandler.accept(error);
        synchronized (this) {
            nextSegment = newSegment;
            failure = error;
            preparing = false;
            if (newSegment != null) idleBytes += newSegment.bytes;
            notifyAll();
        }
    }

    /**
     * Returns a spare file that is large enough, or null. Smaller spare files are moved to the
     * given list for deletion.
     */
    private @Nullable SpareFile pollSpare(List<SpareFile> undersizedSpares) {
        for (SpareFile spare = spares.poll(); spare != null; spare = spares.poll()) {
            idleBytes -= spare.bytes;
            if (spare.bytes >= nextSegmentBytes) return spare;
            undersizedSpares.add(spare);
        }
        return null;
    }

    private void delete(Path path) {
        try {
            io.delete(path);
        } catch (IOException e) {
            throw StorageException.of("cannot delete " + path, e);
        }
    }

    private WalSegment allocate(long id, long bytes, @Nullable SpareFile spare) {
        Path path = directory.resolve(WalSegment.fileName(id));
        try {
            if (spare != null) io.rename(spare.path, path);
            else createPreallocatedFile(path, bytes);
            io.syncDirectory(directory);
            return new WalSegment(io, path, id);
        } catch (IOException e) {
            throw StorageException.of("cannot prepare " + path, e);
        }
    }

    private void createPreallocatedFile(Path path, long bytes) throws IOException {
        Path tempFile = path.resolveSibling(path.getFileName() + ".tmp");
        boolean success = false;
        try {
            try (FileIo.Channel channel = io.open(tempFile, FileIo.Mode.CREATE_NEW)) {
                if (largeGroups) channel.reserve(bytes);
                else channel.preallocate(bytes);
                channel.sync(true);
            }
            io.rename(tempFile, path);
            success = true;
        } finally {
            if (!success && io.exists(tempFile)) io.delete(tempFile);
        }
    }

    private void recycleOrDelete(Path path, long bytes) throws IOException {
        synchronized (this) {
            boolean isRecyclable = bytes >= nextSegmentBytes && bytes <= segmentBytes;
            if (isRecyclable && spares.size() < MAX_SPARES) {
                spares.add(new SpareFile(path, bytes));
                idleBytes += bytes;
                return;
            }
        }
        io.delete(path);
    }

    /** Waits uninterruptibly, and preserves the interrupt status. The caller holds the monitor. */
    private void awaitPreparation() {
        boolean interrupted = false;
        while (preparing) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) Thread.currentThread().interrupt();
    }
}
