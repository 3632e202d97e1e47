package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Catalog.ListedSegment;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.restore.HistoryIndex.Extent;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Chooses the history to restore, but only if no other can be meant. After a disaster, the newest
 * history may be that of an empty cluster that was started with the same flags.
 */
public final class HistorySelector {
    private static final long INITIAL_REVISION = 1;

    private final Catalog catalog;
    private final Function<History, BackupReader> readers;

    /**
     * Creates a selector.
     *
     * @param readers returns the reader of a history; called only if names do not decide
     */
    public HistorySelector(Catalog catalog, Function<History, BackupReader> readers) {
        this.catalog = catalog;
        this.readers = readers;
    }

    /**
     * Returns the history for a target.
     *
     * @param histories not empty; oldest first
     * @throws RestoreException if the operator has to choose, or the store fails
     */
    public HistoryIndex select(List<HistoryIndex> histories, RestoreTarget target)
            throws IOException {
        if (histories.size() == 1) return histories.getFirst();
        Optional<HistoryIndex> choice = choose(histories, target);
        if (choice.isEmpty()) choice = choose(withoutPrefixes(histories, target), target);
        return choice.orElseThrow(() ->
                new RestoreException(
                        "cannot tell which history to restore to %s; choose one with --history:%s"
                                .formatted(target, describe(histories))));
    }

    private static Optional<HistoryIndex> choose(
            List<HistoryIndex> histories, RestoreTarget target) {
        return target instanceof RestoreTarget.Latest
                ? successorOfAll(histories)
                : onlyOneWith(target, histories);
    }

    /**
     * Removes the histories that another one replaces. Two members of a cluster can start one at
     * the same time, and soon abandon the older.
     */
    private List<HistoryIndex> withoutPrefixes(List<HistoryIndex> histories, RestoreTarget target)
            throws IOException {
        List<HistoryIndex> remaining = new ArrayList<>(histories);
        for (HistoryIndex prefix : histories) {
            for (HistoryIndex other : List.copyOf(remaining)) {
                if (other != prefix && replaces(other, prefix, target)) {
                    remaining.remove(prefix);
                    break;
                }
            }
        }
        return remaining;
    }

    /** Returns whether a history has the same log as another, from the target to that one's end. */
    private boolean replaces(HistoryIndex index, HistoryIndex prefix, RestoreTarget target)
            throws IOException {
        BackupPosition end = prefix.last();
        return index.history().clusterId() == prefix.history().clusterId()
                && (index.history().encrypted() || !prefix.history().encrypted())
                && index.ranges().stream()
                        .anyMatch(range ->
                                target.valueOf(range.first()) <= target.value()
                                        && range.last().index() >= end.index())
                && hasLastRequestOf(index, end);
    }

    /** Logs that share a request are equal up to it; see {@link LogPoint}. */
    private boolean hasLastRequestOf(HistoryIndex index, BackupPosition end) throws IOException {
        long fingerprint = end.fingerprint();
        if (fingerprint == LogPoint.UNKNOWN) return false;
        if (index.stamps().anyMatch(stamp -> stamp.fingerprint() == fingerprint)) return true;
        for (Extent extent : index.extents()) {
            if (extent.firstIndex() > end.index() || extent.last().index() < end.index()) continue;
            LogDirectory directory = extent.directory();
            List<ListedSegment> segments =
                    Prefetcher.load(directory.path(), directory, name -> catalog.segments(name));
            for (ListedSegment segment : segments) {
                SegmentName name = segment.name();
                if (name.stamp().fingerprint() == fingerprint) return true;
                boolean spansEnd =
                        name.firstIndex() <= end.index() && end.index() < name.lastIndex();
                if (spansEnd && hasRequest(name, fingerprint)) return true;
            }
        }
        return false;
    }

    private boolean hasRequest(SegmentName name, long fingerprint) throws IOException {
        BackupReader reader = readers.apply(name.generation().history());
        try {
            return Prefetcher.load(name.path(), name, reader::readSegment).entries().stream()
                    .filter(LogPoint::isAnchor)
                    .anyMatch(request -> LogPoint.fingerprint(request) == fingerprint);
        } catch (UnusableObjectException e) {
            // Without the proof, the operator chooses.
            return false;
        }
    }

    private static Optional<HistoryIndex> successorOfAll(List<HistoryIndex> histories) {
        HistoryIndex newest = histories.getLast();
        boolean succeedsAll =
                histories.stream().allMatch(other -> other == newest || succeeds(newest, other));
        return succeedsAll ? Optional.of(newest) : Optional.empty();
    }

    /**
     * Returns whether a history started after another had ended, and with no less data. A plaintext
     * history never replaces an encrypted one, because it can be written without the key.
     */
    private static boolean succeeds(HistoryIndex newer, HistoryIndex older) {
        History history = newer.history();
        return history.clusterId() == older.history().clusterId()
                && history.created().isAfter(older.last().time())
                && (history.encrypted() || !older.history().encrypted())
                && hasNoLessData(newer.first(), older.last());
    }

    /**
     * A restore keeps the revision, but not the log index. The initial revision proves nothing: a
     * cluster with only v2 keys, users or leases shares it with an empty one.
     */
    private static boolean hasNoLessData(BackupPosition newer, BackupPosition older) {
        return newer.revision() >= older.revision()
                && (newer.revision() > INITIAL_REVISION || newer.index() >= older.index());
    }

    private static Optional<HistoryIndex> onlyOneWith(
            RestoreTarget target, List<HistoryIndex> histories) {
        List<HistoryIndex> matches =
                histories.stream()
                        .filter(index -> target.valueOf(index.first()) <= target.value())
                        .filter(index -> target.value() <= index.highestValue(target))
                        .toList();
        return matches.size() == 1 ? Optional.of(matches.getFirst()) : Optional.empty();
    }

    /** Describes histories for the operator, each after a line break. */
    public static String describe(List<HistoryIndex> histories) {
        return histories.stream().map(HistorySelector::describe).collect(Collectors.joining());
    }

    private static String describe(HistoryIndex index) {
        return "\n  %s: cluster %x, revisions %d to %d, %s to %s"
                .formatted(
                        index.history().id(),
                        index.history().clusterId(),
                        index.first().revision(),
                        index.last().revision(),
                        index.first().time(),
                        index.last().time());
    }
}
