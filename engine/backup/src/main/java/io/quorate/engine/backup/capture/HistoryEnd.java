package io.quorate.engine.backup.capture;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.catalog.WriterId;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The end of a history, as this member last saw or wrote it.
 *
 * @param generation the newest generation
 * @param snapshot the newest generation with a complete snapshot from which the log reaches the
 *     end; empty if the end cannot be restored
 * @param pendingParts how many parts the newest snapshot has so far, or 0 if it is complete
 * @param segments the segments in the generation's last log directory
 */
record HistoryEnd(
        Generation generation,
        Optional<Generation> snapshot,
        int pendingParts,
        List<SegmentName> segments) {
    /** Bounds the listing with which every member polls the store. */
    static final int SEGMENTS_PER_DIRECTORY = 128;

    History history() {
        return generation.history();
    }

    /** Returns the stamps of the generation and of the segments. */
    List<BackupPosition> stamps() {
        return Stream.concat(
                        Stream.of(generation.stamp()), segments.stream().map(SegmentName::stamp))
                .toList();
    }

    /** Returns the stamp of the object that reaches furthest. */
    BackupPosition end() {
        return stamps().stream().max(Comparator.comparingLong(BackupPosition::index)).orElseThrow();
    }

    long index() {
        return end().index();
    }

    boolean isSnapshotComplete() {
        return snapshot.filter(generation::equals).isPresent();
    }

    /** Returns the writers of the objects that an earlier head did not have. */
    List<WriterId> writersSince(HistoryEnd earlier) {
        List<BackupPosition> added = new ArrayList<>(stamps());
        added.removeAll(earlier.stamps());
        if (pendingParts > earlier.pendingParts) added.add(generation.stamp());
        return added.stream().map(BackupPosition::writer).distinct().toList();
    }

    /** Returns the name for the segment that continues this head. */
    SegmentName nextSegment(BackupPosition stamp) {
        long firstIndex = index() + 1;
        LogDirectory directory =
                hasRoom()
                        ? segments.getFirst().directory()
                        : new LogDirectory(generation, firstIndex);
        return new SegmentName(directory, firstIndex, stamp);
    }

    /** Returns the head after the {@link #nextSegment} has been uploaded. */
    HistoryEnd append(SegmentName segment) {
        List<SegmentName> appended = new ArrayList<>(hasRoom() ? segments : List.of());
        appended.add(segment);
        return new HistoryEnd(generation, snapshot, pendingParts, appended);
    }

    private boolean hasRoom() {
        return !segments.isEmpty() && segments.size() < SEGMENTS_PER_DIRECTORY;
    }
}
