package io.quorate.engine.backup.capture;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.History;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What this member knows to be in the store, for metrics and for log compaction. The uploader
 * writes it, and any thread may read it.
 */
final class BackupStatus {
    private static final double MILLIS_PER_SECOND = 1000;

    private final ApplyTimes times;
    private final InstantSource wallClock;
    private final Counter gaps;

    /** Since when the end of the log cannot be restored for lack of a snapshot. */
    private volatile Optional<Instant> withoutSnapshotSince;

    private @Nullable History history;
    private volatile long storedIndex;
    private volatile long restorableRevision;
    private volatile Instant snapshotTime = Instant.EPOCH;
    private volatile long firstNeededIndex;
    private volatile boolean uploading;

    BackupStatus(ApplyTimes times, InstantSource wallClock, MetricRegistry registry) {
        this.times = times;
        this.wallClock = wallClock;
        this.withoutSnapshotSince = Optional.of(wallClock.instant());
        this.gaps =
                registry.counter(
                        "quorate_backup_gaps_total",
                        "The number of times that this member found revisions to be missing from the backup, because they were compacted before their upload or lost from the store.");
        registry.gauge(
                "quorate_backup_lag_seconds",
                "The age of the oldest applied entry that is not known to be restorable from the backup store.",
                () -> lag().toMillis() / MILLIS_PER_SECOND);
        registry.gauge(
                "quorate_backup_last_revision",
                "The last revision that is known to be restorable from the backup store.",
                () -> restorableRevision);
        registry.gauge(
                "quorate_backup_last_snapshot_timestamp_seconds",
                "The time of the newest complete snapshot in the backup store; 0 if none is known.",
                () -> snapshotTime.toEpochMilli() / MILLIS_PER_SECOND);
        registry.gauge(
                "quorate_backup_uploading",
                "Whether this member is the one that uploads the backup. 1 if it is, 0 otherwise.",
                () -> uploading ? 1 : 0);
    }

    void update(HistoryMatch match) {
        switch (match) {
            case HistoryMatch.None _ -> onNoHistory();
            case HistoryMatch.Verified(HistoryEnd head, LogFingerprint anchor) ->
                    onStored(head, anchor);
            case HistoryMatch.Encrypted(HistoryEnd head, LogFingerprint anchor) ->
                    onStored(head, anchor);
            case HistoryMatch.Unverified unverified -> {
                // Most likely this member is just behind. It reports no lag for what it has, but
                // keeps the entries and their times until it is sure.
                HistoryEnd head = unverified.head();
                long applied = times.appliedIndex();
                if (unverified.covers(applied)) report(head, applied, times.revisionAt(applied));
                else if (!head.history().equals(history)) onNoHistory();
                else if (head.snapshot().isEmpty()) onNoSnapshot();
            }
        }
    }

    private void onStored(HistoryEnd head, LogFingerprint anchor) {
        BackupPosition end = head.end();
        report(head, end.index(), Math.max(end.revision(), times.revisionAt(end.index())));
        times.discardBefore(end.index());
        // The anchor stays in the log, so that this member can verify the history after a restart.
        firstNeededIndex = anchor.isKnown() ? anchor.index() : end.index() + 1;
    }

    private void report(HistoryEnd head, long index, long revision) {
        if (head.snapshot().isPresent()) {
            snapshotTime = head.snapshot().get().stamp().time();
            restorableRevision = revision;
            withoutSnapshotSince = Optional.empty();
        } else {
            onNoSnapshot();
        }
        history = head.history();
        storedIndex = index;
    }

    private void onNoHistory() {
        restorableRevision = 0;
        snapshotTime = Instant.EPOCH;
        onNoSnapshot();
    }

    private void onNoSnapshot() {
        if (withoutSnapshotSince.isPresent()) return;
        withoutSnapshotSince =
                times.firstAfter(storedIndex).or(() -> Optional.of(wallClock.instant()));
    }

    /** Returns the age of the oldest applied entry that is not known to be restorable. */
    Duration lag() {
        // A mark is rounded up, and may be slightly in the future.
        return Stream.concat(withoutSnapshotSince.stream(), times.firstAfter(storedIndex).stream())
                .min(Comparator.naturalOrder())
                .map(oldest -> Duration.between(oldest, wallClock.instant()))
                .filter(Duration::isPositive)
                .orElse(Duration.ZERO);
    }

    /** Returns the first index that the log should keep, which is 0 until the store is listed. */
    long firstNeededIndex() {
        return firstNeededIndex;
    }

    /** Returns whether this member made the last upload, and no other has taken over since. */
    boolean isUploading() {
        return uploading;
    }

    void setUploading(boolean uploading) {
        this.uploading = uploading;
    }

    void onGap() {
        gaps.increment();
    }

    /** Records that nothing is known to be restorable until there is a new snapshot. */
    void onObjectsLost() {
        onGap();
        onNoHistory();
    }
}
