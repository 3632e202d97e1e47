package io.quorate.engine.state.checkpoint;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.index.RecordCache;
import io.quorate.engine.state.mvcc.IndexLoader;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.TombstoneLog;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.WriteBatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Loads the key index from its checkpoint, and keeps that checkpoint recent. A checkpoint is a
 * cache: if it cannot be written or read, the index is rebuilt from the records instead.
 *
 * <p>A checkpoint is replaced in three steps. After a crash at any point, the store refers to the
 * old checkpoint or to the new one, and that one is complete.
 *
 * <ol>
 *   <li>A background task writes and syncs the new checkpoint, while commands are applied.
 *   <li>The apply thread commits a {@link CheckpointRef} to it.
 *   <li>When that commit is durable, a background task deletes the old checkpoint.
 * </ol>
 *
 * <p>Confined to the apply thread, except for those tasks.
 */
public final class IndexCheckpointer implements AutoCloseable {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.state");

    /**
     * A checkpoint is due after one change per this many bytes of the index. This bounds the bytes
     * written per change, and the replay to about a twentieth of the keys.
     */
    private static final long INDEX_BYTES_PER_CHANGE = 768;

    private final Optional<CheckpointOptions> options;
    private final TombstoneLog tombstoneLog;

    /** Held by background tasks, so that {@link #close} can wait for them. */
    private final ReentrantLock taskLock = new ReentrantLock();

    private volatile boolean closed;
    private Optional<CheckpointRef> current;
    private long changesAtLastCheckpoint;

    /** The checkpoint that is being written; completes with none if that fails. */
    private @Nullable CompletableFuture<Optional<CheckpointRef>> pending;

    /** The checkpoints that were replaced and are not deleted yet. Also changed by tasks. */
    private final Set<Long> replacedIds = ConcurrentHashMap.newKeySet();

    /** The executor of the last call to {@link #advance}. */
    private volatile Executor executor = Runnable::run;

    /** Creates the checkpointer of a store. Call {@link #load} next. */
    public IndexCheckpointer(Optional<CheckpointOptions> options, ReadView view) {
        this.options = options;
        this.tombstoneLog = new TombstoneLog(view);
        this.current = CheckpointRef.find(view);
    }

    /** Returns the log that compaction must maintain. Thread-safe. */
    public TombstoneLog tombstoneLog() {
        return tombstoneLog;
    }

    /**
     * Loads the index, and deletes the checkpoints that the store does not refer to.
     *
     * @param heapCheck throws if the heap is almost full
     */
    public IndexLoader.Loaded load(
            ReadView view, RecordCache cache, MetaStore meta, Runnable heapCheck) {
        // Also without options, so that an offline tool leaves the checkpoint valid.
        current.ifPresent(ref -> tombstoneLog.keepAfter(ref.revision()));
        long currentId = current.map(CheckpointRef::id).orElse(0L);
        deleteCheckpoints(id -> id != currentId);
        if (current.isPresent() && options.isPresent()) {
            CheckpointRef ref = current.get();
            try {
                IndexLoader.Loaded loaded =
                        IndexLoader.replay(
                                CheckpointCodec.read(options.get().store(), ref, cache, heapCheck),
                                ref.revision(),
                                view,
                                meta);
                LOG.log(
                        INFO,
                        "loaded the key index from its checkpoint",
                        LogFields.of(
                                "checkpoint-revision",
                                ref.revision(),
                                "replayed-records",
                                loaded.records()));
                return loaded;
            } catch (IOException | RuntimeException e) {
                LOG.log(
                        WARNING,
                        "cannot load the index checkpoint; rebuilding the key index",
                        LogFields.of("checkpoint", ref.id(), "error", e.toString()));
                changesAtLastCheckpoint = Long.MIN_VALUE / 2; // replace it at once
            }
        }
        return IndexLoader.rebuild(new KeyIndex(cache), view, meta);
    }

    /**
     * Starts a checkpoint if one is due, or adds the outcome of the previous one to the batch. Must
     * not be called during a command, whose deletions the checkpoint may already contain.
     *
     * @param snapshots supplies the latest published state, on any thread
     * @return whether the batch should be synced
     */
    public boolean advance(
            KeyIndex index,
            Supplier<IndexSnapshot> snapshots,
            WriteBatch batch,
            Executor executor) {
        if (options.isEmpty()) return false;
        this.executor = executor;
        if (pending != null) {
            if (!pending.isDone()) return false;
            Optional<CheckpointRef> written = pending.join();
            pending = null;
            return replaceCurrent(written, batch);
        }
        long indexBytes = index.root().heapBytes();
        long dueChanges = Math.max(options.get().minChanges(), indexBytes / INDEX_BYTES_PER_CHANGE);
        if (index.changes() - changesAtLastCheckpoint < dueChanges) return false;
        changesAtLastCheckpoint = index.changes();
        if (indexBytes < options.get().minIndexBytes()) {
            return replaceCurrent(Optional.empty(), batch);
        }
        long revision = snapshots.get().revision();
        if (current.isEmpty()) tombstoneLog.keepAfter(revision);
        var result = new CompletableFuture<Optional<CheckpointRef>>();
        pending = result;
        CheckpointStore store = options.get().store();
        execute(() -> result.complete(write(store, revision, snapshots)));
        return false;
    }

    private Optional<CheckpointRef> write(
            CheckpointStore store, long revision, Supplier<IndexSnapshot> snapshots) {
        Supplier<KeyIndex.Node> currentRoot =
                () -> {
                    if (closed) throw new CancellationException();
                    return snapshots.get().root();
                };
        long id = 0;
        try (CheckpointStore.Writer writer = store.create()) {
            id = writer.id();
            var ref = new CheckpointRef(id, revision, CheckpointCodec.write(currentRoot, writer));
            LOG.log(INFO, "saved an index checkpoint", LogFields.of("revision", revision));
            return Optional.of(ref);
        } catch (IOException | RuntimeException e) {
            if (!closed) {
                LOG.log(
                        WARNING,
                        "cannot save an index checkpoint; a restart will rebuild the key index",
                        LogFields.of("error", e.toString()));
            }
            long failedId = id;
            deleteCheckpoints(other -> other == failedId);
            return Optional.empty();
        }
    }

    /**
     * Replaces the reference. After a failure the old checkpoint is dropped too, because its
     * tombstone log would grow without bound.
     */
    private boolean replaceCurrent(Optional<CheckpointRef> next, WriteBatch batch) {
        tombstoneLog.keepAfter(next.map(CheckpointRef::revision).orElse(TombstoneLog.KEEP_NONE));
        if (current.isEmpty() && next.isEmpty()) return false;
        next.ifPresentOrElse(
                ref -> batch.put(Keyspaces.CHECKPOINT, CheckpointRef.KEY, ref.encode()),
                () -> batch.delete(Keyspaces.CHECKPOINT, CheckpointRef.KEY));
        current.ifPresent(ref -> replacedIds.add(ref.id()));
        // The ID of a checkpoint whose file was lost can be used again.
        next.ifPresent(ref -> replacedIds.remove(ref.id()));
        current = next;
        return true;
    }

    /** Signals that the pending batch was committed, and is durable when the future completes. */
    public void onSync(CompletableFuture<Void> durable) {
        if (replacedIds.isEmpty()) return;
        Set<Long> ids = Set.copyOf(replacedIds);
        Runnable cleanup =
                () -> {
                    deleteCheckpoints(ids::contains);
                    replacedIds.removeAll(ids);
                };
        var unused = durable.thenRun(() -> execute(cleanup));
    }

    private void execute(Runnable task) {
        executor.execute(() -> {
            taskLock.lock();
            try {
                if (!closed) task.run();
            } finally {
                taskLock.unlock();
            }
        });
    }

    private void deleteCheckpoints(LongPredicate isObsolete) {
        if (options.isEmpty()) return;
        CheckpointStore store = options.get().store();
        try {
            for (long id : store.list()) {
                if (isObsolete.test(id)) store.delete(id);
            }
        } catch (IOException e) {
            LOG.log(
                    WARNING,
                    "cannot delete an index checkpoint",
                    LogFields.of("error", e.toString()));
        }
    }

    /** Cancels the background tasks, and waits for a running one to notice. */
    @Override
    public void close() {
        closed = true;
        taskLock.lock();
        taskLock.unlock();
    }
}
