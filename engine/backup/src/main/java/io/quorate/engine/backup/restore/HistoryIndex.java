package io.quorate.engine.backup.restore;

import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Catalog.ListedSegment;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.ManifestName;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the names of a history's objects say about it. No object is downloaded, and the size does
 * not depend on the number of segments. Immutable.
 */
public final class HistoryIndex {
    /**
     * A part of a history in which every point can be restored.
     *
     * @param first a snapshot
     */
    public record Range(BackupPosition first, BackupPosition last) {
        /** Returns the last revision. A few later ones may be restorable too. */
        public long lastRevision() {
            return Math.max(first.revision(), last.revision());
        }
    }

    /**
     * The snapshot of a generation.
     *
     * @param manifest present if the upload was completed
     * @param complete whether the manifest and all parts exist
     */
    record Snapshot(Generation generation, Optional<ManifestName> manifest, boolean complete) {
        BackupPosition stamp() {
            return generation.stamp();
        }
    }

    /** Segments of one directory that cover the log without holes. */
    record Extent(LogDirectory directory, long firstIndex, BackupPosition last, long storedBytes) {}

    private record ListedGeneration(Snapshot snapshot, List<Extent> extents) {}

    private final History history;
    private final List<Snapshot> snapshots;
    private final List<Extent> extents;

    private HistoryIndex(History history, List<ListedGeneration> generations) {
        this.history = history;
        this.snapshots = generations.stream().map(ListedGeneration::snapshot).toList();
        this.extents =
                generations.stream()
                        .flatMap(generation -> generation.extents().stream())
                        .sorted(Comparator.comparingLong(Extent::firstIndex))
                        .toList();
    }

    /**
     * Lists the histories of a store, oldest first.
     *
     * @param id restricts the result to the history with this ID
     * @throws RestoreException if there is no history with that ID, or the store fails
     */
    public static List<HistoryIndex> list(Catalog catalog, Optional<String> id) throws IOException {
        List<History> histories = Prefetcher.load("the histories", catalog, Catalog::histories);
        List<HistoryIndex> indexes = new ArrayList<>();
        for (History history : histories) {
            if (id.isPresent() && !id.get().equals(history.id())) continue;
            List<ListedGeneration> generations = listGenerations(catalog, history);
            if (!generations.isEmpty()) indexes.add(new HistoryIndex(history, generations));
        }
        if (id.isPresent() && indexes.isEmpty()) {
            throw new RestoreException(
                    "the backup store has no history \"%s\"; \"etcdutl backups list\" shows the IDs"
                            .formatted(id.get()));
        }
        return indexes;
    }

    private static List<ListedGeneration> listGenerations(Catalog catalog, History history)
            throws IOException {
        List<Generation> names = Prefetcher.load(history.path(), history, catalog::generations);
        List<ListedGeneration> generations = new ArrayList<>();
        try (var listings =
                new Prefetcher<Generation, Optional<ListedGeneration>>(
                        Prefetcher.sourceOf(names),
                        Generation::path,
                        generation -> listGeneration(catalog, generation))) {
            while (listings.peek().isPresent()) listings.take().ifPresent(generations::add);
        }
        return generations;
    }

    private static Optional<ListedGeneration> listGeneration(Catalog catalog, Generation generation)
            throws IOException {
        Catalog.Contents contents = catalog.contents(generation);
        if (contents.isEmpty()) return Optional.empty();
        Optional<ManifestName> manifest = contents.manifest();
        boolean complete =
                manifest.isPresent() && catalog.firstMissingPart(manifest.get()).isEmpty();
        List<Extent> extents = new ArrayList<>();
        for (LogDirectory directory : contents.logDirectories()) {
            extents.addAll(merge(directory, catalog.segments(directory)));
        }
        return Optional.of(
                new ListedGeneration(new Snapshot(generation, manifest, complete), extents));
    }

    private static List<Extent> merge(LogDirectory directory, List<ListedSegment> segments) {
        List<Extent> extents = new ArrayList<>();
        for (ListedSegment segment : segments) {
            long firstIndex = segment.name().firstIndex();
            BackupPosition last = segment.name().stamp();
            long bytes = segment.storedBytes();
            if (!extents.isEmpty() && firstIndex <= extents.getLast().last().index() + 1) {
                Extent previous = extents.removeLast();
                firstIndex = previous.firstIndex();
                last = later(previous.last(), last);
                bytes += previous.storedBytes();
            }
            extents.add(new Extent(directory, firstIndex, last, bytes));
        }
        return extents;
    }

    /** Returns the stamp with the higher index, or else the one with the more exact revision. */
    static BackupPosition later(BackupPosition a, BackupPosition b) {
        if (a.index() != b.index()) return a.index() > b.index() ? a : b;
        return a.revision() >= b.revision() ? a : b;
    }

    public History history() {
        return history;
    }

    /** Returns the snapshots of all generations, oldest first. There is at least one. */
    List<Snapshot> snapshots() {
        return snapshots;
    }

    /** Returns the extents in the order of their first indexes. */
    List<Extent> extents() {
        return extents;
    }

    /** Returns the first point that the history is known to have had. */
    public BackupPosition first() {
        return snapshots.getFirst().stamp();
    }

    /** Returns the last point that the history is known to have had, restorable or not. */
    public BackupPosition last() {
        return stamps().reduce(first(), HistoryIndex::later);
    }

    /** Returns the highest value that any name has in the unit of a target. */
    long highestValue(RestoreTarget target) {
        return stamps().mapToLong(target::valueOf).max().orElseThrow();
    }

    /** Returns the stamps of the snapshots and of the ends of the extents. */
    Stream<BackupPosition> stamps() {
        return Stream.concat(
                snapshots.stream().map(Snapshot::stamp), extents.stream().map(Extent::last));
    }

    /** Returns the number of complete snapshots. */
    public long snapshotCount() {
        return snapshots.stream().filter(Snapshot::complete).count();
    }

    /** Returns the size of the completed snapshots and the log in the store. */
    public long storedBytes() {
        return extents.stream().mapToLong(Extent::storedBytes).sum()
                + snapshots.stream()
                        .flatMap(snapshot -> snapshot.manifest().stream())
                        .mapToLong(ManifestName::storedBytes)
                        .sum();
    }

    /** Returns what can be restored if no object is corrupt, oldest first. */
    public List<Range> ranges() {
        List<Range> ranges = new ArrayList<>();
        for (Snapshot snapshot : snapshots) {
            BackupPosition last = snapshot.stamp();
            if (!snapshot.complete()) continue;
            if (!ranges.isEmpty() && last.index() <= ranges.getLast().last().index()) continue;
            for (Extent extent : extents) {
                if (extent.firstIndex() > last.index() + 1) break;
                last = later(last, extent.last());
            }
            ranges.add(new Range(snapshot.stamp(), last));
        }
        return ranges;
    }
}
