package io.quorate.engine.service.v2.protocol;

import java.util.Objects;

/** An error of an endpoint other than {@code /v2/keys}, with an HTTP status and a message. */
public final class HttpStatusException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Messages quote client input, and escaping multiplies its size. */
    private static final int MAX_MESSAGE_CHARS = 4096;

    public final int status;

    public HttpStatusException(int status, String message) {
        super(truncate(message), null, false, false);
        this.status = status;
    }

    private static String truncate(String message) {
        if (message.codePointCount(0, message.length()) <= MAX_MESSAGE_CHARS) return message;
        return message.substring(0, message.offsetByCodePoints(0, MAX_MESSAGE_CHARS)) + "...";
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }
}
