package io.quorate.spi.witness;

import io.quorate.spi.plugin.Experimental;

import java.util.regex.Pattern;

/** The rules for the names and values of a {@link WitnessStore}. Thread-safe. */
@Experimental(until = "1.2")
public final class WitnessRecords {
    private static final Pattern NAME = Pattern.compile("[a-z0-9-]{1,128}");
    private static final Pattern VALUE =
            Pattern.compile("[ -~]{1," + WitnessStore.MAX_VALUE_LENGTH + "}");

    private WitnessRecords() {}

    /**
     * Returns its argument, which needs no escaping in a path or URL.
     *
     * @throws IllegalArgumentException if it is not a valid name
     */
    public static String requireValidName(String name) {
        if (NAME.matcher(name).matches()) return name;
        throw new IllegalArgumentException(
                "invalid record name \"%s\"; use 1 to 128 characters from a-z, 0-9 and -"
                        .formatted(name));
    }

    /** Returns whether a string is a valid value. A stored value that is not valid is corrupt. */
    public static boolean isValue(String value) {
        return VALUE.matcher(value).matches();
    }

    /**
     * Returns its argument.
     *
     * @throws IllegalArgumentException if it is not a valid value
     */
    public static String requireValidValue(String value) {
        if (isValue(value)) return value;
        throw new IllegalArgumentException(
                "invalid record value; use 1 to %d printable ASCII characters"
                        .formatted(WitnessStore.MAX_VALUE_LENGTH));
    }
}
