package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;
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
        String phases = options.phases().stream().map(Enum::name).collect(Collectors.joining(","));
        for (LoadProfile profile : options.profiles()) {
            List<String> flags =
                    List.of(
                            "-phases=" + phases.toLowerCase(Locale.ROOT).replace('_', '-'),
                            "-history-mb=" + options.historyMegabytes(),
                            "-keys=" + profile.keys(),
                            "-value-bytes=" + profile.valueBytes(),
                            "-rate=" + profile.rate(),
                            "-compaction-interval="
                                    + options.compactionInterval().toSeconds()
                                    + "s");
            String load = "%,d x %,d B".formatted(profile.keys(), profile.valueBytes());
            GoScenario.measure("scale", flags, load, options, server, report);
        }
    }
}
