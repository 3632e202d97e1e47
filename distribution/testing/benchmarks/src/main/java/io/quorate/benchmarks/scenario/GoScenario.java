package io.quorate.benchmarks.scenario;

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

/** Runs a program in {@code src/main/go} that starts its own members and prints its results. */
final class GoScenario {
    private GoScenario() {}

    /**
     * Measures one server in a new directory, which is kept after a failure.
     *
     * @param flags the program's flags, except for the server, directory, members and duration
     * @param load the label of the results
     */
    static void measure(
            String name,
            List<String> flags,
            String load,
            BenchmarkOptions options,
            BenchmarkOptions.Server server,
            Report report)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(Commands.buildGoProgram(name).toString()));
        Path directory = Files.createTempDirectory(options.directory(), "benchmark-");
        command.addAll(flags);
        command.addAll(
                List.of(
                        "-server=" + server.executable(),
                        "-dir=" + directory,
                        "-members=" + options.members(),
                        "-duration=" + options.duration().toSeconds() + "s",
                        "--"));
        command.addAll(options.serverFlags(server));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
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
