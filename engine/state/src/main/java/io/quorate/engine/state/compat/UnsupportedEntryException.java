package io.quorate.engine.state.compat;

/**
 * Signals that this member cannot determine the effect that a log entry has on the other members.
 * It must stop before the entry, because skipping it or guessing would make its state diverge.
 */
public final class UnsupportedEntryException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    /**
     * Creates an exception.
     *
     * @param description the content of the entry, as a noun phrase
     */
    public UnsupportedEntryException(String description) {
        super(description);
    }
}
