package io.quorate.cli.flag;

import io.quorate.api.common.GoFormat;
import io.quorate.api.common.InvalidValueException;

import java.util.List;

/** The value types of flags, with the syntax of Go's pflag. */
public enum FlagType {
    STRING("string"),
    /** The value is optional: {@code --flag} means true. */
    BOOL(""),
    INT("int"),
    UINT("uint"),
    DURATION("duration"),
    /** A comma-separated list. Repeating the flag appends to it. */
    STRINGS("strings"),
    /** A list to which each use of the flag appends one value, which may contain commas. */
    STRING_ARRAY("stringArray");

    private final String placeholder;

    FlagType(String placeholder) {
        this.placeholder = placeholder;
    }

    /** Returns the value placeholder for the help, or empty if the flag needs no value. */
    public String placeholder() {
        return placeholder;
    }

    /**
     * Validates a value and returns its canonical form: {@code 0x10} becomes 16, and {@code 60s}
     * becomes 1m0s.
     */
    String canonicalize(String text) {
        return switch (this) {
            case STRING -> text;
            case BOOL -> String.valueOf(GoFormat.parseBool(text));
            case INT -> String.valueOf(GoFormat.parseInt(text, 0));
            case UINT -> Long.toUnsignedString(GoFormat.parseUint(text, 0));
            case DURATION -> canonicalizeDuration(text);
            case STRINGS, STRING_ARRAY -> "[" + String.join(",", parseList(text)) + "]";
        };
    }

    private static String canonicalizeDuration(String text) {
        try {
            return GoFormat.formatDuration(GoFormat.parseDuration(text));
        } catch (InvalidValueException e) {
            throw new InvalidValueException(e.getMessage() + "; " + GoFormat.durationAdvice(text));
        }
    }

    /**
     * Returns whether a default is Go's zero value for this type, in which case the help omits the
     * default.
     */
    public boolean isZeroValue(String defaultValue) {
        return switch (this) {
            case STRING -> defaultValue.isEmpty();
            case BOOL -> defaultValue.equals("false");
            case INT, UINT -> defaultValue.equals("0");
            case DURATION -> defaultValue.equals("0s");
            case STRINGS, STRING_ARRAY -> defaultValue.isEmpty();
        };
    }

    /** Returns whether the flag can be repeated. */
    public boolean isList() {
        return this == STRINGS || this == STRING_ARRAY;
    }

    List<String> parseList(String text) {
        return this == STRINGS ? Csv.parse(text) : List.of(text);
    }
}
