package io.quorate.engine.service.v3.interceptor;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.engine.node.Node;
import io.quorate.engine.state.auth.AuthState;
import io.quorate.engine.state.model.Caller;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the user of a call by the token in the metadata (GS-10), or else by the name in the
 * client's certificate where that counts (SE-104). Either travels with the call's context; the
 * service asks here when it matters, since tokens end and roles change while a stream goes on.
 */
public final class AuthInterceptor implements ServerInterceptor {
    private static final Context.Key<String> TOKEN = Context.key("token");
    private static final String BEARER = "Bearer ";

    private static final Metadata.Key<String> TOKEN_HEADER =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> AUTHORIZATION_HEADER =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<X509Certificate> CERTIFICATE = Context.key("certificate");

    /** Of a gateway, which has a certificate of its own and calls for somebody else (SE-105). */
    private static final Metadata.Key<String> GATEWAY_HEADER =
            Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

    private final Node node;
    private final Function<X509Certificate, Optional<String>> certificateUser;

    /**
     * @param certificateUser the user whom a certificate names; empty where it names nobody
     */
    public AuthInterceptor(Node node, Function<X509Certificate, Optional<String>> certificateUser) {
        this.node = node;
        this.certificateUser = certificateUser;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String token = token(headers);
        if (token != null) {
            Context context = Context.current().withValue(TOKEN, token);
            return Contexts.interceptCall(context, call, headers, next);
        }
        List<Certificate> chain = call.getAttributes().get(ConnectionAttributes.CERTIFICATES);
        if (chain != null
                && chain.getFirst() instanceof X509Certificate leaf
                && !headers.containsKey(GATEWAY_HEADER)) {
            Context context = Context.current().withValue(CERTIFICATE, leaf);
            return Contexts.interceptCall(context, call, headers, next);
        }
        return next.startCall(call, headers);
    }

    private static String token(Metadata headers) {
        String token = first(headers, TOKEN_HEADER);
        if (token == null) {
            token = first(headers, AUTHORIZATION_HEADER);
        }
        return token != null && token.startsWith(BEARER) ? token.substring(BEARER.length()) : token;
    }

    private static String first(Metadata headers, Metadata.Key<String> key) {
        Iterable<String> values = headers.getAll(key);
        if (values == null) {
            return null;
        }
        Iterator<String> iterator = values.iterator();
        return iterator.hasNext() ? iterator.next() : null;
    }

    /**
     * The caller as of now; nobody without token and name, or while auth is off. May wait until
     * this member has heard of the token (SE-101).
     *
     * @throws java.util.concurrent.CompletionException with INVALID_AUTH_TOKEN
     */
    public Caller current() {
        Caller caller = resolveCaller();
        AuditContext.recordUser(caller.user());
        return caller;
    }

    /**
     * As {@link #current}, after this member has applied every acknowledged change of users and
     * roles. For proposals whose auth revision is not checked when they are applied: etcd does not
     * check it either, so the check must precede the proposal. Needs a quorum while auth is on.
     */
    public Caller linearizable() {
        if (auth().enabled()) node.readBarrier().join();
        return current();
    }

    /** As {@link #requireRoot}, by {@link #linearizable}. */
    public void requireRootToPropose() {
        Caller caller = linearizable();
        auth().requireRoot(caller);
    }

    private Caller resolveCaller() {
        AuthState auth = auth();
        if (!auth.enabled()) {
            return Caller.ANONYMOUS;
        }
        String token = TOKEN.get();
        if (token == null) {
            return Optional.ofNullable(CERTIFICATE.get())
                    .flatMap(certificateUser)
                    .map(user -> new Caller(user, auth.revision()))
                    .orElse(Caller.ANONYMOUS);
        }
        return node.authentication().caller(token).join();
    }

    /** What the caller shows, for a member that judges by itself; empty for nothing. */
    public String token() {
        String token = TOKEN.get();
        return token == null ? "" : token;
    }

    /** The users and roles of now. */
    public AuthState auth() {
        return node.state().auth();
    }

    /** The caller's token must be good, whatever its rights (SE-93). */
    public void requireUser() {
        if (auth().enabled()) {
            auth().requireUser(current());
        }
    }

    /** The caller of what only root may do (SE-92). */
    public Caller requireRoot() {
        Caller caller = current();
        auth().requireRoot(caller);
        return caller;
    }
}
