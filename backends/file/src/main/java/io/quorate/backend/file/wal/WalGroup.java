package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The batches that share one write and one fsync (group commit). Each batch is encoded for its
 * final file position as it arrives, while the previous fsync is in progress.
 *
 * <p>Guarded by the log's lock until the writer thread takes the group, and then confined to that
 * thread until {@link #clear()}.
 */
final class WalGroup {
    private final int maxBytes;

    /** Grows up to {@link #maxBytes}. */
    private ByteBuffer directBuffer = ByteBuffer.allocateDirect(16 << 10);

    /** The direct buffer, or a temporary heap buffer for a batch that exceeds the limit. */
    private ByteBuffer buffer = directBuffer;

    private List<WalBatch> batches = new ArrayList<>();
    private @Nullable WalSegment segment; // null until the group has a file position
    private long start;
    private long number;
    private int lastRecordOffset; // within the buffer

    // Maintained by add(), so that the writer need not scan the batches between two fsyncs.
    @SuppressWarnings("NullAway.Init") // set by open()
    private WalState logState;

    private long maxIndex; // highest entry index since the last reset
    private boolean containsReset;
    private int truncationCount;

    /** Creates a group that accepts more batches until it has {@code maxBytes}. */
    WalGroup(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Assigns a file position to an empty group.
     *
     * @param start the offset in the segment
     * @param previousState the log state after all earlier batches
     */
    void open(WalSegment segment, long start, long number, WalState previousState) {
        this.segment = segment;
        this.start = start;
        this.number = number;
        logState = new WalState(previousState);
        maxIndex = 0;
        containsReset = false;
        truncationCount = 0;
    }

    boolean isOpen() {
        return segment != null;
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    WalSegment segment() {
        return Objects.requireNonNull(segment, "the group is not open");
    }

    long start() {
        return start;
    }

    /** Returns the segment offset after the last record. */
    long end() {
        return start + buffer.position();
    }

    long number() {
        return number;
    }

    List<WalBatch> batches() {
        return batches;
    }

    /** Returns the log state after the last batch of this group. */
    WalState logState() {
        return logState;
    }

    /** Returns the number of batches for which {@link WalBatch#truncatesLog()} is true. */
    int truncationCount() {
        return truncationCount;
    }

    /** Updates the highest entry index of the log's segments, after this group has been synced. */
    void updateMaxIndexes(Iterable<WalSegment> segments) {
        if (containsReset) for (WalSegment logSegment : segments) logSegment.maxIndex = 0;
        segment().maxIndex = Math.max(segment().maxIndex, maxIndex);
    }

    /** Returns the space left in the segment, or 0 if the group has no file position. */
    long segmentFreeBytes() {
        return isOpen() ? segment().bytes - end() : 0;
    }

    /**
     * Returns whether a batch of this size fits the segment, the group size limit and the available
     * memory.
     */
    boolean canAdd(long bytes) {
        return isOpen()
                && bytes <= segmentFreeBytes()
                && (batches.isEmpty() || buffer.position() + bytes <= maxBytes)
                && tryReserve(bytes);
    }

    private boolean tryReserve(long bytes) {
        try {
            reserve(bytes);
            return true;
        } catch (OutOfMemoryError e) {
            // The writer retries with the next group, and fails the log if the allocation fails
            // again.
            return false;
        }
    }

    /**
     * Encodes a batch that {@link #canAdd} accepted, and records the locations of its entries in
     * the index.
     */
    void add(WalBatch batch, LogIndex index) {
        batches.add(batch);
        logState.apply(batch);
        if (batch.truncatesLog()) truncationCount++;
        if (batch.controlKind == WalFormat.RESET) {
            containsReset = true;
            maxIndex = 0;
        }
        if (!batch.entries.isEmpty()) maxIndex = Math.max(maxIndex, logState.lastIndex());
        int remainingRecords = batch.recordCount();
        for (LogEntry entry : batch.entries) {
            index.setLocation(entry, segment(), (int) end());
            putEntry(entry, --remainingRecords == 0);
        }
        if (batch.hardState != null) {
            HardState state = batch.hardState;
            boolean endOfBatch = --remainingRecords == 0;
            putControl(
                    WalFormat.HARD_STATE, endOfBatch, state.term(), state.vote(), state.commit());
        }
        if (batch.controlKind != 0) putControl(batch.controlKind, true, batch.controlValues);
    }

    private void putEntry(LogEntry entry, boolean endOfBatch) {
        lastRecordOffset = buffer.position();
        WalFormat.putEntry(
                buffer,
                end(),
                segment().id,
                WalFormat.groupField(number, false, endOfBatch),
                entry.index(),
                entry.term(),
                entry.type(),
                entry.data());
    }

    private void putControl(byte kind, boolean endOfBatch, long... values) {
        lastRecordOffset = buffer.position();
        long groupField = WalFormat.groupField(number, false, endOfBatch);
        WalFormat.putControl(buffer, end(), segment().id, groupField, kind, values);
    }

    /** Marks the last record as the end of the group. No more batches may be added. */
    void seal() {
        WalFormat.markEndOfGroup(buffer, lastRecordOffset, start + lastRecordOffset);
    }

    /** Returns the encoded records, which belong at {@link #start()} in the segment. */
    ByteBuffer bytes() {
        return buffer.duplicate().flip();
    }

    /** Resets the group for reuse. A batch list returned earlier remains valid. */
    void clear() {
        batches = new ArrayList<>();
        segment = null;
        buffer = directBuffer.clear();
    }

    /**
     * Ensures buffer capacity for the given number of additional bytes.
     *
     * @throws OutOfMemoryError if the allocation fails; the group is then unchanged
     */
    void reserve(long bytes) {
        long neededBytes = buffer.position() + bytes;
        if (neededBytes <= buffer.capacity()) return;
        if (neededBytes > maxBytes) {
            buffer = ByteBuffer.allocate((int) neededBytes).put(buffer.flip());
            return;
        }
        int newCapacity = Math.clamp(2L * buffer.capacity(), (int) neededBytes, maxBytes);
        directBuffer = ByteBuffer.allocateDirect(newCapacity).put(buffer.flip());
        buffer = directBuffer;
    }

    int capacityBytes() {
        return buffer.capacity();
    }
}
