package io.quorate.engine.state.compat;

/**
 * This member cannot tell what an entry does on the other members. It must stop before the entry:
 * to skip it or to guess would leave it with other data than they have.
 */
public final class UnknownEffectException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    /**
     * @param description the entry holds, as a noun phrase
     */
    public UnknownEffectException(String description) {
        super(description);
    }
}
