package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Catalog.ListedSegment;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.spi.backup.BackupStore;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/**
 * Deletes the generations that are not needed to restore any point after a cutoff. Several members
 * may do so at the same time, and an interrupted run is completed by the next.
 */
final class Retention {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.backup");

    private final BackupStore store;
    private final Catalog catalog;

    Retention(BackupStore store) {
        this.store = store;
        this.catalog = new Catalog(store);
    }

    /** Keeps the last complete snapshot from before the cutoff, and everything after it. */
    void apply(History history, Instant cutoff) throws IOException {
        List<Generation> expired =
                catalog.generations(history).stream()
                        .takeWhile(generation -> !generation.stamp().time().isAfter(cutoff))
                        .toList();
        int kept = expired.size() - 1;
        while (kept > 0 && !isComplete(expired.get(kept))) kept--;
        for (int i = 0; i < kept; i++) {
            if (!deleteUnlessNeeded(expired.get(i), expired.get(kept).stamp().index())) return;
        }
    }

    private boolean isComplete(Generation generation) throws IOException {
        Catalog.Contents contents = catalog.contents(generation);
        return contents.started()
                && contents.manifest().isPresent()
                && catalog.firstMissingPart(contents.manifest().get()).isEmpty();
    }

    /**
     * Deletes a generation, unless its log extends beyond the snapshot that is kept. That happens
     * if a second writer had not seen the newer generation, and it may be the only copy.
     */
    private boolean deleteUnlessNeeded(Generation generation, long keptIndex) throws IOException {
        Catalog.Contents contents = catalog.contents(generation);
        List<ListedSegment> segments = catalog.segments(generation);
        if (segments.stream().anyMatch(segment -> segment.name().lastIndex() > keptIndex)) {
            return false;
        }
        // The manifest goes first, so that the snapshot never appears complete without its data.
        if (contents.manifest().isPresent()) store.delete(contents.manifest().get().path());
        for (String part : catalog.parts(generation)) store.delete(part);
        for (ListedSegment segment : segments) store.delete(segment.name().path());
        if (contents.started()) {
            store.delete(generation.startPath());
            LOG.log(
                    INFO,
                    "deleted an expired backup generation",
                    LogFields.of(
                            "history", generation.history().id(),
                            "index", generation.stamp().index(),
                            "revision", generation.stamp().revision()));
        }
        return true;
    }
}
