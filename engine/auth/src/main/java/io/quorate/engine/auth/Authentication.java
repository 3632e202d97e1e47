package io.quorate.engine.auth;

import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Finds the user of a caller by the token that it shows. Any thread, but for {@link #onApplied} and
 * {@link #appliedIndex}, which are the apply thread's.
 *
 * <p>A token may be shown to a member that has not applied yet what gave it; such a caller waits
 * until it has (SE-101).
 *
 * <p>A login entry carries no time, and a member may apply it long after it was committed: when it
 * replays its log, or catches up after a partition. So the TTL of a simple token starts at the last
 * <em>sync point</em>: the time at which this member began a read index request or a proposal that
 * it has since applied. Every entry that it applies afterwards was committed later than that time.
 * Logins applied before the first sync point give no token. No wall clock is involved.
 */
public final class Authentication {
    private static final long PURGE_INTERVAL_NANOS = 1_000_000_000;

    private final StateMachine state;
    private final TokenProvider tokens;
    private final LongSupplier nanoTime;
    private final long maxWaitNanos;
    private final Supplier<CompletableFuture<Void>> readIndex;

    /** By user: the auth revision at which it was created or its password last changed. */
    private final Map<String, Long> credentialRevisions = new ConcurrentHashMap<>();

    /** Stands in for {@link #credentialRevisions} of changes that this process did not apply. */
    private volatile long oldestKnownRevision;

    /** The auth revision, published only after the tokens that it invalidates are dropped. */
    private volatile long revision;

    /** The latest sync point, or the time of construction while {@link #synced} is false. */
    private final AtomicLong syncPoint;

    private volatile boolean synced;
    private volatile boolean syncing;

    /** Guarded by itself. */
    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>();

    private volatile boolean hasWaiters;
    private volatile long appliedIndex;
    private volatile boolean closed;
    private volatile long lastPurgeNanos;

    /**
     * @param state with all that it has applied
     * @param kind of the tokens that this member gives
     * @param nanoTime monotonic clock
     * @param wallClock for the end of JSON Web Tokens
     * @param maxWait how long a caller is kept waiting for a token to be known, at most
     * @param readIndex starts a read index request, which completes once that index is applied
     */
    public Authentication(
            StateMachine state,
            TokenConfig kind,
            LongSupplier nanoTime,
            InstantSource wallClock,
            Duration maxWait,
            Supplier<CompletableFuture<Void>> readIndex) {
        this(
                state,
                TokenProvider.of(kind, nanoTime, wallClock),
                nanoTime,
                maxWait.toNanos(),
                readIndex);
    }

    /**
     * @param maxWaitNanos how long a caller is kept waiting for its token to be known, at most
     */
    Authentication(
            StateMachine state,
            TokenProvider tokens,
            LongSupplier nanoTime,
            long maxWaitNanos,
            Supplier<CompletableFuture<Void>> readIndex) {
        this.state = state;
        this.tokens = tokens;
        this.nanoTime = nanoTime;
        this.maxWaitNanos = maxWaitNanos;
        this.appliedIndex = state.applied().index();
        this.lastPurgeNanos = nanoTime.getAsLong();
        this.readIndex = readIndex;
        this.syncPoint = new AtomicLong(lastPurgeNanos);
        this.revision = state.auth().revision();
        this.oldestKnownRevision = revision;
    }

    /**
     * Runs an operation whose success makes its start a sync point.
     *
     * @param operation starts a read index request or a proposal of this member
     * @return its outcome, after the sync point has been recorded
     */
    public <T> CompletableFuture<T> sync(Supplier<CompletableFuture<T>> operation) {
        long start = nanoTime.getAsLong();
        return operation
                .get()
                .thenApply(result -> {
                    syncPoint.updateAndGet(last -> start - last > 0 ? start : last);
                    synced = true;
                    return result;
                });
    }

    /**
     * Whose token it is, with the auth revision of now. Fails with INVALID_AUTH_TOKEN for one that
     * this member does not know, AUTH_OLD_REVISION for one that was issued before its user's
     * password changed, its user was deleted or auth was disabled, or STOPPED. While auth is off
     * nobody's tokens are looked at (SE-107).
     */
    public CompletableFuture<Caller> caller(String token) {
        if (!state.auth().enabled()) {
            return CompletableFuture.completedFuture(Caller.ANONYMOUS);
        }
        OptionalLong index = tokens.requiredIndex(token);
        if (index.isEmpty()) {
            return CompletableFuture.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception());
        }
        if (index.getAsLong() <= appliedIndex) {
            try {
                return CompletableFuture.completedFuture(resolve(token));
            } catch (EtcdException unknown) {
                return CompletableFuture.failedFuture(unknown);
            }
        }
        return await(index.getAsLong()).thenApply(ignored -> resolve(token));
    }

    /** The revision first: whose token is dropped meanwhile then comes with an old one. */
    private Caller resolve(String token) {
        long current = revision;
        Caller caller =
                tokens.caller(token, current).orElseThrow(EtcdError.INVALID_AUTH_TOKEN::exception);
        if (caller.authRevision() < current && !hasSameCredentials(caller)) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
        return caller;
    }

    private boolean hasSameCredentials(Caller caller) {
        long changed = credentialRevisions.getOrDefault(caller.user(), 0L);
        return caller.authRevision() >= Math.max(changed, oldestKnownRevision)
                && state.auth().hasUser(caller.user());
    }

    private CompletableFuture<Void> await(long index) {
        var waiter =
                new Waiter(index, nanoTime.getAsLong() + maxWaitNanos, new CompletableFuture<>());
        synchronized (waiters) {
            waiters.add(waiter);
            hasWaiters = true;
        }
        // After that, so that either this or the apply thread sees the other.
        if (closed) {
            waiter.future.completeExceptionally(EtcdError.STOPPED.exception());
        } else if (index <= appliedIndex) {
            waiter.future.complete(null);
        }
        return waiter.future;
    }

    /** A command to authenticate a user whose password was found right. */
    public AuthCommand.Authenticate authenticate(String user) {
        return new AuthCommand.Authenticate(user, tokens.prefix());
    }

    /**
     * The token that the command has given.
     *
     * @throws EtcdException VERIFY_ONLY when this member cannot make tokens
     */
    public String token(AuthCommand.Authenticate command, Result.Authenticated result) {
        return tokens.issue(command.user(), command.tokenPrefix(), result);
    }

    /** A command has been applied; {@link #appliedIndex} follows. */
    public void onApplied(Command command, Result result) {
        switch (command) {
            case AuthCommand.Authenticate(String user, String prefix) -> {
                if (synced) {
                    tokens.register(user, prefix, (Result.Authenticated) result, syncPoint.get());
                }
            }
            case AuthCommand.Disable disable -> invalidateAll();
            case AuthCommand.UserAdd add ->
                    credentialRevisions.put(add.name(), state.auth().revision());
            case AuthCommand.UserDelete(String name) -> {
                credentialRevisions.remove(name);
                tokens.invalidate(name);
            }
            case AuthCommand.UserChangePassword change -> {
                credentialRevisions.put(change.name(), state.auth().revision());
                tokens.invalidate(change.name());
            }
            default -> {
                // Nothing else makes or ends a token.
            }
        }
        if (command instanceof AuthCommand) revision = state.auth().revision();
    }

    /** Another member's state took the place of this one: which tokens ended in it is unknown. */
    public void onSnapshotInstalled() {
        invalidateAll();
        revision = state.auth().revision();
    }

    private void invalidateAll() {
        oldestKnownRevision = state.auth().revision();
        credentialRevisions.clear();
        tokens.invalidateAll();
    }

    /** All up to this log index is applied. */
    public void onAppliedIndex(long index) {
        appliedIndex = index;
        if (!hasWaiters) {
            return;
        }
        List<Waiter> ready = new ArrayList<>();
        synchronized (waiters) {
            while (!waiters.isEmpty() && waiters.peek().index <= index) {
                ready.add(waiters.remove());
            }
            hasWaiters = !waiters.isEmpty();
        }
        ready.forEach(waiter -> waiter.future.complete(null));
    }

    /** Ends what waits too long, and forgets tokens that are over. Ticker's thread. */
    public void tick() {
        long now = nanoTime.getAsLong();
        if (hasWaiters) {
            failWaiters(EtcdError.INVALID_AUTH_TOKEN, now, false);
        }
        if (now - lastPurgeNanos > PURGE_INTERVAL_NANOS) {
            lastPurgeNanos = now;
            tokens.purgeExpired();
        }
        // Also while auth is off: a login may follow "auth enable" within one tick.
        if (!syncing && now - syncPoint.get() > tokens.syncIntervalNanos().orElse(Long.MAX_VALUE)) {
            syncing = true;
            var _ = sync(readIndex).whenComplete((done, failure) -> syncing = false);
        }
    }

    /** Callers that wait, and later ones, get STOPPED. */
    public void close() {
        closed = true;
        failWaiters(EtcdError.STOPPED, 0, true);
    }

    private void failWaiters(EtcdError error, long now, boolean all) {
        List<Waiter> failed = new ArrayList<>();
        synchronized (waiters) {
            waiters.removeIf(waiter -> {
                boolean expired = all || now - waiter.deadlineNanos >= 0;
                if (expired) {
                    failed.add(waiter);
                }
                return expired;
            });
            hasWaiters = !waiters.isEmpty();
        }
        failed.forEach(waiter -> waiter.future.completeExceptionally(error.exception()));
    }

    /** A caller whose token is of a later index than was applied. */
    private record Waiter(long index, long deadlineNanos, CompletableFuture<Void> future)
            implements Comparable<Waiter> {
        @Override
        public int compareTo(Waiter other) {
            return Long.compare(index, other.index);
        }
    }
}
