package io.quorate.engine.auth;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.ConfigException;
import io.quorate.engine.settings.TokenConfig;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.auth.RevokedTokens;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Resolves authentication tokens to users. Thread-safe, except that {@link #onApplied} and {@link
 * #onAppliedIndex} must be called on the apply thread.
 *
 * <p>A token may reach a member before that member has applied the login that issued it. The caller
 * then waits until the login is applied, or until a ReadIndex request shows that there is none.
 *
 * <p>A login entry has no timestamp, and a member may apply it long after it was committed: when it
 * replays its log, or catches up after a partition. The TTL of a simple token therefore starts at
 * the last <em>sync point</em>: the time at which this member began a ReadIndex request or a
 * proposal that it has since applied. Every entry that it applies afterwards was committed later
 * than that time. Logins applied before the first sync point yield no token. No wall clock is
 * involved.
 *
 * <p>Users without a local account, and tokens that no member has issued, are {@linkplain
 * #delegateTo delegated} to the authentication plugins, if there are any.
 */
public final class Authentication {
    private static final long PURGE_INTERVAL_NANOS = 1_000_000_000;

    /** The maximum number of callers that wait for a login. Anyone can present such a token. */
    static final int MAX_WAITERS = 4096;

    private final StateReader state;
    private final TokenProvider tokenProvider;
    private final LongSupplier nanoTime;
    private final InstantSource wallClock;
    private final long maxWaitNanos;
    private final Supplier<CompletableFuture<Void>> readIndex;

    /** By user: the auth revision at which the user was created or last changed password. */
    private final Map<String, Long> credentialRevisions = new ConcurrentHashMap<>();

    /**
     * The auth revision from which {@link #credentialRevisions} is complete. Earlier changes are
     * unknown, so tokens with an older revision are rejected.
     */
    private volatile long oldestKnownRevision;

    /** The auth revision, published only after the tokens that it invalidates are dropped. */
    private volatile long authRevision;

    /** The latest sync point, or the time of construction while {@link #hasSyncPoint} is false. */
    private final AtomicLong syncPointNanos;

    private volatile boolean hasSyncPoint;
    private volatile boolean syncInProgress;

    /** Guarded by itself. */
    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>();

    private volatile boolean hasWaiters;
    private volatile long appliedIndex;
    private volatile boolean closed;
    private volatile long lastPurgeNanos;
    private volatile @Nullable AuthenticationPlugins plugins;

    private final Set<Runnable> changeListeners = ConcurrentHashMap.newKeySet();

    /** The logouts on this member, including those that the log cannot take. */
    private final RevokedTokens locallyRevoked = new RevokedTokens();

    /** Whether the listeners have yet to be notified of a logout. */
    private final AtomicBoolean hasNewLogout = new AtomicBoolean();

    /** The state of which the listeners were last notified. Confined to the ticker thread. */
    private AuthState notifiedState;

    /**
     * Checks the algorithm and the keys of JWTs, so that a start fails before it modifies any data.
     *
     * @throws ConfigException if they are invalid, or if the JWT library is not installed
     */
    public static void checkKeys(TokenConfig config) {
        try {
            if (config instanceof TokenConfig.Jwt jwt) TokenProvider.parseKeys(jwt);
        } catch (IllegalArgumentException e) {
            throw new ConfigException(e.getMessage(), e);
        }
    }

    /**
     * Creates the authenticator.
     *
     * @param state the state machine, at its current applied position
     * @param tokenConfig the type of token that this member issues
     * @param maxTokenBytes the heap that tokens may retain
     * @param nanoTime a monotonic clock
     * @param wallClock the clock for the expiry of JWTs and external sessions
     * @param maxWait how long a caller waits for this member to apply the login of its token
     * @param readIndex starts a ReadIndex request, which completes once that index is applied
     */
    public Authentication(
            StateReader state,
            TokenConfig tokenConfig,
            long maxTokenBytes,
            LongSupplier nanoTime,
            InstantSource wallClock,
            Duration maxWait,
            Supplier<CompletableFuture<Void>> readIndex) {
        this(
                state,
                TokenProvider.of(
                        tokenConfig, maxTokenBytes, nanoTime, wallClock, state::restoredAtMillis),
                nanoTime,
                wallClock,
                maxWait.toNanos(),
                readIndex);
    }

    /**
     * Creates the authenticator with a given token provider.
     *
     * @param maxWaitNanos how long a caller waits for this member to apply the login of its token
     */
    Authentication(
            StateReader state,
            TokenProvider tokenProvider,
            LongSupplier nanoTime,
            InstantSource wallClock,
            long maxWaitNanos,
            Supplier<CompletableFuture<Void>> readIndex) {
        this.state = state;
        this.tokenProvider = tokenProvider;
        this.nanoTime = nanoTime;
        this.wallClock = wallClock;
        this.maxWaitNanos = maxWaitNanos;
        this.appliedIndex = state.applied().index();
        this.lastPurgeNanos = nanoTime.getAsLong();
        this.readIndex = readIndex;
        this.syncPointNanos = new AtomicLong(lastPurgeNanos);
        this.authRevision = state.auth().revision();
        this.oldestKnownRevision = authRevision;
        this.notifiedState = state.auth();
    }

    /** Sets the plugins of this member. Call it at most once, before clients are served. */
    public void delegateTo(AuthenticationPlugins authenticationPlugins) {
        plugins = authenticationPlugins;
    }

    /**
     * Calls a listener within a tick after each logout and each change of users or roles, until the
     * returned task is run.
     *
     * @param listener must not block
     */
    public Runnable onChange(Runnable listener) {
        changeListeners.add(listener);
        return () -> changeListeners.remove(listener);
    }

    /**
     * Runs an operation and, if it succeeds, records its start time as a sync point.
     *
     * @param operation starts a ReadIndex request or a proposal of this member
     * @return its outcome, after the sync point has been recorded
     */
    public <T> CompletableFuture<T> runAndRecordSyncPoint(
            Supplier<CompletableFuture<T>> operation) {
        long start = nanoTime.getAsLong();
        return operation
                .get()
                .thenApply(result -> {
                    syncPointNanos.updateAndGet(last -> start - last > 0 ? start : last);
                    hasSyncPoint = true;
                    return result;
                });
    }

    /**
     * Resolves a token to its user and auth revision. Tokens are ignored while auth is disabled.
     *
     * @return a future that fails with {@code INVALID_AUTH_TOKEN} if this member does not know the
     *     token; with {@code AUTH_OLD_REVISION} if it was issued before its user's password
     *     changed, its user was deleted or auth was disabled; or with {@code OVERLOADED}, {@code
     *     STOPPED}, {@code AUTH_PLUGIN_FAILED} or {@code EXTERNAL_USERS_UNSUPPORTED}
     */
    public CompletableFuture<Caller> resolveCaller(String token) {
        if (!state.auth().enabled()) {
            return CompletableFuture.completedFuture(Caller.ANONYMOUS);
        }
        AuthenticationPlugins delegate = plugins;
        if (delegate != null && !tokenProvider.hasOwnFormat(token)) {
            return delegate.verifyToken(token)
                    .thenApply(session -> requireSupported(session.toCaller(authRevision)));
        }
        OptionalLong requiredIndex = tokenProvider.requiredIndex(token);
        if (requiredIndex.isEmpty()) {
            return CompletableFuture.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception());
        }
        if (requiredIndex.getAsLong() <= appliedIndex) {
            try {
                return CompletableFuture.completedFuture(resolve(token));
            } catch (EtcdException e) {
                return CompletableFuture.failedFuture(e);
            }
        }
        return awaitApplied(requiredIndex.getAsLong()).thenApply(ignored -> resolve(token));
    }

    /**
     * Makes this member reject a token until it restarts, and returns the command that makes all
     * members reject it until it expires.
     *
     * @param token one that has been {@linkplain #resolveCaller resolved} to {@code user}
     * @return empty if the token has no ID, as those of etcd and of plugins
     */
    public Optional<AuthCommand.Logout> revokeLocally(String user, String token) {
        long now = wallClock.instant().getEpochSecond();
        Optional<AuthCommand.Logout> logout =
                idOf(token)
                        .map(id ->
                                new AuthCommand.Logout(
                                        user, id.value(), Math.max(id.expiry(), now), now));
        logout.ifPresent(command -> {
            tokenProvider.forget(command.tokenId());
            locallyRevoked.add(command);
            hasNewLogout.set(true);
        });
        return logout;
    }

    /**
     * Returns a test of whether a token has been revoked. The test does not block, and works after
     * the token has expired. The listeners of {@link #onChange} are called after a revocation.
     *
     * @param token one that has been {@linkplain #resolveCaller resolved} to {@code user}
     */
    public BooleanSupplier revocationOf(String user, String token) {
        Optional<TokenProvider.TokenId> id = idOf(token);
        return () -> id.isPresent() && isRevoked(user, id.get());
    }

    private Optional<TokenProvider.TokenId> idOf(String token) {
        return tokenProvider.hasOwnFormat(token) ? tokenProvider.idOf(token) : Optional.empty();
    }

    private boolean isRevoked(String user, TokenProvider.TokenId id) {
        return state.revokedTokens().contains(user, id.value(), id.expiry())
                || locallyRevoked.contains(user, id.value(), id.expiry());
    }

    /** Returns whether the tokens that a state invalidates are already rejected. */
    public boolean hasApplied(AuthState auth) {
        return authRevision >= auth.revision();
    }

    /** Returns whether {@link #resolveCaller} may wait for a plugin or for the log. */
    public boolean mayWaitFor(String token) {
        return (plugins != null && !tokenProvider.hasOwnFormat(token))
                || tokenProvider.requiredIndex(token).orElse(0) > appliedIndex;
    }

    /**
     * Returns the time until the session of a token ends.
     *
     * @param token one that has been {@linkplain #resolveCaller resolved} to an external user
     * @return a future with zero or less if the session has ended. It may also fail like that of
     *     {@link #resolveCaller}
     */
    public CompletableFuture<Duration> remainingSession(String token) {
        AuthenticationPlugins delegate = plugins;
        CompletableFuture<Long> expiry =
                delegate != null && !tokenProvider.hasOwnFormat(token)
                        ? delegate.verifyToken(token).thenApply(ExternalSession::expiry)
                        : CompletableFuture.completedFuture(tokenProvider.sessionExpiry(token));
        return expiry.thenApply(
                seconds -> Duration.ofSeconds(seconds).minusMillis(wallClock.millis()));
    }

    /**
     * Resolves a token whose login has been applied. The auth revision is read before the token is
     * looked up, so that a token that is invalidated concurrently gets a stale revision and cannot
     * pass as current.
     */
    private Caller resolve(String token) {
        long currentRevision = authRevision;
        Caller caller =
                tokenProvider
                        .resolveCaller(token, currentRevision)
                        .orElseThrow(EtcdError.INVALID_AUTH_TOKEN::exception);
        if (!(state.revokedTokens().isEmpty() && locallyRevoked.isEmpty())
                && revocationOf(caller.user(), token).getAsBoolean()) {
            throw EtcdError.INVALID_AUTH_TOKEN.exception();
        }
        if (caller.authRevision() < currentRevision && !hasSameCredentials(caller)) {
            throw EtcdError.AUTH_OLD_REVISION.exception();
        }
        return requireSupported(caller);
    }

    private Caller requireSupported(Caller caller) {
        if (caller.isExternal() && state.protocol().isEtcdCompatible()) {
            throw EtcdError.EXTERNAL_USERS_UNSUPPORTED.exception();
        }
        return caller;
    }

    private boolean hasSameCredentials(Caller caller) {
        if (caller.isExternal()) return caller.authRevision() >= oldestKnownRevision;
        long credentialRevision = credentialRevisions.getOrDefault(caller.user(), 0L);
        return caller.authRevision() >= Math.max(credentialRevision, oldestKnownRevision)
                && state.auth().hasUser(caller.user());
    }

    private CompletableFuture<Void> awaitApplied(long index) {
        var waiter = new Waiter(index, nanoTime.getAsLong(), new CompletableFuture<>());
        Waiter evicted = null;
        synchronized (waiters) {
            waiters.add(waiter);
            hasWaiters = true;
            if (waiters.size() > MAX_WAITERS) {
                // A genuine token refers to an index that is about to be applied.
                evicted = Collections.max(waiters);
                waiters.remove(evicted);
            }
        }
        if (evicted != null) {
            evicted.future.completeExceptionally(EtcdError.OVERLOADED.exception());
        }
        // Check after enqueuing, so that either this thread or the apply thread sees the other's
        // update.
        if (closed) {
            waiter.future.completeExceptionally(EtcdError.STOPPED.exception());
        } else if (index <= appliedIndex) {
            waiter.future.complete(null);
        }
        return waiter.future;
    }

    /** Returns the login command for a user whose password has been verified. */
    public AuthCommand.Authenticate newLoginCommand(String user) {
        return new AuthCommand.Authenticate(user, tokenProvider.newPrefix());
    }

    /**
     * Returns the token issued by an applied login.
     *
     * @throws EtcdException {@code VERIFY_ONLY} if this member cannot sign tokens
     */
    public String issueToken(AuthCommand.Authenticate command, Result.Authenticated result) {
        return tokenProvider.issue(command.user(), command.tokenPrefix(), result);
    }

    /**
     * Returns whether the plugins verify the password of a user. They never do for a local user.
     * Call this after a ReadIndex request, so that all local users are known.
     */
    public boolean isDelegated(String user) {
        AuthState auth = state.auth();
        return plugins != null && auth.enabled() && !auth.hasUser(user);
    }

    /**
     * Verifies the password of a {@linkplain #isDelegated delegated} user.
     *
     * @return a future with the login command, which fails with {@code AUTH_FAILED}, {@code
     *     AUTH_PLUGIN_FAILED} or {@code OVERLOADED}
     */
    public CompletableFuture<AuthCommand.ExternalLogin> newExternalLoginCommand(
            String user, String password) {
        return requireNonNull(plugins)
                .verifyPassword(user, password)
                .thenApply(session ->
                        new AuthCommand.ExternalLogin(
                                session.user(),
                                session.roles(),
                                session.expiry(),
                                tokenProvider.newPrefix()));
    }

    /** Like {@link #issueToken}, for an external user. */
    public String issueExternalToken(AuthCommand.ExternalLogin login, Result.Authenticated result) {
        return tokenProvider.issue(sessionOf(login), login.tokenPrefix(), result);
    }

    private static ExternalSession sessionOf(AuthCommand.ExternalLogin login) {
        return new ExternalSession(login.user(), login.roles(), login.expiry());
    }

    /**
     * Updates the tokens after a command has been applied. A call to {@link #onAppliedIndex}
     * follows.
     */
    public void onApplied(Command command, Result result) {
        switch (command) {
            case AuthCommand.Authenticate(String user, String prefix) -> {
                if (hasSyncPoint) {
                    tokenProvider.register(
                            user, prefix, (Result.Authenticated) result, syncPointNanos.get());
                }
            }
            case AuthCommand.ExternalLogin login -> {
                if (hasSyncPoint) {
                    tokenProvider.register(
                            sessionOf(login),
                            login.tokenPrefix(),
                            (Result.Authenticated) result,
                            syncPointNanos.get());
                }
            }
            case AuthCommand.Logout logout -> {
                tokenProvider.forget(logout.tokenId());
                hasNewLogout.set(true);
            }
            case AuthCommand.Disable disable -> invalidateAll();
            case AuthCommand.UserAdd add ->
                    credentialRevisions.put(add.request().getName(), state.auth().revision());
            case AuthCommand.UserDelete(var delete) -> {
                String name = delete.getName();
                credentialRevisions.remove(name);
                tokenProvider.invalidate(name);
            }
            case AuthCommand.UserChangePassword change -> {
                credentialRevisions.put(change.request().getName(), state.auth().revision());
                tokenProvider.invalidate(change.request().getName());
            }
            default -> {
                // No other command issues or invalidates tokens.
            }
        }
        if (command instanceof AuthCommand) authRevision = state.auth().revision();
    }

    /**
     * Invalidates all tokens after a snapshot is installed, because it is unknown which ones the
     * skipped entries invalidated.
     */
    public void onSnapshotInstalled() {
        invalidateAll();
        authRevision = state.auth().revision();
    }

    private void invalidateAll() {
        oldestKnownRevision = state.auth().revision();
        credentialRevisions.clear();
        tokenProvider.invalidateAll();
    }

    /** Records that the log is applied up to an index, and wakes the callers that wait for it. */
    public void onAppliedIndex(long index) {
        appliedIndex = index;
        if (!hasWaiters) {
            return;
        }
        List<Waiter> readyWaiters = new ArrayList<>();
        synchronized (waiters) {
            while (!waiters.isEmpty() && waiters.peek().index <= index) {
                readyWaiters.add(waiters.remove());
            }
            hasWaiters = !waiters.isEmpty();
        }
        readyWaiters.forEach(waiter -> waiter.future.complete(null));
    }

    /**
     * Releases or times out waiting callers, purges expired tokens, and notifies the listeners.
     * Called on the ticker thread.
     */
    public void tick() {
        AuthState current = state.auth();
        if (hasNewLogout.getAndSet(false) || !current.equals(notifiedState)) {
            notifiedState = current;
            changeListeners.forEach(Runnable::run);
        }
        long now = nanoTime.getAsLong();
        if (hasWaiters) {
            fail(
                    removeWaiters(waiter -> now - waiter.startNanos >= maxWaitNanos),
                    EtcdError.INVALID_AUTH_TOKEN);
        }
        if (now - lastPurgeNanos > PURGE_INTERVAL_NANOS) {
            lastPurgeNanos = now;
            tokenProvider.purgeExpired();
        }
        // Sync even while auth is disabled: a login may follow "auth enable" within one tick.
        long syncInterval = tokenProvider.syncIntervalNanos().orElse(Long.MAX_VALUE);
        if (!syncInProgress
                && (hasOverdueWaiter(now) || now - syncPointNanos.get() > syncInterval)) {
            syncInProgress = true;
            var _ =
                    runAndRecordSyncPoint(readIndex)
                            .thenRun(() -> releaseOverdueWaiters(now))
                            .whenComplete((done, failure) -> syncInProgress = false);
        }
    }

    /** Fails the waiting callers with REFUSED, because this member cannot apply their logins. */
    public void refuseWaiters() {
        fail(removeWaiters(_ -> true), EtcdError.REFUSED);
    }

    /** Tests whether a caller has waited longer than a lagging member normally needs. */
    private boolean isOverdue(Waiter waiter, long now) {
        return now - waiter.startNanos > maxWaitNanos / 3;
    }

    private boolean hasOverdueWaiter(long now) {
        if (!hasWaiters) return false;
        synchronized (waiters) {
            return waiters.stream().anyMatch(waiter -> isOverdue(waiter, now));
        }
    }

    /**
     * Every login from before a sync point has been applied, whatever index a token names. One from
     * before a restore names an index that the new log may not reach for a long time. If its
     * request waited, a client with a short timeout would never learn that it has to log in again.
     */
    private void releaseOverdueWaiters(long syncPoint) {
        removeWaiters(waiter -> isOverdue(waiter, syncPoint))
                .forEach(waiter -> waiter.future.complete(null));
    }

    /**
     * Fails all waiting callers with {@code STOPPED}, as well as later callers that would have to
     * wait.
     */
    public void close() {
        closed = true;
        fail(removeWaiters(_ -> true), EtcdError.STOPPED);
    }

    private static void fail(List<Waiter> failed, EtcdError error) {
        failed.forEach(waiter -> waiter.future.completeExceptionally(error.exception()));
    }

    private List<Waiter> removeWaiters(Predicate<Waiter> filter) {
        synchronized (waiters) {
            List<Waiter> removed = waiters.stream().filter(filter).toList();
            waiters.removeIf(filter);
            hasWaiters = !waiters.isEmpty();
            return removed;
        }
    }

    /** A caller whose token refers to an index that has not been applied yet. */
    private record Waiter(long index, long startNanos, CompletableFuture<Void> future)
            implements Comparable<Waiter> {
        @Override
        public int compareTo(Waiter other) {
            return Long.compare(index, other.index);
        }
    }
}
