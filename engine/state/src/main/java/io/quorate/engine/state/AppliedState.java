package io.quorate.engine.state;

import io.quorate.engine.state.compat.ClusterProtocol;
import io.quorate.engine.state.index.HeapGuard;
import io.quorate.engine.state.lease.LeaseStore;
import io.quorate.engine.state.mvcc.CompactionHashPolicy;
import io.quorate.engine.state.mvcc.IndexSnapshot;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.mvcc.StateSeqLock;
import io.quorate.engine.state.watch.EventHistory;
import io.quorate.engine.state.watch.WatchHub;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;

import java.util.concurrent.Executor;

/**
 * What the writer of a state machine publishes to its readers. Only the apply thread assigns the
 * fields.
 */
final class AppliedState {
    final StateStore store;
    final StateOptions options;
    final EventHistory history;
    final PersistentV2Store v2Store;
    final StateSeqLock seqLock = new StateSeqLock();
    final RevisionPins pins = new RevisionPins();
    final CompactionHashPolicy hashPolicy = new CompactionHashPolicy();
    final WatchHub watches;

    volatile StateComponents components;
    volatile IndexSnapshot snapshot;
    volatile ClusterProtocol protocol;

    /** Commits part of a large command. */
    Runnable spillAction = () -> {};

    AppliedState(StateStore store, ReadView view, StateOptions options, Executor dispatcher) {
        this.store = store;
        this.options = options;
        // First, because a later protocol version may have other record formats.
        this.protocol = ClusterProtocol.load(view);
        this.history = new EventHistory(0, options.historyBytes());
        this.components = loadComponents(view, new LeaseStore());
        this.v2Store = new PersistentV2Store(view);
        publish(store.applied());
        pins.advance(snapshot.compactRevision());
        this.watches =
                new WatchHub(
                        store,
                        history,
                        () -> snapshot,
                        seqLock,
                        pins,
                        options.memory(),
                        dispatcher);
    }

    private StateComponents loadComponents(ReadView view, LeaseStore leases) {
        return StateComponents.load(view, store, options, history, leases, () -> spillAction.run());
    }

    /** Makes the changes to the keys visible to readers. */
    void publish(LogPosition position) {
        WriteTxn writer = components.writer();
        snapshot =
                new IndexSnapshot(
                        writer.index().freeze(),
                        writer.revision(),
                        writer.compactRevision(),
                        position);
    }

    /** Replaces the state with the content of the store. */
    void reload() {
        components.checkpointer().close();
        components.verifier().close();
        // The heap need not have room for both the old and the new index.
        components.writer().index().discard();
        publish(snapshot.applied());
        components.compactor().close();
        try (ReadView view = HeapGuard.guard(store.view())) {
            components = loadComponents(view, components.leases());
            v2Store.reloadFrom(view);
            protocol = ClusterProtocol.load(view);
            publish(view.applied());
            pins.advance(snapshot.compactRevision());
        }
    }

    /** Changes the protocol as part of the next commit. Apply thread only. */
    void setProtocol(ClusterProtocol newProtocol) {
        protocol = newProtocol;
        components
                .meta()
                .put(ClusterProtocol.META_KEY, newProtocol.encode(), components.writer().batch());
    }
}
