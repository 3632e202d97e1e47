package io.quorate.engine.node.raft;

import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.spi.storage.LogPosition;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** What happens to a replica; the raft thread takes these from its mailbox, in order. */
public sealed interface RaftEvent {
    /** Somebody proposes. */
    record Propose(PendingProposal proposal) implements RaftEvent {}

    /** Somebody wants a linearizable point. */
    record Read(ReadIndexQueue.Waiter waiter) implements RaftEvent {}

    /** Messages that came together from another member. */
    record Step(List<Message> messages) implements RaftEvent {}

    /** A snapshot of another member has come in. */
    record SnapshotReceived(ReceivedSnapshot snapshot) implements RaftEvent {}

    /**
     * The snapshot that arrived is the state now.
     *
     * @param position its position
     */
    record SnapshotInstalled(LogPosition position) implements RaftEvent {}

    /** How a snapshot to another member ended. */
    record SnapshotSent(long to, boolean received) implements RaftEvent {}

    /** Messages to another member were lost. */
    record Unreachable(long peer) implements RaftEvent {}

    /** Somebody wants another leader. */
    record TransferLeader(PendingLeaderTransfer transfer) implements RaftEvent {}

    /** Ticks at once, for a member that knows no leader. */
    record AdvanceTicks(int ticks) implements RaftEvent {}

    /** Somebody wants a picture of raft. */
    record GetStatus(CompletableFuture<RaftStatus> future) implements RaftEvent {}

    /**
     * Entries were applied and are visible.
     *
     * @param position the last of them
     * @param changes the membership changes among them, as raft is to apply them
     * @param responses what to tell raft
     */
    record EntriesApplied(LogPosition position, List<ConfChange> changes, List<Message> responses)
            implements RaftEvent {}

    /** The state is durable up to here, so the log may let go (I4). */
    record Checkpointed(LogPosition position) implements RaftEvent {}

    /** Events without content. */
    enum Signal implements RaftEvent {
        TICK,
        /** A write to the log has ended. */
        WRITE_COMPLETED,
        STOP
    }
}
