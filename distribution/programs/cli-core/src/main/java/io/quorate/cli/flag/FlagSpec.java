package io.quorate.cli.flag;

import io.quorate.api.common.InvalidValueException;

/** What reading words and variables takes to know of a flag. */
public interface FlagSpec {
    /** Without dashes. */
    String name();

    /** Whether it may stand without a value, which then is {@code true}. */
    boolean isBoolean();

    /**
     * Accepts a value.
     *
     * @throws InvalidValueException for a text that is none
     */
    void validate(String text);

    /** A text for it as messages and logs may have it: without a password. */
    default String redact(String text) {
        return text;
    }
}
