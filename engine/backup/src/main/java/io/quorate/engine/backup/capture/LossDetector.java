package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.capture.HistoryEndReader.MissingSegment;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Catalog.ListedSegment;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.LogDirectory;
import io.quorate.engine.backup.catalog.SegmentName;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Detects that objects needed to restore the latest revision have disappeared from the store. It
 * only lists objects, so it does not detect corruption. Not thread-safe.
 *
 * <p>A {@link HistoryEndReader} notices a missing snapshot, but lists only the end of the log. This
 * class scans the rest in the background. A missing segment makes the snapshot before it unusable,
 * which causes the uploader to take a new one.
 */
final class LossDetector {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");

    private static final Duration MIN_SCAN_INTERVAL = Duration.ofMinutes(1);

    /** Limits the average rate of listings if the snapshot interval, and so the log, is long. */
    private static final Duration SCAN_INTERVAL_PER_DIRECTORY = Duration.ofSeconds(1);

    private final Catalog catalog;
    private final HistoryEndReader heads;
    private final BackupStatus status;
    private final BackgroundJob scanJob;
    private final Stopwatch sinceScan;

    // Written by the scan.
    private final AtomicReference<@Nullable MissingSegment> missingSegment =
            new AtomicReference<>();
    private volatile int scannedDirectories;

    /** The last snapshot from which this member's log was seen to be restorable. */
    private Optional<Generation> lastUsable = Optional.empty();

    LossDetector(
            Catalog catalog, HistoryEndReader heads, BackupStatus status, CaptureContext context) {
        this.catalog = catalog;
        this.heads = heads;
        this.status = status;
        this.scanJob = new BackgroundJob(context);
        this.sinceScan = new Stopwatch(context.nanoTime());
    }

    /** Starts a scan of the log up to a head, unless its snapshot is being replaced anyway. */
    void scanIfDue(HistoryEnd head) {
        if (head.isSnapshotComplete()
                && !scanJob.isBusy()
                && sinceScan.hasElapsed(MIN_SCAN_INTERVAL)
                && sinceScan.hasElapsed(
                        SCAN_INTERVAL_PER_DIRECTORY.multipliedBy(scannedDirectories))) {
            sinceScan.restart();
            scanJob.start(() -> scan(head));
        }
    }

    /** The head predates the listings, so concurrent uploads cannot look like missing segments. */
    private void scan(HistoryEnd head) throws IOException {
        List<LogDirectory> directories = catalog.contents(head.generation()).logDirectories();
        scannedDirectories = directories.size();
        long reached = head.generation().stamp().index();
        String lastObject = head.generation().partsPath();
        long lastMissing = head.index();
        for (LogDirectory directory : directories) {
            for (ListedSegment segment : catalog.segments(directory)) {
                SegmentName name = segment.name();
                if (name.firstIndex() > reached + 1) {
                    lastMissing = Math.min(lastMissing, name.firstIndex() - 1);
                    break;
                }
                if (name.lastIndex() > reached) {
                    reached = name.lastIndex();
                    lastObject = name.path();
                    lastMissing = head.index();
                }
            }
        }
        if (reached >= head.index()) return;
        String description =
                "log entries %d to %d, after %s".formatted(reached + 1, lastMissing, lastObject);
        missingSegment.set(new MissingSegment(head.generation(), description));
    }

    /** Returns true once for each scan that has found a missing segment. */
    boolean pollMissingSegment() {
        var _ = scanJob.pollFinished();
        MissingSegment missing = missingSegment.getAndSet(null);
        if (missing != null) heads.onMissingSegment(missing);
        return missing != null;
    }

    /** Reports a gap if a listing shows that the backup is no longer restorable as it was. */
    void onListed(HistoryMatch match) throws IOException {
        Optional<Generation> usable =
                match instanceof HistoryMatch.Found found
                        ? found.head().snapshot()
                        : Optional.empty();
        boolean isSameHistory =
                usable.map(Generation::history).equals(lastUsable.map(Generation::history));
        if (!isSameHistory && lastUsable.isPresent()) {
            Optional<String> missing = heads.findMissingObject(lastUsable.get());
            if (missing.isPresent()) {
                report(lastUsable.get(), missing.get());
                lastUsable = Optional.empty();
            }
        }
        if (usable.isPresent() && (isSameHistory || !(match instanceof HistoryMatch.Unverified))) {
            lastUsable = usable;
        }
    }

    private void report(Generation generation, String missing) {
        status.onObjectsLost();
        LOG.log(
                WARNING,
                "the backup has a gap, because objects are missing from the store",
                LogFields.of(
                        "history", generation.history().id(),
                        "snapshot-revision", generation.stamp().revision(),
                        "missing", missing));
    }
}
