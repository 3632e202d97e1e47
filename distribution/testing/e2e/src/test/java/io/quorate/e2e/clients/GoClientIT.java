package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;

/**
 * Runs short forms of the benchmarks with etcd's Go client. They fail on an error, and {@code
 * production} also on an incomplete list, watch or snapshot.
 */
@Tag("nightly")
final class GoClientIT {
    private static final Path BENCHMARKS =
            Path.of(System.getProperty("quorate.base", ""), "distribution/testing/benchmarks");

    @Test
    void productionWorkloadCompletesOverMutualTls(@TempDir Path directory) throws Exception {
        String output = run("production --keys 1200", directory);

        assertTrue(output.contains("compaction, ms"), output);
    }

    @ParameterizedTest
    @CsvSource({
        "light, renewal through a follower",
        "latency --rtt 20ms --fsync-delay 0s, 'renewal through a follower, 20 ms RTT'"
    })
    void lowRateBenchmarkReportsBothAges(String scenario, String row, @TempDir Path directory)
            throws Exception {
        String output = run(scenario + " --duration 1s --warm-up-requests 120", directory);

        assertTrue(output.contains(row + ", fresh"), output);
        assertTrue(output.contains(row + ", warm"), output);
        assertTrue(output.contains("machine CPU %"), output);
    }

    private static String run(String arguments, Path directory) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(BENCHMARKS.resolve("run").toString());
        builder.command().addAll(List.of(arguments.split(" ")));
        builder.command().addAll(List.of("--server", "quorate=" + Binaries.quorate()));
        builder.command().addAll(List.of("--rounds", "1", "--dir", directory.toString()));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process benchmark = builder.redirectErrorStream(true).start();
        String output = benchmark.inputReader().readAllAsString();

        assertEquals(0, benchmark.waitFor(), output);
        return output;
    }
}
