package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.StorageException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the segments of a directory and says what the log is.
 *
 * <ol>
 *   <li>The <em>tip</em> is the segment with the highest id whose first record is whole. Its first
 *       group was written only after everything before had been forced.
 *   <li>The tip must not be older or shorter than the segment that the {@link WalHeadMarker} names.
 *   <li>The <em>chain</em> goes back from the tip by the previous-segment ids. What is not in the
 *       chain is spare: released by a compaction, or prepared and never used.
 *   <li>A segment before the tip must be whole up to the end that its successor names.
 *   <li>The tip is whole up to its longest valid run, cut to whole units. A whole record of a later
 *       group behind that is {@link StorageException.CorruptionException} (see {@link WalFormat});
 *       else the rest is a torn tail of writes that nobody was told about.
 *   <li>The tip must be whole at least up to the {@link WalWatermark}.
 * </ol>
 */
final class WalRecovery {
    private final FileIo io;
    private final Path directory;
    private final long maxCacheBytes;

    private final List<WalSegment> chain = new ArrayList<>();
    private final List<WalSegment> unused = new ArrayList<>();
    private LogIndex index;
    private LogIdentity identity;
    private HardState hardState = HardState.EMPTY;
    private long baseIndex;
    private long baseTerm;
    // The last record of the run.
    private long group;
    private boolean groupEnded = true;
    private int end;
    private boolean hasTornTail;
    private long highestGroup;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    /**
     * What was found.
     *
     * @param chain the segments of the log, oldest first; empty for a new log
     * @param unused segments that hold nothing of the log
     * @param end offset in the last segment where to go on
     * @param group number of the last group accepted, 0 for none
     * @param mustResume whether a {@link WalFormat#RESUME} record has to void a torn tail first
     * @param highestGroup the highest group number seen anywhere
     */
    record Result(
            List<WalSegment> chain,
            List<WalSegment> unused,
            LogIndex index,
            LogIdentity identity,
            HardState hardState,
            int end,
            long group,
            boolean mustResume,
            long highestGroup) {}

    private WalRecovery(FileIo io, Path directory, long maxCacheBytes) {
        this.io = io;
        this.directory = directory;
        this.maxCacheBytes = maxCacheBytes;
        index = new LogIndex(maxCacheBytes, 0, 0);
    }

    static Result recover(FileIo io, Path directory, WalHeadMarker head, long maxCacheBytes)
            throws IOException {
        WalRecovery recovery = new WalRecovery(io, directory, maxCacheBytes);
        boolean done = false;
        try {
            Result result = recovery.run(head);
            done = true;
            return result;
        } finally {
            if (!done) recovery.closeAll();
        }
    }

    private Result run(WalHeadMarker head) throws IOException {
        findChain();
        if (head != null) requireHead(head);
        for (int i = 0; i < chain.size(); i++) {
            WalSegment segment = chain.get(i);
            load(segment, segment.bytes);
            if (i + 1 < chain.size()) {
                WalFormat.SegmentHeader next = readHeader(chain.get(i + 1));
                replaySealed(segment, i == 0, next);
            } else {
                replayNewest(segment, i == 0);
            }
        }
        for (WalSegment other : unused) checkUnused(other);
        applyBase();
        boolean mustResume = !chain.isEmpty() && (hasTornTail || !groupEnded);
        return new Result(
                chain,
                unused,
                index,
                identity,
                hardState,
                end,
                group,
                mustResume,
                Math.max(highestGroup, group));
    }

    private void findChain() throws IOException {
        Map<Long, WalSegment> byId = new HashMap<>();
        WalSegment newest = null;
        for (Path path : io.list(directory)) {
            long id = WalSegment.parseId(path);
            if (id == 0) continue;
            WalSegment segment = new WalSegment(io, path, id);
            unused.add(segment);
            if (readHeader(segment) == null) continue;
            byId.put(id, segment);
            if (newest == null || id > newest.id) newest = segment;
        }
        for (WalSegment current = newest; current != null; ) {
            chain.addFirst(current);
            unused.remove(current);
            // Each segment is taken once, so a cycle ends the chain like a missing segment.
            byId.remove(current.id);
            current = byId.get(readHeader(current).previousId());
        }
        unused.sort(Comparator.comparingLong(segment -> segment.id));
    }

    /** A newer tip is valid: the log crashed before it renamed the marker, and wrote no unit. */
    private void requireHead(WalHeadMarker head) throws IOException {
        long newestId = chain.isEmpty() ? 0 : chain.getLast().id;
        long newestBytes = chain.isEmpty() ? 0 : chain.getLast().bytes;
        if (newestId > head.segmentId()) return;
        if (newestId == head.segmentId() && newestBytes >= head.segmentBytes()) return;
        Path path = directory.resolve(WalSegment.fileName(head.segmentId()));
        String problem = "is missing";
        if (io.exists(path)) {
            try (FileIo.Channel file = io.open(path, FileIo.Mode.READ)) {
                problem =
                        file.size() < head.segmentBytes()
                                ? "is truncated to "
                                        + file.size()
                                        + " of "
                                        + head.segmentBytes()
                                        + " bytes"
                                : "is damaged at offset 0";
            }
        }
        throw new StorageException.CorruptionException(
                path
                        + ", the newest segment of the Raft log, "
                        + problem
                        + "; restore this member from its peers or from a backup",
                null);
    }

    /** The first record of a segment, or null when it is not whole. */
    private WalFormat.SegmentHeader readHeader(WalSegment segment) throws IOException {
        if (segment.bytes < WalFormat.SEGMENT_HEADER_BYTES) return null;
        ByteBuffer first = ByteBuffer.allocate(WalFormat.SEGMENT_HEADER_BYTES);
        segment.readFully(first, 0);
        first.flip();
        boolean intact = WalFormat.isIntact(first, 0, 0, segment.id);
        if (!intact || WalFormat.kind(first, 0) != WalFormat.SEGMENT_HEADER) return null;
        return WalFormat.SegmentHeader.read(first, 0);
    }

    private void load(WalSegment segment, long bytes) throws IOException {
        if (bytes > Integer.MAX_VALUE - 64) throw corrupt(segment, 0, "is too large", null);
        if (buffer.capacity() < bytes) buffer = ByteBuffer.allocate((int) bytes);
        buffer.clear().limit((int) bytes);
        segment.readFully(buffer, 0);
        buffer.flip();
    }

    private void replaySealed(WalSegment segment, boolean first, WalFormat.SegmentHeader next) {
        long expected = next.previousEnd();
        if (next.previousId() != segment.id || expected < 0 || expected > buffer.limit()) {
            throw corrupt(segment, 0, "does not fit its successor", null);
        }
        buffer.limit((int) expected);
        int validEnd = replay(segment, first);
        if (validEnd != expected || end != expected) {
            throw corrupt(
                    segment, validEnd, "is damaged: whole records follow in later segments", null);
        }
    }

    private void replayNewest(WalSegment segment, boolean first) throws IOException {
        int validEnd = replay(segment, first);
        hasTornTail = validEnd > end;
        requireNoLaterGroup(segment, validEnd);
        long synced = WalWatermark.read(io, directory, segment.id);
        if (end < synced) {
            throw corrupt(segment, validEnd, "is damaged: it was synced up to " + synced, null);
        }
    }

    /** A segment outside the chain must not hold what was written after the chain's end. */
    private void checkUnused(WalSegment segment) throws IOException {
        WalSegment newest = chain.isEmpty() ? null : chain.getLast();
        if (newest != null && segment.id < newest.id) return;
        load(segment, segment.bytes);
        requireNoLaterGroup(segment, 0);
    }

    private void requireNoLaterGroup(WalSegment segment, int from) {
        long maxTornGroup = groupEnded ? group + 1 : group;
        for (int offset = from; offset + WalFormat.HEADER_BYTES <= buffer.limit(); offset += 8) {
            if (!WalFormat.isIntact(buffer, offset, offset, segment.id)) continue;
            long number = WalFormat.groupNumber(buffer, offset);
            if (number > maxTornGroup) {
                throw corrupt(
                        segment,
                        from,
                        "is damaged: a whole record that was written later follows at " + offset,
                        null);
            }
            hasTornTail = true;
            highestGroup = Math.max(highestGroup, number);
        }
    }

    /** Takes the whole units from the start of the buffer; returns the end of the valid run. */
    private int replay(WalSegment segment, boolean first) {
        int offset = 0;
        int batchStart = 0;
        end = 0;
        while (WalFormat.isIntact(buffer, offset, offset, segment.id) && isInSequence(offset)) {
            group = WalFormat.groupNumber(buffer, offset);
            groupEnded = WalFormat.isEndOfGroup(buffer, offset);
            int next = offset + (int) WalFormat.recordBytes(buffer.getInt(offset));
            if (WalFormat.isEndOfBatch(buffer, offset)) {
                replayBatch(segment, batchStart, next, first);
                batchStart = next;
                end = next;
            }
            offset = next;
        }
        return offset;
    }

    private boolean isInSequence(int offset) {
        long number = WalFormat.groupNumber(buffer, offset);
        if (!groupEnded && number == group) return true;
        return switch (WalFormat.kind(buffer, offset)) {
            case WalFormat.RESUME -> number > group;
            case WalFormat.SEGMENT_HEADER -> offset == 0 && number > group;
            default -> groupEnded && number == group + 1;
        };
    }

    private void replayBatch(WalSegment segment, int from, int to, boolean first) {
        for (int offset = from; offset < to; ) {
            if (!WalFormat.isWellFormed(buffer, offset)) {
                throw corrupt(segment, offset, "has a malformed record", null);
            }
            switch (WalFormat.kind(buffer, offset)) {
                case WalFormat.ENTRY -> replayEntry(segment, offset);
                case WalFormat.HARD_STATE -> {
                    long[] values = WalFormat.longs(buffer, offset, 3);
                    hardState = new HardState(values[0], values[1], values[2]);
                }
                case WalFormat.IDENTITY -> {
                    long[] values = WalFormat.longs(buffer, offset, 2);
                    identity = new LogIdentity(values[0], values[1]);
                }
                case WalFormat.BASE -> {
                    long[] values = WalFormat.longs(buffer, offset, 2);
                    raiseBase(values[0], values[1]);
                }
                case WalFormat.RESET -> replayReset(offset);
                case WalFormat.SEGMENT_HEADER -> replayHeader(segment, offset, first);
                case WalFormat.RESUME -> {}
                default -> throw corrupt(segment, offset, "has a record of an unknown kind", null);
            }
            offset += (int) WalFormat.recordBytes(buffer.getInt(offset));
        }
    }

    private void replayEntry(WalSegment segment, int offset) {
        long entryIndex = WalFormat.index(buffer, offset);
        if (entryIndex > index.lastIndex() + 1 || entryIndex < 1) {
            throw corrupt(
                    segment,
                    offset,
                    "has entry " + entryIndex + " after entry " + index.lastIndex(),
                    null);
        }
        if (entryIndex <= index.baseIndex()) {
            // Replaces entries of segments that are gone: all of those are below the base by now.
            index = new LogIndex(maxCacheBytes, entryIndex - 1, 0);
        } else if (index.contains(entryIndex)) {
            index.truncateSuffix(entryIndex);
        }
        int length = WalFormat.dataLength(buffer, offset);
        index.addOnDisk(WalFormat.entryTerm(buffer, offset), length, segment, offset);
        segment.maxIndex = Math.max(segment.maxIndex, entryIndex);
    }

    private void replayReset(int offset) {
        long[] values = WalFormat.longs(buffer, offset, 2);
        baseIndex = values[0];
        baseTerm = values[1];
        index = new LogIndex(maxCacheBytes, baseIndex, baseTerm);
        hardState = FileRaftLog.withCommitAtLeast(hardState, baseIndex);
        for (WalSegment segment : chain) segment.maxIndex = 0;
    }

    private void replayHeader(WalSegment segment, int offset, boolean first) {
        WalFormat.SegmentHeader header = WalFormat.SegmentHeader.read(buffer, offset);
        if (first) {
            identity = header.identity();
            hardState = header.hardState();
            index = new LogIndex(maxCacheBytes, header.lastIndex(), 0);
            baseIndex = header.baseIndex();
            baseTerm = header.baseTerm();
        } else if (header.lastIndex() != index.lastIndex()) {
            throw corrupt(
                    segment,
                    offset,
                    "follows entry " + header.lastIndex() + ", not " + index.lastIndex(),
                    null);
        }
    }

    private void raiseBase(long newIndex, long newTerm) {
        if (newIndex <= baseIndex) return;
        baseIndex = newIndex;
        baseTerm = newTerm;
        if (index.contains(newIndex)) index.truncatePrefix(newIndex);
    }

    /** Cuts the entries to what lies above the base, which must leave no gap. */
    private void applyBase() {
        if (index.contains(baseIndex)) index.truncatePrefix(baseIndex);
        if (index.baseIndex() != baseIndex) {
            throw new StorageException.CorruptionException(
                    directory
                            + " lacks a segment: the log starts after "
                            + baseIndex
                            + " but the files after "
                            + index.baseIndex()
                            + "; restore this member from its peers or from a backup",
                    null);
        }
        if (index.baseTerm() != baseTerm) {
            LogIndex rebuilt = new LogIndex(maxCacheBytes, baseIndex, baseTerm);
            for (long i = baseIndex + 1; i <= index.lastIndex(); i++) {
                rebuilt.addOnDisk(
                        index.term(i), index.dataLength(i), index.segment(i), index.offset(i));
            }
            index = rebuilt;
        }
    }

    private static StorageException.CorruptionException corrupt(
            WalSegment segment, int offset, String problem, Throwable cause) {
        return new StorageException.CorruptionException(
                segment.path
                        + " at offset "
                        + offset
                        + " "
                        + problem
                        + "; restore this member from its peers or from a backup",
                cause);
    }

    private void closeAll() {
        for (WalSegment segment : chain) closeQuietly(segment);
        for (WalSegment segment : unused) closeQuietly(segment);
    }

    /** The failure that ended the recovery is thrown; that of a close adds nothing. */
    private static void closeQuietly(WalSegment segment) {
        try {
            segment.close();
        } catch (IOException e) {
            System.getLogger(WalRecovery.class.getPackageName())
                    .log(System.Logger.Level.WARNING, "cannot close " + segment.path, e);
        }
    }
}
