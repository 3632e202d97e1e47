package io.quorate.engine.console;

import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.ReplyHead;
import io.quorate.engine.state.EtcdError;

import java.util.Map;

/** A request that is answered with an error. It is no fault, so it carries no stack. */
final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Of HTTP. */
    final int status;

    Refusal(int status, String message) {
        super(message, null, false, false);
        this.status = status;
    }

    static Refusal notFound() {
        return new Refusal(404, "the console has no such page; begin at /console");
    }

    static Refusal of(EtcdError error) {
        int status =
                switch (error) {
                    case USER_EMPTY, USER_NOT_FOUND, INVALID_AUTH_TOKEN, AUTH_OLD_REVISION -> 401;
                    case PERMISSION_DENIED -> 403;
                    case TOO_MANY_REQUESTS -> 429;
                    default -> 503;
                };
        return new Refusal(status, error.text());
    }

    void sendTo(HttpReply reply) {
        reply.send(new ReplyHead(status, Json.TYPE), Json.of(Map.of("message", getMessage())));
    }
}
