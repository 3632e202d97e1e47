package io.quorate.engine.service.v2.protocol;

import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.v2store.V2Result.Rejection;
import io.quorate.engine.v2store.V2Store;
import io.quorate.engine.v2store.V2StoreError;

/** An error of the {@code /v2/keys} endpoint. The HTTP status is derived from the v2 error code. */
public final class KeyException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final int code;
    public final String errorMessage;
    public final String reason;
    public final long index;
    private final int status;

    private KeyException(int code, String errorMessage, String reason, long index) {
        this(code, errorMessage, reason, index, statusOf(code));
    }

    private KeyException(int code, String errorMessage, String reason, long index, int status) {
        super(errorMessage + " (" + reason + ")", null, false, false);
        this.code = code;
        this.errorMessage = errorMessage;
        this.reason = reason;
        this.index = index;
        this.status = status;
    }

    public static KeyException ofRequestError(RequestError error, String reason) {
        return new KeyException(error.code, error.message, reason, 0);
    }

    /**
     * Returns the error for a request that had no effect because the member's memory is exhausted.
     */
    public static KeyException overloaded() {
        return new KeyException(
                RequestError.RAFT.code,
                RequestError.RAFT.message,
                EtcdError.OVERLOADED.message(),
                0,
                429);
    }

    /** Returns the error for a request above {@code --max-request-bytes}, which etcd accepts. */
    static KeyException tooLarge() {
        return new KeyException(
                RequestError.INVALID_FORM.code,
                RequestError.INVALID_FORM.message,
                EtcdError.REQUEST_TOO_LARGE.message(),
                0,
                413);
    }

    /** Returns the error for a write that was not admitted. v2 clients would retry a 5xx status. */
    static KeyException notAdmitted(EtcdException cause) {
        boolean denied = cause.error() == EtcdError.ADMISSION_DENIED;
        RequestError error = RequestError.INVALID_FIELD;
        return new KeyException(
                error.code, error.message, cause.getMessage(), 0, denied ? 422 : 424);
    }

    /** Returns whether an admission plugin has rejected the write or failed to review it. */
    public boolean isAdmissionError() {
        return status == 422 || status == 424;
    }

    public static KeyException of(Rejection rejection) {
        V2StoreError error = rejection.error();
        String cause = rejection.cause();
        String displayedCause =
                cause.startsWith(V2Store.KEYS_ROOT)
                        ? cause.substring(V2Store.KEYS_ROOT.length())
                        : cause;
        return new KeyException(error.code(), error.message(), displayedCause, rejection.index());
    }

    public int status() {
        return status;
    }

    private static int statusOf(int code) {
        return switch (code) {
            case 100 -> 404;
            case 101, 105 -> 412;
            case 102, 108 -> 403;
            case 110 -> 401;
            case 300 -> 500;
            default -> 400;
        };
    }
}
