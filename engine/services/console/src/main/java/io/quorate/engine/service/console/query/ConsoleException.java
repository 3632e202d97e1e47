package io.quorate.engine.service.console.query;

import io.quorate.api.http.HttpResponseWriter;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.util.Map;
import java.util.Objects;

/**
 * A request failure that is reported to the browser as an HTTP error. Expected, so it has no stack
 * trace.
 */
public final class ConsoleException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The HTTP status code. */
    public final int status;

    public ConsoleException(int status, String message) {
        super(message, null, false, false);
        this.status = status;
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    public static ConsoleException notFound() {
        return new ConsoleException(404, "page not found; the console is at /console");
    }

    public static ConsoleException of(EtcdError error) {
        return of(error.exception());
    }

    public static ConsoleException of(EtcdException exception) {
        int status =
                switch (exception.error()) {
                    case USER_EMPTY, USER_NOT_FOUND, INVALID_AUTH_TOKEN, AUTH_OLD_REVISION -> 401;
                    case PERMISSION_DENIED -> 403;
                    case ADMISSION_DENIED, ADMISSION_FAILED, NOT_CAPABLE, NO_PASSWORD_USER -> 400;
                    case LEASE_NOT_FOUND -> 404;
                    case TOO_MANY_REQUESTS, OVERLOADED -> 429;
                    default -> 503;
                };
        return new ConsoleException(status, exception.getMessage());
    }

    public void sendTo(HttpResponseWriter responseWriter) {
        JsonEncoder.send(responseWriter, status, Map.of("message", getMessage()));
    }
}
