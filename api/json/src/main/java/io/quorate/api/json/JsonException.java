package io.quorate.api.json;

/**
 * Thrown if input is not valid JSON or does not match the message type. The message is suitable for
 * clients.
 */
public final class JsonException extends Exception {
    private static final long serialVersionUID = 1;

    JsonException(String message) {
        // No stack trace is captured, because it is expensive and any client can trigger this
        // exception.
        super(message, null, false, false);
    }
}
