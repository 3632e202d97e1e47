package io.quorate.engine.service.v2.protocol;

import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.jersey.RawRequest;
import io.quorate.engine.service.v2.auth.V2Authorizer;

import jakarta.ws.rs.container.ContainerRequestContext;

import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A request, and what {@link V2Authorizer} has found out about its client. For the request's
 * thread.
 */
public final class V2Call {
    private static final String PROPERTY = V2Call.class.getName();

    private final RawRequest request;
    private Optional<String> claimedUser = Optional.empty();
    private boolean authenticated;

    public V2Call(RawRequest request) {
        this.request = request;
    }

    /** The same one for a resource and for the filters around it. */
    public static V2Call of(ContainerRequestContext context) {
        if (context.getProperty(PROPERTY) instanceof V2Call existing) return existing;
        V2Call call = new V2Call(RawRequest.of(context));
        context.setProperty(PROPERTY, call);
        return call;
    }

    public HttpRequest head() {
        return request.head();
    }

    byte[] body() {
        return request.body();
    }

    /** Those that the client has shown, its own first. */
    public List<Certificate> certificates() {
        return Objects.requireNonNullElse(
                head().attributes().get(ConnectionAttributes.CERTIFICATES), List.of());
    }

    /** Notes the name that the client gave, and whether it was let in as that user. */
    public void identify(String name, boolean authenticated) {
        this.claimedUser = Optional.of(name);
        this.authenticated = authenticated;
    }

    /** The name that the client gave, whether or not it was believed. */
    Optional<String> claimedUser() {
        return claimedUser;
    }

    /** The name of the user that was let in; empty for guests. */
    public String user() {
        return authenticated ? claimedUser.orElseThrow() : "";
    }
}
