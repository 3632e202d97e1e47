package io.quorate.engine.state;

import io.quorate.engine.state.alarm.AlarmStore;
import io.quorate.engine.state.auth.AuthStore;
import io.quorate.engine.state.lease.LeaseStore;
import io.quorate.engine.state.membership.DowngradeState;
import io.quorate.engine.state.membership.Membership;
import io.quorate.engine.state.mvcc.Compactor;
import io.quorate.engine.state.mvcc.IndexLoader;
import io.quorate.engine.state.mvcc.RecordCache;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.watch.EventHistory;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

/**
 * What is in the heap of one state: another one takes its place as a whole when the snapshot of
 * another member does. The thread rules are those of the parts.
 */
record StateComponents(
        WriteTxn writer,
        LeaseStore leases,
        Compactor compactor,
        Membership membership,
        AlarmStore alarms,
        DowngradeState downgrade,
        AuthStore auth,
        MetaStore meta) {

    /**
     * Reads all of it from a view. Takes about a second for each million rows.
     *
     * @param history begins anew behind what the view holds
     * @throws io.quorate.spi.storage.StorageException.CorruptionException when a row is not what it
     *     must be
     */
    static StateComponents load(
            ReadView view, StateStore store, StateOptions options, EventHistory history) {
        MetaStore meta = new MetaStore(view);
        long compacted = Compactor.lastCompactRevision(meta);
        IndexLoader recovery = IndexLoader.load(view);
        // Compaction may have removed the row of the newest revision; it must not come again.
        long revision = Math.max(recovery.lastRevision(), compacted);
        LeaseStore leases = LeaseStore.load(view, recovery.index());
        history.reset(revision);
        WriteTxn writer =
                new WriteTxn(
                        store,
                        recovery.index(),
                        new RecordCache(options.cacheBytes()),
                        history,
                        leases,
                        revision,
                        compacted);
        return new StateComponents(
                writer,
                leases,
                new Compactor(recovery.index(), meta),
                new Membership(view),
                new AlarmStore(view),
                new DowngradeState(view),
                new AuthStore(view),
                meta);
    }
}
