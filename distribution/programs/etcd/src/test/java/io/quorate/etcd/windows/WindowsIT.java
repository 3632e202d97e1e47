package io.quorate.etcd.windows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs {@link MemberLife} on Windows, or under {@link WindowsFileRules} on any other system. */
class WindowsIT {
    @ParameterizedTest
    @CsvSource({"file, xodus", "xodus, file"})
    void memberLivesAndIsRestoredUnderWindowsFileRules(
            String backend, String otherBackend, @TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        var command =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.command()
                .addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"));
        if (!OS.WINDOWS.isCurrentOs()) {
            command.command()
                    .add(
                            "-Djava.nio.file.spi.DefaultFileSystemProvider="
                                    + WindowsFileRules.class.getName());
        }
        command.command()
                .addAll(
                        List.of(
                                MemberLife.class.getName(),
                                directory.resolve("data").toString(),
                                backend,
                                otherBackend));
        // The provider must come from a directory, because opening a jar needs the provider.
        String classPath =
                String.join(
                        File.pathSeparator,
                        "target/test-classes",
                        System.getProperty("jdk.module.path", ""),
                        System.getProperty("java.class.path"));
        command.environment().put("CLASSPATH", classPath);
        Process process = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        boolean hasExited;
        try {
            hasExited = process.waitFor(170, TimeUnit.SECONDS);
        } finally {
            process.destroyForcibly();
        }

        String output = Files.readString(log, StandardCharsets.ISO_8859_1);
        System.out.println(output);
        assertTrue(hasExited, "timed out");
        assertEquals(0, process.exitValue());
        assertEquals(
                count(output, MemberLife.STARTING),
                count(output, "for development and tests only"));
        // A background task only logs that a file operation has failed.
        assertEquals(
                0,
                count(output, "AccessDeniedException") + count(output, "Windows would not sync"));
    }

    private static long count(String output, String text) {
        return output.lines().filter(line -> line.contains(text)).count();
    }
}
