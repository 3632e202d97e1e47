package io.quorate.engine.node.witness;

import io.quorate.engine.raft.RaftRole;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

/**
 * Decides whether the other voter does its part in the quorum. A wrong decision costs time, but is
 * never unsafe. Not thread-safe.
 *
 * <p>A follower must respond, and acknowledge what the leader had on its disk, within half an
 * election timeout, so a stalled disk counts as silence. A leader must be heard within a whole one.
 * When the link fails, the leader therefore usually claims the witness first, and stays the leader.
 */
final class PeerMonitor {
    private final long peerId;
    private final int electionTicks;

    private boolean keepsUp = true;
    private boolean isLeader;

    /** The remaining ticks for which the last message shows that the peer runs. */
    private int respondingTicks;

    // The current measurement: its age, whether it has seen a message, and the index it waits for.
    private int elapsedTicks;
    private boolean heard;
    private long targetIndex;

    PeerMonitor(long peerId, int electionTicks) {
        this.peerId = peerId;
        this.electionTicks = electionTicks;
    }

    boolean keepsUp() {
        return keepsUp;
    }

    /**
     * Returns whether the peer keeps up, or has just been heard, and may do so at the next ticks.
     */
    boolean isResponding() {
        return keepsUp || respondingTicks > 0;
    }

    /** Records a message from any member. */
    void onMessage(Message message) {
        if (message.from() != peerId) return;
        respondingTicks = 3;
        heard |= isLeader || message.type() == MessageType.HEARTBEAT;
    }

    /** Records that the process of a member appears to have exited. */
    void onMemberDown(long memberId) {
        if (memberId != peerId) return;
        respondingTicks = 0;
        keepsUp = false;
        heard = false;
        elapsedTicks = electionTicks;
    }

    void tick(RaftStatus status) {
        respondingTicks = Math.max(0, respondingTicks - 1);
        if (isLeader != (status.softState().role() == RaftRole.LEADER)) {
            isLeader = !isLeader;
            // A former leader lets its peer finish the election, which it may have asked for.
            keepsUp |= heard && !isLeader;
            restart(status);
            return;
        }
        elapsedTicks = Math.min(elapsedTicks + 1, electionTicks);
        boolean inTime = elapsedTicks < (isLeader ? Math.max(electionTicks / 2, 2) : electionTicks);
        boolean done =
                isLeader
                        ? match(status, peerId) >= targetIndex
                        : status.softState().leader() == peerId;
        if (heard && done) {
            keepsUp = inTime || !isLeader;
            restart(status);
        } else if (!inTime) {
            keepsUp = false;
        }
    }

    private void restart(RaftStatus status) {
        elapsedTicks = 0;
        heard = false;
        targetIndex = match(status, status.id());
    }

    private static long match(RaftStatus status, long id) {
        RaftStatus.ProgressStatus progress = status.progress().get(id);
        return progress == null ? 0 : progress.match();
    }
}
