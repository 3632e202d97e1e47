package io.quorate.engine.node.peer;

import io.quorate.engine.node.codec.MemberRole;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.MessageType;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Exchanges {@link MemberRole}s with the peers. A member learns the roles of the others while it is
 * the leader, and otherwise that of the leader. Thread-safe.
 */
public final class PeerRoles {
    private final Supplier<ConfState> conf;
    private final Map<Long, MemberRole> roles = new ConcurrentHashMap<>();
    private volatile MemberRole local;

    /** The largest memory share that a quorum has; 0 from an older leader, and -1 if unknown. */
    private volatile int quorumMib = -1;

    /** How a member's memory share compares with the largest one that a quorum has. */
    public enum MemoryRank {
        /** No leader has been heard yet. */
        UNKNOWN,
        /** It is smaller by more than a tenth. Equal limits can yield slightly different heaps. */
        BELOW_QUORUM,
        SUFFICIENT
    }

    /**
     * Creates an exchange that knows no peer.
     *
     * @param conf supplies the applied configuration
     */
    public PeerRoles(MemberRole local, Supplier<ConfState> conf) {
        this.local = local;
        this.conf = conf;
    }

    /** Returns the role that this member advertises. */
    public MemberRole local() {
        return local;
    }

    /** Sets what this member advertises. Called by the Raft thread. */
    public void setLocal(int priority, boolean outOfSpace) {
        MemberRole current = local;
        local =
                new MemberRole(
                        current.replica(),
                        priority,
                        current.servesRequests(),
                        outOfSpace,
                        current.stateMib(),
                        Math.max(quorumMib, 0));
    }

    /**
     * Computes the memory share that the heartbeats announce. Called by the leader's Raft thread.
     *
     * @param quorum the number of voters that can continue without the others
     */
    public void updateQuorumMemory(long localId, int quorum) {
        int previousMib = Math.max(quorumMib, 0);
        int[] shares =
                conf.get().voters().stream()
                        .mapToInt(id -> {
                            MemberRole role = id == localId ? local : roles.get(id);
                            return role == null ? previousMib : role.stateMib();
                        })
                        .sorted()
                        .toArray();
        if (shares.length >= quorum) quorumMib = shares[shares.length - quorum];
    }

    /** Returns how this member's memory compares with that of a quorum. */
    public MemoryRank memoryRank() {
        int mib = quorumMib;
        if (mib < 0) return MemoryRank.UNKNOWN;
        return local.stateMib() < mib - mib / 10 ? MemoryRank.BELOW_QUORUM : MemoryRank.SUFFICIENT;
    }

    /** Adds this member's role to an outgoing message. */
    public RaftMessage addTo(RaftMessage raft) {
        return carriesRole(raft) ? raft.withRole(local) : raft;
    }

    /** Records the role in an incoming message, if its sender is a member. */
    public void onReceived(long from, RaftMessage raft) {
        if (raft.message().type() == MessageType.HEARTBEAT) {
            quorumMib = raft.role().quorumMib();
        }
        if (!carriesRole(raft) || raft.role().equals(roles.get(from))) return;
        roles.put(from, raft.role());
        roles.keySet().removeIf(id -> !conf.get().contains(id));
    }

    private static boolean carriesRole(RaftMessage raft) {
        return switch (raft.message().type()) {
            case APP, APP_RESP, HEARTBEAT, HEARTBEAT_RESP -> true;
            default -> false;
        };
    }

    /** Returns whether a peer is known to serve the requests of {@link TransportPeerClient}. */
    public boolean servesRequests(long id) {
        return roles.getOrDefault(id, MemberRole.DEFAULT).servesRequests();
    }

    /**
     * Returns whether a peer is a replica. A learner that has not responded to this member counts
     * as one, so that a replica is isolated from the start.
     */
    public boolean isReplica(long id) {
        MemberRole role = roles.get(id);
        return (role == null || role.replica()) && conf.get().learners().contains(id);
    }

    /** Returns the leader priority that a peer has last advertised, or 0. */
    public int priorityOf(long id) {
        return roles.getOrDefault(id, MemberRole.DEFAULT).priority();
    }

    /** Returns whether a peer has last advertised that it is out of space. */
    public boolean isOutOfSpace(long id) {
        return roles.getOrDefault(id, MemberRole.DEFAULT).outOfSpace();
    }
}
