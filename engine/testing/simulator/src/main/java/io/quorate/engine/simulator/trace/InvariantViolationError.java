package io.quorate.engine.simulator.trace;

/** Signals that the cluster violated an invariant. */
public final class InvariantViolationError extends AssertionError {
    private static final long serialVersionUID = 1;

    public InvariantViolationError(String message) {
        super(message);
    }

    public InvariantViolationError(String message, Throwable cause) {
        super(message, cause);
    }
}
