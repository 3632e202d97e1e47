package io.quorate.api.http;

/**
 * The status cause of a call whose response was an HTTP error instead of gRPC. A gRPC server sends
 * such a response only to a malformed request, so it normally comes from a proxy.
 */
public final class HttpStatusException extends Exception {
    private static final long serialVersionUID = 1;

    /** Creates the cause for a status code, such as {@code 404}. */
    public HttpStatusException(String code) {
        super("HTTP status " + code, null, false, false);
    }
}
