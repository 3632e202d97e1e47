package io.quorate.engine.grpc;

import io.grpc.Context;
import io.grpc.Status;

import java.util.function.BiConsumer;

/**
 * What the audit log wants to know of a call that only its service learns. Travels with the call's
 * context, where the call is audited.
 */
final class CallNotes {
    static final Context.Key<CallNotes> KEY = Context.key("call-notes");

    private final BiConsumer<Object, Status> parts;
    private volatile String user;

    /**
     * @param parts told of a part of a stream, while the stream goes on
     */
    CallNotes(BiConsumer<Object, Status> parts) {
        this.parts = parts;
    }

    /** The service has found out who calls; the last one counts. */
    static void user(String name) {
        CallNotes notes = KEY.get();
        if (notes != null) notes.user = name;
    }

    /** A request within a stream was let in, or refused. */
    static void judged(Object request, Status verdict) {
        CallNotes notes = KEY.get();
        if (notes != null) notes.parts.accept(request, verdict);
    }

    /** Null while nobody has asked. */
    String userOrNull() {
        return user;
    }
}
