package io.quorate.benchmarks.scenario;

import io.quorate.benchmarks.client.GrpcConnections;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;
import io.quorate.benchmarks.config.BenchmarkOptions;
import io.quorate.benchmarks.process.DiskCounters;
import io.quorate.benchmarks.process.ProcessStats;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.report.Report.Metric;
import io.quorate.benchmarks.timing.LatencyHistogram;
import io.quorate.benchmarks.workload.LoadGenerator;
import io.quorate.benchmarks.workload.Workload;

import java.io.IOException;

/**
 * Measures the throughput and latency of every workload with every load profile, sequentially
 * against the same cluster.
 */
public final class LoadScenario {
    private static final int POPULATE_CONCURRENCY = 256;

    private LoadScenario() {}

    public static void measure(
            BenchmarkOptions options, BenchmarkOptions.Server server, Report report)
            throws IOException {
        try (ServerCluster cluster = ServerCluster.plaintext(options, server)) {
            for (LoadProfile profile : options.profiles()) {
                try (GrpcConnections connections =
                        cluster.connect(options.target(), profile.connections())) {
                    // Populate first, so that reads find their keys regardless of the order of the
                    // workloads.
                    Rpcs.callAll(
                            connections,
                            Rpcs.PUT,
                            profile.keys(),
                            POPULATE_CONCURRENCY,
                            i -> profile.put(i).toByteArray());
                    for (Workload workload : options.workloads()) {
                        var load = new LoadGenerator(workload, profile, connections);
                        load.runFor(options.warmUp());
                        var results =
                                report.resultsOf(
                                        server.name(), workload.label(), profile.displayName());
                        measureWindow(options, cluster, profile, load, results);
                    }
                }
            }
            report.resultsOf(server.name(), "all", "")
                    .addBytes(Metric.PEAK_RSS, cluster.sum(ProcessStats::peakResidentBytes));
        }
    }

    /** Measures a running load, and stops it. */
    private static void measureWindow(
            BenchmarkOptions options,
            ServerCluster cluster,
            LoadProfile profile,
            LoadGenerator load,
            Report.Results results)
            throws IOException {
        DiskCounters disk = cluster.diskCounters();
        long cpuNanos = cluster.sum(ProcessStats::cpuNanos);
        long start = System.nanoTime();
        load.startMeasuring();
        load.runFor(options.duration());
        LatencyHistogram latencies = load.stopMeasuring();
        double seconds = (System.nanoTime() - start) / 1e9;
        cpuNanos = cluster.sum(ProcessStats::cpuNanos) - cpuNanos;
        disk = cluster.diskCounters().since(disk);
        load.drain();

        double requests = Math.max(1, latencies.count());
        results.add(Metric.REQUESTS_PER_SECOND, latencies.count() / seconds);
        results.add(Metric.P50, latencies.quantile(0.5) / 1e3);
        results.add(Metric.P99, latencies.quantile(0.99) / 1e3);
        results.add(Metric.P999, latencies.quantile(0.999) / 1e3);
        results.add(Metric.MAX, latencies.max() / 1e3);
        if (profile.rate() == 0) {
            long intervalNanos = (long) (seconds * 1e9 * profile.clients() / requests);
            LatencyHistogram corrected = latencies.correctedForCoordinatedOmission(intervalNanos);
            results.add(Metric.P99_CORRECTED, corrected.quantile(0.99) / 1e3);
        }
        results.add(Metric.CPU_PER_REQUEST, cpuNanos / 1e3 / requests);
        if (load.rejectedCount() > 0) results.add(Metric.REJECTED, load.rejectedCount() / seconds);
        results.addBytes(Metric.RSS, cluster.sum(ProcessStats::residentBytes));
        results.add(Metric.LOG_SYNCS, disk.logSyncs() / requests);
        results.add(Metric.COMMITS, disk.commits() / seconds);
    }
}
