package io.quorate.engine.backup.restore;

import io.quorate.api.common.MemberScope;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Catalog.ListedSegment;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Segment;
import io.quorate.engine.backup.format.TokenRedaction;
import io.quorate.engine.backup.restore.HistoryIndex.Extent;
import io.quorate.engine.backup.restore.HistoryIndex.Snapshot;
import io.quorate.spi.storage.LogEntry;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;

/**
 * Reads the log of a history from a point onward, by merging its segments. Not thread-safe.
 *
 * <p>An entry is returned only if some intact segment that continues the log has it, and all such
 * segments agree on it. One copy can therefore replace a corrupt one, and the chain stops where two
 * clones of a cluster wrote different logs.
 */
final class LogChain implements AutoCloseable {
    /** Receives the segments that cannot be used, even if others replace them. */
    interface Listener {
        void onUnusable(long lastIndex, UnusableObjectException reason) throws IOException;
    }

    /** Segments are prefetched as they are stored, because only that size is known in advance. */
    private final long prefetchBytes = MemberScope.current().heapBytes() / 16;

    private record OpenSegment(SegmentName name, Segment segment) {}

    private final Catalog catalog;
    private final BackupReader reader;
    private final HistoryIndex index;
    private final Listener listener;
    private final long startIndex;

    // The segments that have not been requested yet. Directories are listed when they are needed.
    private final Deque<Extent> unlistedExtents = new ArrayDeque<>();
    private final Set<LogDirectory> listedDirectories = new HashSet<>();
    private final Queue<ListedSegment> listedSegments =
            new PriorityQueue<>(Comparator.comparing(ListedSegment::name, SegmentName.ORDER));

    private final Prefetcher<ListedSegment, byte[]> downloads;

    /** The segments that contain the entries that were returned last. */
    private final List<OpenSegment> open = new ArrayList<>();

    private LogPoint point;
    private BackupPosition stamp;

    /** A process that uploaded the last entry, and all entries since {@link #lastHandover}. */
    private WriterId writer;

    private Optional<Instant> lastHandover = Optional.empty();

    /** The object that the last entry came from. */
    private String lastObject;

    /** The highest index of a segment that could not be used, and the reason. */
    private long unusableIndex;

    private String unusableReason = "";
    private Optional<String> conflict = Optional.empty();

    /** Creates a chain that starts after a snapshot. */
    LogChain(
            Catalog catalog,
            BackupReader reader,
            HistoryIndex index,
            Generation start,
            LogPoint point,
            Listener listener) {
        this.catalog = catalog;
        this.reader = reader;
        this.index = index;
        this.listener = listener;
        this.startIndex = point.index();
        this.point = point;
        this.stamp = start.stamp();
        this.writer = start.stamp().writer();
        this.lastObject = start.partsPath();
        for (Extent extent : index.extents()) {
            if (extent.last().index() > startIndex) unlistedExtents.add(extent);
        }
        this.downloads =
                new Prefetcher<>(
                        this::nextListed,
                        segment -> segment.name().path(),
                        segment -> reader.downloadSegment(segment.name()),
                        ListedSegment::storedBytes,
                        prefetchBytes);
    }

    private Optional<ListedSegment> nextListed() throws IOException {
        while (!unlistedExtents.isEmpty()
                && (listedSegments.isEmpty()
                        || unlistedExtents.getFirst().firstIndex()
                                <= listedSegments.element().name().firstIndex())) {
            LogDirectory directory = unlistedExtents.removeFirst().directory();
            if (listedDirectories.add(directory)) list(directory);
        }
        return Optional.ofNullable(listedSegments.poll());
    }

    private void list(LogDirectory directory) throws IOException {
        List<ListedSegment> segments =
                Prefetcher.load(directory.path(), directory, name -> catalog.segments(name));
        for (ListedSegment segment : segments) {
            if (segment.name().lastIndex() > startIndex) listedSegments.add(segment);
        }
    }

    /** Returns the point after the last entry that was returned. */
    LogPoint point() {
        return point;
    }

    /** Returns the latest stamp that is not after {@link #point}. */
    BackupPosition stamp() {
        return stamp;
    }

    /**
     * Returns the next entries up to an index, inclusive. The list is empty if that index has been
     * reached, or if the log cannot be followed; see {@link #describeStop}.
     */
    List<LogEntry> next(long maxIndex) throws IOException {
        if (point.index() >= maxIndex || conflict.isPresent()) return List.of();
        open.removeIf(segment -> segment.name().lastIndex() <= point.index());
        long lastIndex = Math.min(maxIndex, openSegments());
        if (open.isEmpty()) return List.of();
        for (OpenSegment segment : open) {
            lastIndex = Math.min(lastIndex, segment.name().lastIndex());
        }
        List<LogEntry> entries = commonEntries(Math.toIntExact(lastIndex - point.index()));
        trackWriter();
        point = point.advance(entries);
        lastObject = open.getFirst().name().path();
        for (OpenSegment segment : open) {
            if (segment.name().lastIndex() == point.index()) {
                stamp = HistoryIndex.later(stamp, segment.name().stamp());
            }
        }
        return entries;
    }

    private void trackWriter() {
        if (open.stream().anyMatch(segment -> segment.name().stamp().writer().equals(writer))) {
            return;
        }
        OpenSegment next = open.getFirst();
        writer = next.name().stamp().writer();
        lastHandover =
                next.segment().marks().stream()
                        .filter(mark -> mark.index() > point.index())
                        .findFirst()
                        .map(mark -> mark.time());
    }

    /**
     * Returns the time mark of the first entry after the last change of the uploading process, up
     * to the entries that were returned last. Empty if the snapshot's writer uploaded them all.
     */
    Optional<Instant> lastHandover() {
        return lastHandover;
    }

    /** Opens the segments that contain the next entry, and returns the index before the others. */
    private long openSegments() throws IOException {
        for (var next = downloads.peek(); next.isPresent(); next = downloads.peek()) {
            SegmentName name = next.get().name();
            if (name.firstIndex() > point.index() + 1) return name.firstIndex() - 1;
            try {
                Segment segment =
                        Prefetcher.load(
                                name.path(),
                                downloads.take(),
                                object -> reader.decodeSegment(name, object));
                if (name.lastIndex() <= point.index()) continue;
                if (segment.continues(point)) {
                    open.add(new OpenSegment(name, segment));
                } else {
                    reject(
                            name,
                            UnusableObjectException.corrupt(
                                    "backup object %s does not continue the log of %s"
                                            .formatted(name.path(), lastObject)));
                }
            } catch (UnusableObjectException e) {
                reject(name, e);
            }
        }
        return Long.MAX_VALUE;
    }

    private void reject(SegmentName name, UnusableObjectException reason) throws IOException {
        listener.onUnusable(name.lastIndex(), reason);
        if (name.lastIndex() <= unusableIndex) return;
        unusableIndex = name.lastIndex();
        unusableReason = reason.problem();
    }

    /** Returns up to {@code count} entries, as far as all open segments agree on them. */
    private List<LogEntry> commonEntries(int count) {
        OpenSegment first = open.getFirst();
        List<LogEntry> entries = first.segment().entriesAfter(point).subList(0, count);
        for (OpenSegment other : open.subList(1, open.size())) {
            List<LogEntry> copies = other.segment().entriesAfter(point);
            int equal = 0;
            while (equal < entries.size() && isSame(entries.get(equal), copies.get(equal))) equal++;
            if (equal == entries.size()) continue;
            conflict =
                    Optional.of(
                            "backup objects %s and %s differ at log index %d, because two clones of the cluster wrote to one history; move the objects of one of them out of the store"
                                    .formatted(
                                            first.name().path(),
                                            other.name().path(),
                                            entries.get(equal).index()));
            entries = entries.subList(0, equal);
        }
        return entries;
    }

    private static boolean isSame(LogEntry a, LogEntry b) {
        return a.term() == b.term()
                && a.type() == b.type()
                && Arrays.equals(TokenRedaction.redact(a).data(), TokenRedaction.redact(b).data());
    }

    /**
     * Returns the index up to which the entries that were returned last had been applied at a time,
     * according to any of their writers.
     */
    long lastIndexAt(Instant time) {
        long lastIndex = 0;
        for (OpenSegment segment : open) {
            lastIndex = Math.max(lastIndex, segment.segment().lastIndexAt(time));
        }
        return lastIndex;
    }

    /** Returns the index before the next segment that has not been opened, if there is one. */
    Optional<Long> indexBeforeNextSegment() throws IOException {
        return downloads.peek().map(segment -> segment.name().firstIndex() - 1);
    }

    /** Continues at a point that the log does not lead to. */
    void skipTo(LogPoint other, BackupPosition otherStamp) {
        point = other;
        stamp = otherStamp;
        conflict = Optional.empty();
        open.removeIf(segment -> !segment.segment().continues(other));
    }

    /** Returns whether the chain has stopped at a segment that its listener has received. */
    boolean isAtUnusableSegment() {
        return conflict.isEmpty() && unusableIndex > point.index();
    }

    /** Returns whether the chain has stopped at entries that the uploader is known to have lost. */
    boolean isAtRecordedGap() throws IOException {
        if (conflict.isPresent() || isAtUnusableSegment()) return false;
        long missingIndex = lastMissingIndex();
        return nextGeneration()
                .filter(next -> next.origin() == Generation.Origin.GAP)
                .filter(next -> next.stamp().index() == missingIndex)
                .isPresent();
    }

    /** Explains why the chain cannot be followed any further. */
    String describeStop() throws IOException {
        if (conflict.isPresent()) return conflict.get();
        if (isAtUnusableSegment()) return unusableReason;
        String entries = "log entries %d to %d".formatted(point.index() + 1, lastMissingIndex());
        return isAtRecordedGap()
                ? entries + " were compacted before they could be uploaded"
                : "the backup object with %s is missing; it follows %s"
                        .formatted(entries, lastObject);
    }

    private Optional<Generation> nextGeneration() {
        return index.snapshots().stream()
                .map(Snapshot::generation)
                .filter(generation -> generation.stamp().index() > point.index())
                .findFirst();
    }

    private long lastMissingIndex() throws IOException {
        long end = index.last().index();
        return Math.min(
                indexBeforeNextSegment().orElse(end),
                nextGeneration().map(generation -> generation.stamp().index()).orElse(end));
    }

    @Override
    public void close() {
        downloads.close();
    }
}
