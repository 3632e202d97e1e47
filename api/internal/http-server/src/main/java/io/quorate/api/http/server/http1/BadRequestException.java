package io.quorate.api.http.server.http1;

/** A request that cannot be understood: it is answered with the status, and the last one. */
final class BadRequestException extends Exception {
    private static final long serialVersionUID = 1;

    final int status;

    BadRequestException(int status) {
        // Clients provoke it: no stack trace.
        super("HTTP status " + status, null, false, false);
        this.status = status;
    }
}
