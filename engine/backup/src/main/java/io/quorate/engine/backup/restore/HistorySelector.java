package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.History;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Chooses the history to restore, but only if no other can be meant. After a disaster, the newest
 * history may be that of an empty cluster that was started with the same flags.
 */
public final class HistorySelector {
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

    /** Returns whether a history started after another had ended, and with no less data. */
    private static boolean succeeds(HistoryIndex newer, HistoryIndex older) {
        History history = newer.history();
        return history.clusterId() == older.history().clusterId()
                && history.created().isAfter(older.last().time())
                && newer.first().revision() >= older.last().revision();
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
