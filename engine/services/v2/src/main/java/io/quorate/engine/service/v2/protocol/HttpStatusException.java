package io.quorate.engine.service.v2.protocol;

/** An answer that is an error of whatever is no key: a status and a sentence. */
public final class HttpStatusException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final int status;

    public HttpStatusException(int status, String message) {
        super(message, null, false, false);
        this.status = status;
    }
}
