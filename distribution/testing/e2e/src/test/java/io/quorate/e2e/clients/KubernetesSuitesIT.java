package io.quorate.e2e.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Processes;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Runs the unmodified tests of kube-apiserver's storage packages, each against a new member, and
 * against a read replica of one. They expect to embed etcd, so {@code src/test/go/external-etcd}
 * replaces etcd's server module.
 *
 * <p>Go downloads the modules and the toolchain that they require, and caches the build. {@code
 * -Dkubernetes.tests=REGEX} selects tests.
 */
@Tag("nightly")
@Tag("timing")
final class KubernetesSuitesIT {
    private static final String GO_MOD =
            """
            module suites
            go 1.27.0
            require k8s.io/apiserver v0.38.0
            replace go.etcd.io/etcd/server/v3 => "%s"
            """;

    private static final Pattern FAILED_TEST = Pattern.compile("(?m)^--- FAIL: (\\w+)");

    /** Some tests allow as little as 100 ms for a new server's first writes. */
    private static final int MAX_ATTEMPTS = 3;

    @TempDir Path module;

    /** {@code etcd3} and {@code cacher/delegator} each include a {@code TestCorrectness}. */
    @ParameterizedTest
    @CsvSource({
        "etcd3, false",
        "cacher, false",
        "cacher/delegator, false",
        "etcd3, true",
        "cacher, true",
        "cacher/delegator, true"
    })
    void suitePasses(String suite, boolean replica) throws Exception {
        Path replacement = Path.of("src/test/go/external-etcd").toAbsolutePath();
        Files.writeString(module.resolve("go.mod"), GO_MOD.formatted(replacement));
        String tests = System.getProperty("kubernetes.tests", ".");
        for (int attempt = 1; ; attempt++) {
            int exitCode = runTests(suite, tests, replica);
            String output = Files.readString(module.resolve("output"));
            long passed = output.lines().filter(line -> line.contains("--- PASS")).count();
            List<String> failed =
                    FAILED_TEST.matcher(output).results().map(m -> m.group(1)).toList();
            System.out.printf(
                    "%s%s: %d cases passed; failed: %s%n",
                    suite, replica ? " on a replica" : "", passed, failed);
            // A panic ends the run, so repeating only the failed tests would skip others.
            if (failed.isEmpty() || output.contains("\npanic: ") || attempt == MAX_ATTEMPTS) {
                assertEquals(0, exitCode, output);
                assertTrue(passed > 0, output);
                return;
            }
            tests = "^(" + String.join("|", failed) + ")$";
        }
    }

    /** Runs {@code go test}, writes its output to a file, and returns its exit code. */
    private int runTests(String suite, String tests, boolean replica)
            throws IOException, InterruptedException {
        var builder =
                new ProcessBuilder(
                        "go",
                        "test",
                        "-mod=mod",
                        "-vet=off",
                        "-v",
                        "-count=1",
                        "-timeout=0",
                        "-run=" + tests,
                        "k8s.io/apiserver/pkg/storage/" + suite);
        builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
        builder.environment().put("GOTOOLCHAIN", "auto");
        builder.environment().put("REPLICA", String.valueOf(replica));
        builder.environment().put("SERVER", Binaries.quorate().toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.directory(module.toFile()).redirectErrorStream(true);
        Process go = builder.redirectOutput(module.resolve("output").toFile()).start();
        try {
            return go.waitFor();
        } finally {
            Processes.kill(go);
        }
    }
}
