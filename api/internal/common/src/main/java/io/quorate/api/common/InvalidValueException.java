package io.quorate.api.common;

/**
 * Thrown if a string cannot be parsed as a value of the expected type. The message is intended for
 * users, and usually matches Go's.
 */
public final class InvalidValueException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean outOfRange;

    /** Creates an exception with a message that describes the problem. */
    public InvalidValueException(String message) {
        this(message, false);
    }

    InvalidValueException(String message, boolean outOfRange) {
        super(message, null, false, false);
        this.outOfRange = outOfRange;
    }

    /** Returns whether the string is a well-formed number that is out of range. */
    public boolean isOutOfRange() {
        return outOfRange;
    }
}
