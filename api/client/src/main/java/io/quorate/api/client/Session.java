package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.call.History;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.ResponseHeader;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A lease that is renewed until it is closed or lost. The locks and keys of a session disappear
 * when it ends, and so at most one TTL after its process has crashed. A lost session stays lost.
 * Thread-safe.
 *
 * <p>The session reports its loss before its lease can expire; {@link LeaseKeepAlive} states the
 * assumptions. It also ends if the cluster is replaced, or if the cluster's revision goes back.
 */
public final class Session implements AutoCloseable {
    private final Client client;
    private final Duration ttl;
    private final LeaseKeepAlive keepAlive;
    private final History history = new History();

    /** Completes with the reason of the end, which is empty after {@link #close}. */
    private final CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();

    /** Unlike the stages of {@link #ended}, these can be removed. None blocks. */
    private final Set<Consumer<Throwable>> dependents = ConcurrentHashMap.newKeySet();

    /** A key that this client may read, for checking the revision. */
    private volatile ByteString knownKey = ByteString.EMPTY;

    /**
     * Grants a lease, and blocks until it has been renewed once.
     *
     * @param purpose what the log calls the user of the session
     */
    static Session open(Client client, Duration ttl, String purpose, boolean isShared) {
        if (!ttl.isPositive()) throw new IllegalArgumentException("the TTL must be positive");
        LeaseGrantResponse grant = client.leases().grant(ttl.minusNanos(1).toSeconds() + 1);
        var session =
                new Session(
                        client,
                        grant,
                        onRenewal ->
                                client.leaseRenewer()
                                        .register(
                                                grant.getID(),
                                                onRenewal,
                                                client.rpc().tasks(true)));
        var unused =
                session.ended.thenAccept(reason ->
                        reason.ifPresent(lost ->
                                client.lockEvents()
                                        .onSessionLost(
                                                new SessionLoss(
                                                        grant.getID(), isShared, Failures.of(lost)),
                                                purpose)));
        return session;
    }

    Session(
            Client client,
            LeaseGrantResponse grant,
            Function<Consumer<LeaseKeepAliveResponse>, LeaseKeepAlive> renew) {
        this.client = client;
        this.ttl = Duration.ofSeconds(grant.getTTL());
        history.observe(grant.getHeader());
        this.keepAlive = renew.apply(this::checkHistory);
        var unused = keepAlive.completion().whenComplete((result, failure) -> end(failure));
        var alsoUnused =
                ended.thenAccept(reason -> {
                    keepAlive.close();
                    dependents.forEach(dependent -> dependent.accept(endReason()));
                });
    }

    /** A restored cluster still has the lease, but may have lost or revived its keys. */
    private void checkHistory(LeaseKeepAliveResponse renewal) {
        var unused =
                history.verify(renewal.getHeader(), client.rpc(), knownKey)
                        .exceptionally(failure -> {
                            // After any other failure, the next renewal repeats the check.
                            if (Failures.of(failure) instanceof HistoryChangedException e) end(e);
                            return null;
                        });
    }

    /** Records the response to a write of one of this session's keys. */
    void observe(ByteString key, ResponseHeader header) {
        knownKey = key;
        try {
            history.observe(header);
        } catch (HistoryChangedException e) {
            end(e);
        }
    }

    /** Returns the ID of the lease, for attaching keys to this session. */
    public long leaseId() {
        return keepAlive.id();
    }

    /** Returns whether the lease cannot have expired. It is correct even directly after a pause. */
    public boolean isAlive() {
        return !ended.isDone() && keepAlive.isAlive();
    }

    /**
     * Runs an action once the session is lost, on a dedicated thread. Closing the client is a loss,
     * and closing the session is not.
     */
    public void onLoss(Runnable action) {
        var unused =
                ended.thenAccept(
                        reason -> reason.ifPresent(lost -> client.callbacks().call(action)));
    }

    /**
     * Like {@link Client#lock(String)}, with this session's lease.
     *
     * @throws RequestFailedException also if this session ends first
     */
    public FencedLock lock(String name) {
        return new LockAttempt(client, this, name).acquire();
    }

    /** Like {@link Client#lock(String, Duration)}, with this session's lease. */
    public FencedLock lock(String name, Duration timeout) {
        return new LockAttempt(client, this, name).acquire(timeout);
    }

    /** Like {@link Client#tryLock}, with this session's lease. */
    public Optional<FencedLock> tryLock(String name, Duration timeout) {
        return new LockAttempt(client, this, name).tryAcquire(timeout);
    }

    /** Returns at least 1, even if a proxy has made up the headers. */
    long highestRevision() {
        return Math.max(1, history.highestRevision());
    }

    LockQueue.Id queueId(String name, @Nullable ByteString value) {
        return new LockQueue.Id(Keys.of(name), leaseId(), value, this);
    }

    Duration ttl() {
        return ttl;
    }

    /**
     * Calls an action at least once when the session ends, until the returned task is run.
     *
     * @param action must not block
     */
    Runnable whenEnded(Consumer<Throwable> action) {
        dependents.add(action);
        if (ended.isDone()) action.accept(endReason());
        return () -> dependents.remove(action);
    }

    /** Returns why a session that is not alive has ended. */
    StatusRuntimeException endReason() {
        if (!ended.isDone()) {
            end(keepAlive.completion().handle((result, failure) -> failure).join());
        }
        return Failures.of(
                ended.join()
                        .orElseGet(() ->
                                new RequestFailedException(
                                        Status.CANCELLED.withDescription(
                                                "the session was closed"))));
    }

    /** Ends the session without revoking its lease, and returns whether it had not ended. */
    boolean end(@Nullable Throwable failure) {
        return ended.complete(Optional.ofNullable(failure));
    }

    /**
     * Reports this session's locks as lost, and revokes its lease. It ignores interrupts, and waits
     * for at most the TTL, after which the lease has expired anyway. Idempotent.
     */
    @Override
    public void close() {
        Futures.awaitUninterruptibly(startClose(), ttl);
    }

    /** Like {@link #close}, but returns a future for the revocation. */
    CompletableFuture<?> startClose() {
        return isAlive() && end(null)
                ? client.leases().startRevoke(leaseId())
                : CompletableFuture.completedFuture(null);
    }
}
