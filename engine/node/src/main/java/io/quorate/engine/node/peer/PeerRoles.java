package io.quorate.engine.node.peer;

import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.MemberRole;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.MessageType;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Exchanges {@link MemberRole}s with the peers. A member learns the roles of the others while it is
 * the leader, which is the only member that acts on them. Thread-safe.
 */
public final class PeerRoles {
    private final Supplier<ConfState> conf;
    private final Map<Long, MemberRole> roles = new ConcurrentHashMap<>();
    private volatile MemberRole local;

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

    /** Sets the leader priority that this member advertises. Called by the Raft thread. */
    public void setLocalPriority(int priority) {
        if (priority != local.priority()) local = new MemberRole(local.replica(), priority);
    }

    /** Adds this member's role to an outgoing response. */
    public Envelope addTo(Envelope envelope) {
        return carriesRole(envelope) ? envelope.withRole(local) : envelope;
    }

    /** Records the role in an incoming response, if its sender is a member. */
    public void onReceived(long from, Envelope envelope) {
        if (!carriesRole(envelope) || envelope.role().equals(roles.get(from))) return;
        roles.put(from, envelope.role());
        roles.keySet().removeIf(id -> !conf.get().contains(id));
    }

    private static boolean carriesRole(Envelope envelope) {
        MessageType type = envelope.message().type();
        return type == MessageType.HEARTBEAT_RESP || type == MessageType.APP_RESP;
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
}
