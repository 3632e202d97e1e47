package io.quorate.engine.backup.capture;

import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.ManifestName;
import io.quorate.engine.backup.catalog.SegmentName;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the {@link HistoryEnd} of a history, normally with three short listings. Not thread-safe.
 */
final class HistoryEndReader {
    private final Catalog catalog;

    /**
     * A hole in the log of a generation.
     *
     * @param description identifies the objects, whose names cannot be derived from the others
     */
    record MissingSegment(Generation generation, String description) {}

    /** The first part that a completed snapshot lacks, if any. That listing can be long. */
    private final Map<Generation, Optional<String>> missingParts = new HashMap<>();

    /** The last hole that was found. */
    private Optional<MissingSegment> missingSegment = Optional.empty();

    HistoryEndReader(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Makes the next read check again that the snapshot's parts exist. */
    void invalidate() {
        missingParts.clear();
    }

    /** Marks a generation's snapshot, and earlier ones, as unusable for restoring the end. */
    void onMissingSegment(MissingSegment missing) {
        missingSegment = Optional.of(missing);
    }

    /**
     * Names an object that a snapshot lacks, or the known hole in its log. Empty if it is usable.
     */
    Optional<String> findMissingObject(Generation generation) throws IOException {
        return hasMissingSegment(generation)
                ? missingSegment.map(MissingSegment::description)
                : findMissingSnapshotObject(generation, catalog.contents(generation));
    }

    private boolean hasMissingSegment(Generation generation) {
        return missingSegment
                .map(MissingSegment::generation)
                .filter(generation::equals)
                .isPresent();
    }

    /** Returns the head of a history, or empty if it has no objects. */
    Optional<HistoryEnd> read(History history) throws IOException {
        List<Generation> generations = catalog.generations(history);
        for (int i = generations.size() - 1; i >= 0; i--) {
            Generation newest = generations.get(i);
            Catalog.Contents contents = catalog.contents(newest);
            if (contents.isEmpty()) continue;
            boolean complete = isComplete(newest, contents);
            return Optional.of(
                    new HistoryEnd(
                            newest,
                            complete && !hasMissingSegment(newest)
                                    ? Optional.of(newest)
                                    : findSnapshot(generations.subList(0, i + 1)),
                            complete ? 0 : catalog.parts(newest).size(),
                            lastSegments(contents)));
        }
        return Optional.empty();
    }

    /** Returns the newest complete snapshot from which the log continues to the last generation. */
    private Optional<Generation> findSnapshot(List<Generation> generations) throws IOException {
        for (Generation generation : generations.reversed()) {
            if (hasMissingSegment(generation)) break;
            Catalog.Contents contents = catalog.contents(generation);
            if (contents.isEmpty()) continue;
            if (isComplete(generation, contents)) return Optional.of(generation);
            if (!contents.started() || generation.origin() != Generation.Origin.CONTINUATION) break;
        }
        return Optional.empty();
    }

    private boolean isComplete(Generation generation, Catalog.Contents contents)
            throws IOException {
        return findMissingSnapshotObject(generation, contents).isEmpty();
    }

    /** A generation without its start was recreated by a writer after the store was emptied. */
    private Optional<String> findMissingSnapshotObject(
            Generation generation, Catalog.Contents contents) throws IOException {
        if (!contents.started()) return Optional.of(generation.startPath());
        if (contents.manifest().isEmpty()) return Optional.of(ManifestName.pathPattern(generation));
        if (!missingParts.containsKey(generation)) {
            missingParts.put(generation, catalog.firstMissingPart(contents.manifest().get()));
        }
        return missingParts.getOrDefault(generation, Optional.empty());
    }

    private List<SegmentName> lastSegments(Catalog.Contents contents) throws IOException {
        for (LogDirectory directory : contents.logDirectories().reversed()) {
            List<Catalog.ListedSegment> segments = catalog.segments(directory);
            if (!segments.isEmpty()) {
                return segments.stream().map(Catalog.ListedSegment::name).toList();
            }
        }
        return List.of();
    }
}
