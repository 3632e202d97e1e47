package io.quorate.engine.service.pipeline;

import io.grpc.Attributes;
import io.quorate.engine.node.Auth;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.service.policy.AuditTrail;
import io.quorate.engine.service.policy.RequestLimiter;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.tracing.RequestTrace;

import org.jspecify.annotations.Nullable;

import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The entry point for the requests of all client APIs: gRPC, JSON, v2, the console and service
 * plugins. It holds what their requests share; the steps are the methods of {@link RequestContext}.
 * Thread-safe.
 */
public final class Pipeline {
    final Kv kv;
    final Auth auth;
    final @Nullable AuditTrail auditTrail;
    final @Nullable RequestLimiter limiter;
    final InstantSource clock = InstantSource.system();

    private final Function<X509Certificate, Optional<String>> certificateUser;
    private final Map<RequestContext, ShutdownAction> shutdownActions = new ConcurrentHashMap<>();

    /** Null until shutdown begins. */
    private volatile @Nullable ShutdownPhase shutdownPhase;

    private record ShutdownAction(ShutdownPhase phase, Runnable action) {}

    /** Creates a pipeline in which client certificates identify no user. */
    public Pipeline(NodeApi node, RequestPolicies policies) {
        this(node, policies, _ -> Optional.empty());
    }

    /**
     * Creates a pipeline.
     *
     * @param certificateUser maps a verified client certificate to a user name, if it identifies
     *     one
     */
    public Pipeline(
            NodeApi node,
            RequestPolicies policies,
            Function<X509Certificate, Optional<String>> certificateUser) {
        this.kv = node.kv();
        this.auth = node.auth();
        this.auditTrail = policies.audit().orElse(null);
        this.limiter = policies.limits().orElse(null);
        this.certificateUser = certificateUser;
    }

    /**
     * Admits a request, for which its listener has reserved memory. Does not block.
     *
     * @param connection supplies the client's address and certificate for the audit record
     * @param isCancelled whether the client has cancelled the request or its deadline has passed
     * @param trace null if the request is not sampled
     */
    public RequestContext begin(
            Attributes connection,
            Credentials credentials,
            BooleanSupplier isCancelled,
            @Nullable RequestTrace trace) {
        return new RequestContext(this, connection, credentials, isCancelled, trace);
    }

    /** Admits a request that is neither cancellable nor traced. */
    public RequestContext begin(Attributes connection, Credentials credentials) {
        return begin(connection, credentials, () -> false, null);
    }

    /** Admits a request that the server makes itself, for no particular client. */
    public RequestContext beginInternal() {
        return begin(Attributes.EMPTY, Credentials.NONE);
    }

    /**
     * Ends the calls that have registered for this phase or an earlier one, and those that do so
     * later. Does not block. Phases must be entered in order.
     */
    public void enter(ShutdownPhase phase) {
        shutdownPhase = phase;
        shutdownActions.forEach(this::runIfDue);
    }

    void addShutdownAction(RequestContext request, ShutdownPhase phase, Runnable action) {
        var registration = new ShutdownAction(phase, action);
        shutdownActions.put(request, registration);
        runIfDue(request, registration);
    }

    void removeShutdownAction(RequestContext request) {
        shutdownActions.remove(request);
    }

    private void runIfDue(RequestContext request, ShutdownAction registration) {
        if (hasReached(registration.phase) && shutdownActions.remove(request, registration)) {
            registration.action.run();
        }
    }

    boolean hasReached(ShutdownPhase phase) {
        ShutdownPhase current = shutdownPhase;
        return current != null && current.compareTo(phase) >= 0;
    }

    /** Returns whether a request may have to wait for a rate limit or for its authentication. */
    public boolean mayDelay(Credentials credentials) {
        return limiter != null
                || (credentials.token != null && auth.tokens().mayWaitFor(credentials.token));
    }

    /** Returns whether audit logging is enabled. */
    public boolean isAuditing() {
        return auditTrail != null;
    }

    /** Returns the user that a verified client certificate identifies, if any. */
    public Optional<String> certificateUser(X509Certificate certificate) {
        return certificateUser.apply(certificate);
    }
}
