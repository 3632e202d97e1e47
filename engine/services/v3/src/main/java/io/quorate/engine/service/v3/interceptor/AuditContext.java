package io.quorate.engine.service.v3.interceptor;

import io.grpc.Context;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.function.BiConsumer;

/**
 * Passes information that only the service knows to the audit interceptor. Present in the gRPC
 * context only if auditing is enabled.
 */
public final class AuditContext {
    static final Context.Key<AuditContext> KEY = Context.key("audit-context");

    private final BiConsumer<Object, Status> streamAuditor;
    private volatile @Nullable String user;

    /**
     * Creates the context.
     *
     * @param streamAuditor audits an individual request within an open stream
     */
    AuditContext(BiConsumer<Object, Status> streamAuditor) {
        this.streamAuditor = streamAuditor;
    }

    /** Records the authenticated user. The last value wins. */
    public static void recordUser(String name) {
        AuditContext context = KEY.get();
        if (context != null) context.user = name;
    }

    /**
     * Audits a single request within a stream, with the status that it was accepted or rejected
     * with.
     */
    public static void recordStreamRequest(Object request, Status status) {
        AuditContext context = KEY.get();
        if (context != null) context.streamAuditor.accept(request, status);
    }

    /** Returns the user, or null if the service has not authenticated the call. */
    @Nullable String user() {
        return user;
    }
}
