package io.quorate.engine.service.v2.protocol;

import java.util.Objects;

/** An error of an endpoint other than {@code /v2/keys}, with an HTTP status and a message. */
public final class HttpStatusException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final int status;

    public HttpStatusException(int status, String message) {
        super(message, null, false, false);
        this.status = status;
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }
}
