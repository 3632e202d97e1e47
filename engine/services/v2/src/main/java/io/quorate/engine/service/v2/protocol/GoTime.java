package io.quorate.engine.service.v2.protocol;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;

/**
 * Formats timestamps as Go's JSON encoder does: RFC 3339 without trailing zeros in the fraction.
 */
public final class GoTime {
    private static final DateTimeFormatter FORMAT =
            new DateTimeFormatterBuilder()
                    .appendPattern("uuuu-MM-dd'T'HH:mm:ss")
                    .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
                    .appendOffsetId()
                    .toFormatter()
                    .withZone(ZoneOffset.UTC);

    private GoTime() {}

    public static String format(Instant time) {
        return FORMAT.format(time);
    }
}
