package io.quorate.benchmarks.coordination;

import static io.quorate.benchmarks.report.Report.Metric.ANONYMOUS;
import static io.quorate.benchmarks.report.Report.Metric.CPU_PER_REQUEST;
import static io.quorate.benchmarks.report.Report.Metric.MILLIS;
import static io.quorate.benchmarks.report.Report.Metric.REQUESTS_PER_SECOND;
import static io.quorate.benchmarks.report.Report.Metric.SERVER_CPU;

import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Measures locks and puts of three application JVMs that each embed a server: Quorate or ZooKeeper.
 * Their order alternates between rounds. Both systems sync their logs to disk.
 */
public final class CoordinationBenchmark {
    private static final List<String> SYSTEMS = List.of(Instance.QUORATE, Instance.ZOOKEEPER);
    private static final int DEFAULT_ROUNDS = 3;

    private final Report report = new Report(SYSTEMS);
    private final List<String> jvmOptions;
    private final Path caches;

    private CoordinationBenchmark(List<String> jvmOptions, Path caches) {
        this.jvmOptions = jvmOptions;
        this.caches = caches;
    }

    /** Takes the number of rounds, followed by additional JVM options for both systems. */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length > 0 && !arguments[0].matches("[1-9][0-9]?")) {
            System.err.println("Usage: run coordination [ROUNDS [JVM_OPTION...]]");
            System.exit(2);
        }
        int rounds = arguments.length == 0 ? DEFAULT_ROUNDS : Integer.parseInt(arguments[0]);
        List<String> jvmOptions =
                List.of(arguments).subList(Math.min(1, arguments.length), arguments.length);
        Path caches = Files.createTempDirectory("coordination-aot-");
        try {
            System.out.print(
                    new CoordinationBenchmark(jvmOptions, caches).run(rounds).toTextTable());
        } finally {
            ServerProcess.deleteRecursively(caches);
        }
    }

    private Report run(int rounds) throws IOException {
        for (String system : SYSTEMS) recordAotCache(system);
        for (int round = 0; round < rounds; round++) {
            for (String system : round % 2 == 0 ? SYSTEMS : SYSTEMS.reversed()) {
                System.err.printf("round %d of %d, %s%n", round + 1, rounds, system);
                measureLoads(system);
                try (var instances = new InstanceGroup()) {
                    List<String> options = withOption("-XX:AOTCache=" + caches.resolve(system));
                    measureStart(instances, system, options, "start with an AOT cache");
                }
            }
        }
        return report;
    }

    private void recordAotCache(String system) throws IOException {
        Path cache = caches.resolve(system);
        try (var instances = new InstanceGroup()) {
            List<String> recording = withOption("-XX:AOTCacheOutput=" + cache);
            instances.start(system, index -> index == 0 ? recording : jvmOptions);
            instances.exitFirst();
        }
        if (!Files.exists(cache)) throw new IOException("the JVM has not written " + cache);
    }

    private List<String> withOption(String option) {
        return Stream.concat(jvmOptions.stream(), Stream.of(option)).toList();
    }

    private void measureLoads(String system) throws IOException {
        try (var instances = new InstanceGroup()) {
            measureStart(instances, system, jvmOptions, "start");
            for (Instance.Load load : Instance.Load.values()) {
                measure(instances, system, load, "fresh");
            }
            for (Instance.Load load : Instance.Load.values()) instances.run(load);
            for (Instance.Load load : Instance.Load.values()) {
                measure(instances, system, load, "warm");
            }
            report.resultsOf(system, "per instance", "")
                    .addBytes(ANONYMOUS, instances.anonymousBytes());
        }
    }

    private void measureStart(
            InstanceGroup instances, String system, List<String> options, String label)
            throws IOException {
        long startNanos = System.nanoTime();
        instances.start(system, _ -> options);
        Report.Results results = report.resultsOf(system, label, "");
        results.add(MILLIS, (System.nanoTime() - startNanos) / 1e6);
        results.add(SERVER_CPU, instances.cpuNanos() / 1e6);
    }

    private void measure(InstanceGroup instances, String system, Instance.Load load, String age)
            throws IOException {
        long cpuNanos = instances.cpuNanos();
        double operations = instances.run(load);
        Report.Results results = report.resultsOf(system, load.label, age);
        results.add(REQUESTS_PER_SECOND, operations / Instance.LOAD_DURATION.toSeconds());
        results.add(CPU_PER_REQUEST, (instances.cpuNanos() - cpuNanos) / 1e3 / operations);
    }
}
