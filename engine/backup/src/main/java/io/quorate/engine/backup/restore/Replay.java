package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Manifest;
import io.quorate.engine.backup.restore.HistoryIndex.Snapshot;
import io.quorate.engine.backup.restore.ScratchState.Frozen;
import io.quorate.engine.state.model.Alarm;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Rebuilds the state at one point of a history, from the latest usable snapshot before it and the
 * log after that. It reaches exactly the target or fails. The memory that it needs is that of the
 * key index. Not thread-safe.
 */
public final class Replay {
    private static final int MAX_PROBLEMS = 5;
    private static final String LOADING = "loading snapshot";
    private static final String REPLAYING = "replaying log";

    /** How long a member that has just started may still be applying old entries. */
    private static final Duration CATCH_UP_TIME = Duration.ofSeconds(10);

    /**
     * What was restored.
     *
     * @param index the index of the last log entry
     * @param snapshotRevision the revision of the snapshot that was used
     * @param replayedEntries the number of log entries after that snapshot
     * @param replayTime how long it took to download and apply them
     * @param warnings corruption that was bypassed, and anything else that an operator should know
     */
    public record Summary(
            History history,
            long revision,
            long index,
            long snapshotRevision,
            long replayedEntries,
            Duration replayTime,
            List<String> warnings) {
        /** Returns a copy with one more warning. */
        public Summary withWarning(String warning) {
            List<String> all = new ArrayList<>(warnings);
            all.add(warning);
            return new Summary(
                    history, revision, index, snapshotRevision, replayedEntries, replayTime, all);
        }
    }

    /** The restored state. It is valid until it or the scratch store is closed. */
    public record Result(ReadView view, Summary summary) implements AutoCloseable {
        @Override
        public void close() {
            view.close();
        }
    }

    private record Base(Generation generation, LogPoint point) {}

    /** An intact object that needs another key or release, and the last index that it covers. */
    private record Unreadable(long lastIndex, String problem) {}

    private final Catalog catalog;
    private final BackupReader reader;
    private final HistoryIndex index;
    private final RestoreTarget target;
    private final ProgressListener progress;
    private final CorruptionReport problems = new CorruptionReport(MAX_PROBLEMS);
    private final List<String> notes = new ArrayList<>();

    /** Of the unreadable objects so far, the one that reaches furthest. */
    private Optional<Unreadable> unreadable = Optional.empty();

    /**
     * Prepares a replay, without accessing the store.
     *
     * @throws RestoreException if the names of the objects show that the target is out of range
     */
    public Replay(
            Catalog catalog,
            BackupReader reader,
            HistoryIndex index,
            RestoreTarget target,
            ProgressListener progress)
            throws RestoreException {
        this.catalog = catalog;
        this.reader = reader;
        this.index = index;
        this.target = target;
        this.progress = progress;
        if (target.value() < target.valueOf(index.first())) {
            throw failure(
                    "it is older than the backup",
                    describeNextSnapshot().orElse("it has no complete snapshot"));
        }
        // The revisions in names are lower bounds, so only the replay finds the last one.
        boolean isBounded =
                target instanceof RestoreTarget.Time || target instanceof RestoreTarget.Index;
        if (isBounded && target.value() > index.highestValue(target)) {
            throw failure(describeEnd(), "omit the target to restore all that was backed up");
        }
    }

    /**
     * Runs the replay, once.
     *
     * @param scratch an empty store, which the caller closes after the result
     * @throws RestoreException if the target cannot be reached, or the backup store fails
     * @throws io.quorate.spi.storage.StorageException if the scratch store fails, or the state does
     *     not fit in the heap
     */
    public Result run(StateStore scratch) throws IOException {
        Base base = loadSnapshot(scratch);
        try (var chain =
                        new LogChain(
                                catalog,
                                reader,
                                index,
                                base.generation(),
                                base.point(),
                                this::onUnusable);
                var state = new ScratchState(scratch)) {
            progress.onProgress(LOADING, 1);
            long start = System.nanoTime();
            Frozen frozen = replay(chain, state);
            Duration replayTime = Duration.ofNanos(System.nanoTime() - start);
            progress.onProgress(REPLAYING, 1);
            long lastIndex = frozen.view().applied().index();
            return new Result(
                    frozen.view(),
                    new Summary(
                            index.history(),
                            frozen.revision(),
                            lastIndex,
                            base.generation().stamp().revision(),
                            lastIndex - base.point().index(),
                            replayTime,
                            warnings(frozen.alarms())));
        }
    }

    private Base loadSnapshot(StateStore scratch) throws IOException {
        for (Snapshot snapshot : snapshotsBeforeTarget()) {
            if (snapshot.manifest().isEmpty()) {
                problems.add(SnapshotLoader.describeIncomplete(snapshot.generation()));
                continue;
            }
            try {
                Manifest manifest =
                        SnapshotLoader.load(
                                reader,
                                snapshot.manifest().get(),
                                scratch::beginInstall,
                                fraction -> progress.onProgress(LOADING, fraction));
                return new Base(snapshot.generation(), manifest.point());
            } catch (UnusableObjectException e) {
                onUnusable(snapshot.stamp().index(), e);
            }
        }
        requireNothingUnreadableAfter(-1);
        throw failure(
                String.join("; ", problems.toList()),
                "no revision up to the target is restorable"
                        + describeNextSnapshot().map(advice -> "; " + advice).orElse(""));
    }

    private void onUnusable(long lastIndex, UnusableObjectException reason) {
        if (reason.isCorrupt()) {
            problems.add(reason.problem());
        } else if (unreadable.isEmpty() || lastIndex > unreadable.get().lastIndex()) {
            unreadable = Optional.of(new Unreadable(lastIndex, reason.problem()));
        }
    }

    /**
     * Fails if another key or release would take the restore beyond an index. The advice for
     * corruption, an earlier revision, would then give up data that is intact.
     */
    private void requireNothingUnreadableAfter(long lastIndex) throws RestoreException {
        if (unreadable.isEmpty() || unreadable.get().lastIndex() <= lastIndex) return;
        List<String> reasons = problems.toList();
        reasons.add(unreadable.get().problem());
        throw failure(
                String.join("; ", reasons),
                "then repeat the restore with the same target (that object is intact)");
    }

    /** Returns the closest first. If a clock was wrong, that is not the order of the log. */
    private List<Snapshot> snapshotsBeforeTarget() {
        return index.snapshots().reversed().stream()
                .filter(snapshot -> !isAfterTarget(snapshot))
                .sorted(
                        Comparator.comparingLong(
                                        (Snapshot snapshot) -> target.valueOf(snapshot.stamp()))
                                .reversed())
                .toList();
    }

    private boolean isAfterTarget(Snapshot snapshot) {
        return target.valueOf(snapshot.stamp()) > target.value();
    }

    /** Returns a warning if the history passed the target time more than once. */
    private Optional<String> describeClockJump() {
        if (!(target instanceof RestoreTarget.Time)) return Optional.empty();
        return index.snapshots().stream()
                .dropWhile(snapshot -> !isAfterTarget(snapshot))
                .filter(snapshot -> !isAfterTarget(snapshot))
                .map(Snapshot::stamp)
                .findFirst()
                .map(stamp ->
                        "a member's clock went back to %s at revision %d, so the target time is ambiguous; check the restored data, or use --to-revision"
                                .formatted(stamp.time(), stamp.revision()));
    }

    /**
     * Returns a warning if the first entry that is omitted may be older than its time mark. A
     * process cannot know when the entries from before its start were first applied.
     */
    private Optional<String> describeLateMarks(LogChain chain, ScratchState state) {
        if (!(target instanceof RestoreTarget.Time(var time))) return Optional.empty();
        return chain.lastHandover()
                .filter(handover -> time.isBefore(handover.plus(CATCH_UP_TIME)))
                .map(handover ->
                        "writes from before the target time may be missing: the log after revision %d was uploaded after a restart or a change of the uploading member, and is dated %s or later even if it is older; check the restored data, or use --to-revision"
                                .formatted(state.revision(), handover));
    }

    private Frozen replay(LogChain chain, ScratchState state) throws IOException {
        long maxIndex =
                target instanceof RestoreTarget.Index ? target.value() : index.last().index();
        long from = target.valueOf(chain.stamp());
        long total = Math.max(1, Math.min(target.value(), index.highestValue(target)) - from);
        for (var entries = chain.next(maxIndex);
                !entries.isEmpty();
                entries = chain.next(maxIndex)) {
            long lastIndex =
                    target instanceof RestoreTarget.Time(var time)
                            ? chain.lastIndexAt(time)
                            : maxIndex;
            for (LogEntry entry : entries) {
                if (entry.index() > lastIndex) {
                    describeLateMarks(chain, state).ifPresent(notes::add);
                    return state.freeze();
                }
                if (isAtTargetRevision(state)) {
                    Optional<Frozen> last = applyOrStop(entry, state);
                    if (last.isPresent()) return last.get();
                } else {
                    state.apply(entry);
                }
            }
            state.reclaim();
            double done = target.valueOf(chain.stamp()) - from;
            progress.onProgress(REPLAYING, Math.clamp(done / total, 0, 0.99));
        }
        requireTargetReached(chain, state, state.index() == maxIndex);
        return state.freeze();
    }

    private boolean isAtTargetRevision(ScratchState state) {
        return target instanceof RestoreTarget.Revision && state.revision() == target.value();
    }

    /** Applies an entry, and returns the state before it if the entry starts the next revision. */
    private static Optional<Frozen> applyOrStop(LogEntry entry, ScratchState state) {
        Frozen before = state.freeze();
        boolean isLast = false;
        try {
            state.apply(entry);
            isLast = state.revision() > before.revision();
            return isLast ? Optional.of(before) : Optional.empty();
        } finally {
            if (!isLast) before.view().close();
        }
    }

    /**
     * Checks the state after the last entry of the chain.
     *
     * @param isComplete whether the chain has returned all entries that it was asked for
     */
    private void requireTargetReached(LogChain chain, ScratchState state, boolean isComplete)
            throws IOException {
        boolean isReached =
                switch (target) {
                    case RestoreTarget.Latest _, RestoreTarget.Index _ -> isComplete;
                    case RestoreTarget.Revision _ -> isAtTargetRevision(state);
                    case RestoreTarget.Time _ ->
                            isComplete || target.valueOf(chain.stamp()) >= target.value();
                };
        if (isReached && isComplete) return;
        String reason = isComplete ? describeEnd() : chain.describeStop();
        if (isReached) {
            problems.add(reason);
            notes.add(
                    "the log cannot be read beyond the target, so the last changes to users, leases and v2 keys at revision %d may be missing"
                            .formatted(state.revision()));
            return;
        }
        requireNothingUnreadableAfter(state.index());
        List<String> reasons = problems.toList();
        if (!reasons.contains(reason)) reasons.add(reason);
        throw failure(
                String.join("; ", reasons),
                "the last restorable revision is %d (use --to-revision=%1$d)"
                                .formatted(state.revision())
                        + describeNextSnapshot().map(advice -> "; " + advice).orElse(""));
    }

    private List<String> warnings(List<Alarm> alarms) {
        unreadable.map(Unreadable::problem).ifPresent(problems::add);
        List<String> warnings = problems.toList();
        warnings.addAll(notes);
        describeClockJump().ifPresent(warnings::add);
        alarms.stream()
                .map(Alarm::typeName)
                .distinct()
                .map(
                        "the restored state has a %s alarm; remove its cause, and run \"etcdctl alarm disarm\""
                                ::formatted)
                .forEach(warnings::add);
        return warnings;
    }

    private String describeEnd() {
        BackupPosition last = index.last();
        return "the backup ends at log index %d, written at %s"
                .formatted(last.index(), last.time());
    }

    /** Describes the first snapshot after the target. */
    private Optional<String> describeNextSnapshot() {
        return index.snapshots().stream()
                .filter(Snapshot::complete)
                .map(Snapshot::stamp)
                .filter(stamp -> target.valueOf(stamp) > target.value())
                .findFirst()
                .map(stamp ->
                        "the next snapshot has revision %d, taken at %s"
                                .formatted(stamp.revision(), stamp.time()));
    }

    private RestoreException failure(String reason, String advice) {
        return new RestoreException(
                "cannot restore history %s to %s: %s; %s"
                        .formatted(index.history().id(), target, reason, advice));
    }
}
