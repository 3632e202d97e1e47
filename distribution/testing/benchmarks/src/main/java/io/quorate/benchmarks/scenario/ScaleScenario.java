package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.Commands;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.report.Report.Metric;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Measures restarts, compactions and other operations on many keys. The program in {@code
 * src/main/go/scale} starts the members, and defines the phases and the output format. Requires the
 * {@code go} command.
 */
public final class ScaleScenario {
    private ScaleScenario() {}

    public static void measure(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        for (LoadProfile profile : options.profiles()) {
            String load = "%,d x %,d B".formatted(profile.keys(), profile.valueBytes());
            Path directory = Files.createTempDirectory(options.directory(), "benchmark-");
            ProcessBuilder builder =
                    new ProcessBuilder(command(options, server, profile, directory))
                            .redirectError(ProcessBuilder.Redirect.INHERIT);
            builder.environment().keySet().removeIf(key -> key.startsWith("ETCD"));
            Process program = builder.start();
            Runtime.getRuntime()
                    .addShutdownHook(Thread.ofPlatform().unstarted(program::destroyForcibly));
            try (BufferedReader lines = program.inputReader(StandardCharsets.UTF_8)) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    System.err.println(line);
                    String[] fields = line.split("\t");
                    report.resultsOf(server.name(), fields[0], load)
                            .add(Metric.valueOf(fields[1]), Double.parseDouble(fields[2]));
                }
            }
            if (program.onExit().join().exitValue() != 0) {
                throw new IOException(
                        "see the error of %s above; its logs and data are in %s"
                                .formatted(server.name(), directory));
            }
            ServerProcess.deleteRecursively(directory);
        }
    }

    private static List<String> command(
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            LoadProfile profile,
            Path directory)
            throws IOException {
        String phases = options.phases().stream().map(Enum::name).collect(Collectors.joining(","));
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Commands.buildGoProgram("scale").toString(),
                                "-server=" + server.executable(),
                                "-dir=" + directory,
                                "-phases=" + phases.toLowerCase(Locale.ROOT).replace('_', '-'),
                                "-history-mb=" + options.historyMegabytes(),
                                "-members=" + options.members(),
                                "-keys=" + profile.keys(),
                                "-value-bytes=" + profile.valueBytes(),
                                "-rate=" + profile.rate(),
                                "-duration=" + options.duration().toSeconds() + "s",
                                "-compaction-interval="
                                        + options.compactionInterval().toSeconds()
                                        + "s",
                                "--"));
        command.addAll(options.serverFlags());
        return command;
    }
}
