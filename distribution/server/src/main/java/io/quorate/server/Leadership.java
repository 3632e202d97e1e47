package io.quorate.server;

/**
 * A member's view of the Raft leader.
 *
 * <p>This is not a lock: a leader that is partitioned or paused may not know yet that it has been
 * replaced. For work that only one process may do, use {@link
 * io.quorate.api.client.Client#election}.
 *
 * @param memberId the unsigned ID of this member; 0 until it is ready
 * @param leaderId the unsigned ID of the leader; 0 if the member knows none, or has stopped
 */
public record Leadership(long memberId, long leaderId) {
    /** Returns whether this member regards itself as the leader. */
    public boolean isLeader() {
        return leaderId != 0 && leaderId == memberId;
    }

    /** Shows the IDs in hexadecimal, as logs and {@code etcdctl} do. */
    @Override
    public String toString() {
        return "Leadership[memberId=%x, leaderId=%x]".formatted(memberId, leaderId);
    }
}
