package io.quorate.api.common;

/** A text that is not a value of its type. The message is for its author, and mostly Go's. */
public final class InvalidValueException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean outOfRange;

    /** Says what is wrong with the text. */
    public InvalidValueException(String message) {
        this(message, false);
    }

    InvalidValueException(String message, boolean outOfRange) {
        super(message, null, false, false);
        this.outOfRange = outOfRange;
    }

    /** Whether it is a number, but too large or too small. */
    public boolean isOutOfRange() {
        return outOfRange;
    }
}
