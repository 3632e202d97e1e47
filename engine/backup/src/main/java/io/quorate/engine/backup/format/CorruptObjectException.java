package io.quorate.engine.backup.format;

import java.io.IOException;

/**
 * Signals that a backup object is missing, is corrupt, or does not belong to the objects before it.
 * Unlike after other I/O errors, a retry does not help.
 */
public final class CorruptObjectException extends IOException {
    private static final long serialVersionUID = 1;

    private final String objectName;

    /**
     * Creates the exception.
     *
     * @param problem completes the sentence "backup object NAME", for example "is missing"
     */
    public CorruptObjectException(String objectName, String problem) {
        super("backup object " + objectName + " " + problem);
        this.objectName = objectName;
    }

    static CorruptObjectException invalid(String objectName, String reason) {
        return new CorruptObjectException(objectName, "is corrupt: " + reason);
    }

    /** Returns the full name of the object in the store. */
    public String objectName() {
        return objectName;
    }
}
