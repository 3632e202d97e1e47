package io.quorate.engine.node.raft;

import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.raft.ElectionFloor;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.spi.storage.LogPosition;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** An input of the Raft loop. Events are processed in the order in which they were posted. */
public sealed interface RaftEvent
        permits Proposal,
                RaftEvent.Read,
                RaftEvent.Step,
                RaftEvent.SnapshotReceived,
                RaftEvent.SnapshotInstalled,
                RaftEvent.SnapshotSent,
                RaftEvent.Unreachable,
                RaftEvent.PeerDown,
                RaftEvent.TransferLeader,
                RaftEvent.AdvanceTicks,
                RaftEvent.GetStatus,
                RaftEvent.EntriesApplied,
                RaftEvent.Checkpointed,
                RaftEvent.Signal,
                RaftEvent.Participate {
    /** A request for a linearizable read barrier. */
    record Read(ReadIndexQueue.Waiter waiter) implements RaftEvent {}

    /** A batch of messages from a peer. */
    record Step(List<Message> messages) implements RaftEvent {
        private static final int MESSAGE_OVERHEAD_BYTES = 128;

        /** Returns the approximate heap size of the messages that wait for a log write. */
        long heapBytes() {
            long bytes = 0;
            for (Message message : messages) {
                if (writesLog(message)) {
                    bytes += MESSAGE_OVERHEAD_BYTES + Entry.heapBytes(message.entries());
                }
            }
            return bytes;
        }

        /** Returns the approximate heap size of the other messages. */
        long controlBytes() {
            long bytes = 0;
            for (Message message : messages) {
                if (!writesLog(message)) {
                    bytes +=
                            MESSAGE_OVERHEAD_BYTES
                                    + message.context().length
                                    + Entry.heapBytes(message.entries());
                }
            }
            return bytes;
        }

        static boolean writesLog(Message message) {
            return message.type() == MessageType.PROP || message.type() == MessageType.APP;
        }
    }

    /** A snapshot was received from a peer. */
    record SnapshotReceived(ReceivedSnapshot snapshot) implements RaftEvent {}

    /**
     * A received snapshot has replaced the state store.
     *
     * @param position the position of the snapshot
     */
    record SnapshotInstalled(LogPosition position) implements RaftEvent {}

    /** The transfer of a snapshot to a peer has finished or failed. */
    record SnapshotSent(long to, boolean received) implements RaftEvent {}

    /** Messages to a peer could not be delivered. */
    record Unreachable(long peer) implements RaftEvent {}

    /** The process of a peer appears to have exited. */
    record PeerDown(long peer) implements RaftEvent {}

    /** A request to transfer leadership. */
    record TransferLeader(PendingLeaderTransfer transfer) implements RaftEvent {}

    /** Fast-forwards the election timer if no leader is known. */
    record AdvanceTicks(int ticks) implements RaftEvent {}

    /** A request for the Raft status. */
    record GetStatus(CompletableFuture<RaftStatus> future) implements RaftEvent {}

    /**
     * Entries were applied and are visible to reads.
     *
     * @param position the position of the last entry
     * @param changes the membership changes among them, for Raft to apply
     * @param responses the messages to step into Raft
     */
    record EntriesApplied(LogPosition position, List<ConfChange> changes, List<Message> responses)
            implements RaftEvent {}

    /** The state store is durable up to this position, so the log may be compacted up to it. */
    record Checkpointed(LogPosition position) implements RaftEvent {}

    /** Events without a payload. */
    enum Signal implements RaftEvent {
        TICK,
        /** A log write has completed or failed. */
        WRITE_COMPLETED,
        /** It is this member's turn to campaign after its leader was found to be down. */
        CAMPAIGN_EARLY,
        /** A deadline of the {@link ProposalPacer} has passed. */
        PROPOSALS_DUE,
        /** A call to the witness has completed. */
        WITNESS_UPDATE,
        STOP
    }

    /** Ends the suspension of the member, and sets or lifts its election floor. */
    record Participate(Optional<ElectionFloor> floor) implements RaftEvent {}
}
