package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Writes groups to the end of the WAL. It owns the write position, rolls to new segments, maintains
 * the {@link WalHeadMarker} and the {@link WalWatermark}, and invalidates torn or failed groups.
 *
 * <p>Confined to the writer thread of the {@link FileRaftLog}, and to the opening thread before the
 * writer starts.
 */
final class SegmentWriter {
    private final StorageEnv env;
    private final Path directory;
    private final WalWatermark watermark;
    private final SegmentPreallocator preallocator;
    private final Consumer<WalSegment> onNewSegment;

    private @Nullable WalSegment currentSegment; // null until the first batch of a new log

    private WalHeadMarker head;
    // Set after a failed roll: a newer segment may exist on disk that records the current segment's
    // end offset, so nothing more may be appended to the current segment.
    private boolean mustRoll;
    private long writeOffset;
    private long groupNumber;
    // If positive, a RESUME record must first invalidate a failed or torn group.
    private long resumeGroupNumber;
    // The groups that were synced since the last roll, or since the log was opened.
    private long recentGroupCount;
    private long recentGroupBytes;

    /**
     * Creates a writer at the end of the recovered log.
     *
     * @param onNewSegment takes ownership of each new segment, once its header has been written
     */
    SegmentWriter(
            StorageEnv env,
            SegmentPreallocator preallocator,
            WalHeadMarker head,
            WalRecovery.Result recoveryResult,
            Consumer<WalSegment> onNewSegment) {
        this.env = env;
        this.directory = env.directory();
        this.watermark = new WalWatermark(env.io(), directory);
        this.preallocator = preallocator;
        this.head = head;
        this.onNewSegment = onNewSegment;
        currentSegment = recoveryResult.chain().isEmpty() ? null : recoveryResult.chain().getLast();
        writeOffset = recoveryResult.endOffset();
        groupNumber = recoveryResult.groupNumber();
        resumeGroupNumber =
                recoveryResult.mustResume() ? recoveryResult.highestGroupNumber() + 1 : 0;
    }

    /**
     * Syncs the recovered segment, which may exist only in the page cache if the process was
     * killed. Also invalidates a torn tail before anything is written over it.
     */
    void syncRecoveredTail() throws IOException {
        if (currentSegment == null) return;
        currentSegment.sync();
        invalidateFailedGroup();
    }

    /** Invalidates the remains of a torn or failed group, if there are any. */
    void invalidateFailedGroup() throws IOException {
        if (resumeGroupNumber > 0 && currentSegment != null) writeResumeRecord(currentSegment);
    }

    /** Returns whether there is a segment, and no torn or failed group at its end. */
    boolean hasCleanTail() {
        return currentSegment != null && resumeGroupNumber == 0;
    }

    /** Returns the space that is left in the current segment, or 0 if there is none. */
    long freeBytes() {
        return currentSegment == null ? 0 : currentSegment.bytes - writeOffset;
    }

    /**
     * Starts a new segment, unless the current one can take a batch of the given size.
     *
     * @param logState the state as of the last synced group, for the segment header
     */
    void rollIfNeeded(long batchBytes, WalState logState) throws IOException {
        if (currentSegment == null || mustRoll || writeOffset + batchBytes > currentSegment.bytes) {
            rollSegment(batchBytes, logState);
        }
    }

    /** Opens an empty group at the write position. There must be a segment. */
    void position(WalGroup group, WalState logState) {
        group.open(
                Objects.requireNonNull(currentSegment),
                writeOffset,
                Math.max(groupNumber, resumeGroupNumber) + 1,
                logState);
    }

    /** Writes and syncs a sealed group. The caller must then call {@link #advancePast}. */
    void writeAndSync(WalGroup writeGroup) throws IOException {
        advanceHeadMarker(Objects.requireNonNull(currentSegment));
        WalSegment segment = writeGroup.segment();
        long startNanos = System.nanoTime();
        try {
            segment.write(writeGroup.bytes(), writeGroup.start());
        } catch (FileIo.DiskFullException e) {
            resumeGroupNumber = Math.max(groupNumber, resumeGroupNumber) + 2;
            throw StorageException.of("cannot write " + segment.path, e);
        }
        long writtenNanos = System.nanoTime();
        sync(segment);
        env.observe(StorageEnv.Timing.LOG_WRITE, writtenNanos - startNanos);
        env.observe(StorageEnv.Timing.LOG_FSYNC, System.nanoTime() - writtenNanos);
        watermark.advance(segment.id, writeGroup.end());
    }

    /** Moves the write position to the end of a group that has been synced. */
    void advancePast(WalGroup syncedGroup) {
        groupNumber = syncedGroup.number();
        resumeGroupNumber = 0;
        writeOffset = syncedGroup.end();
        recentGroupCount++;
        recentGroupBytes += syncedGroup.end() - syncedGroup.start();
    }

    /** Closes the watermark file. The segments belong to the log. */
    void close() throws IOException {
        watermark.close();
    }

    /**
     * Starts a new segment and writes its header record as a separate group. A failed write may
     * still have stored that record, and recovery would then truncate the current segment at the
     * recorded offset. After such a failure, nothing more is appended to the current segment.
     */
    private void rollSegment(long batchBytes, WalState logState) throws IOException {
        WalSegment segment = preallocator.take(batchBytes + WalFormat.SEGMENT_HEADER_BYTES);
        long headerGroupNumber = Math.max(groupNumber, resumeGroupNumber) + 1;
        long[] headerValues =
                logState.toSegmentHeader(
                                currentSegment == null ? 0 : currentSegment.id, writeOffset)
                        .toValues();
        ByteBuffer record = ByteBuffer.allocate(WalFormat.SEGMENT_HEADER_BYTES);
        long groupField = WalFormat.groupField(headerGroupNumber, true, true);
        WalFormat.putControl(
                record, 0, segment.id, groupField, WalFormat.SEGMENT_HEADER, headerValues);
        try {
            segment.write(record.flip(), 0);
        } catch (FileIo.DiskFullException e) {
            mustRoll = true;
            preallocator.release(segment);
            throw StorageException.of("cannot write " + segment.path, e);
        }
        onNewSegment.accept(segment);
        sync(segment);
        currentSegment = segment;
        writeOffset = WalFormat.SEGMENT_HEADER_BYTES;
        groupNumber = headerGroupNumber;
        resumeGroupNumber = 0;
        mustRoll = false;
        preallocator.setMeanGroupBytes(recentGroupBytes / Math.max(1, recentGroupCount));
        recentGroupCount = 0;
        recentGroupBytes = 0;
        preallocator.prepareAsync();
    }

    /** Updates the head marker to the current segment, before the first batch is written to it. */
    private void advanceHeadMarker(WalSegment segment) {
        if (head.segmentId() == segment.id) return;
        WalHeadMarker newHeadMarker = new WalHeadMarker(segment.id, segment.bytes);
        try {
            newHeadMarker.write(env.io(), directory, head);
        } catch (IOException e) {
            throw StorageException.of("cannot write the head marker in " + directory, e);
        }
        head = newHeadMarker;
    }

    /**
     * Writes a {@link WalFormat#RESUME} record, which invalidates what a torn or failed group left
     * after {@link #writeOffset}.
     */
    private void writeResumeRecord(WalSegment segment) throws IOException {
        if (segment.bytes - writeOffset < WalFormat.controlBytes(0)) {
            return; // no record fits, so there is nothing to invalidate
        }
        ByteBuffer record = ByteBuffer.allocate(WalFormat.controlBytes(0));
        long groupField = WalFormat.groupField(resumeGroupNumber, true, true);
        WalFormat.putControl(record, writeOffset, segment.id, groupField, WalFormat.RESUME);
        try {
            segment.write(record.flip(), writeOffset);
        } catch (FileIo.DiskFullException e) {
            throw StorageException.of("cannot write " + segment.path, e);
        }
        segment.sync();
        writeOffset += WalFormat.controlBytes(0);
        groupNumber = resumeGroupNumber;
        resumeGroupNumber = 0;
    }

    private static void sync(WalSegment segment) {
        try {
            segment.sync();
        } catch (IOException e) {
            throw new StorageException.FatalException(
                    "fsync of "
                            + segment.path
                            + " failed; check the disk, then restart this member",
                    e);
        }
    }
}
