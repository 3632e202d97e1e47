package io.quorate.engine.state;

import io.quorate.engine.state.alarm.AlarmStore;
import io.quorate.engine.state.auth.AuthStore;
import io.quorate.engine.state.checkpoint.IndexCheckpointer;
import io.quorate.engine.state.index.HeapGuard;
import io.quorate.engine.state.index.RecordCache;
import io.quorate.engine.state.lease.LeaseStore;
import io.quorate.engine.state.membership.DowngradeState;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.mvcc.IndexLoader;
import io.quorate.engine.state.mvcc.RecordVerifier;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.watch.EventHistory;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

/**
 * The in-memory components of a state machine, which are replaced together when a snapshot is
 * installed. Each component documents its own thread safety.
 */
record StateComponents(
        WriteTxn writer,
        LeaseStore leases,
        Compactor compactor,
        IndexCheckpointer checkpointer,
        RecordVerifier verifier,
        Membership membership,
        AlarmStore alarms,
        DowngradeState downgrade,
        AuthStore auth,
        MetaStore meta) {

    /**
     * Loads all components from a view.
     *
     * @param history is reset to start after the view's revision
     * @param leases is updated in place, so that two sets of leases are never on the heap
     * @throws io.quorate.spi.storage.StorageException.CorruptionException if a record is malformed
     *     or missing
     */
    static StateComponents load(
            ReadView view,
            StateStore store,
            StateOptions options,
            EventHistory history,
            LeaseStore leases,
            Runnable commitAction) {
        MetaStore meta = new MetaStore(view);
        long compactRevision = Compactor.lastCompactRevision(meta);
        RecordCache cache = new RecordCache(options.cacheBytes());
        var checkpointer = new IndexCheckpointer(options.checkpoints(), view);
        IndexLoader.Loaded loaded = checkpointer.load(view, cache, meta, HeapGuard::check);
        // Compaction may have deleted the record of the newest revision, which must not be reused.
        long revision = Math.max(loaded.lastRevision(), compactRevision);
        leases.load(view, loaded.index());
        history.reset(revision);
        WriteTxn writer =
                new WriteTxn(
                        store,
                        loaded.index(),
                        cache,
                        history,
                        leases,
                        commitAction,
                        revision,
                        compactRevision);
        return new StateComponents(
                writer,
                leases,
                new Compactor(loaded.index(), meta, checkpointer.tombstoneLog(), view),
                checkpointer,
                new RecordVerifier(loaded),
                new Membership(view),
                new AlarmStore(view),
                new DowngradeState(view),
                new AuthStore(view),
                meta);
    }
}
