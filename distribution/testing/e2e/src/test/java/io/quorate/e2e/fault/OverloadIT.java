package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.JsonReader;
import io.quorate.e2e.framework.Binaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs a short form of the {@code overload} benchmark: three members must survive all of its
 * workloads at once, and a restart after SIGKILL, within their memory limit. The benchmark fails if
 * they raise NOSPACE. Elections and lease expiry depend on the machine's speed, so only the
 * benchmark reports them.
 */
@Timeout(900)
@Tag("nightly")
@Tag("timing")
final class OverloadIT {

    private static final int LIMIT_MIB = 512;
    private static final Path BENCHMARK =
            Path.of(System.getProperty("quorate.base", ""), "distribution/testing/benchmarks/run");

    @TempDir Path directory;

    @ParameterizedTest
    @CsvSource({
        "file, false, jdk",
        "xodus, false, jdk",
        "file, true, jdk",
        "file, true, conscrypt",
        "file, true, fips"
    })
    void membersStayWithinMemoryLimit(String backend, String tls, String plugin) throws Exception {
        Path results = directory.resolve("results.json");
        Path log = directory.resolve("log");
        ProcessBuilder builder =
                new ProcessBuilder(
                        BENCHMARK.toString(),
                        "overload",
                        "--server",
                        "quorate=" + Binaries.quorate(),
                        "--server-flag",
                        "--memory-limit=" + LIMIT_MIB + "MiB",
                        "--server-flag",
                        "--storage-log=" + backend,
                        "--server-flag",
                        "--storage-state=" + backend,
                        "--tls",
                        tls,
                        "--keys",
                        "100000",
                        "--duration",
                        "20",
                        "--dir",
                        directory.toString(),
                        "--json",
                        results.toString());
        for (String flag : Binaries.cryptoFlags(plugin)) {
            builder.command().addAll(List.of("--server-flag", flag));
        }
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        Process benchmark = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            int exitCode = benchmark.waitFor();
            assertEquals(0, exitCode, Files.readString(log));
        } finally {
            benchmark.descendants().forEach(ProcessHandle::destroyForcibly);
            benchmark.destroyForcibly();
        }

        String output = Files.readString(log);
        for (String phase : List.of("overload", "restart")) {
            assertEquals(0, result(results, phase, "members exited"), output);
            assertTrue(result(results, phase, "peak RSS MiB") < LIMIT_MIB, output);
        }
        for (String workload : List.of("list of 60 MB", "put of 1 MiB", "lease renewal")) {
            assertTrue(result(results, workload, "completed") > 0, output);
        }
    }

    private static double result(Path file, String operation, String metric) throws IOException {
        Map<?, ?> document = (Map<?, ?>) JsonReader.parse(Files.readString(file));
        for (Object element : (List<?>) document.get("results")) {
            Map<?, ?> result = (Map<?, ?>) element;
            if (operation.equals(result.get("operation")) && metric.equals(result.get("metric"))) {
                List<?> rounds = (List<?>) ((Map<?, ?>) result.get("values")).get("quorate");
                return Double.parseDouble(rounds.getFirst().toString());
            }
        }
        throw new AssertionError("no result for " + operation + ", " + metric);
    }
}
