package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Catalog.ListedSegment;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.History;
import io.quorate.spi.backup.BackupStore;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * Deletes the generations that are not needed to restore any point after a cutoff. Several members
 * may do so at the same time, and an interrupted run is completed by the next.
 */
final class Retention {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");

    private static final int STEPS_PER_RETENTION = 4;
    private static final Duration MIN_STEP_LIMIT = Duration.ofHours(1);

    private final BackupStore store;
    private final Catalog catalog;

    Retention(BackupStore store) {
        this.store = store;
        this.catalog = new Catalog(store);
    }

    /** Keeps the last complete snapshot from before the retention period, and all after it. */
    void apply(History history, BackupPolicy policy, Instant now) throws IOException {
        List<Generation> expired = expired(catalog.generations(history), policy, now);
        int kept = expired.size() - 1;
        while (kept > 0 && !isComplete(expired.get(kept))) kept--;
        for (int i = 0; i < kept; i++) {
            if (!deleteUnlessNeeded(expired.get(i), expired.get(kept).stamp().index())) return;
        }
    }

    /**
     * Returns the generations that started before the retention period, oldest first.
     *
     * <p>A clock that jumps ahead must not expire the whole backup, and looks the same as a long
     * pause. The age of a generation is therefore the sum of the steps between the later ones, each
     * of which counts only up to a limit. The steps to and from a wrong time cancel out.
     */
    static List<Generation> expired(
            List<Generation> generations, BackupPolicy policy, Instant now) {
        Duration maxStep =
                Collections.max(
                        List.of(
                                MIN_STEP_LIMIT,
                                policy.snapshotInterval().multipliedBy(2),
                                policy.retention().dividedBy(STEPS_PER_RETENTION)));
        Instant cutoff = now.minus(policy.retention());
        Duration age = Duration.ZERO;
        Instant later = now;
        for (int i = generations.size() - 1; i >= 0; i--) {
            Instant time = generations.get(i).stamp().time();
            age = age.plus(clamp(Duration.between(time, later), maxStep));
            if (age.compareTo(policy.retention()) >= 0 && !time.isAfter(cutoff)) {
                return generations.subList(0, i + 1);
            }
            later = time;
        }
        return List.of();
    }

    private static Duration clamp(Duration step, Duration limit) {
        if (step.abs().compareTo(limit) <= 0) return step;
        return step.isNegative() ? limit.negated() : limit;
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
