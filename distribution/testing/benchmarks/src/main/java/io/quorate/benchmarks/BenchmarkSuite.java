package io.quorate.benchmarks;

import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.report.ProgressDisplay;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.scenario.BenchmarkRunner;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Runs the benchmarks behind {@code docs/reference/performance.md}, comparing Quorate with etcd. If
 * the time budget is too small, measurement windows and key counts shrink by the same factor, and
 * later steps run fewer rounds or are skipped and reported.
 */
final class BenchmarkSuite {
    /**
     * The steps in execution order. Each warm-up is long enough for the JIT compiler to compile the
     * workload's hot paths; three JVMs on two cores need longer.
     */
    private static final List<Step> STEPS =
            List.of(
                    step("load-1-client", loadCommand(1, 1, 6)),
                    step("load-100-clients", loadCommand(100, 10, 10)),
                    step("load-1000-clients", loadCommand(1000, 50, 10)),
                    step(
                            "json-100-clients",
                            "json --clients 100 --connections 10"
                                    + " --warm-up 8 --duration 4 --rounds 1"),
                    step("cluster-1-client", clusterCommand(1, 1, 8)),
                    step("cluster-100-clients", clusterCommand(100, 12, 20)),
                    step("cluster-1000-clients", clusterCommand(1000, 51, 25)),
                    step(
                            "mix-100-clients",
                            "load --workloads prefix,txn,kubernetes --clients 100"
                                    + " --connections 10 --warm-up 8 --duration 4 --rounds 2"),
                    step(
                            "watch",
                            "watch --watchers 1,1000,10000 --connections 10"
                                    + " --warm-up 8 --duration 4 --rounds 2"),
                    step(
                            "proxy",
                            "proxy --watchers 10000 --connections 10"
                                    + " --warm-up 8 --duration 4 --rounds 1"),
                    step(
                            "keepalive",
                            "keepalive --clients 100 --connections 10"
                                    + " --warm-up 8 --duration 4 --rounds 2"),
                    step(
                            "neighbour",
                            "neighbour --clients 100 --connections 10"
                                    + " --warm-up 8 --duration 2 --rounds 1"),
                    step("steady-1", "steady --members 1 --rate 5000 --warm-up 10 --duration 15"),
                    step("steady-3", "steady --warm-up 10 --duration 15"),
                    step(
                            "short-warm-up-cluster",
                            "load --members 3 --workloads put --clients 1,100 --connections 12"
                                    + " --warm-up 10 --duration 5 --rounds 1"),
                    step("restart", "restart --warm-up 10 --duration 60"),
                    step("idle", "idle --warm-up 10 --duration 30"),
                    step("start", "start --rounds 5 --idle 3"),
                    step("memory", "memory --keys 1000000 --rounds 1 --idle 5"),
                    step("failover", "failover --kills 5 --warm-up 5 --rounds 1"),
                    step("catch-up", "catch-up --keys 1000000 --rounds 1"),
                    step(
                            "compaction",
                            "compaction --keys 1000000 --warm-up 8 --duration 5 --rounds 1"),
                    step(
                            "defragmentation",
                            "defragmentation --keys 400000 --warm-up 8 --duration 5 --rounds 1"),
                    step("disk-stall", "disk-stall --warm-up 5 --duration 6 --rounds 1"),
                    step("snapshot", "snapshot --keys 300000 --warm-up 4 --duration 6 --rounds 2"),
                    step(
                            "open-loop",
                            "load --workloads put,range --clients 500 --connections 10"
                                    + " --rate 5000 --warm-up 8 --duration 5 --rounds 1"));

    /** Expected duration of all {@link #STEPS}, with some margin. */
    static final Duration DEFAULT_TIME_BUDGET = Duration.ofMinutes(58);

    private static final List<String> SCALED_DURATION_OPTIONS =
            List.of("--warm-up", "--duration", "--idle");
    private static final int MIN_KEYS = 10_000;

    /** One benchmark command line and the base name of its result file. */
    record Step(String name, List<String> args) {}

    /**
     * Options of the {@code all} command.
     *
     * @param resultsDirectory the directory for the JSON files
     * @param reportPage a Markdown page with table placeholders
     */
    record Config(
            Path quorateExecutable,
            Path etcd,
            Path resultsDirectory,
            Path reportPage,
            Duration timeBudget,
            Optional<Path> dataDirectory) {
        /** Parses the options; {@code home} is the directory of the {@code run} script. */
        static Config parse(List<String> args, Path home) {
            Path quorateExecutable =
                    home.resolve("../../packaging/tarball/target/quorate/bin/etcd").normalize();
            Optional<Path> etcd = Optional.empty();
            Path resultsDirectory = home.resolve("../../../docs/reference/performance").normalize();
            Optional<Path> reportPage = Optional.empty();
            Duration timeBudget = DEFAULT_TIME_BUDGET;
            Optional<Path> dataDirectory = Optional.empty();
            Iterator<String> iterator = args.iterator();
            while (iterator.hasNext()) {
                String option = iterator.next();
                if (!iterator.hasNext()) {
                    throw new IllegalArgumentException(option + " requires a value");
                }
                String value = iterator.next();
                switch (option) {
                    case "--quorate" -> quorateExecutable = Path.of(value);
                    case "--etcd" -> etcd = Optional.of(Path.of(value));
                    case "--out" -> resultsDirectory = Path.of(value);
                    case "--page" -> reportPage = Optional.of(Path.of(value));
                    case "--seconds" ->
                            timeBudget =
                                    Duration.ofSeconds(
                                            BenchmarkOptions.parsePositive(option, value));
                    case "--dir" -> dataDirectory = Optional.of(Path.of(value));
                    default -> throw new IllegalArgumentException("unknown option " + option);
                }
            }
            Path etcdExecutable =
                    requireExecutable(
                            "--etcd", etcd.orElseThrow(BenchmarkSuite::missingEtcdOption));
            return new Config(
                    requireExecutable("--quorate", quorateExecutable),
                    etcdExecutable,
                    resultsDirectory,
                    reportPage.orElse(resultsDirectory.resolveSibling("performance.md")),
                    timeBudget,
                    dataDirectory);
        }

        private static Path requireExecutable(String option, Path file) {
            if (Files.isExecutable(file)) return file;
            throw new IllegalArgumentException(option + ": not an executable file: " + file);
        }
    }

    private BenchmarkSuite() {}

    private static IllegalArgumentException missingEtcdOption() {
        return new IllegalArgumentException(
                "the all command requires --etcd FILE, the etcd binary to compare with");
    }

    private static Step step(String name, String commandLine) {
        return new Step(name, List.of(commandLine.split(" ")));
    }

    private static String loadCommand(int clients, int connections, int warmUp) {
        return String.format(
                "load --workloads put,range,serializable --clients %d --connections %d"
                        + " --warm-up %d --duration 4 --rounds 2",
                clients, connections, warmUp);
    }

    private static String clusterCommand(int clients, int connections, int warmUp) {
        return String.format(
                "load --members 3 --workloads put,range --clients %d --connections %d"
                        + " --warm-up %d --duration 5 --rounds 2",
                clients, connections, warmUp);
    }

    /** Runs all steps and returns one message for each step that failed or was skipped. */
    static List<String> run(Config config) throws IOException {
        long startNanos = System.nanoTime();
        Files.createDirectories(config.resultsDirectory);
        double estimatedSeconds = 0;
        for (BenchmarkOptions options : planSteps(config, 1)) {
            estimatedSeconds += estimateSeconds(options);
        }
        double scaleFactor = Math.min(1, config.timeBudget.toSeconds() / estimatedSeconds);
        List<BenchmarkOptions> plan = planSteps(config, scaleFactor);
        double remainingSeconds = 0;
        for (BenchmarkOptions options : plan) remainingSeconds += estimateSeconds(options);
        List<String> failures = new ArrayList<>();
        try (ProgressDisplay progress =
                ProgressDisplay.onStandardError(remainingSeconds, config.timeBudget.toSeconds())) {
            for (int i = 0; i < plan.size(); i++) {
                String name = STEPS.get(i).name();
                double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
                double budgetFraction = estimateSeconds(plan.get(i)) / remainingSeconds;
                double stepBudgetSeconds =
                        (config.timeBudget.toSeconds() - elapsedSeconds) * budgetFraction;
                remainingSeconds -= estimateSeconds(plan.get(i));
                if (stepBudgetSeconds <= 0) {
                    failures.add(
                            name
                                    + ": skipped because the time budget is exhausted; increase"
                                    + " --seconds");
                    continue;
                }
                try {
                    runStep(config, name, plan.get(i).withTimeBudget(stepBudgetSeconds), progress);
                } catch (IOException | RuntimeException e) {
                    failures.add(name + ": " + e.getMessage());
                }
            }
        }
        return failures;
    }

    private static void runStep(
            Config config, String name, BenchmarkOptions options, ProgressDisplay progress)
            throws IOException {
        Report report =
                BenchmarkRunner.run(options, BenchmarkRunner.scenarioFor(options.mode()), progress);
        Files.writeString(
                config.resultsDirectory.resolve(name + ".json"),
                report.json(RunMetadata.of(options)));
    }

    private static double estimateSeconds(BenchmarkOptions options) {
        return options.rounds() * options.servers().size() * options.estimatedRoundSeconds();
    }

    /**
     * Returns the options of each step, with durations and key counts multiplied by {@code
     * scaleFactor}.
     */
    static List<BenchmarkOptions> planSteps(Config config, double scaleFactor) {
        List<BenchmarkOptions> plan = new ArrayList<>();
        for (Step step : STEPS) {
            List<String> args = new ArrayList<>(step.args());
            for (int i = 1; i < args.size(); i += 2) {
                String option = args.get(i);
                int minimum = SCALED_DURATION_OPTIONS.contains(option) ? 1 : MIN_KEYS;
                if (minimum == MIN_KEYS && !option.equals("--keys")) continue;
                long scaledValue = Math.round(Integer.parseInt(args.get(i + 1)) * scaleFactor);
                args.set(i + 1, Long.toString(Math.max(minimum, scaledValue)));
            }
            args.addAll(List.of("--server", "quorate=" + config.quorateExecutable));
            args.addAll(List.of("--server", "etcd=" + config.etcd));
            config.dataDirectory.ifPresent(
                    directory -> args.addAll(List.of("--dir", directory.toString())));
            plan.add(BenchmarkOptions.parse(args));
        }
        return plan;
    }
}
