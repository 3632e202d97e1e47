package io.quorate.cli.flag;

import io.quorate.api.common.GoFormat;

import java.util.List;

/** What values a flag takes, in the text forms of Go's pflag. */
public enum FlagType {
    STRING("string"),
    /** Needs no value: {@code --flag} says true. */
    BOOL(""),
    INT("int"),
    UINT("uint"),
    DURATION("duration"),
    /** Texts with commas between them; a flag given again adds to them. */
    STRINGS("strings");

    private final String placeholder;

    FlagType(String placeholder) {
        this.placeholder = placeholder;
    }

    /** The word for a value in the help; empty where none is needed. */
    public String placeholder() {
        return placeholder;
    }

    /** The text as it is kept and printed: {@code 0x10} becomes 16, {@code 60s} becomes 1m0s. */
    String canonicalize(String text) {
        return switch (this) {
            case STRING -> text;
            case BOOL -> String.valueOf(GoFormat.parseBool(text));
            case INT -> String.valueOf(GoFormat.parseInt(text, 0));
            case UINT -> Long.toUnsignedString(GoFormat.parseUint(text, 0));
            case DURATION -> GoFormat.formatDuration(GoFormat.parseDuration(text));
            case STRINGS -> "[" + String.join(",", Csv.parse(text)) + "]";
        };
    }

    public boolean isZero(String defaultValue) {
        return switch (this) {
            case STRING -> defaultValue.isEmpty();
            case BOOL -> defaultValue.equals("false");
            case INT, UINT -> defaultValue.equals("0");
            case DURATION -> defaultValue.equals("0s");
            case STRINGS -> defaultValue.isEmpty();
        };
    }

    List<String> parseList(String text) {
        return Csv.parse(text);
    }
}
