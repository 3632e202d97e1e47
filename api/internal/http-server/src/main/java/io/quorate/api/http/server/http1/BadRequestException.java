package io.quorate.api.http.server.http1;

/**
 * Thrown for a request that is malformed or cannot be admitted. The server responds with {@link
 * #status} and closes the connection.
 */
final class BadRequestException extends Exception {
    private static final long serialVersionUID = 1;

    final int status;

    BadRequestException(int status) {
        // No stack trace, because clients can trigger this at will.
        super("HTTP status " + status, null, false, false);
        this.status = status;
    }
}
