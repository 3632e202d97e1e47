package io.quorate.engine.node.raft;

import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.spi.storage.ReadView;

import java.util.function.LongSupplier;

/**
 * Sends Raft's messages to the peers, and a snapshot with its data. Confined to the Raft thread.
 */
public final class PeerOutbox {
    private final PeerSender sender;
    private final OutgoingSnapshots snapshots;
    private final ReplicaSnapshots replicaSnapshots;
    private final HeartbeatDelayDetector heartbeatDetector;
    private final LongSupplier nanoTime;
    private int snapshotsInFlight;

    public PeerOutbox(
            PeerSender sender,
            OutgoingSnapshots snapshots,
            ReplicaSnapshots replicaSnapshots,
            HeartbeatDelayDetector heartbeatDetector,
            LongSupplier nanoTime) {
        this.sender = sender;
        this.snapshots = snapshots;
        this.replicaSnapshots = replicaSnapshots;
        this.heartbeatDetector = heartbeatDetector;
        this.nanoTime = nanoTime;
    }

    /** Queues a message until {@link #flush}, or starts sending a snapshot. */
    void send(Message message) {
        if (message.type() == MessageType.SNAP) {
            sendSnapshot(message, snapshots.removeView(message.requireSnapshot().index()));
            return;
        }
        if (message.type() == MessageType.HEARTBEAT) {
            heartbeatDetector.onHeartbeatSent(message.to(), nanoTime.getAsLong());
        }
        sender.send(message);
    }

    private void sendSnapshot(Message message, ReadView view) {
        if (replicaSnapshots.tryStart(message.to())) {
            snapshotsInFlight++;
            sender.sendSnapshot(message, view);
        } else {
            view.close();
            if (snapshotsInFlight == 0) snapshots.onAllSent();
        }
    }

    void flush() {
        sender.flush();
    }

    boolean isConnected(long memberId) {
        return sender.isConnected(memberId);
    }

    /** See {@link PeerSender#awaitsFormerPeers}. */
    boolean awaitsFormerPeers() {
        return sender.awaitsFormerPeers();
    }

    boolean isSendingSnapshot() {
        return snapshotsInFlight != 0;
    }

    /** Returns whether a snapshot is in flight to a voter, or to a learner that may become one. */
    boolean isSendingSnapshotToVoter() {
        return snapshotsInFlight > (replicaSnapshots.isSending() ? 1 : 0);
    }

    /** Records the end of a snapshot transfer, whether it succeeded or not. */
    void onSnapshotSent(long to, boolean received) {
        replicaSnapshots.onSent(to, received);
        if (--snapshotsInFlight == 0) snapshots.onAllSent();
    }

    void onLeaderChanged() {
        heartbeatDetector.reset();
        replicaSnapshots.onLeaderChanged();
    }

    void tick(RawNode raft) {
        snapshots.tick();
        replicaSnapshots.tick().ifPresent(id -> raft.reportSnapshot(id, false));
    }

    /** Releases the snapshots that were not sent. */
    void close() {
        snapshots.close();
    }
}
