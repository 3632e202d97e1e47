package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.config.BenchmarkOptions.Scenario;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures a fresh and a warm cluster at a low rate: the cost of requests in {@code light}, and
 * their latency with a delay between the members and slower disks in {@code latency}. {@code
 * footprint} measures the memory after a burst instead. The program in {@code src/main/go/latency}
 * starts the members and defines the operations. Requires the {@code go} command.
 */
public final class LatencyScenario {
    private LatencyScenario() {}

    public static void measure(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        List<String> flags =
                new ArrayList<>(
                        List.of(
                                "-value-bytes=" + options.profiles().getFirst().valueBytes(),
                                "-light=" + (options.scenario() != Scenario.LATENCY),
                                "-footprint=" + (options.scenario() == Scenario.FOOTPRINT),
                                "-rate=" + options.profiles().getFirst().rate(),
                                "-warm-up-requests=" + options.warmUpRequests()));
        options.roundTripMillis().forEach(millis -> flags.add("-rtt=" + millis + "ms"));
        options.fsyncDelayMillis().forEach(millis -> flags.add("-fsync-delay=" + millis + "ms"));
        GoScenario.measure("latency", flags, "", options, server, report);
    }
}
