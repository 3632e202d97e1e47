package io.quorate.backend.file.wal;

import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Rebuilds the log from the segment files of a directory, and distinguishes torn writes from
 * corruption.
 *
 * <ol>
 *   <li>The <em>newest</em> segment is the one with the highest ID whose header record is intact.
 *       That header was written only after everything before it had been synced.
 *   <li>The newest segment must not be older or shorter than the {@link WalHeadMarker} records.
 *   <li>The <em>chain</em> is found by following the previous-segment IDs from the newest segment.
 *       Other segments are unused: they were released by a compaction, or preallocated and never
 *       written.
 *   <li>Every older segment in the chain must be intact up to the end offset in its successor's
 *       header.
 *   <li>The newest segment is replayed up to the last complete batch before the first invalid
 *       record. If an intact record of a later group follows, the result is {@link
 *       StorageException.CorruptionException} (see {@link WalFormat}). Otherwise the remainder is a
 *       torn tail of unacknowledged writes.
 *   <li>The newest segment must be intact at least up to the {@link WalWatermark}.
 * </ol>
 *
 * <p>If a prefix is accepted, the log instead ends before the first invalid record of the chain.
 */
final class WalRecovery {
    private final FileIo io;
    private final Path directory;
    private final long maxCacheBytes;

    private final List<WalSegment> chain = new ArrayList<>();
    private final List<WalSegment> unusedSegments = new ArrayList<>();
    private LogIndex index;
    private @Nullable LogIdentity identity;
    private HardState hardState = HardState.EMPTY;
    private long baseIndex;
    private long baseTerm;
    // State as of the last replayed record.
    private long groupNumber;
    private boolean groupEnded = true;
    private int endOffset;
    private boolean hasTornTail;
    private long highestGroupNumber;

    /**
     * The recovered log.
     *
     * @param chain the segments of the log, oldest first; empty for a new log
     * @param unusedSegments the segments that are not part of the log
     * @param endOffset the offset in the last segment at which to append
     * @param groupNumber the number of the last accepted group, or 0 if there is none
     * @param mustResume whether a {@link WalFormat#RESUME} record must first invalidate a torn tail
     * @param highestGroupNumber the highest group number in any intact record
     */
    record Result(
            List<WalSegment> chain,
            List<WalSegment> unusedSegments,
            LogIndex index,
            @Nullable LogIdentity identity,
            HardState hardState,
            int endOffset,
            long groupNumber,
            boolean mustResume,
            long highestGroupNumber) {}

    private WalRecovery(FileIo io, Path directory, long maxCacheBytes) {
        this.io = io;
        this.directory = directory;
        this.maxCacheBytes = maxCacheBytes;
        index = new LogIndex(maxCacheBytes, 0, 0);
    }

    static Result recover(
            FileIo io,
            Path directory,
            @Nullable WalHeadMarker headMarker,
            long maxCacheBytes,
            boolean acceptsPrefix)
            throws IOException {
        WalRecovery recovery = new WalRecovery(io, directory, maxCacheBytes);
        boolean success = false;
        try {
            recovery.findChain();
            if (acceptsPrefix) recovery.replayPrefix();
            else recovery.replayAll(headMarker);
            Result result = recovery.finish();
            success = true;
            return result;
        } finally {
            if (!success) recovery.closeAll();
        }
    }

    private void replayPrefix() throws IOException {
        for (int i = 0; i < chain.size(); i++) {
            WalSegment segment = chain.get(i);
            long end =
                    i + 1 < chain.size()
                            ? Objects.requireNonNull(readHeader(chain.get(i + 1))).previousEnd()
                            : segment.bytes;
            replay(openReader(segment, Math.clamp(end, 0, segment.bytes)), i == 0);
            if (endOffset != end) {
                while (chain.size() > i + 1) unusedSegments.add(chain.removeLast());
            }
        }
        unusedSegments.sort(Comparator.comparingLong(segment -> segment.id));
    }

    private void replayAll(@Nullable WalHeadMarker headMarker) throws IOException {
        if (headMarker != null) verifyAgainstHeadMarker(headMarker);
        for (int i = 0; i < chain.size(); i++) {
            WalSegment segment = chain.get(i);
            if (i + 1 < chain.size()) {
                WalFormat.SegmentHeader nextHeader =
                        Objects.requireNonNull(readHeader(chain.get(i + 1)));
                replaySealed(segment, i == 0, nextHeader);
            } else {
                replayNewest(segment, i == 0);
            }
        }
        for (WalSegment unusedSegment : unusedSegments) verifyUnusedSegment(unusedSegment);
    }

    private Result finish() {
        truncateToBaseIndex();
        boolean mustResume = !chain.isEmpty() && (hasTornTail || !groupEnded);
        return new Result(
                chain,
                unusedSegments,
                index,
                identity,
                hardState,
                endOffset,
                groupNumber,
                mustResume,
                Math.max(highestGroupNumber, groupNumber));
    }

    private void findChain() throws IOException {
        Map<Long, WalSegment> segmentsById = new HashMap<>();
        WalSegment newestSegment = null;
        for (Path path : io.list(directory)) {
            long id = WalSegment.parseId(path);
            if (id == 0) continue;
            WalSegment segment = new WalSegment(io, path, id);
            unusedSegments.add(segment);
            if (readHeader(segment) == null) continue;
            segmentsById.put(id, segment);
            if (newestSegment == null || id > newestSegment.id) newestSegment = segment;
        }
        for (WalSegment current = newestSegment; current != null; ) {
            chain.addFirst(current);
            unusedSegments.remove(current);
            // Each segment is visited once, so a cycle ends the chain just as a missing segment
            // does.
            segmentsById.remove(current.id);
            current = segmentsById.get(Objects.requireNonNull(readHeader(current)).previousId());
        }
        unusedSegments.sort(Comparator.comparingLong(segment -> segment.id));
    }

    /**
     * Verifies the newest segment against the head marker. A segment newer than the marker is
     * valid: the process crashed before renaming the marker, and so before writing any batch.
     */
    private void verifyAgainstHeadMarker(WalHeadMarker headMarker) throws IOException {
        long newestId = chain.isEmpty() ? 0 : chain.getLast().id;
        long newestBytes = chain.isEmpty() ? 0 : chain.getLast().bytes;
        if (newestId > headMarker.segmentId()) return;
        if (newestId == headMarker.segmentId() && newestBytes >= headMarker.segmentBytes()) return;
        Path path = directory.resolve(WalSegment.fileName(headMarker.segmentId()));
        String problem = "is missing";
        if (io.exists(path)) {
            try (FileIo.Channel file = io.open(path, FileIo.Mode.READ)) {
                problem =
                        file.size() < headMarker.segmentBytes()
                                ? "is truncated to "
                                        + file.size()
                                        + " of "
                                        + headMarker.segmentBytes()
                                        + " bytes"
                                : "has a corrupt header";
            }
        }
        throw new StorageException.CorruptionException(
                path
                        + ", the newest segment of the Raft log, "
                        + problem
                        + "; restore this member from its peers or from a backup",
                null);
    }

    /** Returns the header record of a segment, or null if it is not intact. */
    private WalFormat.@Nullable SegmentHeader readHeader(WalSegment segment) throws IOException {
        if (segment.bytes < WalFormat.SEGMENT_HEADER_BYTES) return null;
        ByteBuffer headerBuffer = ByteBuffer.allocate(WalFormat.SEGMENT_HEADER_BYTES);
        segment.readFully(headerBuffer, 0);
        headerBuffer.flip();
        boolean intact = WalFormat.isIntact(headerBuffer, 0, 0, segment.id);
        if (!intact || WalFormat.kind(headerBuffer, 0) != WalFormat.SEGMENT_HEADER) return null;
        return WalFormat.SegmentHeader.read(headerBuffer, 0);
    }

    private static SegmentReader openReader(WalSegment segment, long end) {
        if (segment.bytes > Integer.MAX_VALUE - 64) {
            throw corruptionError(segment, 0, "is too large");
        }
        return new SegmentReader(segment, (int) end);
    }

    private void replaySealed(
            WalSegment segment, boolean isFirstSegment, WalFormat.SegmentHeader nextHeader)
            throws IOException {
        long expectedEnd = nextHeader.previousEnd();
        if (nextHeader.previousId() != segment.id
                || expectedEnd < 0
                || expectedEnd > segment.bytes) {
            throw corruptionError(segment, 0, "does not match the header of the next segment");
        }
        int validEnd = replay(openReader(segment, expectedEnd), isFirstSegment);
        if (validEnd != expectedEnd || endOffset != expectedEnd) {
            throw corruptionError(
                    segment, validEnd, "is corrupt: later segments have valid records");
        }
    }

    private void replayNewest(WalSegment segment, boolean isFirstSegment) throws IOException {
        SegmentReader reader = openReader(segment, segment.bytes);
        int validEnd = replay(reader, isFirstSegment);
        hasTornTail = validEnd > endOffset;
        requireNoLaterGroup(reader, validEnd);
        long syncedOffset = WalWatermark.read(io, directory, segment.id);
        if (endOffset < syncedOffset) {
            throw corruptionError(
                    segment, validEnd, "is corrupt: it was synced up to offset " + syncedOffset);
        }
    }

    /**
     * Verifies that a segment outside the chain has no records that were written after the end of
     * the chain.
     */
    private void verifyUnusedSegment(WalSegment segment) throws IOException {
        WalSegment newestSegment = chain.isEmpty() ? null : chain.getLast();
        if (newestSegment != null && segment.id < newestSegment.id) return;
        requireNoLaterGroup(openReader(segment, segment.bytes), 0);
    }

    private void requireNoLaterGroup(SegmentReader reader, int from) throws IOException {
        long maxTornGroupNumber = groupEnded ? groupNumber + 1 : groupNumber;
        for (int offset = from; offset + WalFormat.HEADER_BYTES <= reader.end(); offset += 8) {
            if (!reader.isIntact(offset)) continue;
            long number = WalFormat.groupNumber(reader.record(offset), 0);
            if (number > maxTornGroupNumber) {
                throw corruptionError(
                        reader.segment(),
                        from,
                        "is corrupt: a valid record that was written later follows at offset "
                                + offset);
            }
            hasTornTail = true;
            highestGroupNumber = Math.max(highestGroupNumber, number);
        }
    }

    /**
     * Replays the complete batches of a segment, and returns the offset of the first invalid
     * record.
     */
    private int replay(SegmentReader reader, boolean isFirstSegment) throws IOException {
        int offset = 0;
        int batchStart = 0;
        endOffset = 0;
        while (reader.isIntact(offset)) {
            ByteBuffer record = reader.record(offset);
            if (!isInSequence(record, offset)) break;
            groupNumber = WalFormat.groupNumber(record, 0);
            groupEnded = WalFormat.isEndOfGroup(record, 0);
            int nextOffset = offset + (int) WalFormat.recordBytes(record.getInt(0));
            if (WalFormat.isEndOfBatch(record, 0)) {
                replayBatch(reader, batchStart, nextOffset, isFirstSegment);
                batchStart = nextOffset;
                endOffset = nextOffset;
            }
            offset = nextOffset;
        }
        return offset;
    }

    private boolean isInSequence(ByteBuffer record, int offset) {
        long number = WalFormat.groupNumber(record, 0);
        if (!groupEnded && number == groupNumber) return true;
        return switch (WalFormat.kind(record, 0)) {
            case WalFormat.RESUME -> number > groupNumber;
            case WalFormat.SEGMENT_HEADER -> offset == 0 && number > groupNumber;
            default -> groupEnded && number == groupNumber + 1;
        };
    }

    private void replayBatch(SegmentReader reader, int from, int to, boolean isFirstSegment)
            throws IOException {
        WalSegment segment = reader.segment();
        for (int offset = from; offset < to; ) {
            ByteBuffer record = reader.record(offset);
            if (!WalFormat.isWellFormed(record, 0)) {
                throw corruptionError(segment, offset, "has a malformed record");
            }
            switch (WalFormat.kind(record, 0)) {
                case WalFormat.ENTRY -> replayEntry(record, segment, offset);
                case WalFormat.HARD_STATE -> {
                    long[] values = WalFormat.readValues(record, 0, 3);
                    hardState = new HardState(values[0], values[1], values[2]);
                }
                case WalFormat.IDENTITY -> {
                    long[] values = WalFormat.readValues(record, 0, 2);
                    identity = new LogIdentity(values[0], values[1]);
                }
                case WalFormat.BASE -> {
                    long[] values = WalFormat.readValues(record, 0, 2);
                    advanceBase(values[0], values[1]);
                }
                case WalFormat.RESET -> replayReset(record);
                case WalFormat.SEGMENT_HEADER ->
                        replayHeader(record, segment, offset, isFirstSegment);
                case WalFormat.RESUME -> {}
                default ->
                        throw corruptionError(segment, offset, "has a record of an unknown kind");
            }
            offset += (int) WalFormat.recordBytes(record.getInt(0));
        }
    }

    private void replayEntry(ByteBuffer record, WalSegment segment, int offset) {
        long entryIndex = WalFormat.index(record, 0);
        if (entryIndex > index.lastIndex() + 1 || entryIndex < 1) {
            throw corruptionError(
                    segment,
                    offset,
                    "has entry " + entryIndex + " after entry " + index.lastIndex());
        }
        if (entryIndex <= index.baseIndex()) {
            // This entry replaces entries in deleted segments, all of which have since been
            // compacted.
            index = new LogIndex(maxCacheBytes, entryIndex - 1, 0);
        } else if (index.contains(entryIndex)) {
            index.truncateSuffix(entryIndex);
        }
        int length = WalFormat.dataLength(record, 0);
        index.addOnDisk(WalFormat.entryTerm(record, 0), length, segment, offset);
        segment.maxIndex = Math.max(segment.maxIndex, entryIndex);
    }

    private void replayReset(ByteBuffer record) {
        long[] values = WalFormat.readValues(record, 0, 2);
        baseIndex = values[0];
        baseTerm = values[1];
        index = new LogIndex(maxCacheBytes, baseIndex, baseTerm);
        hardState = FileRaftLog.withCommitAtLeast(hardState, baseIndex);
        for (WalSegment segment : chain) segment.maxIndex = 0;
    }

    private void replayHeader(
            ByteBuffer record, WalSegment segment, int offset, boolean isFirstSegment) {
        WalFormat.SegmentHeader header = WalFormat.SegmentHeader.read(record, 0);
        if (isFirstSegment) {
            identity = header.identity();
            hardState = header.hardState();
            index = new LogIndex(maxCacheBytes, header.lastIndex(), 0);
            baseIndex = header.baseIndex();
            baseTerm = header.baseTerm();
        } else if (header.lastIndex() != index.lastIndex()) {
            throw corruptionError(
                    segment,
                    offset,
                    "has a header that follows entry "
                            + header.lastIndex()
                            + ", expected "
                            + index.lastIndex());
        }
    }

    private void advanceBase(long newIndex, long newTerm) {
        if (newIndex <= baseIndex) return;
        baseIndex = newIndex;
        baseTerm = newTerm;
        if (index.contains(newIndex)) index.truncatePrefix(newIndex);
    }

    /**
     * Discards the entries up to the base index, and verifies that no entries are missing after it.
     */
    private void truncateToBaseIndex() {
        if (index.contains(baseIndex)) index.truncatePrefix(baseIndex);
        if (index.baseIndex() != baseIndex) {
            throw new StorageException.CorruptionException(
                    directory
                            + " is missing a segment: the log starts after index "
                            + baseIndex
                            + ", but the files start after index "
                            + index.baseIndex()
                            + "; restore this member from its peers or from a backup",
                    null);
        }
        if (index.baseTerm() != baseTerm) {
            LogIndex rebuiltIndex = new LogIndex(maxCacheBytes, baseIndex, baseTerm);
            for (long i = baseIndex + 1; i <= index.lastIndex(); i++) {
                rebuiltIndex.addOnDisk(
                        index.term(i), index.dataLength(i), index.segment(i), index.offset(i));
            }
            index = rebuiltIndex;
        }
    }

    private static StorageException.CorruptionException corruptionError(
            WalSegment segment, int offset, String problem) {
        return new StorageException.CorruptionException(
                segment.path
                        + " at offset "
                        + offset
                        + " "
                        + problem
                        + "; restore this member from its peers or from a backup",
                null);
    }

    private void closeAll() {
        for (WalSegment segment : chain) closeQuietly(segment);
        for (WalSegment segment : unusedSegments) closeQuietly(segment);
    }

    /**
     * Logs a failure to close instead of throwing it, so that it does not mask the recovery
     * failure.
     */
    private static void closeQuietly(WalSegment segment) {
        try {
            segment.close();
        } catch (IOException e) {
            System.getLogger(WalRecovery.class.getPackageName())
                    .log(System.Logger.Level.WARNING, "cannot close " + segment.path, e);
        }
    }
}
