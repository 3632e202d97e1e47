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

    /**
     * Rejects a value from a script or an environment file with Windows line endings. Removing the
     * character instead could move a member away from a directory whose name has it.
     *
     * @throws InvalidValueException if the text ends with a carriage return
     */
    static void rejectCarriageReturn(String text) {
        if (!text.endsWith("\r")) return;
        throw new InvalidValueException(
                "it ends with a carriage return; convert the line endings of its file from CRLF to LF, and rename any directory that was created with such a name");
    }
}
