package io.quorate.api.client.lease;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.HistoryChangedException;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.Session;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.History;
import io.quorate.api.client.rpc.RpcClient;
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

/** The lease behind a {@link Session}, and the reason for its end. Thread-safe. */
public final class LeaseSession {
    private final RpcClient rpc;
    private final LeaseRenewer renewer;
    private final Duration ttl;
    private final LeaseKeepAlive keepAlive;
    private final History history = new History();

    /** Completes with the reason of the end, which is empty after {@link #close}. */
    private final CompletableFuture<Optional<Throwable>> ended = new CompletableFuture<>();

    /** Unlike the stages of {@link #ended}, these can be removed. None blocks. */
    private final Set<Consumer<Throwable>> dependents = ConcurrentHashMap.newKeySet();

    /** A key that this client may read, for checking the revision. */
    private volatile ByteString knownKey = ByteString.EMPTY;

    /** Starts a session on a lease that has been granted, and that {@code renew} keeps alive. */
    public LeaseSession(
            RpcClient rpc,
            LeaseRenewer renewer,
            LeaseGrantResponse grant,
            Function<Consumer<LeaseKeepAliveResponse>, LeaseKeepAlive> renew) {
        this.rpc = rpc;
        this.renewer = renewer;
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
                history.verify(renewal.getHeader(), rpc, knownKey)
                        .exceptionally(failure -> {
                            // After any other failure, the next renewal repeats the check.
                            if (Failures.of(failure) instanceof HistoryChangedException e) end(e);
                            return null;
                        });
    }

    /** Records the response to a write of one of this session's keys. */
    public void observe(ByteString key, ResponseHeader header) {
        knownKey = key;
        try {
            history.observe(header);
        } catch (HistoryChangedException e) {
            end(e);
        }
    }

    /** Returns the ID of the lease. */
    public long id() {
        return keepAlive.id();
    }

    /** See {@link Session#isAlive}. */
    public boolean isAlive() {
        return !ended.isDone() && keepAlive.isAlive();
    }

    /** Calls an action, which must not block, if the session ends without being closed. */
    public void onLoss(Consumer<Throwable> action) {
        var unused = ended.thenAccept(reason -> reason.ifPresent(action));
    }

    /** Returns at least 1, even if a proxy has made up the headers. */
    public long highestRevision() {
        return Math.max(1, history.highestRevision());
    }

    public Duration ttl() {
        return ttl;
    }

    /**
     * Calls an action at least once when the session ends, until the returned task is run.
     *
     * @param action must not block
     */
    public Runnable whenEnded(Consumer<Throwable> action) {
        dependents.add(action);
        if (ended.isDone()) action.accept(endReason());
        return () -> dependents.remove(action);
    }

    /** Returns why a session that is not alive has ended. */
    public StatusRuntimeException endReason() {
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
    public boolean end(@Nullable Throwable failure) {
        return ended.complete(Optional.ofNullable(failure));
    }

    /** Ends the session, and returns a future for the revocation of its lease. */
    public CompletableFuture<?> close() {
        return isAlive() && end(null)
                ? renewer.revoke(id())
                : CompletableFuture.completedFuture(null);
    }
}
