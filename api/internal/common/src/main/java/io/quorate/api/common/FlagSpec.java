package io.quorate.api.common;

/** The properties of a flag that the command-line and environment parsers need. */
public interface FlagSpec {
    /** Returns the flag's name without dashes. */
    String name();

    /** Returns whether the flag may be given without a value, which means {@code true}. */
    boolean isBoolean();

    /**
     * Validates a value.
     *
     * @throws InvalidValueException if the value is invalid
     */
    void validate(String text);

    /** Returns a value with any password masked, for use in messages and logs. */
    default String redact(String text) {
        return text;
    }
}
