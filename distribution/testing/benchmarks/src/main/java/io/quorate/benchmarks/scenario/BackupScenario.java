package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.Commands;
import io.quorate.benchmarks.process.MemorySampler;
import io.quorate.benchmarks.process.MetricsSnapshot;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.process.ServerProcess;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.report.Report.Metric;
import io.quorate.benchmarks.timing.Sleep;
import io.quorate.benchmarks.workload.AcknowledgementLog;
import io.quorate.benchmarks.workload.UnaryLoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.DoubleAccumulator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures continuous backup to a directory: its effect on the put rate, the writes that are lost
 * when all members are killed under full load, and the speed of the restore. Each round starts one
 * cluster without a backup and one with it, in alternating order.
 */
final class BackupScenario implements BenchmarkRunner.Scenario {
    private static final String LAG_METRIC = "quorate_backup_lag_seconds";

    /** Not a multiple of the upload interval, so that the samples fall on all of its phases. */
    private static final long SCRAPE_INTERVAL_MILLIS = 730;

    private static final int FIRST_SNAPSHOT_TIMEOUT_SECONDS = 60;

    private final Map<String, Integer> roundsByServer = new HashMap<>();

    @Override
    public void measure(BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        var round = new Round(options, server, report);
        double without;
        double with;
        if (roundsByServer.merge(server.name(), 1, Integer::sum) % 2 == 1) {
            without = round.measureWithoutBackup();
            with = round.measureWithBackup();
        } else {
            with = round.measureWithBackup();
            without = round.measureWithoutBackup();
        }
        round.add("put with backup", Metric.RELATIVE_THROUGHPUT, with / without);
    }

    private record Round(BenchmarkOptions options, BenchmarkOptions.Server server, Report report) {
        /** Returns the puts per second. */
        double measureWithoutBackup() throws IOException {
            try (var cluster = new ServerCluster(options, server);
                    var connections = cluster.connect(options, options.profile().connections())) {
                return measurePuts("put without backup", cluster, connections, newWorkload());
            }
        }

        /** Returns the puts per second, and then measures data loss and restore. */
        double measureWithBackup() throws IOException {
            Path directory = Files.createTempDirectory(options.directory(), "backup-");
            Path store = directory.resolve("store").toAbsolutePath();
            List<String> flags = List.of("--backup-url=" + store.toUri());
            AcknowledgementLog puts = newWorkload();
            try {
                double rate;
                try (var cluster = ServerCluster.withFlags(options, server, flags);
                        var connections =
                                cluster.connect(options, options.profile().connections())) {
                    awaitFirstSnapshot(cluster);
                    rate = measurePuts("put with backup", cluster, connections, puts);
                    killUnderLoad(cluster, startLoad(puts, connections));
                }
                removeLaterSnapshots(store);
                measureRestore(store, directory.resolve("restored"), puts);
                return rate;
            } finally {
                ServerProcess.deleteRecursively(directory);
            }
        }

        private AcknowledgementLog newWorkload() {
            return new AcknowledgementLog(Workload.Kind.PUT.create(options.profile()));
        }

        private UnaryLoadGenerator startLoad(Workload puts, GrpcConnections connections) {
            return new UnaryLoadGenerator(puts, "put", options.profile(), connections, 0);
        }

        private double measurePuts(
                String operation, ServerCluster cluster, GrpcConnections connections, Workload puts)
                throws IOException {
            int leaderPort = cluster.member(cluster.awaitLeader()).clientPort();
            var peakLag = new DoubleAccumulator(Math::max, -1);
            try (var memory = new MemorySampler(cluster);
                    var scraper = Executors.newSingleThreadScheduledExecutor()) {
                var _ =
                        scraper.scheduleAtFixedRate(
                                () -> scrapeLag(leaderPort, peakLag),
                                0,
                                SCRAPE_INTERVAL_MILLIS,
                                TimeUnit.MILLISECONDS);
                Measurement result =
                        Measurement.measure(
                                startLoad(puts, connections),
                                options.warmUp(),
                                options.duration(),
                                cluster);
                double cpuMicros =
                        result.cpuNanos() / 1e3 / Math.max(1, result.latencies().count());
                add(operation, Metric.REQUESTS_PER_SECOND, result.requestsPerSecond());
                add(operation, Metric.P99, result.latencies().quantile(0.99) / 1e3);
                add(operation, Metric.CPU_PER_REQUEST, cpuMicros);
                memory.addTo(report, server.name(), operation, options.profile().displayName());
                if (peakLag.get() >= 0) add(operation, Metric.PEAK_LAG, peakLag.get() * 1e3);
                return result.requestsPerSecond();
            }
        }

        private void measureRestore(Path store, Path dataDir, AcknowledgementLog puts)
                throws IOException {
            String etcdutl = server.executable().resolveSibling("etcdutl").toString();
            String url = store.toUri().toString();
            long start = System.nanoTime();
            String output =
                    Commands.run(
                            List.of(
                                    etcdutl,
                                    "backups",
                                    "restore",
                                    url,
                                    "--data-dir=" + dataDir,
                                    "-w=json"));
            double restoreNanos = System.nanoTime() - start;
            long lostNanos = puts.nanosAfter((long) jsonNumber(output, "revision"));
            long writeNanos =
                    puts.nanosAfter((long) jsonNumber(output, "snapshotRevision")) - lostNanos;
            double replayNanos = jsonNumber(output, "replaySeconds") * 1e9;
            add("all members killed", Metric.LOST_WRITES, lostNanos / 1e6);
            add("log replay", Metric.REPLAY_SPEED, writeNanos / replayNanos);
            add("whole restore", Metric.REPLAY_SPEED, writeNanos / restoreNanos);
            add("whole restore", Metric.MILLIS, restoreNanos / 1e6);
        }

        void add(String operation, Metric metric, double value) {
            LoadProfile profile = options.profile();
            report.add(server.name(), operation, profile.displayName(), metric, value);
        }
    }

    private static void awaitFirstSnapshot(ServerCluster cluster) throws IOException {
        int port = cluster.member(cluster.awaitLeader()).clientPort();
        for (int polls = 0; polls < 10 * FIRST_SNAPSHOT_TIMEOUT_SECONDS; polls++) {
            var metrics = MetricsSnapshot.scrape(port);
            if (metrics.value("quorate_backup_last_snapshot_timestamp_seconds") > 0) return;
            Sleep.millis(100);
        }
        throw new IOException("the cluster uploads no snapshot; check the free space in --dir");
    }

    /** A cluster without a backup lacks the metric, but bears the same cost for being scraped. */
    private static void scrapeLag(int port, DoubleAccumulator peak) {
        try {
            MetricsSnapshot metrics = MetricsSnapshot.scrape(port);
            if (metrics.lines().stream().anyMatch(line -> line.startsWith(LAG_METRIC))) {
                peak.accumulate(metrics.value(LAG_METRIC));
            }
        } catch (IOException exited) {
            // The load reports the exit.
        }
    }

    /** Kills the leader, which uploads, and then the others, at a random point between uploads. */
    private static void killUnderLoad(ServerCluster cluster, UnaryLoadGenerator load)
            throws IOException {
        int leader = cluster.awaitLeader();
        Measurement.runFor(
                load, Duration.ofMillis(ThreadLocalRandom.current().nextInt(2000, 3000)));
        cluster.process(leader).kill();
        for (int i = 0; i < cluster.size(); i++) cluster.process(i).kill();
    }

    /** Deletes all manifests but the first, so that the restore has to replay the whole log. */
    private static void removeLaterSnapshots(Path store) throws IOException {
        try (Stream<Path> files = Files.walk(store)) {
            List<Path> manifests =
                    files.filter(file -> file.getFileName().toString().startsWith("manifest-"))
                            .sorted()
                            .skip(1)
                            .toList();
            for (Path manifest : manifests) Files.delete(manifest);
        }
    }

    private static double jsonNumber(String output, String field) throws IOException {
        Matcher number = Pattern.compile("\"" + field + "\":([-+.0-9eE]+)").matcher(output);
        if (!number.find()) throw new IOException("etcdutl printed no " + field + ":\n" + output);
        return Double.parseDouble(number.group(1));
    }
}
