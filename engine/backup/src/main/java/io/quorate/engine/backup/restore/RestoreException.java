package io.quorate.engine.backup.restore;

import java.io.IOException;

/** Signals that a backup cannot be read or restored as requested. The message is for operators. */
public final class RestoreException extends IOException {
    private static final long serialVersionUID = 1;

    RestoreException(String message) {
        super(message);
    }

    RestoreException(String message, Throwable cause) {
        super(message, cause);
    }
}
