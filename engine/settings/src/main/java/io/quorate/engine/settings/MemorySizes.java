package io.quorate.engine.settings;

import io.quorate.api.common.InvalidValueException;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses memory sizes, with the binary units of the IEC ({@code 512MiB}), Kubernetes ({@code
 * 512Mi}) and systemd or Docker ({@code 512M}, {@code 512m}). {@code bin/memory.sh} accepts the
 * same.
 */
final class MemorySizes {
    private static final Pattern SIZE =
            Pattern.compile("(0|[1-9][0-9]{0,17})([kmgt]|[KMGT](?:iB?)?)?");

    private MemorySizes() {}

    /**
     * Returns the size in bytes.
     *
     * @throws InvalidValueException if the text is not a size
     */
    static long parse(String text) {
        Matcher matcher = SIZE.matcher(text);
        if (!matcher.matches()) {
            throw new InvalidValueException(
                    "must be a whole number of bytes, KiB, MiB or GiB, such as 512MiB");
        }
        long number = Long.parseLong(matcher.group(1));
        String unit = matcher.group(2);
        int bits = unit == null ? 0 : 10 * " KMGT".indexOf(unit.toUpperCase(Locale.ROOT).charAt(0));
        if (number >= 1L << (62 - bits)) throw new InvalidValueException("value out of range");
        return number << bits;
    }
}
