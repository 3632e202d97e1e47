package io.quorate.engine.backup.capture;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.backup.catalog.BackupPosition;
import io.quorate.engine.backup.catalog.Catalog;
import io.quorate.engine.backup.catalog.Generation;
import io.quorate.engine.backup.catalog.Generation.Origin;
import io.quorate.engine.backup.catalog.History;
import io.quorate.engine.backup.catalog.SegmentName;
import io.quorate.engine.backup.catalog.WriterId;
import io.quorate.engine.backup.format.BackupReader;
import io.quorate.engine.backup.format.BackupWriter;
import io.quorate.engine.backup.format.LogPoint;
import io.quorate.engine.backup.format.Segment;
import io.quorate.engine.backup.format.TimeMark;
import io.quorate.spi.backup.BackupStore;
import io.quorate.spi.storage.BackupDecorator;
import io.quorate.spi.storage.LogEntry;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps the backup store up to date with one member's log. A deterministic state machine that is
 * driven by {@link #step}, from one thread.
 *
 * <p>Every member runs one. Each step derives a task from the member's {@link HistoryMatch} with
 * the store, and performs it if no other member has made progress for the task's delay:
 *
 * <pre>
 * match       condition                        task                 delay on the leader
 * ---------   ------------------------------   ------------------   -------------------
 * Verified    the store lacks entries          APPEND               none
 * Verified    a snapshot is due                SNAPSHOT             none
 * Verified    the next entry is compacted      SNAPSHOT_AFTER_GAP   LAST_RESORT_DELAY
 * Unverified  the store is not ahead           NEW_HISTORY          LAST_RESORT_DELAY
 * Encrypted   the store is behind              NEW_HISTORY          LAST_RESORT_DELAY
 * None                                         NEW_HISTORY          none
 * </pre>
 *
 * <p>A follower waits a few seconds longer, so normally only the leader uploads. If a follower does
 * take over, it continues without delay until it sees an upload by the leader or by a member with a
 * lower ID. The delays only avoid duplicates: all members have the same committed entries, so any
 * number of them may upload at once.
 */
final class Uploader {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.backup");

    /** The intended time between steps. With the store's latency, it bounds the data loss. */
    static final Duration STEP_INTERVAL = Duration.ofMillis(500);

    /** How often a member that depends on another one's uploads lists its history. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** How often every member checks for a newer history and for a lost snapshot. */
    private static final Duration AUDIT_INTERVAL = Duration.ofSeconds(10);

    private static final Duration RETENTION_INTERVAL = Duration.ofMinutes(1);

    // A follower takes over after this delay plus its random share of the spread.
    private static final Duration FAILOVER_DELAY = Duration.ofSeconds(3);
    private static final Duration FAILOVER_SPREAD = Duration.ofSeconds(2);

    /**
     * Gives a member that can continue the history, or the leader of a new cluster, time to act.
     */
    private static final Duration LAST_RESORT_DELAY = Duration.ofSeconds(8);

    /**
     * How long the progress of an unverified history is a reason to wait. Either another member is
     * uploading a backlog and will reach this member's log, or the history is another cluster's.
     */
    private static final Duration MAX_UNVERIFIED = Duration.ofMinutes(2);

    /** Bounds a segment of entries that are too small to reach its size limit. */
    private static final int HEAP_BYTES_PER_ENTRY = 64;

    /** Leaves room in an object for the time marks. */
    private static final int MAX_ENTRY_BYTES = BackupWriter.MAX_CONTENT_BYTES - (128 << 10);

    private enum Task {
        NONE,
        APPEND,
        SNAPSHOT,
        SNAPSHOT_AFTER_GAP,
        NEW_HISTORY
    }

    private final BackupSource source;
    private final ApplyTimes times;
    private final BackupStore store;
    private final BackupWriter writer;
    private final BackupPolicy policy;
    private final int objectBytes;
    private final CaptureContext context;
    private final BackupStatus status;
    private final WriterId self;
    private final Duration failoverDelay;
    private final HistoryMatcher matcher;
    private final LossDetector lossDetector;
    private final SnapshotSchedule schedule;
    private final PlaintextRetention plaintextRetention;
    private final BackgroundJob snapshotJob;
    private final BackgroundJob retentionJob;

    /** The time for which the task has been waiting without progress by any member. */
    private final Stopwatch waiting;

    private final Stopwatch sinceListing;
    private final Stopwatch sinceAudit;
    private final Stopwatch sinceUpload;
    private final Stopwatch sinceVerified;
    private final Stopwatch sinceRetention;
    private HistoryMatch match = new HistoryMatch.None();
    private boolean hasListed;
    private boolean stopping;

    /**
     * Creates an uploader.
     *
     * @param objectBytes the size of segments and snapshot parts, before compression
     * @param status receives the state of the backup
     */
    Uploader(
            BackupSource source,
            ApplyTimes times,
            BackupStore store,
            Optional<BackupDecorator> decorator,
            BackupPolicy policy,
            int objectBytes,
            CaptureContext context,
            BackupStatus status) {
        this.source = source;
        this.times = times;
        this.store = store;
        this.writer = new BackupWriter(store, decorator);
        this.policy = policy;
        this.objectBytes = objectBytes;
        this.context = context;
        this.status = status;
        this.self = new WriterId(source.memberId(), context.random().nextLong());
        this.failoverDelay =
                FAILOVER_DELAY.plusNanos(context.random().nextLong(FAILOVER_SPREAD.toNanos()));
        var catalog = new Catalog(store);
        var heads = new HistoryEndReader(catalog);
        this.matcher =
                new HistoryMatcher(
                        catalog, heads, source, times::appliedIndex, self, writer.encrypts());
        this.lossDetector = new LossDetector(catalog, heads, status, context);
        this.schedule = new SnapshotSchedule(policy.snapshotInterval(), context, self.memberId());
        this.plaintextRetention =
                new PlaintextRetention(store, new BackupReader(store, decorator), policy);
        this.snapshotJob = new BackgroundJob(context);
        this.retentionJob = new BackgroundJob(context);
        this.waiting = newStopwatch();
        this.sinceListing = newStopwatch();
        this.sinceAudit = newStopwatch();
        this.sinceUpload = newStopwatch();
        this.sinceVerified = newStopwatch();
        this.sinceRetention = newStopwatch();
        sinceAudit.expire();
    }

    private Stopwatch newStopwatch() {
        return new Stopwatch(context.nanoTime());
    }

    /** Does the work that is due, for at most a few seconds plus the store's latency. */
    void step() {
        try {
            if (snapshotJob.pollFinished()) {
                schedule.onAttemptEnded();
                sinceListing.expire();
                sinceRetention.expire();
            }
            if (lossDetector.pollMissingSegment()) sinceListing.expire();
            Task task = nextTask();
            boolean isOwnTurn = isOwnTurn(task);
            if (isOwnTurn && task == Task.NEW_HISTORY) sinceAudit.expire();
            if (isListingDue(task, isOwnTurn)) {
                list();
                task = nextTask();
                isOwnTurn = isOwnTurn(task);
            }
            // Before the upload, which fails if the store is full.
            if (isOwnTurn || isLeader() || status.isUploading()) startMaintenanceIfDue();
            if (isOwnTurn) perform(task);
            else if (task == Task.NONE) waiting.restart();
        } catch (IOException | RuntimeException e) {
            // All members wait again, so that they do not all upload when an outage ends.
            waiting.restart();
            status.setUploading(false);
            context.onFailure().accept(e);
        }
    }

    /** Takes the last step, in which any member uploads the entries that the store lacks. */
    void finish() {
        stopping = true;
        step();
    }

    private Task nextTask() {
        long applied = times.appliedIndex();
        if (!(match instanceof HistoryMatch.Found found)) return lastResort(Task.NEW_HISTORY);
        HistoryEnd head = found.head();
        if (match instanceof HistoryMatch.Verified) {
            if (head.index() < applied
                    && readEntries(head.index() + 1, head.index() + 1).isEmpty()) {
                return lastResort(Task.SNAPSHOT_AFTER_GAP);
            }
            if (canStartSnapshot()
                    && !stopping
                    && schedule.isDue(head, applied, source.stateBytes())) {
                return Task.SNAPSHOT;
            }
            return head.index() < applied ? Task.APPEND : Task.NONE;
        }
        if (found.covers(applied) && (head.index() > applied || head.snapshot().isPresent())) {
            return Task.NONE;
        }
        // A follower of an idle cluster lacks the last request after it has installed a snapshot.
        // The history is almost certainly its own, so it reports lag but leaves it to the leader.
        boolean awaitsNextWrite =
                match instanceof HistoryMatch.Unverified(var _, LogFingerprint anchor)
                        && !anchor.isKnown()
                        && head.index() == applied
                        && head.snapshot().isPresent()
                        && !isLeader();
        return awaitsNextWrite ? Task.NONE : lastResort(Task.NEW_HISTORY);
    }

    /** Without a leader, the followers' delays would run out and they would all start at once. */
    private Task lastResort(Task task) {
        return canStartSnapshot() && source.leader() != 0 ? task : Task.NONE;
    }

    private boolean canStartSnapshot() {
        return !snapshotJob.isBusy() && !schedule.isBackingOff();
    }

    private boolean isOwnTurn(Task task) {
        Duration delay = isLeader() ? Duration.ZERO : failoverDelay;
        return switch (task) {
            case NONE -> false;
            case APPEND, SNAPSHOT -> status.isUploading() || stopping || waiting.hasElapsed(delay);
            case SNAPSHOT_AFTER_GAP, NEW_HISTORY ->
                    waiting.hasElapsed(
                            match instanceof HistoryMatch.None && isLeader()
                                    ? delay
                                    : delay.plus(LAST_RESORT_DELAY));
        };
    }

    private boolean isLeader() {
        return source.leader() == self.memberId();
    }

    private boolean isListingDue(Task task, boolean isOwnTurn) {
        if (sinceListing.hasElapsed(AUDIT_INTERVAL) || sinceAudit.hasElapsed(AUDIT_INTERVAL)) {
            return true;
        }
        // Only a steady stream of segments is uploaded without a listing. During a pause, a clone
        // of this cluster could have continued the history.
        boolean isSteady =
                task == Task.APPEND
                        && status.isUploading()
                        && !sinceUpload.hasElapsed(POLL_INTERVAL);
        if (isOwnTurn && !isSteady) return true;
        boolean isSettled =
                match instanceof HistoryMatch.Verified(HistoryEnd head, var _)
                        && (head.isSnapshotComplete() || snapshotJob.isBusy())
                        && (task == Task.NONE || isLeader());
        return !isSettled && sinceListing.hasElapsed(POLL_INTERVAL);
    }

    /** Replaces this member's view of the store, even if the store has less than it had. */
    private void list() throws IOException {
        boolean isAudit = sinceAudit.hasElapsed(AUDIT_INTERVAL);
        HistoryMatch listed = isAudit ? matcher.search() : matcher.update(match);
        lossDetector.onListed(listed);
        if (isAudit) sinceAudit.restart();
        sinceListing.restart();
        // The first request can take seconds on all members alike, while a plugin loads its client.
        // If that counted as waiting for the leader, each of them would start a history.
        if (!hasListed) waiting.restart();
        hasListed = true;
        if (!(listed instanceof HistoryMatch.Unverified)) sinceVerified.restart();
        if (listed instanceof HistoryMatch.Found found) {
            List<WriterId> writers =
                    match instanceof HistoryMatch.Found previous
                            ? found.head().writersSince(previous.head())
                            : List.of(found.head().end().writer());
            writers.stream().filter(other -> !other.equals(self)).forEach(this::onUploadBy);
        }
        if (!(listed instanceof HistoryMatch.Verified)) status.setUploading(false);
        setMatch(listed);
    }

    private void onUploadBy(WriterId other) {
        if (!sinceVerified.hasElapsed(MAX_UNVERIFIED)) waiting.restart();
        boolean takesPrecedence =
                other.memberId() == source.leader()
                        || Long.compareUnsigned(other.memberId(), self.memberId()) < 0;
        if (takesPrecedence && !isLeader()) status.setUploading(false);
    }

    private void setMatch(HistoryMatch newMatch) {
        match = newMatch;
        if (newMatch instanceof HistoryMatch.Found found) schedule.observe(found.head());
        status.update(newMatch);
    }

    private void perform(Task task) throws IOException {
        switch (task) {
            case NONE -> {}
            case APPEND -> appendThrough(times.seal());
            case SNAPSHOT -> {
                // A backlog goes first, so that the snapshot is not held open meanwhile.
                if (appendThrough(times.seal())) startGeneration(Origin.CONTINUATION);
            }
            // A member that is cut off from its cluster must not supersede what the others wrote.
            case SNAPSHOT_AFTER_GAP, NEW_HISTORY -> {
                if (!source.catchUp()) waiting.restart();
                else startGeneration(task == Task.NEW_HISTORY ? Origin.FIRST : Origin.GAP);
            }
        }
    }

    /**
     * Uploads the log up to an index.
     *
     * @return false if entries are unavailable, or if it is time to list the store again
     */
    private boolean appendThrough(long index) throws IOException {
        Stopwatch duration = newStopwatch();
        while (match instanceof HistoryMatch.Verified verified && verified.head().index() < index) {
            if (duration.hasElapsed(POLL_INTERVAL)) return false;
            List<LogEntry> entries = readEntries(verified.head().index() + 1, index);
            if (entries.isEmpty()) return false;
            append(verified, entries);
        }
        return true;
    }

    /** Returns the entries for one segment, or none if the first is compacted or too large. */
    private List<LogEntry> readEntries(long first, long last) {
        long maxEntries = objectBytes / HEAP_BYTES_PER_ENTRY;
        List<LogEntry> entries =
                source.read(first, Math.min(last, first + maxEntries - 1), objectBytes);
        return entries.isEmpty() || entries.getFirst().data().length > MAX_ENTRY_BYTES
                ? List.of()
                : entries;
    }

    private void append(HistoryMatch.Verified verified, List<LogEntry> entries) throws IOException {
        HistoryEnd head = verified.head();
        long last = entries.getLast().index();
        List<TimeMark> marks = times.marks(head.index() + 1, last);
        LogFingerprint anchor = verified.anchor().advance(entries);
        long revision = Math.max(head.end().revision(), times.revisionAt(last));
        SegmentName name =
                head.nextSegment(
                        new BackupPosition(
                                last,
                                revision,
                                marks.getLast().time(),
                                anchor.fingerprint(),
                                self));
        var segment =
                new Segment(new LogPoint(head.index(), verified.anchor().digest()), entries, marks);
        writer.writeSegment(name, segment);
        schedule.onSegmentUploaded(segment.encodedBytes());
        onUploaded(head.append(name), anchor);
    }

    private void onUploaded(HistoryEnd head, LogFingerprint anchor) {
        setMatch(new HistoryMatch.Verified(head, anchor));
        status.setUploading(true);
        sinceUpload.restart();
        waiting.restart();
    }

    /** Starts a generation at the current state, and hands its snapshot to the background job. */
    private void startGeneration(Origin origin) throws IOException {
        BackupSource.Snapshot snapshot = source.openSnapshot();
        try {
            long index = snapshot.position().index();
            if (origin == Origin.CONTINUATION && !appendThrough(index)) return;
            Optional<HistoryEnd> previous =
                    origin != Origin.FIRST && match instanceof HistoryMatch.Found found
                            ? Optional.of(found.head())
                            : Optional.empty();
            // On a full disk, the state store lags behind the applied entries.
            if (previous.isPresent() && previous.get().index() > index) return;
            LogFingerprint anchor = LogFingerprint.find(source, index);
            Generation generation = createGeneration(previous, origin, snapshot, anchor);
            var upload = new SnapshotUpload(store, writer, generation, objectBytes, newStopwatch());
            snapshotJob.start(() -> upload.run(snapshot, anchor));
        } finally {
            if (!snapshotJob.isBusy()) snapshot.close();
        }
    }

    /** Creates a generation in the store. From then on it receives the log, snapshot or not. */
    private Generation createGeneration(
            Optional<HistoryEnd> previous,
            Origin origin,
            BackupSource.Snapshot snapshot,
            LogFingerprint anchor)
            throws IOException {
        long index = snapshot.position().index();
        Instant time = snapshotTime(previous, index);
        var stamp =
                new BackupPosition(index, snapshot.revision(), time, anchor.fingerprint(), self);
        History history = previous.map(HistoryEnd::history).orElseGet(this::newHistory);
        var generation = new Generation(history, stamp, origin);
        writer.writeStart(generation);
        onGenerationStarted(generation);
        Optional<Generation> usableSnapshot =
                origin == Origin.CONTINUATION
                        ? previous.flatMap(HistoryEnd::snapshot)
                        : Optional.empty();
        onUploaded(new HistoryEnd(generation, usableSnapshot, 0, List.of()), anchor);
        return generation;
    }

    /** Orders a second attempt at the same index after the first, despite clock skew. */
    private Instant snapshotTime(Optional<HistoryEnd> previous, long index) {
        Instant now = context.wallClock().instant();
        return previous.map(head -> head.generation().stamp())
                .filter(stamp -> stamp.index() == index && !now.isAfter(stamp.time()))
                .map(stamp -> stamp.time().plusMillis(1))
                .orElse(now);
    }

    private History newHistory() {
        return History.start(
                matcher.creationTime(context.wallClock().instant()),
                source.clusterId(),
                context.random().nextLong(),
                writer.encrypts());
    }

    private void onGenerationStarted(Generation generation) {
        var fields =
                LogFields.of(
                        "history",
                        generation.history().id(),
                        "revision",
                        generation.stamp().revision());
        if (generation.origin() == Origin.FIRST) {
            LOG.log(INFO, "started a new backup history", fields);
        }
        if (match instanceof HistoryMatch.Found found && followsGap(generation, found)) {
            status.onGap();
            fields.put("last-revision-before-gap", found.head().end().revision());
            LOG.log(
                    WARNING,
                    "the backup has a gap, because entries could not be uploaded before they were compacted",
                    fields);
        }
    }

    /** A gap ends the history if the member can no longer verify its end. */
    private boolean followsGap(Generation generation, HistoryMatch.Found previous) {
        return generation.origin() == Origin.GAP
                || (previous instanceof HistoryMatch.Unverified
                        && matcher.wasLastVerified(previous.head().history())
                        && previous.head().index() < generation.stamp().index());
    }

    private void startMaintenanceIfDue() {
        if (stopping || !(match instanceof HistoryMatch.Verified(HistoryEnd head, var _))) return;
        lossDetector.scanIfDue(head);
        var _ = retentionJob.pollFinished();
        if (sinceRetention.hasElapsed(RETENTION_INTERVAL) && !retentionJob.isBusy()) {
            sinceRetention.restart();
            Instant now = context.wallClock().instant();
            Set<History> ownPlaintext = matcher.ownPlaintext();
            retentionJob.start(() -> {
                new Retention(store).apply(head.history(), policy, now);
                if (writer.encrypts()) plaintextRetention.apply(head, ownPlaintext, now);
            });
        }
    }
}
