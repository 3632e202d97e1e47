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

    /** Deletes all generations of a history, oldest first. */
    void deleteAll(History history) throws IOException {
        for (Generation generation : catalog.generations(history)) {
            deleteUnlessNeeded(generation, Long.MAX_VALUE);
        }
    }

    /** Returns the generations that started before the retention period, oldest first. */
    static List<Generation> expired(
            List<Generation> generations, BackupPolicy policy, Instant now) {
        List<Instant> times = generations.stream().map(each -> each.stamp().time()).toList();
        return generations.subList(0, countExpired(times, policy, now));
    }

    /**
     * Returns how many events, of those at the given times, were before the retention period.
     *
     * <p>A clock that jumps ahead must not expire the whole backup, and looks the same as a long
     * pause. The age of an event is therefore the sum of the steps between the later ones, each of
     * which counts only up to {@link #maxStep}. The steps to and from a wrong time cancel out.
     */
    static int countExpired(List<Instant> times, BackupPolicy policy, Instant now) {
        Duration maxStep = maxStep(policy);
        Instant cutoff = now.minus(policy.retention());
        Duration age = Duration.ZERO;
        Instant later = now;
        for (int i = times.size() - 1; i >= 0; i--) {
            Instant time = times.get(i);
            age = age.plus(clamp(Duration.between(time, later), maxStep));
            if (age.compareTo(policy.retention()) >= 0 && !time.isAfter(cutoff)) return i + 1;
            later = time;
        }
        return 0;
    }

    static Duration maxStep(BackupPolicy policy) {
        return Collections.max(
                List.of(
                        MIN_STEP_LIMIT,
                        policy.snapshotInterval().multipliedBy(2),
                        policy.retention().dividedBy(STEPS_PER_RETENTION)));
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
