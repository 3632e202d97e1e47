package io.quorate.engine.backup.restore;

import java.io.IOException;

/**
 * Signals that an object is corrupt or missing, or needs another key or release. Unlike after a
 * failure of the store, other objects can take its place.
 */
final class UnusableObjectException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean isCorrupt;

    private UnusableObjectException(String message, boolean isCorrupt) {
        super(message);
        this.isCorrupt = isCorrupt;
    }

    /** Returns the exception for an object that is missing, corrupt or part of another log. */
    static UnusableObjectException corrupt(String problem) {
        return new UnusableObjectException(problem, true);
    }

    /** Returns the exception for an intact object that needs another key or release. */
    static UnusableObjectException unreadable(String problem) {
        return new UnusableObjectException(problem, false);
    }

    /** Returns whether data is lost. Otherwise, the message says how to read the object. */
    boolean isCorrupt() {
        return isCorrupt;
    }

    /** Returns the message, which names the object. */
    String problem() {
        return String.valueOf(getMessage());
    }
}
