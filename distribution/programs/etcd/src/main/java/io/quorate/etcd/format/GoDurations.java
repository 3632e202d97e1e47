package io.quorate.etcd.format;

import io.quorate.api.common.ByteStrings;
import io.quorate.api.common.GoFormat;

import java.time.Duration;

/** Durations in Go's forms, as ordinary texts. */
public final class GoDurations {
    private GoDurations() {}

    /**
     * Such as {@code 1h30m}, {@code 1.5s} or {@code -100ms}; {@code 0} needs no unit.
     *
     * @throws io.quorate.api.common.InvalidValueException for another text
     */
    public static Duration parse(String text) {
        return GoFormat.parseDuration(ByteStrings.encodeUtf8(text));
    }

    public static String format(Duration duration) {
        return ByteStrings.decodeUtf8(GoFormat.formatDuration(duration));
    }
}
