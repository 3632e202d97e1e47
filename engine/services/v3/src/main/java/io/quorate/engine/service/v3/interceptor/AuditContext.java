package io.quorate.engine.service.v3.interceptor;

import io.grpc.Context;
import io.grpc.Status;

import java.util.function.BiConsumer;

/**
 * What the audit log wants to know of a call that only its service learns. Travels with the call's
 * context, where the call is audited.
 */
public final class AuditContext {
    static final Context.Key<AuditContext> KEY = Context.key("call-notes");

    private final BiConsumer<Object, Status> streamAuditor;
    private volatile String user;

    /**
     * @param streamAuditor told of a part of a stream, while the stream goes on
     */
    AuditContext(BiConsumer<Object, Status> streamAuditor) {
        this.streamAuditor = streamAuditor;
    }

    /** The service has found out who calls; the last one counts. */
    static void recordUser(String name) {
        AuditContext context = KEY.get();
        if (context != null) context.user = name;
    }

    /** A request within a stream was let in, or refused. */
    public static void recordStreamRequest(Object request, Status status) {
        AuditContext context = KEY.get();
        if (context != null) context.streamAuditor.accept(request, status);
    }

    /** Null while nobody has asked. */
    String user() {
        return user;
    }
}
