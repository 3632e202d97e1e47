package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/**
 * Runs a short form of the {@code production} benchmark, whose Go client fails on an incomplete
 * list, watch or snapshot.
 */
@Tag("nightly")
final class GoClientIT {
    private static final Path BENCHMARKS =
            Path.of(System.getProperty("quorate.base", ""), "distribution/testing/benchmarks");

    @Test
    void productionWorkloadCompletesOverMutualTls(@TempDir Path directory) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder(
                        BENCHMARKS.resolve("run").toString(),
                        "production",
                        "--server",
                        "quorate=" + Binaries.quorate(),
                        "--keys",
                        "1200",
                        "--rounds",
                        "1",
                        "--warm-up",
                        "1",
                        "--dir",
                        directory.toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process benchmark = builder.redirectErrorStream(true).start();
        String output = benchmark.inputReader().readAllAsString();

        assertEquals(0, benchmark.waitFor(), output);
        assertTrue(output.contains("compaction, 1,200 objects"), output);
    }
}
