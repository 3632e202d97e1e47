package io.quorate.engine.v2;

import io.quorate.api.grpc.GrpcPeer;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.rest.RawRequest;

import jakarta.ws.rs.container.ContainerRequestContext;

import java.security.cert.Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A request, and what {@link Access} has found out about its client. For the request's thread. */
final class Call {
    private static final String PROPERTY = Call.class.getName();

    private final RawRequest request;
    private Optional<String> claimed = Optional.empty();
    private boolean proven;

    Call(RawRequest request) {
        this.request = request;
    }

    /** The same one for a resource and for the filters around it. */
    static Call of(ContainerRequestContext context) {
        if (context.getProperty(PROPERTY) instanceof Call known) return known;
        Call call = new Call(RawRequest.of(context));
        context.setProperty(PROPERTY, call);
        return call;
    }

    HttpRequest head() {
        return request.head();
    }

    byte[] body() {
        return request.body();
    }

    /** Those that the client has shown, its own first. */
    List<Certificate> certificates() {
        return Objects.requireNonNullElse(
                head().attributes().get(GrpcPeer.CERTIFICATES), List.of());
    }

    /** Notes the name that the client gave, and whether it was let in as that user. */
    void identify(String name, boolean proven) {
        this.claimed = Optional.of(name);
        this.proven = proven;
    }

    /** The name that the client gave, whether or not it was believed. */
    Optional<String> claimed() {
        return claimed;
    }

    /** The name of the user that was let in; empty for guests. */
    String user() {
        return proven ? claimed.orElseThrow() : "";
    }
}
