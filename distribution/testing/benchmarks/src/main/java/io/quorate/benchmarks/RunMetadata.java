package io.quorate.benchmarks;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.Commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Describes the conditions of a run: command line, date, machine and versions. */
final class RunMetadata {
    private RunMetadata() {}

    static Map<String, String> of(BenchmarkOptions options) throws IOException {
        Map<String, String> metadata = new LinkedHashMap<>();
        metadata.put("command", options.commandLine());
        if (options.publicationRoot().isPresent()) {
            metadata.put("commit", readCommit(options.publicationRoot().get()));
        }
        metadata.put("date", LocalDate.now(ZoneOffset.UTC).toString());
        metadata.put("machine", describeMachine());
        metadata.put(
                "java", System.getProperty("java.vendor.version", Runtime.version().toString()));
        for (BenchmarkOptions.Server server : options.servers()) {
            metadata.put("server " + server.name(), readServerVersion(server));
        }
        return metadata;
    }

    private static String readCommit(Path root) throws IOException {
        String tree = root.toString();
        if (!Commands.run(List.of("git", "-C", tree, "status", "--porcelain")).isBlank()) {
            throw new IOException(tree + " has uncommitted changes; commit them and build again");
        }
        return Commands.run(List.of("git", "-C", tree, "rev-parse", "--short", "HEAD")).strip();
    }

    private static String describeMachine() throws IOException {
        return String.format(
                Locale.ROOT,
                "%d x %s, %.0f GiB, Linux %s",
                Runtime.getRuntime().availableProcessors(),
                readProcField("/proc/cpuinfo", "model name"),
                Double.parseDouble(readProcField("/proc/meminfo", "MemTotal").replaceAll("\\D", ""))
                        / (1 << 20),
                System.getProperty("os.version"));
    }

    private static String readProcField(String file, String name) throws IOException {
        try (Stream<String> lines = Files.lines(Path.of(file))) {
            return lines.filter(line -> line.startsWith(name))
                    .map(line -> line.substring(line.indexOf(':') + 1).trim())
                    .findFirst()
                    .orElse("0");
        }
    }

    /** Returns the first line of {@code --version} that contains a version. */
    private static String readServerVersion(BenchmarkOptions.Server server) throws IOException {
        return Commands.run(List.of(server.executable().toString(), "--version"))
                .lines()
                .map(String::trim)
                .filter(line -> line.contains("Version"))
                .findFirst()
                .orElse("unknown");
    }
}
