package io.quorate.etcd.logging;

import static io.quorate.engine.settings.ObservabilitySettings.LOG_LEVEL;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.ConfigException;
import io.quorate.api.common.InvalidValueException;
import io.quorate.engine.settings.Configuration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class LogTest {
    private static final Log.Settings CONSOLE_SETTINGS =
            new Log.Settings(Log.Level.INFO, Log.Format.CONSOLE);

    private final FormattedLog capturedLog = new FormattedLog();
    @TempDir Path directory;

    @Test
    @Tag("PK-14")
    void jsonLineHasLevelTimestampCallerMessageAndFields() {
        capturedLog
                .log()
                .info("hello \"you\"\n", "took", Duration.ofMinutes(1), "urls", List.of("a", "b"));
        assertTrue(
                capturedLog
                        .text()
                        .matches(
                                "\\{\"level\":\"info\","
                                        + "\"ts\":\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}(Z|[+-]\\d{4})\","
                                        + "\"caller\":\"logging/LogTest\\.java:\\d+\","
                                        + "\"msg\":\"hello \\\\\"you\\\\\"\\\\n\","
                                        + "\"took\":\"1m0s\",\"urls\":\\[\"a\",\"b\"\\]\\}\n"),
                capturedLog.text());
    }

    @Test
    @Tag("PK-14")
    void stackTraceIsLoggedOnlyAtErrorLevel() {
        Exception failure = new IllegalStateException("broken");
        capturedLog.log().warn("w", "error", failure);
        assertTrue(capturedLog.containsLine("\"msg\":\"w\"", "\"error\":\"broken\"}"));
        capturedLog.log().error("e", "error", failure);
        assertTrue(
                capturedLog.containsLine(
                        "\"error\":\"broken\",\"stacktrace\":\"java.lang.IllegalStateException"));
    }

    @Test
    void longMessagesAndValuesAreTruncatedInBothFormats() throws IOException {
        String text = "\1".repeat(100_000);
        for (Log.Format format : Log.Format.values()) {
            Path file = directory.resolve(format.name());
            Log log = capturedLog.log();
            log.configure(
                    new Log.Settings(Log.Level.INFO, format),
                    List.of(file.toString()),
                    Optional.empty());
            log.error(
                    text,
                    "user",
                    text,
                    "nested",
                    Map.of(text, List.of(Optional.of(text))),
                    "list",
                    Collections.nCopies(100_000, 1),
                    "error",
                    new IllegalStateException(text));

            String output = java.nio.file.Files.readString(file);
            assertTrue(output.length() < 50_000, format + ": " + output.length());
            assertEquals(5, output.split("truncated, 100000 characters in total", -1).length - 1);
            assertTrue(output.contains("\"...[truncated, 100000 elements in total]\"]"));
            assertTrue(output.contains(".longMessagesAndValuesAreTruncatedInBothFormats("));
        }
    }

    @Test
    void truncationNeitherExposesAPasswordNorSplitsACharacter() {
        capturedLog.log().warn("a", "url", "x".repeat(4080) + " http://u:secret-password@host");
        assertFalse(capturedLog.text().contains("secret"));

        String emoji = Character.toString(0x1F600);
        capturedLog.log().warn("b", "name", "x".repeat(4090) + emoji + emoji);
        assertTrue(capturedLog.containsLine("x" + emoji + "...[truncated"));
    }

    @Test
    void stackTracesAndStartupConfigurationAreNotTruncated() {
        Exception failure = new IllegalStateException("deep");
        StackTraceElement[] frames = new StackTraceElement[1024];
        Arrays.setAll(frames, i -> new StackTraceElement("a.B", "c", "B.java", i));
        failure.setStackTrace(frames);
        capturedLog.log().error("e", "error", failure);
        capturedLog.log().info("Running: ", "args", Collections.nCopies(200, "--flag"));
        capturedLog.log().info("starting an etcd server", "initial-cluster", "x".repeat(10_000));

        assertTrue(capturedLog.containsLine("B.java:0)", "B.java:1023)"));
        assertFalse(capturedLog.text().contains("truncated"));
    }

    @Test
    void mapParameterBecomesFieldsAndMessageIsVerbatim() {
        System.Logger logger = new JsonLogger("io.quorate.engine.node", capturedLog.log());
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("local-member-id", "ab");
        logger.log(System.Logger.Level.INFO, "a {b} 'c'", fields);
        assertTrue(capturedLog.containsLine("\"msg\":\"a {b} 'c'\",\"local-member-id\":\"ab\""));
        assertFalse(capturedLog.containsLine("\"logger\""));
    }

    @Test
    void thirdPartyLoggersAreNamedAndLogOnlyWarnings() {
        System.Logger logger = new JsonLogger("io.helidon.webserver", capturedLog.log());
        logger.log(System.Logger.Level.INFO, "bound");
        logger.log(System.Logger.Level.WARNING, "closing {0}", "socket");
        assertFalse(capturedLog.containsLine("bound"));
        assertTrue(
                capturedLog.containsLine(
                        "\"logger\":\"io.helidon.webserver\"", "\"msg\":\"closing socket\""));
        new JsonLogger("io.quorate.engine.raft", capturedLog.log())
                .log(System.Logger.Level.INFO, "became leader");
        assertTrue(capturedLog.containsLine("\"logger\":\"raft\"", "became leader"));
    }

    @Test
    @Tag("PK-16")
    void repeatedMessagesAreSampled() {
        for (int i = 0; i < 1000; i++) capturedLog.log().info("repeated");
        long lineCount = capturedLog.text().lines().count();
        // The first 100 plus 9 samples; the count restarts whenever the clock enters a new second.
        assertTrue(lineCount >= 109 && lineCount < 1000, "lines " + lineCount);
    }

    @Test
    @Tag("FL-85")
    @Tag("PK-17")
    void writesConsoleFormatToFile() throws IOException {
        Path file = directory.resolve("log");
        Log log = capturedLog.log();
        log.configure(CONSOLE_SETTINGS, List.of(file.toString()), Optional.empty());
        log.info("started", "args", List.of("a", "b"), "n", 1);
        String line = java.nio.file.Files.readString(file);
        String[] parts = line.strip().split("\t");
        assertEquals("info", parts[1]);
        assertEquals("started", parts[3]);
        assertEquals("{\"args\": [\"a\", \"b\"], \"n\": 1}", parts[4]);
    }

    @Test
    void parsesLevelNamesAndDisablesDebugByDefault() {
        assertEquals(Log.Level.WARN, parseLevel("warn"));
        assertEquals(Log.Level.INFO, parseLevel(""));
        Log log = capturedLog.log();
        assertFalse(log.isEnabled(Log.Level.DEBUG));
        assertTrue(log.isEnabled(Log.Level.FATAL));
        assertEquals(
                "unrecognized level: \"zzz\"",
                assertThrows(InvalidValueException.class, () -> parseLevel("zzz")).getMessage());
    }

    @Test
    void panicLevelLogsOnlyFatalEvents() {
        Log log = capturedLog.log();
        log.configure(
                new Log.Settings(Log.Level.PANIC, Log.Format.JSON), List.of(), Optional.empty());
        log.error("dropped");
        log.logger("library").error("dropped");
        log.fatal("stopping");
        assertFalse(capturedLog.containsLine("dropped"));
        assertTrue(capturedLog.containsLine("\"level\":\"fatal\"", "\"msg\":\"stopping\""));
        assertFalse(capturedLog.containsLine("\"logger\""));
    }

    @Test
    void slf4jEventsHaveTheirArgumentsCauseAndCaller() {
        capturedLog.log().logger("library").warn("took {} ms", 5, new IOException("slow"));
        assertTrue(
                capturedLog.containsLine(
                        "\"logger\":\"library\",\"caller\":\"logging/LogTest.java:",
                        "\"msg\":\"took 5 ms\",\"error\":\"slow\"}"),
                capturedLog.text());
    }

    @Test
    void loggingResumesAfterAFailedWrite() {
        var output = new ByteArrayOutputStream();
        var failOnceStream =
                new FilterOutputStream(output) {
                    private boolean failed;

                    @Override
                    public void write(int b) throws IOException {
                        if (failed) {
                            super.write(b);
                        } else {
                            failed = true;
                            throw new IOException("no space left on device");
                        }
                    }
                };
        Log log = new Log(Log.newContext(), failOnceStream);
        log.info("lost");
        log.info("written");
        assertEquals(1, output.toString().lines().count());
        assertTrue(output.toString().contains("\"msg\":\"written\""));
    }

    @Test
    @Tag("FL-83")
    @Tag("PK-17")
    void invalidOutputsAreRejected() {
        Log log = capturedLog.log();
        Path missingFile = directory.resolve("no").resolve("x");
        assertEquals(
                "open sink \""
                        + missingFile
                        + "\": open "
                        + missingFile
                        + ": no such file or directory",
                assertThrows(
                                ConfigException.class,
                                () ->
                                        log.configure(
                                                CONSOLE_SETTINGS,
                                                List.of(missingFile.toString()),
                                                Optional.empty()))
                        .getMessage());
        assertEquals(
                "multi logoutput for \"default\" is not supported yet",
                assertThrows(
                                ConfigException.class,
                                () ->
                                        log.configure(
                                                CONSOLE_SETTINGS,
                                                List.of("default", "stderr"),
                                                Optional.empty()))
                        .getMessage());
    }

    private static Log.Level parseLevel(String text) {
        return Log.Level.valueOf(Configuration.DEFAULT.with(LOG_LEVEL, text).get(LOG_LEVEL));
    }
}
