package io.quorate.engine.node.raft;

import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import java.util.function.LongSupplier;

/**
 * Sends Raft's messages to the peers, and a snapshot with its data. Confined to the Raft thread.
 */
public final class PeerOutbox {
    private final PeerSender sender;
    private final OutgoingSnapshots snapshots;
    private final HeartbeatDelayDetector heartbeatDetector;
    private final LongSupplier nanoTime;
    private int snapshotsInFlight;

    public PeerOutbox(
            PeerSender sender,
            OutgoingSnapshots snapshots,
            HeartbeatDelayDetector heartbeatDetector,
            LongSupplier nanoTime) {
        this.sender = sender;
        this.snapshots = snapshots;
        this.heartbeatDetector = heartbeatDetector;
        this.nanoTime = nanoTime;
    }

    /** Queues a message until {@link #flush}, or starts sending a snapshot. */
    void send(Message message) {
        if (message.type() == MessageType.SNAP) {
            snapshotsInFlight++;
            sender.sendSnapshot(message, snapshots.removeView(message.requireSnapshot().index()));
            return;
        }
        if (message.type() == MessageType.HEARTBEAT) {
            heartbeatDetector.onHeartbeatSent(message.to(), nanoTime.getAsLong());
        }
        sender.send(message);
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

    /** Records the end of a snapshot transfer, whether it succeeded or not. */
    void onSnapshotSent() {
        if (--snapshotsInFlight == 0) snapshots.onAllSent();
    }

    void onLeaderChanged() {
        heartbeatDetector.reset();
    }

    void tick() {
        snapshots.tick();
    }

    /** Releases the snapshots that were not sent. */
    void close() {
        snapshots.close();
    }
}
