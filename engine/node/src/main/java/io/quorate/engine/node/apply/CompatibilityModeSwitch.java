package io.quorate.engine.node.apply;

import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.compat.EtcdApplySettings;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.util.Optional;

/**
 * Takes a member from our own {@code CompatibilityMode} to etcd's or back, when it starts with
 * another transport. An entry must not be applied by other rules than it was written for. So the
 * old rules finish what is known to be committed, and the log up to there is dropped: a member that
 * needs it gets a snapshot.
 */
public final class CompatibilityModeSwitch {
    private final RaftLog log;
    private final StateMachine state;
    private final Optional<EtcdApplySettings> target;

    public CompatibilityModeSwitch(
            RaftLog log, StateMachine state, Optional<EtcdApplySettings> target) {
        this.log = log;
        this.state = state;
        this.target = target;
    }

    /** Comes before the members are read from the state. */
    public void drainOldMode() {
        if (state.compatibilityMode().isEtcdCompatible() == target.isPresent()) return;
        LogPosition position = state.applied();
        long commit = Math.min(log.hardState().commit(), log.lastIndex());
        // The bootstrap refuses a log that does not belong to the state.
        if (log.baseIndex() <= position.index()
                && position.index() < commit
                && log.term(position.index()) == position.term()) {
            LogReplayer.replay(log, commit, state, command -> true);
        }
    }

    /** Comes once log and state are known to belong together. */
    public void enterNewMode() {
        if (!state.compatibilityMode().etcd().equals(target)) {
            state.setCompatibilityMode(target);
            IoThread.await(state.commit(StateStore.Durability.SYNC));
        }
        // At each start, for a crash may bring dropped entries back.
        if (state.compatibilityMode().sinceIndex() > log.baseIndex()) {
            log.compact(state.compatibilityMode().sinceIndex());
        }
    }
}
