package io.quorate.engine.backup.capture;

import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.SegmentName;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the {@link Head} of a history, normally with three short listings. Not thread-safe. */
final class HeadReader {
    private final Catalog catalog;

    /** Whether a completed snapshot has all its parts. That listing can be long. */
    private final Map<Generation, Boolean> hasAllParts = new HashMap<>();

    /** The last generation whose log was found to have a hole. */
    private Optional<Generation> withMissingSegment = Optional.empty();

    HeadReader(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Makes the next read check again that the snapshot's parts exist. */
    void invalidate() {
        hasAllParts.clear();
    }

    /** Marks a generation's snapshot, and earlier ones, as unusable for restoring the end. */
    void onMissingSegment(Generation generation) {
        withMissingSegment = Optional.of(generation);
    }

    /** Returns whether a snapshot is complete, and its log is not known to have a hole. */
    boolean isUsable(Generation generation) throws IOException {
        return !hasMissingSegment(generation)
                && isComplete(generation, catalog.contents(generation));
    }

    private boolean hasMissingSegment(Generation generation) {
        return withMissingSegment.filter(generation::equals).isPresent();
    }

    /** Returns the head of a history, or empty if it has no objects. */
    Optional<Head> read(History history) throws IOException {
        List<Generation> generations = catalog.generations(history);
        for (int i = generations.size() - 1; i >= 0; i--) {
            Generation newest = generations.get(i);
            Catalog.Contents contents = catalog.contents(newest);
            if (contents.isEmpty()) continue;
            boolean complete = isComplete(newest, contents);
            return Optional.of(
                    new Head(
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

    /** A generation without its start was recreated by a writer after the store was emptied. */
    private boolean isComplete(Generation generation, Catalog.Contents contents)
            throws IOException {
        if (!contents.started() || contents.manifest().isEmpty()) return false;
        Boolean complete = hasAllParts.get(generation);
        if (complete == null) {
            complete = catalog.firstMissingPart(contents.manifest().get()).isEmpty();
            hasAllParts.put(generation, complete);
        }
        return complete;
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
