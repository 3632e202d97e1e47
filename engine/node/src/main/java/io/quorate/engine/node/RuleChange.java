package io.quorate.engine.node;

import io.quorate.engine.state.EtcdPeers;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.IoThread;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore;

import java.util.Optional;

/**
 * Takes a member from our own {@link Rules} to etcd's or back, when it starts with another
 * transport. An entry must not be applied by other rules than it was written for. So the old rules
 * finish what is known to be committed, and the log up to there is dropped: a member that needs it
 * gets a snapshot.
 */
final class RuleChange {
    private final RaftLog log;
    private final StateMachine state;
    private final Optional<EtcdPeers> wanted;

    RuleChange(RaftLog log, StateMachine state, Optional<EtcdPeers> wanted) {
        this.log = log;
        this.state = state;
        this.wanted = wanted;
    }

    /** Comes before the members are read from the state. */
    void finishOld() {
        if (state.rules().amongEtcd() == wanted.isPresent()) return;
        Applied at = state.applied();
        long commit = Math.min(log.hardState().commit(), log.lastIndex());
        // The bootstrap refuses a log that does not belong to the state.
        if (log.baseIndex() <= at.index()
                && at.index() < commit
                && log.term(at.index()) == at.term()) {
            Replay.run(log, commit, state, command -> true);
        }
    }

    /** Comes once log and state are known to belong together. */
    void beginNew() {
        if (!state.rules().etcd().equals(wanted)) {
            state.follow(wanted);
            IoThread.await(state.commit(StateStore.Durability.FORCE));
        }
        // At each start, for a crash may bring dropped entries back.
        if (state.rules().since() > log.baseIndex()) log.compact(state.rules().since());
    }
}
