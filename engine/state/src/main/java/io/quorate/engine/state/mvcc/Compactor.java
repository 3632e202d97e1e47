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

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The physical part of compactions (SE-10..SE-12): walks the rows up to the revision in their
 * order, in bounded steps, hashes them and removes those that nobody can read any more. Compacted
 * to revision C, a key keeps its newest version at or before C and all later ones; a tombstone
 * before C goes too, one exactly at C stays until the next compaction, so that a watch from C still
 * sees it.
 *
 * <p>In order of revision, because neighbours in the store are then asked for together; a walk over
 * the keys would remove rows from everywhere, and each of them costs a read of its own.
 *
 * <p>The removal goes through the batch of the next commit. The mark {@code scheduledCompactRev} is
 * in the batch of the command, {@code finishedCompactRev} in that of the last step: after a crash
 * in between, the walk starts again and finds what is left. A compaction that arrives while another
 * runs waits for it; of several that wait only the last is done.
 *
 * <p>The apply thread calls all but {@link #whenCompacted(long)}.
 */
public final class Compactor {
    private static final byte[] START = RevisionKey.of(0, 0, false);

    /** Bytes of rows after which a step ends, however few they are. */
    private static final int MAX_STEP_BYTES = 1 << 20;

    private static final String SCHEDULED = "scheduledCompactRev";
    private static final String FINISHED = "finishedCompactRev";

    private final KeyIndex index;
    private final MetaStore meta;
    private final CompactionHashes hashes = new CompactionHashes();
    private final TreeMap<Long, CompletableFuture<Void>> waiters = new TreeMap<>();

    private long scheduled;

    /** Target of the walk, or that of the last one. */
    private long target;

    private boolean running;
    private byte[] nextKey = START;
    private long finished;

    /** Rows removed by the walk so far. */
    private long removed;

    /** Hashes what the running compaction keeps; null when there is to be no hash. */
    private CompactionHasher hasher;

    /** Whether all rows up to the scheduled revision are in the store. */
    private boolean scheduleCommitted;

    private final KeyValueCodec codec = new KeyValueCodec();

    /** Guarded by {@code waiting}. */
    private long durable;

    /** Guarded by {@code waiting}. */
    private boolean closed;

    /** Goes on with the compaction that the marks say is not finished. */
    public Compactor(KeyIndex index, MetaStore meta) {
        this.index = index;
        this.meta = meta;
        scheduled = meta.revision(SCHEDULED);
        finished = meta.revision(FINISHED);
        durable = finished;
        scheduleCommitted = true;
        if (scheduled > finished) start();
    }

    /** The revision that was compacted to last, done or not; -1 for none. */
    public static long lastCompactRevision(MetaStore meta) {
        return Math.max(meta.revision(SCHEDULED), meta.revision(FINISHED));
    }

    /**
     * A command compacted to this revision.
     *
     * @param previous compact revision before it, -1 for none
     */
    public void schedule(long revision, long previous, WriteBatch batch) {
        // Where an earlier one is unfinished, its rows would count on some members only. Revision 0
        // has no rows, and as a question it means another one.
        boolean hashed = !running && scheduled == finished && revision > 0;
        scheduled = revision;
        scheduleCommitted = false;
        meta.put(SCHEDULED, RevisionKey.of(revision, 0, false), batch);
        if (running) return;
        start();
        if (hashed) hasher = new CompactionHasher(index, previous, revision);
    }

    /** The batch of the command has gone to the store. */
    public void committed() {
        scheduleCommitted = true;
    }

    public CompactionHashes hashes() {
        return hashes;
    }

    public boolean isRunning() {
        return running;
    }

    /** Whether a later compaction waits for the end of the running one. */
    public boolean isBehind() {
        return running && scheduled > target;
    }

    /** Last revision whose removal is wholly in the batches handed out so far. */
    public long finished() {
        return finished;
    }

    /**
     * Looks at up to so many rows, or about a MiB of them. Does nothing between the command and the
     * commit of its batch.
     *
     * @param maxRecords 1 or more
     * @param revision newest at this time
     * @return the report when this was the last step
     */
    public Optional<CompactionReport> step(
            int maxRecords, StateStore store, long revision, WriteBatch batch) {
        if (!running || !scheduleCommitted) return Optional.empty();
        byte[] end = RevisionKey.of(target + 1, 0, false);
        try (ReadView view = store.view();
                Cursor cursor = view.cursor(Keyspaces.KEY, nextKey, end, false)) {
            int bytes = 0;
            for (int visited = 0; visited < maxRecords && bytes < MAX_STEP_BYTES; visited++) {
                if (!cursor.next()) return Optional.of(finish(revision, batch));
                byte[] revisionKey = cursor.key();
                byte[] record = cursor.value();
                bytes += record.length;
                visit(revisionKey, record, batch);
                nextKey =
                        RevisionKey.of(
                                RevisionKey.mainRevision(revisionKey),
                                RevisionKey.subRevision(revisionKey) + 1,
                                false);
            }
        }
        return Optional.empty();
    }

    private void visit(byte[] revisionKey, byte[] record, WriteBatch batch) {
        byte[] key = codec.read(record).key();
        IndexEntry newer = null;
        IndexEntry kept = KeyIndex.get(index.root(), key);
        while (kept != null && kept.mainRevision > target) {
            newer = kept;
            kept = kept.older();
        }
        boolean newest =
                kept != null
                        && kept.mainRevision == RevisionKey.mainRevision(revisionKey)
                        && kept.subRevision() == RevisionKey.subRevision(revisionKey);
        if (hasher != null) hasher.add(revisionKey, record, newest);
        if (newest) {
            kept.setOlder(null);
            if (!kept.tombstone() || kept.mainRevision == target) return;
            if (newer == null) index.remove(key);
            else newer.setOlder(null);
        }
        batch.delete(Keyspaces.KEY, revisionKey);
        removed++;
    }

    /** The future of a compaction that was applied. */
    public CompletableFuture<Void> whenCompacted(long revision) {
        synchronized (waiters) {
            if (revision <= durable) return CompletableFuture.completedFuture(null);
            if (closed) return CompletableFuture.failedFuture(closedException());
            return waiters.computeIfAbsent(revision, ignored -> new CompletableFuture<>()).copy();
        }
    }

    /** The commit that holds the removal up to this revision is complete. */
    public void committed(long revision) {
        List<CompletableFuture<Void>> completed;
        synchronized (waiters) {
            durable = Math.max(durable, revision);
            var head = waiters.headMap(durable, true);
            completed = new ArrayList<>(head.values());
            head.clear();
        }
        completed.forEach(future -> future.complete(null));
    }

    public void close() {
        List<CompletableFuture<Void>> pending;
        synchronized (waiters) {
            closed = true;
            pending = new ArrayList<>(waiters.values());
            waiters.clear();
        }
        pending.forEach(future -> future.completeExceptionally(closedException()));
    }

    private static StorageException closedException() {
        return new StorageException.ClosedException("the state machine");
    }

    private void start() {
        running = true;
        target = scheduled;
        nextKey = START;
        removed = 0;
        hasher = null;
    }

    private CompactionReport finish(long revision, WriteBatch batch) {
        finished = target;
        meta.put(FINISHED, RevisionKey.of(target, 0, false), batch);
        running = false;
        Optional<KvHash> hash =
                Optional.ofNullable(hasher).map(completedHasher -> completedHasher.hash(revision));
        hash.ifPresent(hashes::add);
        CompactionReport report = new CompactionReport(target, removed, hash);
        if (scheduled > target) start();
        return report;
    }
}
