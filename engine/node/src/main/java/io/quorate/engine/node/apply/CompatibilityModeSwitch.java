package io.quorate.engine.node.apply;

import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.util.Optional;

/**
 * Switches a member into or out of etcd compatibility mode ({@code CompatibilityMode}) when it
 * starts with a different transport. An entry must be applied in the mode in which it was written.
 * The entries known to be committed are therefore applied in the old mode and then discarded; a
 * peer that needs them gets a snapshot.
 */
public final class CompatibilityModeSwitch {
    private final RaftLog log;
    private final StateMachine state;
    private final Optional<EtcdApplySettings> targetSettings;

    public CompatibilityModeSwitch(
            RaftLog log, StateMachine state, Optional<EtcdApplySettings> targetSettings) {
        this.log = log;
        this.state = state;
        this.targetSettings = targetSettings;
    }

    /**
     * Applies the committed entries in the old mode. Must run before the members are read from the
     * state store.
     */
    public void applyCommittedEntriesInOldMode() {
        if (state.compatibilityMode().isEtcdCompatible() == targetSettings.isPresent()) return;
        LogPosition position = state.applied();
        long commitIndex = Math.min(log.hardState().commit(), log.lastIndex());
        // Skip the replay if the log does not match the state store; Bootstrap handles that case.
        if (log.baseIndex() <= position.index()
                && position.index() < commitIndex
                && log.term(position.index()) == position.term()) {
            LogReplayer.replay(log, commitIndex, state, command -> true);
        }
    }

    /**
     * Persists the new mode. Must run after the log and the state store have been checked against
     * each other.
     */
    public void enterNewMode() {
        if (!state.compatibilityMode().etcdSettings().equals(targetSettings)) {
            state.setCompatibilityMode(targetSettings);
            IoThread.await(state.commit(StateStore.Durability.SYNC));
        }
        // Compact at every start, because compacted entries can reappear after a crash.
        if (state.compatibilityMode().sinceIndex() > log.baseIndex()) {
            log.compact(state.compatibilityMode().sinceIndex());
        }
    }
}
