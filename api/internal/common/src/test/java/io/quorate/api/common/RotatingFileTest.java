package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.RotatingFile.RotationConfig;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

class RotatingFileTest {
    private static final Instant START = Instant.parse("2026-01-31T23:59:58.250Z");

    @TempDir Path directory;
    private Instant now = START;

    @Test
    void rotatesToTimestampedBackupWithoutSplittingLines() throws IOException {
        try (RotatingFile log = openLog(new RotationConfig(10, 0, 0, false, false))) {
            write(log, "first\n");
            write(log, "abc\n");
            write(log, "second\n");
        }
        assertEquals(List.of("etcd-2026-01-31T23-59-58.250.log", "etcd.log"), fileNames());
        assertEquals("first\nabc\n", Files.readString(directory.resolve(fileNames().getFirst())));
        assertEquals("second\n", Files.readString(directory.resolve("etcd.log")));
    }

    @Test
    void oversizedLineGetsItsOwnFile() throws IOException {
        try (RotatingFile log = openLog(new RotationConfig(4, 0, 0, false, false))) {
            write(log, "oversized line\n");
            write(log, "x\n");
        }
        assertEquals(2, fileNames().size());
        assertEquals("x\n", Files.readString(directory.resolve("etcd.log")));
    }

    @Test
    void existingContentCountsTowardSize() throws IOException {
        Files.writeString(directory.resolve("etcd.log"), "from a previous run\n");
        try (RotatingFile log = openLog(new RotationConfig(21, 0, 0, false, false))) {
            write(log, "x\n");
        }
        assertEquals(2, fileNames().size());
        assertEquals("x\n", Files.readString(directory.resolve("etcd.log")));
    }

    @Test
    @Tag("FL-87")
    void keepsOnlyNewestBackups() throws IOException {
        try (RotatingFile log = openLog(new RotationConfig(1, 0, 2, false, false))) {
            for (String line : List.of("a", "b", "c", "d", "e")) {
                write(log, line);
                now = now.plusSeconds(1);
            }
        }
        assertEquals(3, fileNames().size());
        assertEquals("c", Files.readString(directory.resolve(fileNames().get(0))));
        assertEquals("d", Files.readString(directory.resolve(fileNames().get(1))));
        assertEquals("e", Files.readString(directory.resolve("etcd.log")));
    }

    @Test
    @Tag("FL-87")
    void deletesExpiredBackupsButNotUnrelatedFiles() throws IOException {
        Files.writeString(directory.resolve("etcd-unrelated.log"), "");
        Files.writeString(directory.resolve("etcd-2026-01-01T00-00-00.000.log.gz"), "");
        try (RotatingFile log = openLog(new RotationConfig(1, 7, 0, false, false))) {
            write(log, "a");
            write(log, "b");
            now = now.plus(Duration.ofDays(6));
            write(log, "c");
            assertEquals(4, fileNames().size());
            now = now.plus(Duration.ofDays(2));
            write(log, "d");
        }
        assertEquals(
                List.of(
                        "etcd-2026-02-06T23-59-58.250.log",
                        "etcd-2026-02-08T23-59-58.250.log",
                        "etcd-unrelated.log",
                        "etcd.log"),
                fileNames());
    }

    @Test
    @Tag("FL-87")
    void backupsAreCompressed() throws IOException {
        try (RotatingFile log = openLog(new RotationConfig(1, 0, 0, false, true))) {
            write(log, "a");
            write(log, "b");
        }
        assertEquals(List.of("etcd-2026-01-31T23-59-58.250.log.gz", "etcd.log"), fileNames());
        try (var in =
                new GZIPInputStream(
                        Files.newInputStream(directory.resolve(fileNames().getFirst())))) {
            assertEquals("a", new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    @Test
    @Tag("FL-87")
    void parsesEtcdRotationConfig() {
        assertEquals(
                new RotationConfig(100L << 20, 0, 0, false, false),
                RotationConfig.parse(
                        "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false,"
                                + " \"compress\": false}"));
        assertEquals(
                new RotationConfig(3L << 20, 4, 5, true, true),
                RotationConfig.parse(
                        "{\"MaxSize\":3,\"maxage\":4,\"maxbackups\":5,\"localtime\":true,"
                                + "\"compress\":true,\"other\":1}"));
        assertEquals(
                new RotationConfig(100L << 20, 0, 0, false, false), RotationConfig.parse("{}"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\'',
            value = {
                "'' | improperly formatted log rotation config: ",
                "{] | improperly formatted log rotation config: ",
                "{maxsize: 1} | improperly formatted log rotation config: ",
                "{\"maxsize\":\"1\"} | invalid log rotation config: ",
                "{\"maxage\":1.5} | invalid log rotation config: ",
                "{\"compress\":1} | invalid log rotation config: ",
            })
    void rejectsInvalidRotationConfig(String json, String expectedPrefix) {
        String message =
                assertThrows(IllegalArgumentException.class, () -> RotationConfig.parse(json))
                        .getMessage();
        assertTrue(message.startsWith(expectedPrefix), message);
    }

    private RotatingFile openLog(RotationConfig config) throws IOException {
        return new RotatingFile(directory.resolve("etcd.log"), config, () -> now, Runnable::run);
    }

    private static void write(RotatingFile log, String line) throws IOException {
        log.write(line.getBytes(StandardCharsets.UTF_8));
    }

    private List<String> fileNames() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
