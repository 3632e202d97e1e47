package io.quorate.engine.state;

import io.quorate.engine.state.checkpoint.CheckpointTransfer;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.PartialRevision;
import io.quorate.spi.storage.ReadView;

/** Reads the state store as a whole: its size, its hash and its records. Thread-safe. */
public final class StorageReader {
    private final AppliedState state;

    StorageReader(AppliedState state) {
        this.state = state;
    }

    /** Opens a view of all keyspaces as of the last commit. The caller must close it. */
    public ReadView view() {
        return PartialRevision.hide(state.store.view());
    }

    /**
     * Like {@link #view}, with the blocks of the index checkpoint in {@link
     * Keyspaces#CHECKPOINT_BLOCKS}.
     */
    public ReadView snapshotView() {
        return state.options
                .checkpoints()
                .map(options -> CheckpointTransfer.send(view(), options.store()))
                .orElseGet(this::view);
    }

    /**
     * Hashes all committed keyspaces, for etcd's Hash RPC. The result is meaningful only for an
     * idle cluster, because its revision may be later than the data that was hashed.
     */
    public StoreHash hash() {
        try (ReadView view = view()) {
            return new StoreHash(StoreHasher.hash(view), state.snapshot.revision());
        }
    }

    /** Returns the disk space that the store has allocated, in bytes. */
    public long sizeOnDisk() {
        return state.store.sizeOnDisk();
    }

    /** Returns the size of the store's live data in bytes. */
    public long sizeInUse() {
        return state.store.sizeInUse();
    }

    /**
     * Returns the bytes that count against the storage quota: the live data, except for the records
     * that an operator cannot remove by deleting keys and compacting. Thread-safe.
     */
    public long quotaBytes() {
        long retainedBytes =
                state.components.compactor().retainedTombstoneBytes()
                        + state.components.checkpointer().tombstoneLog().bytes()
                        + state.v2Store.store().historyRecordBytes();
        return Math.max(0, state.store.sizeInUse() - retainedBytes);
    }

    /**
     * Returns an upper bound on the heap that the replicated state retains, in bytes. It includes
     * room for the tombstones of all live keys, so deleting keys never increases it. It does not
     * depend on garbage collection, but may differ slightly between members and after a restart.
     * Takes constant time. Thread-safe.
     */
    public long memoryBytes() {
        IndexSnapshot current = state.snapshot;
        return current.root().heapBytes()
                + KeyIndex.deletionBytes(current.root(), current.revision())
                + state.components.leases().memoryBytes()
                + state.components.auth().state().memoryBytes()
                + state.v2Store.store().memoryBytes();
    }

    /** Returns whether {@link #view} lacks changes that have been applied. Apply thread only. */
    public boolean hasUncommittedChanges() {
        return state.components.writer().batch().bytes() > 0;
    }
}
