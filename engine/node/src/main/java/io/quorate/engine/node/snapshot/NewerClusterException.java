package io.quorate.engine.node.snapshot;

import java.io.IOException;

/**
 * Signals a snapshot of a cluster whose version this build does not support. The member must stop,
 * because all later snapshots would be rejected too.
 */
public final class NewerClusterException extends IOException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a message that gives the version and the next step. */
    public NewerClusterException(String message) {
        super(message);
    }
}
