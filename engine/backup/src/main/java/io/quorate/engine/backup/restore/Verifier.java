package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Manifest;
import io.quorate.engine.backup.restore.HistoryIndex.Range;
import io.quorate.engine.backup.restore.HistoryIndex.Snapshot;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.SnapshotInstaller;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Downloads the snapshots and the log of a history, and checks that they are intact and belong
 * together. The entries are not applied, so this needs little memory and no disk space.
 */
public final class Verifier {
    private static final int MAX_PROBLEMS = 100;
    private static final String SNAPSHOTS = "verifying snapshots";
    private static final String SEGMENTS = "verifying log";

    /**
     * The condition of a history.
     *
     * @param ranges what can be restored with the given keys, oldest first
     * @param problems the corruption, including missing objects; empty if there is none
     * @param warnings what an interrupted upload or an outage has left behind
     * @param unreadable describes the first intact object that needs another key or release. If it
     *     is present, the verification is incomplete, and more may be restorable
     */
    public record Report(
            HistoryIndex index,
            List<Range> ranges,
            List<String> problems,
            List<String> warnings,
            Optional<String> unreadable) {}

    private record IntactSnapshot(Generation generation, LogPoint point) {}

    private final Catalog catalog;
    private final HistoryIndex index;
    private final ProgressListener progress;
    private final CorruptionReport problems = new CorruptionReport(MAX_PROBLEMS);
    private final CorruptionReport warnings = new CorruptionReport(MAX_PROBLEMS);
    private final Deque<IntactSnapshot> snapshots = new ArrayDeque<>();
    private final List<Range> ranges = new ArrayList<>();

    /** The snapshot from which the log has been followed, or empty after a hole. */
    private Optional<BackupPosition> rangeStart = Optional.empty();

    private Optional<String> unreadable = Optional.empty();

    /** The index of the oldest snapshot when it was last looked up. Retention raises it. */
    private long retainedIndex;

    private Verifier(Catalog catalog, HistoryIndex index, ProgressListener progress) {
        this.catalog = catalog;
        this.index = index;
        this.progress = progress;
    }

    /**
     * Verifies a history.
     *
     * @throws RestoreException if the store fails
     */
    public static Report verify(
            Catalog catalog, BackupReader reader, HistoryIndex index, ProgressListener progress)
            throws IOException {
        return new Verifier(catalog, index, progress).run(reader);
    }

    private Report run(BackupReader reader) throws IOException {
        verifySnapshots(reader);
        if (!snapshots.isEmpty()) verifyLog(reader);
        else if (unreadable.isEmpty()) problems.add("there is no usable snapshot");
        ranges.removeIf(range ->
                range.first().index() < retainedIndex && range.last().index() <= retainedIndex);
        return new Report(index, ranges, problems.toList(), warnings.toList(), unreadable);
    }

    /** Records an object that is needed only while the oldest snapshot is before an index. */
    private void onUnusable(long neededBefore, UnusableObjectException reason) throws IOException {
        if (reason.isCorrupt()) onCorruption(neededBefore, reason.problem());
        else if (unreadable.isEmpty()) unreadable = Optional.of(reason.problem());
    }

    /** Records corruption, unless a running cluster has deleted that part since it was listed. */
    private void onCorruption(long neededBefore, String problem) throws IOException {
        // After the first problem, the result is certain and not worth more listings.
        if (neededBefore > retainedIndex && problems.isEmpty()) {
            retainedIndex =
                    Prefetcher.load(
                            index.history().path(), index.history(), this::oldestSnapshotIndex);
        }
        if (neededBefore > retainedIndex) problems.add(problem);
        else warnings.add("the oldest revisions expired during the verification");
    }

    /** Retention deletes the oldest generation first, and starts with its manifest. */
    private long oldestSnapshotIndex(History history) throws IOException {
        for (Generation generation : catalog.generations(history)) {
            if (catalog.contents(generation).manifest().isPresent()) {
                return generation.stamp().index();
            }
        }
        return 0;
    }

    private void verifySnapshots(BackupReader reader) throws IOException {
        List<Snapshot> all = index.snapshots();
        for (int i = 0; i < all.size(); i++) {
            Snapshot snapshot = all.get(i);
            int done = i;
            if (snapshot.manifest().isEmpty()) {
                warnings.add(SnapshotLoader.describeIncomplete(snapshot.generation()));
                continue;
            }
            try {
                Manifest manifest =
                        SnapshotLoader.load(
                                reader,
                                snapshot.manifest().get(),
                                position -> new DiscardingInstaller(),
                                part -> progress.onProgress(SNAPSHOTS, (done + part) / all.size()));
                snapshots.add(new IntactSnapshot(snapshot.generation(), manifest.point()));
            } catch (UnusableObjectException e) {
                onUnusable(snapshot.stamp().index() + 1, e);
            }
        }
        progress.onProgress(SNAPSHOTS, 1);
    }

    private void verifyLog(BackupReader reader) throws IOException {
        IntactSnapshot first = snapshots.getFirst();
        long from = first.point().index();
        long end = index.last().index();
        try (var chain =
                new LogChain(
                        catalog,
                        reader,
                        index,
                        first.generation(),
                        first.point(),
                        this::onUnusable)) {
            while (!snapshots.isEmpty() || chain.point().index() < end) {
                long goal = snapshots.isEmpty() ? end : snapshots.getFirst().point().index();
                if (chain.point().index() == goal) passSnapshot(chain, snapshots.removeFirst());
                else if (chain.next(goal).isEmpty()) skipHole(chain, goal);
                progress.onProgress(SEGMENTS, (chain.point().index() - from) / (end - from + 1.0));
            }
            if (rangeStart.isEmpty() && unreadable.isEmpty()) {
                problems.add("the latest revision is not restorable");
            }
            endRange(chain);
        }
        progress.onProgress(SEGMENTS, 1);
    }

    private void passSnapshot(LogChain chain, IntactSnapshot snapshot) {
        BackupPosition stamp = snapshot.generation().stamp();
        if (rangeStart.isPresent()) {
            if (chain.point().isCompatibleWith(snapshot.point())) return;
            problems.add(
                    "the snapshot in %s does not match the log before it"
                            .formatted(snapshot.generation().path()));
            endRange(chain);
        }
        chain.skipTo(snapshot.point(), stamp);
        rangeStart = Optional.of(stamp);
    }

    /** Reports why the chain has stopped, and continues with the next segment or at an index. */
    private void skipHole(LogChain chain, long goal) throws IOException {
        if (chain.isAtRecordedGap()) {
            warnings.add(chain.describeStop());
        } else if (!chain.isAtUnusableSegment()) {
            onCorruption(chain.point().index() + 1, chain.describeStop());
        }
        endRange(chain);
        long next =
                Math.max(chain.indexBeforeNextSegment().orElse(goal), chain.point().index() + 1);
        chain.skipTo(new LogPoint(Math.min(next, goal), LogPoint.UNKNOWN), chain.stamp());
    }

    private void endRange(LogChain chain) {
        rangeStart.ifPresent(first -> ranges.add(new Range(first, chain.stamp())));
        rangeStart = Optional.empty();
    }

    /** Accepts a snapshot without storing it. */
    private static final class DiscardingInstaller implements SnapshotInstaller {
        @Override
        public void put(Keyspace keyspace, byte[] key, byte[] value) {}

        @Override
        public void commit() {}

        @Override
        public void close() {}
    }
}
