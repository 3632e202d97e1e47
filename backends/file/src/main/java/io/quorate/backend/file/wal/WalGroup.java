package io.quorate.backend.file.wal;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The units that one write and one force carry, encoded for their place in a segment as they come,
 * which is while the force before is under way. Guarded by the lock of the log until the writer
 * takes it; then it is the writer's until {@link #clear()}.
 */
final class WalGroup {
    private static final int MAX_GROUP_BYTES = 8 << 20;

    private ByteBuffer buffer = ByteBuffer.allocateDirect(16 << 10);
    private List<WalBatch> batches = new ArrayList<>();
    private WalSegment segment; // null while the place is not known
    private long start;
    private long number;
    private int lastRecordOffset; // in the buffer

    // Kept up to date by add, so that the writer need not look at each unit between two forces.
    private WalState logState;
    private long maxIndex; // of the entries, since the last reset
    private boolean containsReset;
    private int truncations;

    /**
     * Gives an empty group its place.
     *
     * @param start offset in the segment
     * @param previousState what the units before say
     */
    void open(WalSegment segment, long start, long number, WalState previousState) {
        this.segment = segment;
        this.start = start;
        this.number = number;
        logState = new WalState(previousState);
        maxIndex = 0;
        containsReset = false;
        truncations = 0;
    }

    boolean isOpen() {
        return segment != null;
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    WalSegment segment() {
        return segment;
    }

    long start() {
        return start;
    }

    /** Offset in the segment behind the last record. */
    long end() {
        return start + buffer.position();
    }

    long number() {
        return number;
    }

    List<WalBatch> batches() {
        return batches;
    }

    /** What the units up to the end of this group say. */
    WalState logState() {
        return logState;
    }

    /** Units that {@link WalBatch#truncatesLog()}. */
    int truncations() {
        return truncations;
    }

    /** After the force: tells the segments of the log, this group's among them. */
    void updateMaxIndexes(Iterable<WalSegment> segments) {
        if (containsReset) for (WalSegment other : segments) other.maxIndex = 0;
        segment.maxIndex = Math.max(segment.maxIndex, maxIndex);
    }

    /** Bytes that are left in the segment; 0 while there is none. */
    long segmentFreeBytes() {
        return isOpen() ? segment.bytes - end() : 0;
    }

    /**
     * Whether a unit of so many bytes fits the segment, the size that a force should have, and the
     * memory that there is.
     */
    boolean canAdd(long bytes) {
        return isOpen()
                && bytes <= segmentFreeBytes()
                && (batches.isEmpty() || buffer.position() + bytes <= MAX_GROUP_BYTES)
                && tryReserve(bytes);
    }

    private boolean tryReserve(long bytes) {
        try {
            reserve(bytes);
            return true;
        } catch (OutOfMemoryError e) {
            // The writer tries again with the next group, and fails the log with what it gets.
            return false;
        }
    }

    /**
     * Adds a unit that it {@link #canAdd} and tells the index where the entries are going to be.
     */
    void add(WalBatch batch, LogIndex index) {
        batches.add(batch);
        logState.apply(batch);
        if (batch.truncatesLog()) truncations++;
        if (batch.controlKind == WalFormat.RESET) {
            containsReset = true;
            maxIndex = 0;
        }
        if (!batch.entries.isEmpty()) maxIndex = Math.max(maxIndex, logState.lastIndex());
        int records = batch.recordCount();
        for (LogEntry entry : batch.entries) {
            index.setLocation(entry, segment, (int) end());
            putEntry(entry, --records == 0);
        }
        if (batch.hardState != null) {
            HardState state = batch.hardState;
            boolean last = --records == 0;
            putControl(WalFormat.HARD_STATE, last, state.term(), state.vote(), state.commit());
        }
        if (batch.controlKind != 0) putControl(batch.controlKind, true, batch.controlValues);
    }

    private void putEntry(LogEntry entry, boolean endOfBatch) {
        lastRecordOffset = buffer.position();
        WalFormat.putEntry(
                buffer,
                end(),
                segment.id,
                WalFormat.groupField(number, false, endOfBatch),
                entry.index(),
                entry.term(),
                entry.type(),
                entry.data());
    }

    private void putControl(byte kind, boolean endOfBatch, long... values) {
        lastRecordOffset = buffer.position();
        long flags = WalFormat.groupField(number, false, endOfBatch);
        WalFormat.putControl(buffer, end(), segment.id, flags, kind, values);
    }

    /** Nothing comes any more: marks the last record as the last of its group. */
    void seal() {
        WalFormat.markEndOfGroup(buffer, lastRecordOffset, start + lastRecordOffset);
    }

    /** The encoded bytes, from {@link #start()} to {@link #end()}. */
    ByteBuffer bytes() {
        return buffer.duplicate().flip();
    }

    /** Forgets everything, its place too; the list of units stays with the thread that has it. */
    void clear() {
        batches = new ArrayList<>();
        segment = null;
        // One huge entry must not hold on to the memory for good.
        if (buffer.capacity() > 2 * MAX_GROUP_BYTES) {
            buffer = ByteBuffer.allocateDirect(MAX_GROUP_BYTES);
        }
        buffer.clear();
    }

    /**
     * Makes room in memory for so many bytes more.
     *
     * @throws OutOfMemoryError and then nothing has changed
     */
    void reserve(long bytes) {
        long needed = buffer.position() + bytes;
        if (needed <= buffer.capacity()) return;
        long rounded = Math.max(needed, Math.min(2L * buffer.capacity(), MAX_GROUP_BYTES));
        buffer = ByteBuffer.allocateDirect((int) rounded).put(buffer.flip());
    }
}
