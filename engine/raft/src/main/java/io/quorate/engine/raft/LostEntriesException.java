package io.quorate.engine.raft;

/** Thrown when the log lacks entries that its node has acknowledged, as after a disk rollback. */
public final class LostEntriesException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    LostEntriesException(String message) {
        super(message + " This member lacks entries that it had acknowledged; replace it.");
    }
}
