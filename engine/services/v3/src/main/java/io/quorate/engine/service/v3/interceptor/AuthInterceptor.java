package io.quorate.engine.service.v3.interceptor;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.engine.node.Node;
import io.quorate.engine.service.v3.tracing.CallTrace;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;

import org.jspecify.annotations.Nullable;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Identifies the user of a call by its token or, if certificate authentication is enabled, by the
 * common name of its client certificate.
 *
 * <p>The interceptor only stores the credentials in the gRPC context. Services resolve them at the
 * time of use, because tokens expire and roles change during long-lived streams.
 */
public final class AuthInterceptor implements ServerInterceptor {
    /**
     * Closes a stream at the end of an external user's session. On this code, etcd's clients log in
     * again and resume their watches.
     */
    public static final Status SESSION_ENDED =
            Status.UNAVAILABLE.withDescription(
                    "etcdserver: the session has ended; authenticate again");

    private static final Context.Key<String> TOKEN_KEY = Context.key("token");
    private static final String BEARER_PREFIX = "Bearer ";

    private static final Metadata.Key<String> TOKEN_HEADER =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> AUTHORIZATION_HEADER =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<X509Certificate> CERTIFICATE_KEY = Context.key("certificate");

    /**
     * Marks a request from a gRPC gateway, whose certificate identifies the gateway and not the
     * user.
     */
    private static final Metadata.Key<String> GATEWAY_HEADER =
            Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

    private final Node node;
    private final Function<X509Certificate, Optional<String>> certificateUser;

    /**
     * Creates the interceptor.
     *
     * @param certificateUser maps a client certificate to a user name, if it identifies one
     */
    public AuthInterceptor(Node node, Function<X509Certificate, Optional<String>> certificateUser) {
        this.node = node;
        this.certificateUser = certificateUser;
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        Context current = Context.current();
        Context context = withCredentials(current, call, headers);
        return context == current
                ? next.startCall(call, headers)
                : Contexts.interceptCall(context, call, headers, next);
    }

    /**
     * Returns the caller of a call that is not intercepted, and requires one while auth is enabled.
     * May block.
     */
    public Caller authenticate(ServerCall<?, ?> call, Metadata headers) {
        Context context = withCredentials(Context.ROOT, call, headers);
        Context previous = context.attach();
        try {
            Caller caller = resolveCaller();
            authState().requireUser(caller);
            return caller;
        } finally {
            context.detach(previous);
        }
    }

    private static Context withCredentials(
            Context context, ServerCall<?, ?> call, Metadata headers) {
        String token = token(headers);
        if (token != null) return context.withValue(TOKEN_KEY, token);
        List<Certificate> chain = call.getAttributes().get(ConnectionAttributes.CERTIFICATES);
        if (chain != null
                && chain.getFirst() instanceof X509Certificate leaf
                && !headers.containsKey(GATEWAY_HEADER)) {
            return context.withValue(CERTIFICATE_KEY, leaf);
        }
        return context;
    }

    private static @Nullable String token(Metadata headers) {
        String token = firstValue(headers, TOKEN_HEADER);
        if (token == null) {
            token = firstValue(headers, AUTHORIZATION_HEADER);
        }
        return token != null && token.startsWith(BEARER_PREFIX)
                ? token.substring(BEARER_PREFIX.length())
                : token;
    }

    private static @Nullable String firstValue(Metadata headers, Metadata.Key<String> key) {
        Iterable<String> values = headers.getAll(key);
        if (values == null) {
            return null;
        }
        Iterator<String> iterator = values.iterator();
        return iterator.hasNext() ? iterator.next() : null;
    }

    /**
     * Returns the current caller, which is anonymous if there are no credentials or auth is
     * disabled. May block until this member has applied the entry that issued the token.
     *
     * @throws java.util.concurrent.CompletionException with cause {@code INVALID_AUTH_TOKEN}
     */
    public Caller currentCaller() {
        Caller caller = resolveCaller();
        AuditContext.recordUser(caller.user());
        return caller;
    }

    /**
     * Like {@link #currentCaller}, but first waits until this member has applied every acknowledged
     * change to users and roles. Use this for proposals whose auth revision is not checked at apply
     * time (etcd does not check it either), so that the check precedes the proposal. Requires a
     * quorum while auth is enabled.
     */
    public Caller linearizableCaller() {
        if (authState().enabled()) CallTrace.awaitReadBarrier(node);
        return currentCaller();
    }

    /** Like {@link #requireRoot}, but resolves the caller with {@link #linearizableCaller}. */
    public void requireRootToPropose() {
        Caller caller = linearizableCaller();
        authState().requireRoot(caller);
    }

    private Caller resolveCaller() {
        AuthState auth = authState();
        if (!auth.enabled()) {
            return Caller.ANONYMOUS;
        }
        String token = TOKEN_KEY.get();
        if (token == null) {
            return Optional.ofNullable(CERTIFICATE_KEY.get())
                    .flatMap(certificateUser)
                    .map(user -> new Caller(user, auth.revision()))
                    .orElse(Caller.ANONYMOUS);
        }
        return node.authentication().resolveCaller(token).join();
    }

    /**
     * Returns the time until the session of an external user ends; empty for any other caller. May
     * block and fail like {@link #currentCaller}.
     *
     * @param caller the current caller
     */
    public Optional<Duration> remainingSession(Caller caller) {
        return caller.isExternal()
                ? Optional.of(node.authentication().remainingSession(token()).join())
                : Optional.empty();
    }

    /** Returns the caller's token, for forwarding to another member; empty if there is none. */
    public String token() {
        String token = TOKEN_KEY.get();
        return token == null ? "" : token;
    }

    /** Returns the current users and roles. */
    public AuthState authState() {
        return node.state().auth();
    }

    /** Requires an authenticated user while auth is enabled, regardless of permissions. */
    public void requireUser() {
        if (authState().enabled()) {
            authState().requireUser(currentCaller());
        }
    }

    /** Requires the root role and returns the caller. */
    public Caller requireRoot() {
        Caller caller = currentCaller();
        authState().requireRoot(caller);
        return caller;
    }
}
