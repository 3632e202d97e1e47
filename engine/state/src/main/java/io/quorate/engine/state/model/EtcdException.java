package io.quorate.engine.state.model;

import java.util.Objects;

/**
 * Signals that a request failed with an {@link EtcdError}. It has no stack trace, because it
 * represents a regular response and not a fault.
 */
public final class EtcdException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final EtcdError error;

    EtcdException(EtcdError error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    public EtcdError error() {
        return error;
    }
}
