package io.quorate.spi.plugin;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

import java.time.Duration;
import java.util.List;
import java.util.Map;

class SettingsTest {
    private enum SyncPolicy {
        ALWAYS,
        EVERY_SECOND
    }

    private static Settings settingsWith(String key, String value) {
        return new Settings("state store file", Map.of(key, value));
    }

    private static String errorMessage(Executable call) {
        return assertThrows(IllegalArgumentException.class, call).getMessage();
    }

    @Test
    void absentSettingsReturnDefaults() {
        Settings emptySettings = new Settings("x", Map.of());
        assertEquals("t", emptySettings.getString("a", "t"));
        assertEquals(3, emptySettings.getLong("a", 3, 0, 9));
        assertEquals(4096, emptySettings.getByteSize("a", 4096, 0, 9000));
        assertEquals(true, emptySettings.getBoolean("a", true));
        assertEquals(SyncPolicy.ALWAYS, emptySettings.getEnum("a", SyncPolicy.ALWAYS));
        Duration oneSecond = Duration.ofSeconds(1);
        assertEquals(
                oneSecond, emptySettings.getDuration("a", oneSecond, Duration.ZERO, oneSecond));
    }

    @Test
    void parsesSizesWithUnits() {
        long max = Long.MAX_VALUE;
        assertEquals(64L << 20, settingsWith("k", "64MiB").getByteSize("k", 0, 0, max));
        assertEquals(5L << 10, settingsWith("k", " 5 KiB ").getByteSize("k", 0, 0, max));
        assertEquals(2L << 40, settingsWith("k", "2TiB").getByteSize("k", 0, 0, max));
        assertEquals(17, settingsWith("k", "17").getByteSize("k", 0, 0, max));
        assertEquals(17, settingsWith("k", "17B").getByteSize("k", 0, 0, max));
        for (String invalidValue : List.of("64MB", "-1", "1.5GiB", "", "99999999999TiB", "MiB")) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> settingsWith("k", invalidValue).getByteSize("k", 0, 0, max),
                    invalidValue);
        }
    }

    @Test
    void sizeErrorSuggestsAValidValue() {
        for (long min : new long[] {1 << 10, 1 << 30}) {
            String message =
                    errorMessage(() -> settingsWith("k", "x").getByteSize("k", min, min, 2 * min));
            String example = message.substring(message.lastIndexOf(' ') + 1);
            assertDoesNotThrow(
                    () -> settingsWith("k", example).getByteSize("k", min, min, 2 * min));
        }
    }

    @Test
    void outOfRangeSizeErrorIncludesRange() {
        assertEquals(
                "state store file: setting k is \"2GiB\"; it must be a size from 64KiB to 1GiB,"
                        + " such as 64MiB",
                errorMessage(
                        () -> settingsWith("k", "2GiB").getByteSize("k", 0, 64 << 10, 1 << 30)));
    }

    @Test
    void parsesDurationsWithUnits() {
        Duration max = Duration.ofHours(2);
        assertEquals(
                Duration.ofMillis(100),
                settingsWith("k", "100ms").getDuration("k", max, Duration.ZERO, max));
        assertEquals(
                Duration.ofNanos(3000),
                settingsWith("k", "3us").getDuration("k", max, Duration.ZERO, max));
        assertEquals(
                Duration.ofHours(1),
                settingsWith("k", "1h").getDuration("k", max, Duration.ZERO, max));
        for (String invalidValue : List.of("100", "3h", "1 day", "-1s")) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> settingsWith("k", invalidValue).getDuration("k", max, Duration.ZERO, max),
                    invalidValue);
        }
    }

    @Test
    void validatesNumbersBooleansAndEnums() {
        assertEquals(9, settingsWith("k", "9").getLong("k", 0, 0, 9));
        assertTrue(
                errorMessage(() -> settingsWith("k", "10").getLong("k", 0, 0, 9))
                        .contains("from 0 to 9"));
        assertTrue(
                errorMessage(() -> settingsWith("k", "x").getLong("k", 0, 0, 9)).contains("\"x\""));
        assertTrue(
                errorMessage(() -> settingsWith("k", "yes").getBoolean("k", true))
                        .contains("true or false"));
        assertEquals(
                SyncPolicy.EVERY_SECOND,
                settingsWith("k", "every-second").getEnum("k", SyncPolicy.ALWAYS));
        assertTrue(
                errorMessage(() -> settingsWith("k", "never").getEnum("k", SyncPolicy.ALWAYS))
                        .contains("one of always, every-second"));
    }

    @Test
    void unknownSettingsAreRejectedWithSuggestion() {
        Settings settings =
                new Settings("log file", Map.of("segment-byte", "1", "colour", "red", "a", "b"));
        settings.getString("segment-bytes", "");
        settings.getString("a", "");
        assertEquals(
                "log file has no setting \"colour\", \"segment-byte\" (did you mean"
                        + " \"segment-bytes\"?); valid settings: a, segment-bytes",
                errorMessage(settings::rejectUnknown));
    }
}
