package io.quorate.engine.node.peer;

import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.MemberRole;
import io.quorate.engine.raft.protocol.ConfState;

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
        if (priority != local.priority()) {
            local = new MemberRole(local.replica(), priority, local.servesRequests());
        }
    }

    /** Adds this member's role to an outgoing message. */
    public Envelope addTo(Envelope envelope) {
        return carriesRole(envelope) ? envelope.withRole(local) : envelope;
    }

    /** Records the role in an incoming message, if its sender is a member. */
    public void onReceived(long from, Envelope envelope) {
        if (!carriesRole(envelope) || envelope.role().equals(roles.get(from))) return;
        roles.put(from, envelope.role());
        roles.keySet().removeIf(id -> !conf.get().contains(id));
    }

    private static boolean carriesRole(Envelope envelope) {
        return switch (envelope.message().type()) {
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
}
