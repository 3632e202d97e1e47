package io.quorate.api.client.lease;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.SessionLoss;
import io.quorate.api.client.call.Calls;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;

/** Opens the sessions of a client, and replaces the shared one when it is lost. Thread-safe. */
public final class Sessions {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private final RpcClient rpc;
    private final LeaseRenewer renewer;
    private final BiConsumer<SessionLoss, String> onLoss;
    private final AtomicReference<@Nullable CompletableFuture<LeaseSession>> sharedSession =
            new AtomicReference<>();

    /**
     * Creates the session factory of a client.
     *
     * @param onLoss receives each loss, with the purpose of the session. It must not block
     */
    public Sessions(RpcClient rpc, LeaseRenewer renewer, BiConsumer<SessionLoss, String> onLoss) {
        this.rpc = rpc;
        this.renewer = renewer;
        this.onLoss = onLoss;
    }

    /** Grants a lease that nothing renews yet. */
    public LeaseGrantResponse grant(long ttlSeconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        return Calls.execute(rpc, LeaseGrpc.getLeaseGrantMethod(), request);
    }

    /**
     * Grants a lease, and blocks until it has been renewed once.
     *
     * @param purpose what the log calls the user of the session
     */
    public LeaseSession open(Duration ttl, String purpose) {
        return open(ttl, purpose, false);
    }

    private LeaseSession open(Duration ttl, String purpose, boolean isShared) {
        if (!ttl.isPositive()) throw new IllegalArgumentException("the TTL must be positive");
        LeaseGrantResponse grant = grant(ttl.minusNanos(1).toSeconds() + 1);
        long id = grant.getID();
        var session =
                new LeaseSession(
                        rpc,
                        renewer,
                        grant,
                        onRenewal -> renewer.register(id, onRenewal, rpc.tasks(true)));
        session.onLoss(reason ->
                onLoss.accept(new SessionLoss(id, isShared, Failures.of(reason)), purpose));
        return session;
    }

    /**
     * Returns the session of locks and elections. Its future completes once a member is reached.
     */
    public CompletableFuture<LeaseSession> shared() {
        CompletableFuture<LeaseSession> current = sharedSession.get();
        if (current != null
                && (!current.isDone()
                        || (!current.isCompletedExceptionally() && current.join().isAlive()))) {
            return current;
        }
        var next = new CompletableFuture<LeaseSession>();
        if (!sharedSession.compareAndSet(current, next)) return shared();
        return next.completeAsync(this::createSharedSession, rpc.executor());
    }

    private LeaseSession createSharedSession() {
        Backoff backoff = rpc.newBackoff();
        while (true) {
            try {
                return open(rpc.config().sessionTtl(), "locks and elections", true);
            } catch (StatusRuntimeException e) {
                if (!Failures.isTransient(rpc, e)) throw e;
                LOG.log(
                        System.Logger.Level.WARNING,
                        "locks and elections are waiting for a session: " + e.getMessage());
                LockSupport.parkNanos(backoff.nextDelayNanos(System.nanoTime()));
            }
        }
    }
}
