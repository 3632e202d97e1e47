package io.quorate.engine.backup.restore;

import java.io.IOException;

/**
 * Signals that an object is damaged, or needs another key or release. Unlike after a failure of the
 * store, other objects can take its place.
 */
final class UnusableObjectException extends IOException {
    private static final long serialVersionUID = 1;

    UnusableObjectException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Returns the message, which names the object. */
    String problem() {
        return String.valueOf(getMessage());
    }
}
