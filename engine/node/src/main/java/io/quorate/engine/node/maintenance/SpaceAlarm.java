package io.quorate.engine.node.maintenance;

import io.quorate.engine.node.peer.PeerRoles.MemoryRank;
import io.quorate.engine.node.raft.LocalRaftState;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.index.HeapGuard;
import io.quorate.engine.state.model.Alarm;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Raises this member's NOSPACE alarm when the state exceeds the quota or its share of the memory. A
 * replica never does, nor does a member for its memory if a quorum has more; see {@link
 * LocalSpace}. Thread-safe, except for {@link #checkMemory}.
 */
public final class SpaceAlarm {
    private final StateReader state;
    private final LocalRaftState raftState;
    private final BackendQuota quota;
    private final StateMemoryLimit stateMemory;
    private final Function<Command, CompletableFuture<?>> proposer;
    private final Alarm alarm;
    private final AtomicBoolean inFlight = new AtomicBoolean();

    /**
     * Creates the alarm.
     *
     * @param proposer proposes a command that is safe to apply more than once
     */
    public SpaceAlarm(
            StateReader state,
            LocalRaftState raftState,
            BackendQuota quota,
            StateMemoryLimit stateMemory,
            Function<Command, CompletableFuture<?>> proposer) {
        this.state = state;
        this.raftState = raftState;
        this.quota = quota;
        this.stateMemory = stateMemory;
        this.proposer = proposer;
        this.alarm = new Alarm(raftState.memberId(), Alarm.NOSPACE);
    }

    /** Returns the quota that the alarm enforces. */
    public BackendQuota quota() {
        return quota;
    }

    public boolean isActive() {
        return state.alarms().contains(alarm);
    }

    /**
     * Proposes the alarm unless it is active or already being proposed. The future completes when
     * the attempt has succeeded or failed.
     */
    public CompletableFuture<?> raiseForQuota() {
        return raise(() -> {});
    }

    /** Like {@link #raiseForQuota}, for a state that exceeds its share of the memory. */
    public CompletableFuture<?> raiseForMemory() {
        return raftState.memoryRank() == MemoryRank.UNKNOWN || isMemoryLimitLocal()
                ? CompletableFuture.completedFuture(null)
                : raise(stateMemory::logAlarm);
    }

    /** Returns whether the cluster continues when this member has run out of memory. */
    public boolean isMemoryLimitLocal() {
        return raftState.isReadReplica() || raftState.memoryRank() == MemoryRank.BELOW_QUORUM;
    }

    /** Returns whether all members reject the commands that add data. */
    public boolean isActiveForAnyMember() {
        return state.alarms().stream().anyMatch(active -> active.type() == Alarm.NOSPACE);
    }

    private CompletableFuture<?> raise(Runnable logCause) {
        if (raftState.isReadReplica() || isActive() || !inFlight.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        logCause.run();
        return proposer.apply(new Command.RaiseAlarm(alarm))
                .whenComplete((raised, thrown) -> inFlight.set(false));
    }

    /** Raises the alarm if the state has grown beyond its share. Called by the apply thread. */
    public void checkMemory() {
        if (stateMemory.update(raftState.applyBacklog() <= 0, state.kv().hasCompactedHistory())) {
            var _ = raiseForMemory();
        }
        // The alarm cannot stop entries that members with more memory have already committed.
        if (state.storage().memoryBytes() <= 2 * stateMemory.shareBytes()) return;
        HeapGuard.check();
        HeapGuard.checkBudget(state.storage().memoryBytes());
    }
}
