package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.KeyValueCodec;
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
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Performs physical compaction: scans the records up to the compact revision in bounded steps, and
 * deletes those that are no longer readable. Values are read only if the compaction is hashed.
 *
 * <p>After compaction to revision C, each key keeps its newest version at or before C and all later
 * versions. A tombstone before C is deleted too. A tombstone exactly at C stays until the next
 * compaction, so that a watch starting at C still sees it. Watches read it from the store, so it
 * leaves the index at once. A full member could not otherwise free its memory, because a later
 * compaction needs a later revision, and thus a write.
 *
 * <p>The scan is in revision order, which is the storage order. A scan in key order would need a
 * random read for each deleted record.
 *
 * <p>Deletions are added to the batch of the next commit. {@code scheduledCompactRev} is committed
 * with the command, and {@code finishedCompactRev} with the last step; after a crash in between,
 * the scan restarts. A compaction that is requested while another is running waits for it, and of
 * several waiting ones only the last runs.
 *
 * <p>Confined to the apply thread, except where noted.
 */
public final class Compactor {
    private static final byte[] FIRST_REVISION_KEY = RevisionKey.of(0, 0, false);

    /** A step that hashes ends after this many bytes of records, regardless of their number. */
    private static final int MAX_HASHED_STEP_BYTES = 1 << 20;

    /** The limit for other steps. A backend may be unable to skip the values. */
    private static final int MAX_STEP_BYTES = 8 << 20;

    private static final String SCHEDULED_REVISION_KEY = "scheduledCompactRev";
    private static final String FINISHED_REVISION_KEY = "finishedCompactRev";

    private final KeyIndex index;
    private final MetaStore meta;
    private final CompactionHashes hashes = new CompactionHashes();
    private final TreeMap<Long, CompletableFuture<Void>> waiters = new TreeMap<>();

    private long scheduledRevision;

    /** The target revision of the running or most recent scan. */
    private long targetRevision;

    private boolean running;
    private byte[] nextKey = FIRST_REVISION_KEY;
    private long finishedRevision;

    /** Number of records that the running scan has deleted. */
    private long deletedRecords;

    /** Size of the tombstones that the running scan has kept. */
    private long scanTombstoneBytes;

    private volatile long retainedTombstoneBytes;

    /** Hashes the records of the running compaction; null if it produces no hash. */
    private @Nullable CompactionHasher hasher;

    /** Whether all records up to the scheduled revision are in the store. */
    private boolean compactCommandCommitted;

    private volatile boolean hasCompactedHistory;

    private final KeyValueCodec codec = new KeyValueCodec();
    private final RecordMetadataReader metadata = new RecordMetadataReader(codec);

    /**
     * The revision of the last compaction whose final commit has completed. Guarded by {@link
     * #waiters}.
     */
    private long committedRevision;

    /** Guarded by {@link #waiters}. */
    private boolean closed;

    /**
     * Creates a compactor, and resumes an unfinished compaction if the meta keyspace records one.
     *
     * @param retainedTombstoneBytes the size of the stored tombstones at the compact revision
     */
    public Compactor(KeyIndex index, MetaStore meta, long retainedTombstoneBytes) {
        this.index = index;
        this.retainedTombstoneBytes = retainedTombstoneBytes;
        this.meta = meta;
        scheduledRevision = meta.revision(SCHEDULED_REVISION_KEY);
        finishedRevision = meta.revision(FINISHED_REVISION_KEY);
        committedRevision = finishedRevision;
        compactCommandCommitted = true;
        if (scheduledRevision > finishedRevision) startScan();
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
        boolean canHash = !running && scheduledRevision == finishedRevision && revision > 0;
        scheduledRevision = revision;
        compactCommandCommitted = false;
        meta.put(SCHEDULED_REVISION_KEY, RevisionKey.of(revision, 0, false), batch);
        if (running) return;
        startScan();
        if (canHash && wantsHash) hasher = new CompactionHasher(index, previousRevision, revision);
    }

    /** Signals that the store has accepted the pending batch. */
    public void committed() {
        compactCommandCommitted = true;
        if (hasCompactedHistory && !running) hasCompactedHistory = false;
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

    public boolean isRunning() {
        return running;
    }

    /** Returns the target revision of the running or most recent scan. */
    public long targetRevision() {
        return targetRevision;
    }

    /** Returns whether a later compaction is waiting for the running one. */
    public boolean isBehind() {
        return running && scheduledRevision > targetRevision;
    }

    /** Returns the last compact revision whose deletions have all been added to batches. */
    public long finishedRevision() {
        return finishedRevision;
    }

    /**
     * Processes up to {@code maxRecords} records, or a few MiB. Does nothing until the batch with
     * the Compact command has been committed.
     *
     * @param maxRecords at least 1
     * @param revision the current store revision
     * @return the report, if this was the last step
     */
    public Optional<CompactionReport> step(
            int maxRecords, StateStore store, long revision, WriteBatch batch) {
        if (!running || !compactCommandCommitted) return Optional.empty();
        byte[] end = RevisionKey.of(targetRevision + 1, 0, false);
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(Keyspaces.KEY, nextKey, end, false)) {
            long remainingBytes = hasher == null ? MAX_STEP_BYTES : MAX_HASHED_STEP_BYTES;
            for (int scannedRecords = 0;
                    scannedRecords < maxRecords && remainingBytes > 0;
                    scannedRecords++) {
                if (!cursor.next()) return Optional.of(finishScan(revision, batch));
                byte[] revisionKey = cursor.key();
                int recordBytes = metadata.read(cursor);
                remainingBytes -= recordBytes;
                compactRecord(cursor, recordBytes, batch);
                nextKey =
                        RevisionKey.of(
                                RevisionKey.mainRevision(revisionKey),
                                RevisionKey.subRevision(revisionKey) + 1,
                                false);
            }
        }
        return Optional.empty();
    }

    /** Handles the cursor's current record, whose metadata is in {@link #codec}. */
    private void compactRecord(Cursor cursor, int recordBytes, WriteBatch batch) {
        byte[] revisionKey = cursor.key();
        byte[] key = codec.key();
        IndexEntry newest = KeyIndex.get(index.root(), key);
        IndexEntry newestAtTarget = newest == null ? null : newest.newestAt(targetRevision);
        boolean isNewest =
                newestAtTarget != null
                        && newestAtTarget.mainRevision == RevisionKey.mainRevision(revisionKey)
                        && newestAtTarget.subRevision() == RevisionKey.subRevision(revisionKey);
        if (hasher != null) hasher.add(revisionKey, cursor.value(), isNewest);
        if (newestAtTarget != null && isNewest) {
            long main = newestAtTarget.mainRevision;
            int sub = newestAtTarget.subRevision();
            if (!newestAtTarget.tombstone()) {
                if (newestAtTarget.older() != null) index.removeBefore(key, main, sub);
                return;
            }
            index.removeBefore(key, main, sub + 1);
        }
        // A scan that resumes after a restart may find no index entry for a tombstone.
        if (RevisionKey.isTombstone(revisionKey)
                && RevisionKey.mainRevision(revisionKey) == targetRevision
                && (isNewest || newestAtTarget == null)) {
            scanTombstoneBytes += revisionKey.length + recordBytes;
            return;
        }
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

    private void startScan() {
        running = true;
        hasCompactedHistory = true;
        targetRevision = scheduledRevision;
        nextKey = FIRST_REVISION_KEY;
        deletedRecords = 0;
        scanTombstoneBytes = 0;
        hasher = null;
    }

    private CompactionReport finishScan(long currentRevision, WriteBatch batch) {
        finishedRevision = targetRevision;
        retainedTombstoneBytes = scanTombstoneBytes;
        meta.put(FINISHED_REVISION_KEY, RevisionKey.of(targetRevision, 0, false), batch);
        running = false;
        Optional<KvHash> hash =
                Optional.ofNullable(hasher)
                        .map(completedHasher -> completedHasher.hash(currentRevision));
        hash.ifPresent(hashes::add);
        CompactionReport report = new CompactionReport(targetRevision, deletedRecords, hash);
        if (scheduledRevision > targetRevision) startScan();
        return report;
    }
}
