package io.quorate.api.common;

import java.time.Duration;

/** Parses and formats durations in the syntax of Go's {@code time.Duration}. */
public final class GoDurations {
    private GoDurations() {}

    /**
     * Parses a duration such as {@code 1h30m}, {@code 1.5s} or {@code -100ms}. {@code 0} needs no
     * unit.
     *
     * @throws io.quorate.api.common.InvalidValueException if the syntax is invalid
     */
    public static Duration parse(String text) {
        return GoFormat.parseDuration(Latin1Strings.encodeUtf8(text));
    }

    public static String format(Duration duration) {
        return Latin1Strings.decodeUtf8(GoFormat.formatDuration(duration));
    }
}
