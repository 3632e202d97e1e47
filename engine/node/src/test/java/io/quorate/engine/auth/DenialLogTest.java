package io.quorate.engine.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.api.common.LogFields;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.ResourceBundle;

/** Tests the rate limit on log entries for denied credentials. */
class DenialLogTest {
    private final List<List<Object>> entries = new ArrayList<>();
    private long nowNanos;

    @Test
    void floodIsCountedInsteadOfLogged() {
        var log = new DenialLog(new RecordingLogger(), () -> nowNanos);
        for (int i = 0; i < DenialLog.MAX_ENTRIES_PER_INTERVAL + 990; i++) log.add("p", "u", "no");
        assertEquals(DenialLog.MAX_ENTRIES_PER_INTERVAL, entries.size());

        nowNanos += DenialLog.INTERVAL_NANOS;
        log.add("p", "u", "no");
        assertEquals(
                flatten(
                        LogFields.of(
                                "user", "u",
                                "plugin", "p",
                                "error", "no",
                                "suppressed-denials", 990L)),
                entries.getLast());
    }

    private static List<Object> flatten(Object... parameters) {
        return Arrays.stream(parameters).<Object>map(String::valueOf).toList();
    }

    private final class RecordingLogger implements System.Logger {
        @Override
        public String getName() {
            return "test";
        }

        @Override
        public boolean isLoggable(Level level) {
            return true;
        }

        @Override
        public void log(Level level, ResourceBundle bundle, String message, Throwable thrown) {
            throw new AssertionError(message, thrown);
        }

        @Override
        public void log(Level level, ResourceBundle bundle, String format, Object... parameters) {
            entries.add(flatten(parameters));
        }
    }
}
