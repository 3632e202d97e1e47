package io.quorate.engine.state.mvcc;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * Performs physical compaction: deletes the records that are no longer readable, in bounded steps.
 *
 * <p>After compaction to revision C, each key keeps its newest version at or before C and all later
 * versions. A tombstone before C is deleted too. A tombstone exactly at C stays until the next
 * compaction, so that a watch starting at C still sees it. Watches read it from the store, so it
 * leaves the index at once. A full member could not otherwise free its memory, because a later
 * compaction needs a later revision, and thus a write.
 *
 * <p>A compaction runs through the {@linkplain Phase phases} in order. Unless it is hashed, its
 * cost depends on the garbage and not on the size of the store.
 *
 * <p>Deletions are added to the batch of the next commit. {@code scheduledCompactRev} is committed
 * with the command, and {@code finishedCompactRev} with the last step; after a crash in between,
 * the compaction restarts. A compaction that is requested while another is running waits for it,
 * and of several waiting ones only the last runs.
 *
 * <p>Confined to the apply thread, except where noted.
 */
public final class Compactor {
    /** A step ends after it has read this many bytes of records, regardless of their number. */
    private static final int MAX_STEP_BYTES = 1 << 20;

    /** Hashing a record, or taking it from the index, costs a fraction of deleting it. */
    private static final int READS_PER_DELETION = 4;

    private static final String SCHEDULED_REVISION_KEY = "scheduledCompactRev";
    private static final String FINISHED_REVISION_KEY = "finishedCompactRev";

    private final KeyIndex index;
    private final MetaStore meta;
    private final TombstoneLog tombstoneLog;
    private final GarbageQueue garbage;
    private final CompactionHashes hashes = new CompactionHashes();
    private final TreeMap<Long, CompletableFuture<Void>> waiters = new TreeMap<>();

    private long scheduledRevision;

    /** The target revision of the running or most recent compaction. */
    private long targetRevision;

    private Phase phase = Phase.IDLE;

    /** The position of a phase that scans records. */
    private byte[] nextKey = {};

    /**
     * Whether a restart has interrupted a compaction. Its target is not stored, so tombstones that
     * are not in the index may be at any revision from the finished one onward.
     */
    private boolean interrupted;

    private long finishedRevision;

    /** Number of records that the running compaction has deleted. */
    private long deletedRecords;

    /** Size of the tombstones that the running compaction keeps. */
    private long measuredTombstoneBytes;

    private volatile long retainedTombstoneBytes;

    /** Hashes the records of the running compaction; null if it produces no hash. */
    private @Nullable CompactionHasher hasher;

    /** Whether all records up to the scheduled revision are in the store. */
    private boolean compactCommandCommitted;

    private volatile boolean hasCompactedHistory;

    /**
     * The revision of the last compaction whose final commit has completed. Guarded by {@link
     * #waiters}.
     */
    private long committedRevision;

    /** Guarded by {@link #waiters}. */
    private boolean closed;

    private enum Phase {
        IDLE,
        /** Reads all records up to the target revision, if the compaction is hashed. */
        HASH,
        /** Deletes the versions that the index reports as garbage. */
        INDEX,
        /** Deletes the tombstones that the previous compaction kept. */
        SWEEP,
        /** Adds up the tombstones that this compaction keeps. */
        MEASURE,
        /** Trims the {@link TombstoneLog}. */
        TRIM
    }

    /**
     * Creates a compactor. It resumes an unfinished compaction. It repeats a finished one if the
     * index, which may come from an earlier checkpoint, still has versions that it removed.
     */
    public Compactor(KeyIndex index, MetaStore meta, TombstoneLog tombstoneLog, ReadView view) {
        this.index = index;
        this.meta = meta;
        this.tombstoneLog = tombstoneLog;
        this.garbage = new GarbageQueue(index);
        scheduledRevision = lastCompactRevision(meta);
        finishedRevision = finishedRevision(meta);
        committedRevision = finishedRevision;
        compactCommandCommitted = true;
        targetRevision = scheduledRevision;
        if (targetRevision > 0) {
            nextKey = firstKey(targetRevision);
            scan(
                    view,
                    targetRevision + 1,
                    new StepBudget(Long.MAX_VALUE, Long.MAX_VALUE),
                    this::measure);
            retainedTombstoneBytes = measuredTombstoneBytes;
        }
        interrupted = scheduledRevision > finishedRevision;
        if (interrupted || KeyIndex.hasGarbage(index.root(), finishedRevision)) {
            start();
        }
    }

    /** Returns the revision of the last finished compaction, or -1 if there is none. */
    static long finishedRevision(MetaStore meta) {
        return meta.revision(FINISHED_REVISION_KEY);
    }

    /**
     * Returns the latest compact revision, whether or not its compaction has finished, or -1 if
     * there is none.
     */
    public static long lastCompactRevision(MetaStore meta) {
        return Math.max(
                meta.revision(SCHEDULED_REVISION_KEY), meta.revision(FINISHED_REVISION_KEY));
    }

    /**
     * Schedules the physical compaction for a Compact command.
     *
     * @param previousRevision the previous compact revision, or -1 if there is none
     * @param wantsHash whether to hash the records; see {@link CompactionHashPolicy}
     */
    public void schedule(
            long revision, long previousRevision, boolean wantsHash, WriteBatch batch) {
        // Skip the hash if an earlier compaction is unfinished: its remaining records differ
        // between members, and so would the hash. Also skip it for revision 0, which has no records
        // and in a hash request means the current revision.
        boolean canHash = !isRunning() && scheduledRevision == finishedRevision && revision > 0;
        scheduledRevision = revision;
        compactCommandCommitted = false;
        meta.put(SCHEDULED_REVISION_KEY, RevisionKey.of(revision, 0, false), batch);
        if (isRunning()) return;
        start();
        if (canHash && wantsHash) {
            hasher = new CompactionHasher(index, previousRevision, revision);
            nextKey = firstKey(0);
            phase = Phase.HASH;
        }
    }

    /** Signals that the store has accepted the pending batch. */
    public void committed() {
        compactCommandCommitted = true;
        if (hasCompactedHistory && !isRunning()) hasCompactedHistory = false;
    }

    /**
     * Returns whether the store may hold records that a compaction has yet to delete. Once this has
     * returned false, the store's size no longer includes them. Thread-safe.
     */
    public boolean hasCompactedHistory() {
        return hasCompactedHistory;
    }

    public CompactionHashes hashes() {
        return hashes;
    }

    /**
     * Returns the size of the tombstones that the last compaction had to keep. Only a compaction to
     * a later revision deletes them, and so only after another write. Thread-safe.
     */
    public long retainedTombstoneBytes() {
        return retainedTombstoneBytes;
    }

    /** Returns whether versions have left the index whose deletions are not in a batch yet. */
    public boolean isIndexAhead() {
        return !garbage.isEmpty();
    }

    public boolean isRunning() {
        return phase != Phase.IDLE;
    }

    /** Returns the target revision of the running or most recent compaction. */
    public long targetRevision() {
        return targetRevision;
    }

    /** Returns whether a later compaction is waiting for the running one. */
    public boolean isBehind() {
        return isRunning() && scheduledRevision > targetRevision;
    }

    /** Returns the last compact revision whose deletions have all been added to batches. */
    public long finishedRevision() {
        return finishedRevision;
    }

    /**
     * Processes up to {@code maxRecords} records, or about 1 MiB. Does nothing until the batch with
     * the Compact command has been committed.
     *
     * @param maxRecords at least 1
     * @param revision the current store revision
     * @return the report, if this was the last step
     */
    public Optional<CompactionReport> step(
            int maxRecords, StateStore store, long revision, WriteBatch batch) {
        if (!isRunning() || !compactCommandCommitted) return Optional.empty();
        var budget = new StepBudget(maxRecords, MAX_STEP_BYTES);
        try (ReadView view = store.view()) {
            while (runPhase(view, budget, batch)) {
                if (phase == Phase.TRIM) return Optional.of(finish(revision, batch));
                phase = Phase.values()[phase.ordinal() + 1];
                nextKey = firstKey(phase == Phase.SWEEP ? finishedRevision : targetRevision);
                // The next phase should not find the records that this one has deleted.
                if (!batch.isEmpty()) break;
            }
        }
        return Optional.empty();
    }

    /** Continues the current phase, and returns whether it is complete. */
    private boolean runPhase(ReadView view, StepBudget budget, WriteBatch batch) {
        return switch (phase) {
            case IDLE -> throw new IllegalStateException("no compaction is running");
            case HASH ->
                    scan(
                            view,
                            targetRevision + 1,
                            budget.times(READS_PER_DELETION),
                            requireNonNull(hasher)::add);
            case INDEX -> deleteGarbage(view, budget, batch);
            case SWEEP -> {
                long end = interrupted ? targetRevision : finishedRevision + 1;
                yield scan(
                        view,
                        Math.min(end, targetRevision),
                        budget,
                        (key, record) -> {
                            if (RevisionKey.isTombstone(key)) {
                                delete(key, record, view, batch);
                            }
                        });
            }
            case MEASURE -> scan(view, targetRevision + 1, budget, this::measure);
            case TRIM -> tombstoneLog.trim(view, budget, batch);
        };
    }

    /**
     * Visits the records from {@link #nextKey} up to a revision, and returns false if some remain.
     */
    private boolean scan(
            ReadView view,
            long endRevision,
            StepBudget budget,
            BiConsumer<byte[], byte[]> visitor) {
        byte[] end = firstKey(endRevision);
        if (Arrays.compareUnsigned(nextKey, end) >= 0) return true;
        try (Cursor cursor = view.cursor(Keyspaces.KEY, nextKey, end, false)) {
            while (cursor.next()) {
                nextKey = cursor.key();
                if (budget.isSpent()) return false;
                byte[] record = cursor.value();
                budget.charge(record.length);
                visitor.accept(nextKey, record);
            }
        }
        return true;
    }

    private static byte[] firstKey(long revision) {
        return RevisionKey.of(Math.max(0, revision), 0, false);
    }

    private void measure(byte[] revisionKey, byte[] record) {
        if (RevisionKey.isTombstone(revisionKey)) {
            measuredTombstoneBytes += revisionKey.length + record.length;
        }
    }

    /** Takes garbage from the index until the queue is full, deletes it, and repeats. */
    private boolean deleteGarbage(ReadView view, StepBudget budget, WriteBatch batch) {
        if (!garbage.fill(targetRevision, budget.times(READS_PER_DELETION))) return false;
        while (!garbage.isEmpty()) {
            if (budget.isSpent()) return false;
            GarbageQueue.Item item = garbage.remove();
            budget.charge(item.heapBytes());
            delete(item.revisionKey(), item.tombstone(), view, batch);
        }
        return !KeyIndex.hasGarbage(index.root(), targetRevision);
    }

    private void delete(
            byte[] revisionKey, byte @Nullable [] tombstone, ReadView view, WriteBatch batch) {
        if (tombstone != null) tombstoneLog.add(revisionKey, tombstone, view, batch);
        batch.delete(Keyspaces.KEY, revisionKey);
        deletedRecords++;
    }

    /**
     * Returns a future that completes when the compaction to {@code revision} has been committed.
     * Thread-safe.
     */
    public CompletableFuture<Void> whenCompacted(long revision) {
        synchronized (waiters) {
            if (revision <= committedRevision) return CompletableFuture.completedFuture(null);
            if (closed) return CompletableFuture.failedFuture(closedException());
            return waiters.computeIfAbsent(revision, ignored -> new CompletableFuture<>()).copy();
        }
    }

    /** Signals that the commit with the last deletions up to {@code revision} has completed. */
    public void committed(long revision) {
        List<CompletableFuture<Void>> completedFutures;
        synchronized (waiters) {
            committedRevision = Math.max(committedRevision, revision);
            var satisfiedWaiters = waiters.headMap(committedRevision, true);
            completedFutures = new ArrayList<>(satisfiedWaiters.values());
            satisfiedWaiters.clear();
        }
        completedFutures.forEach(future -> future.complete(null));
    }

    public void close() {
        List<CompletableFuture<Void>> pendingFutures;
        synchronized (waiters) {
            closed = true;
            pendingFutures = new ArrayList<>(waiters.values());
            waiters.clear();
        }
        pendingFutures.forEach(future -> future.completeExceptionally(closedException()));
    }

    private static StorageException closedException() {
        return new StorageException.ClosedException("the state machine");
    }

    private void start() {
        phase = Phase.INDEX;
        hasCompactedHistory = true;
        targetRevision = scheduledRevision;
        deletedRecords = 0;
        measuredTombstoneBytes = 0;
        hasher = null;
    }

    private CompactionReport finish(long currentRevision, WriteBatch batch) {
        finishedRevision = targetRevision;
        retainedTombstoneBytes = measuredTombstoneBytes;
        meta.put(FINISHED_REVISION_KEY, RevisionKey.of(targetRevision, 0, false), batch);
        phase = Phase.IDLE;
        interrupted = false;
        Optional<KvHash> hash =
                Optional.ofNullable(hasher)
                        .map(completedHasher -> completedHasher.hash(currentRevision));
        hash.ifPresent(hashes::add);
        CompactionReport report = new CompactionReport(targetRevision, deletedRecords, hash);
        if (scheduledRevision > targetRevision) start();
        return report;
    }
}
