package io.quorate.benchmarks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.benchmarks.config.BenchmarkOptions;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

final class BenchmarkSuiteTest {
    private static final BenchmarkSuite.Config CONFIG =
            new BenchmarkSuite.Config(
                    Path.of("quorate"),
                    Path.of("etcd"),
                    Path.of("out"),
                    Path.of("page"),
                    BenchmarkSuite.DEFAULT_TIME_BUDGET,
                    Optional.empty());

    private static double estimatedSeconds(double scaleFactor) {
        return BenchmarkSuite.planSteps(CONFIG, scaleFactor).stream()
                .mapToDouble(options -> options.rounds() * 2 * options.estimatedRoundSeconds())
                .sum();
    }

    @Test
    void planFitsInDefaultTimeBudget() {
        assertTrue(
                estimatedSeconds(1) < BenchmarkSuite.DEFAULT_TIME_BUDGET.toSeconds(),
                estimatedSeconds(1) + " s");
        assertTrue(estimatedSeconds(0.2) < 0.6 * estimatedSeconds(1), estimatedSeconds(0.2) + " s");
    }

    @Test
    void smallerBudgetShortensWindowsButKeepsClientCount() {
        BenchmarkOptions fullOptions = BenchmarkSuite.planSteps(CONFIG, 1).get(1);
        BenchmarkOptions scaledOptions = BenchmarkSuite.planSteps(CONFIG, 0.01).get(1);
        assertEquals(Duration.ofSeconds(4), fullOptions.duration());
        assertEquals(Duration.ofSeconds(1), scaledOptions.duration());
        assertEquals(100, scaledOptions.profile().clients());
        assertEquals(List.of("quorate", "etcd"), scaledOptions.serverNames());
        assertEquals(
                Optional.of(Duration.ofSeconds(7)), scaledOptions.withTimeBudget(7.2).timeBudget());
    }

    @Test
    void missingExecutableIsReported() {
        Path home = Path.of("/nowhere/benchmarks");
        assertTrue(parseError(List.of(), home).contains("--etcd FILE"));
        assertTrue(
                parseError(List.of("--etcd", "/bin/sh"), home)
                        .contains("--quorate: not an executable file"));
        assertTrue(
                parseError(List.of("--etcd", "/no/etcd", "--quorate", "/bin/sh"), home)
                        .contains("--etcd: not an executable file: /no/etcd"));
    }

    private static String parseError(List<String> args, Path home) {
        return assertThrows(
                        IllegalArgumentException.class,
                        () -> BenchmarkSuite.Config.parse(args, home))
                .getMessage();
    }
}
