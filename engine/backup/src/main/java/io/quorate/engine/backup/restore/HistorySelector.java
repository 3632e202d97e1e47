package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.Stamp;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Chooses the history to restore, but only if no other can be meant. After a disaster, the newest
 * history may be that of an empty cluster that was started with the same flags.
 */
public final class HistorySelector {
    private static final long INITIAL_REVISION = 1;

    private HistorySelector() {}

    /**
     * Returns the history for a target.
     *
     * @param histories not empty; oldest first
     * @throws RestoreException if the operator has to choose
     */
    public static HistoryIndex select(List<HistoryIndex> histories, RestoreTarget target)
            throws RestoreException {
        if (histories.size() == 1) return histories.getFirst();
        Optional<HistoryIndex> choice =
                target instanceof RestoreTarget.Latest
                        ? successorOfAll(histories)
                        : onlyOneWith(target, histories);
        return choice.orElseThrow(() ->
                new RestoreException(
                        "cannot tell which history to restore to %s; choose one with --history:%s"
                                .formatted(
                                        target,
                                        histories.stream()
                                                .map(HistorySelector::describe)
                                                .collect(Collectors.joining()))));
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
    private static boolean hasNoLessData(Stamp newer, Stamp older) {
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
