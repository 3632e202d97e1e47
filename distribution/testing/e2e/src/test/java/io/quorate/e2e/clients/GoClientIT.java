package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs a short form of the {@code production} benchmark, whose Go client fails on an incomplete
 * list, watch or snapshot.
 */
@Tag("slow")
final class GoClientIT {
    private static final Path BENCHMARKS =
            Path.of(System.getProperty("quorate.base", ""), "distribution/testing/benchmarks");

    @Test
    void productionWorkloadCompletesOverMutualTls(@TempDir Path directory) throws Exception {
        boolean hasGo =
                Exec.run(List.of("sh", "-c", "command -v go"), Map.of(), "").exitCode() == 0;
        assumeTrue(hasGo || System.getenv("CI") != null, "Go is not installed");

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
