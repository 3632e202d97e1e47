package io.quorate.engine.node;

import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.lease.LeaseManager;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.state.LeaseReader;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Grants, renews and reads leases. Only the leader knows their remaining TTL. Thread-safe. */
public final class Leases {
    private final NodeConfig config;
    private final StateReader state;
    private final LeaseManager leases;

    Leases(NodeConfig config, StateReader state, LeaseManager leases) {
        this.config = config;
        this.state = state;
        this.leases = leases;
    }

    /** Returns the leases and their keys in the local state. */
    public LeaseReader reader() {
        return state.leases();
    }

    /**
     * Grants a lease. The future completes as for {@link Kv#propose(Command, Caller)}.
     *
     * @param id the lease ID, or 0 to generate one
     * @param ttlSeconds the TTL, raised to at least {@link #minTtl}
     * @param caller the issuer, whose permissions are checked when the grant is applied
     */
    public CompletableFuture<Result> grant(long id, long ttlSeconds, Caller caller) {
        return leases.grant(id, ttlSeconds, caller);
    }

    /** Grants a lease without credentials. See {@link #grant(long, long, Caller)}. */
    public CompletableFuture<Result> grant(long id, long ttlSeconds) {
        return grant(id, ttlSeconds, Caller.ANONYMOUS);
    }

    /** Returns the command that {@link #grant(long, long, Caller)} proposes. */
    public Command.LeaseGrant newGrant(long id, long ttlSeconds) {
        return leases.newGrant(id, ttlSeconds);
    }

    /** Returns the minimum lease TTL in seconds, which is 1.5 election timeouts. */
    public long minTtl() {
        return config.minLeaseTtl();
    }

    /**
     * Renews a lease, normally without writing to the log. A follower forwards the request to the
     * leader. If the lease has expired, the future waits for its revocation. The result reflects
     * every grant and revocation that was visible on any member before the call.
     *
     * @return the TTL in seconds, or 0 if the lease does not exist. Fails with an {@link
     *     io.quorate.engine.state.model.EtcdException} if no leader responds in time: TIMEOUT,
     *     TIMEOUT_WAIT_APPLIED, NO_LEADER or STOPPED
     */
    public CompletableFuture<Long> renew(long id) {
        return leases.renew(id);
    }

    /**
     * Returns the time to live of a lease, or empty if it does not exist. A follower forwards the
     * request to the leader. The result reflects every change acknowledged before the call, and the
     * local state is at least as recent when the future completes. Fails with an {@link
     * io.quorate.engine.state.model.EtcdException} if no leader responds in time: TIMEOUT,
     * TIMEOUT_WAIT_APPLIED, NO_LEADER, LEADER_CHANGED or STOPPED.
     */
    public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return leases.timeToLive(id);
    }

    /** Returns the IDs of the leases in the local state. The leader sorts them by expiry time. */
    public List<Long> ids() {
        return leases.leaseIds();
    }
}
