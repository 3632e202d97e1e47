package io.quorate.api.json;

/**
 * Thrown if input is not valid JSON or does not match the message type. The message is suitable for
 * clients.
 */
public final class JsonException extends Exception {
    private static final long serialVersionUID = 1;

    JsonException(String message) {
        // No stack trace, because clients can trigger this at will.
        super(message, null, false, false);
    }
}
