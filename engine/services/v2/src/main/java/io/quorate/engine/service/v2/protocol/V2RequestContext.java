package io.quorate.engine.service.v2.protocol;

import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.RawRequest;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.pipeline.RequestContext;

import jakarta.ws.rs.container.ContainerRequestContext;

import org.jspecify.annotations.Nullable;

import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A request and the identity that authorization established for it. Confined to the request's
 * thread.
 */
public final class V2RequestContext {
    private static final String PROPERTY_NAME = V2RequestContext.class.getName();

    /**
     * How long a request cannot be cancelled. Clients such as netcat close their output right after
     * the request, which looks like a disconnect, and etcd's v2 API serves them.
     */
    private static final long CANCEL_GRACE_NANOS = Duration.ofMillis(250).toNanos();

    private final RawRequest request;
    private Optional<String> claimedUser = Optional.empty();
    private @Nullable RequestContext context;
    private boolean authenticated;
    private String error = "";

    public V2RequestContext(RawRequest request) {
        this.request = request;
    }

    /** Returns the instance that a resource shares with its filters. */
    public static V2RequestContext of(ContainerRequestContext container) {
        if (container.getProperty(PROPERTY_NAME) instanceof V2RequestContext existing) {
            return existing;
        }
        V2RequestContext requestContext = new V2RequestContext(RawRequest.of(container));
        container.setProperty(PROPERTY_NAME, requestContext);
        return requestContext;
    }

    public HttpRequest head() {
        return request.head();
    }

    RawRequest raw() {
        return request;
    }

    /** Returns the client's certificate chain, leaf first. */
    public List<Certificate> certificates() {
        return Objects.requireNonNullElse(
                head().attributes().get(ConnectionAttributes.CERTIFICATES), List.of());
    }

    /**
     * Records the user name that the client supplied, and whether the user was authenticated and
     * authorized.
     */
    public void recordUser(String name, boolean authenticated) {
        this.claimedUser = Optional.of(name);
        this.authenticated = authenticated;
    }

    /** Returns the user name that the client supplied, whether or not it was authenticated. */
    Optional<String> claimedUser() {
        return claimedUser;
    }

    /**
     * Returns the name of the user, or an empty string unless the user was authenticated and
     * authorized.
     */
    public String user() {
        return authenticated ? claimedUser.orElseThrow() : "";
    }

    /**
     * Returns the pipeline's context. It gets no credentials, because the v2 API verifies its own.
     */
    RequestContext enter(Pipeline pipeline) {
        if (context == null) {
            long start = System.nanoTime();
            BooleanSupplier isCancelled =
                    () ->
                            request.isCancelled().getAsBoolean()
                                    && System.nanoTime() - start >= CANCEL_GRACE_NANOS;
            context = pipeline.begin(head().attributes(), Credentials.NONE, isCancelled, null);
        }
        context.setUser(user());
        return context;
    }

    /** Records why the request failed, for the audit log. The message must not quote a value. */
    public void recordError(String message) {
        error = message;
    }

    String error() {
        return error;
    }
}
