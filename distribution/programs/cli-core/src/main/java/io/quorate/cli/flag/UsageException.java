package io.quorate.cli.flag;

import static java.util.Objects.requireNonNull;

/**
 * Thrown for an invalid command line, such as an unknown flag or a missing or invalid flag value.
 */
public final class UsageException extends Exception {
    private static final long serialVersionUID = 1;

    /** Creates an exception with the message to print. */
    public UsageException(String message) {
        super(message, null, false, false);
    }

    /** Returns the message, which is never null. */
    @Override
    public String getMessage() {
        return requireNonNull(super.getMessage());
    }
}
