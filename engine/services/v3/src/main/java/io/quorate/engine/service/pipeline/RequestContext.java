package io.quorate.engine.service.pipeline;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.engine.auth.Authentication;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.node.proposal.Validated;
import io.quorate.engine.node.raft.ProposalTimeline;
import io.quorate.engine.node.raft.Requester;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.ClientInfo;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.tracing.RequestTrace;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.spi.audit.AuditRecord;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One request or stream, and the steps of the pipeline. The methods are in the order in which a v3
 * request passes them, which decides the error if several apply:
 *
 * <pre>
 *   rate limit > (validate) > authenticate > authorize > propose or read > audit
 * </pre>
 *
 * <p>Thread-safe. Methods block unless they say otherwise, and report a rejection as an {@link
 * EtcdException}.
 */
public final class RequestContext implements AutoCloseable {
    /** Marks a request for which {@link Requester#exemptsCondition} is set. */
    public static final Attributes.Key<Boolean> EXEMPTS_CONDITION =
            Attributes.Key.create("exempts-condition");

    private final Pipeline pipeline;
    private final Attributes connection;
    private final Credentials credentials;
    private final BooleanSupplier isCancelled;
    private final @Nullable RequestTrace trace;

    /**
     * The user for rate limits, admission plugins and the audit record; null until there has been
     * an attempt to authenticate. It may be stale, so it never authorizes anything.
     */
    private volatile @Nullable Caller identity;

    private volatile @Nullable Caller authorizedCaller;
    private volatile RequestLimiter.@Nullable Permit rateLimitPermit;
    private volatile boolean requiresLeader;
    private volatile boolean hasShutdownAction;
    private volatile boolean closed;

    RequestContext(
            Pipeline pipeline,
            Attributes connection,
            Credentials credentials,
            BooleanSupplier isCancelled,
            @Nullable RequestTrace trace) {
        this.pipeline = pipeline;
        this.connection = connection;
        this.credentials = credentials;
        this.isCancelled = isCancelled;
        this.trace = trace;
    }

    /**
     * Returns whether the client has cancelled the request or its deadline has passed. Does not
     * block.
     */
    public boolean isCancelled() {
        return isCancelled.getAsBoolean();
    }

    /** Records that the client wants no response from a member without a leader. Does not block. */
    public void requireLeader() {
        requiresLeader = true;
    }

    /** Returns whether {@link #requireLeader} was called. Does not block. */
    public boolean requiresLeader() {
        return requiresLeader;
    }

    /** Returns the open spans of the request, or null if it is not sampled. Does not block. */
    public @Nullable RequestTrace trace() {
        return trace;
    }

    /**
     * Registers the action that ends a long-lived call at shutdown. It runs at most once, on any
     * thread, and immediately if the phase has been reached. A request has at most one action.
     *
     * @param action must not block
     */
    public void onShutdown(ShutdownPhase phase, Runnable action) {
        hasShutdownAction = true;
        pipeline.addShutdownAction(this, phase, action);
        // Another thread may have closed the request before the action was stored.
        if (closed) close();
    }

    /** Returns whether a shutdown has reached a phase or a later one. Does not block. */
    public boolean hasReached(ShutdownPhase phase) {
        return pipeline.hasReached(phase);
    }

    // ---- Rate limit

    /**
     * Waits until the rate limits admit the request. Call this at most once; the request then holds
     * its concurrency slots until {@link #close}. Invalid credentials count as anonymous here.
     *
     * @param cost called only if limits are configured
     * @return false if the request must be rejected
     */
    public boolean tryPassRateLimits(Supplier<RequestLimiter.Cost> cost) {
        RequestLimiter limiter = pipeline.limiter;
        if (limiter == null) return true;
        rateLimitPermit = limiter.acquire(new LimitedUser(), cost.get()).orElse(null);
        // Another thread may have closed the request before the permit was stored.
        if (closed) close();
        return rateLimitPermit != null;
    }

    /** Charges response bytes to the rate limits, even after {@link #close}. Does not block. */
    public void chargeResponse(long bytes) {
        RequestLimiter.Permit permit = rateLimitPermit;
        if (permit != null) permit.recordResponse(bytes);
    }

    /** Authenticates only if a limit depends on the user. */
    private final class LimitedUser implements RequestLimiter.User {
        @Override
        public String name() {
            return identify().user();
        }

        @Override
        public boolean hasRole(String role) {
            return authState().rolesOf(identify()).contains(role);
        }
    }

    // ---- Authenticate

    /**
     * Verifies the credentials and returns the caller, which is anonymous if there are none or auth
     * is disabled. Each call verifies them again, because tokens expire and roles change during a
     * stream. May wait until this member has applied the entry that issued the token.
     *
     * @throws EtcdException INVALID_AUTH_TOKEN, or another error of {@link
     *     Authentication#resolveCaller}
     */
    public Caller authenticate() {
        try {
            Caller caller = resolveCaller();
            identity = caller;
            return caller;
        } catch (RuntimeException e) {
            if (identity == null) identity = Caller.ANONYMOUS;
            throw e;
        }
    }

    /**
     * Like {@link #authenticate}, but first waits until this member has applied every acknowledged
     * change to users and roles. Requires a quorum while auth is enabled.
     */
    public Caller authenticateLinearizably() {
        if (authState().enabled()) awaitReadIndex();
        return authenticate();
    }

    /** Like {@link #authenticate}, for a stream that must end when its caller loses access. */
    public StreamCaller authenticateStream() {
        while (true) {
            AuthState before = authState();
            // A new password is visible just before the tokens of the old one are invalidated.
            if (before.enabled() && !pipeline.auth.tokens().hasApplied(before)) awaitReadIndex();
            Caller caller = authenticate();
            // Otherwise it is unknown which password the token belongs to.
            if (!before.equals(authState())) continue;
            BooleanSupplier isTokenRevoked =
                    credentials.token == null || caller.equals(Caller.ANONYMOUS)
                            ? () -> false
                            : pipeline.auth.tokens().revocationOf(caller.user(), credentials.token);
            return new StreamCaller(pipeline.auth, before, caller, isTokenRevoked);
        }
    }

    /**
     * Calls a listener shortly after each logout and each change of users or roles, until the
     * returned task is run. Does not block.
     *
     * @param listener must not block
     */
    public Runnable onAuthChange(Runnable listener) {
        return pipeline.auth.tokens().onChange(listener);
    }

    private Caller resolveCaller() {
        AuthState auth = authState();
        if (!auth.enabled()) return Caller.ANONYMOUS;
        if (credentials.token != null) {
            return await(pipeline.auth.tokens().resolveCaller(credentials.token));
        }
        return Optional.ofNullable(credentials.certificate)
                .flatMap(pipeline::certificateUser)
                .map(user -> new Caller(user, auth.revision()))
                .orElse(Caller.ANONYMOUS);
    }

    /**
     * Authenticates unless that has been attempted, and returns the last known user, who is
     * anonymous if the credentials are invalid. Never use the result to authorize.
     */
    public Caller identify() {
        Caller known = identity;
        if (known != null) return known;
        try {
            return authenticate();
        } catch (RuntimeException e) {
            return Caller.ANONYMOUS; // The step that needs the credentials reports the error.
        }
    }

    /**
     * Names the user if the API has verified a password itself. Grants no permission. Does not
     * block.
     *
     * @param name empty for an anonymous client
     */
    public void setUser(String name) {
        identity = new Caller(name, 0);
    }

    /** Returns the name of the last known user, or an empty string. Does not block. */
    public String user() {
        Caller known = identity;
        return known == null ? "" : known.user();
    }

    /**
     * Returns the token, for forwarding to another member; empty if there is none. Does not block.
     */
    public String token() {
        return Objects.requireNonNullElse(credentials.token, "");
    }

    /**
     * Returns the time until the session of an external user ends; empty for any other caller.
     *
     * @param caller the result of {@link #authenticate}
     */
    public Optional<Duration> remainingSession(Caller caller) {
        return caller.isExternal()
                ? Optional.of(await(pipeline.auth.tokens().remainingSession(token())))
                : Optional.empty();
    }

    // ---- Authorize

    /** Returns the current users and roles. Does not block. */
    public AuthState authState() {
        return pipeline.auth.state();
    }

    /**
     * Authenticates the caller and checks that it has a level of access. Does nothing for {@code
     * PUBLIC} and {@code CHECKED_BY_HANDLER}, and always passes while auth is disabled.
     */
    public void require(Access access) {
        switch (access) {
            case PUBLIC, CHECKED_BY_HANDLER -> {}
            case USER -> authorize(authenticate(), AuthState::requireUser);
            case USER_LINEARIZABLE -> authorize(authenticateLinearizably(), AuthState::requireUser);
            case ROOT -> authorize(authenticate(), AuthState::requireRoot);
            case ROOT_LINEARIZABLE -> authorize(authenticateLinearizably(), AuthState::requireRoot);
        }
    }

    private void authorize(Caller caller, BiConsumer<AuthState, Caller> check) {
        check.accept(authState(), caller);
        authorizedCaller = caller;
    }

    /**
     * Returns the caller that last passed a check of {@link #require}. Does not block.
     *
     * @throws NullPointerException if there was no such check
     */
    public Caller authorizedCaller() {
        return Objects.requireNonNull(
                authorizedCaller, "no access check has identified the caller");
    }

    /**
     * Refuses a command that the apply loop would refuse for lack of permission, so that it takes
     * no space in the log or the backup. The local state may be stale, so a refusal is confirmed
     * after a read barrier.
     */
    public void requirePermission(Caller caller, Command command) {
        if (!authState().enabled()) return;
        try {
            pipeline.auth.requirePermission(caller, command);
        } catch (EtcdException possiblyStale) {
            awaitReadIndex();
            pipeline.auth.requireProposable(caller, command);
        }
    }

    // ---- Propose

    /**
     * Passes a command through the admission plugins, proposes it and waits until it is applied.
     * The caller's permission is checked first, and again by the apply loop. See {@link Kv#propose}
     * for the errors.
     */
    public Result propose(Validated<?> command, Caller caller) {
        return propose(command, caller, isCancelled);
    }

    /** Like {@link #propose(Validated, Caller)}, but also after the request has been cancelled. */
    public Result proposeCleanup(Validated<?> command, Caller caller) {
        return propose(command, caller, () -> false);
    }

    private Result propose(Validated<?> command, Caller caller, BooleanSupplier cancelled) {
        requirePermission(caller, command.command());
        if (trace == null) {
            return await(pipeline.kv.propose(command, caller, user(), requester(cancelled, null)));
        }
        var timeline = new ProposalTimeline(System::nanoTime);
        try {
            return await(
                    pipeline.kv.propose(command, caller, user(), requester(cancelled, timeline)));
        } finally {
            trace.addProposal(command.command(), timeline);
        }
    }

    private Requester requester(BooleanSupplier cancelled, @Nullable ProposalTimeline timeline) {
        return new Requester(cancelled, timeline, connection.get(EXEMPTS_CONDITION) != null);
    }

    /** Validates a command, and proposes it like {@link #propose(Validated, Caller)}. */
    public Result propose(Command command, Caller caller) {
        return propose(ProposalValidator.validate(command), caller);
    }

    // ---- Read

    /** Waits until a local read is linearizable; see {@link Kv#readBarrier}. */
    public void awaitReadIndex() {
        if (trace == null) await(pipeline.kv.readBarrier());
        else trace.timeReadIndex(() -> await(pipeline.kv.readBarrier()));
    }

    /**
     * Runs a read of the local state if the caller may read a range. Afterwards checks that the
     * auth revision is unchanged, because the read might otherwise have seen data written after the
     * permission was revoked.
     */
    public <T> T read(RangeQuery query, Supplier<T> read) {
        Runnable recheck = beginRead(query);
        T result = read.get();
        recheck.run();
        return result;
    }

    /** Like {@link #read(RangeQuery, Supplier)}, for a read-only transaction. */
    public <T> T read(Command.Txn txn, Supplier<T> read) {
        Caller caller = authenticate();
        pipeline.auth.requirePermission(caller, txn);
        T result = read.get();
        authState().requireCurrentRevision(caller);
        return result;
    }

    /**
     * Makes the first check of {@link #read(RangeQuery, Supplier)}, for a read that outlasts its
     * handler.
     *
     * @return the second check, which must run after the read
     */
    public Runnable beginRead(RangeQuery query) {
        Caller caller = authenticate();
        authState().requireRead(caller, query);
        return () -> authState().requireCurrentRevision(caller);
    }

    // ---- Audit

    /**
     * Writes an audit record if the audit policy covers the request. Blocks only if {@code event}
     * does.
     *
     * @param isWrite whether the request modifies state, or would have if it had succeeded
     * @param isDenied whether authentication or authorization failed
     * @param event called only if a record is written
     */
    public void audit(boolean isWrite, boolean isDenied, Supplier<AuditEvent> event) {
        AuditTrail trail = pipeline.auditTrail;
        if (trail == null || !trail.shouldAudit(isWrite, isDenied)) return;
        AuditEvent details = event.get();
        ClientInfo client =
                ClientInfo.of(
                        connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                        connection.get(ConnectionAttributes.CERTIFICATES));
        trail.add(
                new AuditRecord(
                        pipeline.clock.instant().truncatedTo(ChronoUnit.MILLIS),
                        user(),
                        client.certificate(),
                        client.address(),
                        details.method(),
                        details.targets().targets(),
                        details.targets().omittedCount(),
                        details.revision(),
                        details.code(),
                        AuditTargets.truncate(details.error())));
    }

    /** Releases the rate limits and the shutdown action. Idempotent. Does not block. */
    @Override
    public void close() {
        closed = true;
        if (hasShutdownAction) pipeline.removeShutdownAction(this);
        RequestLimiter.Permit permit = rateLimitPermit;
        if (permit != null) permit.close();
    }

    /** Waits for a future of the node, and throws its {@link EtcdException} unwrapped. */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof EtcdException cause ? cause : e;
        }
    }
}
