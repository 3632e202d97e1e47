package io.quorate.benchmarks.scenario;

import static java.util.Objects.requireNonNull;

import io.quorate.benchmarks.process.DiskCounters;
import io.quorate.benchmarks.process.ServerCluster;
import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Histogram;
import io.quorate.benchmarks.workload.LoadGenerator;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The result of one measurement window.
 *
 * @param rejectedCount the number of requests that the server rejected because it was overloaded
 * @param closedLoopClients the number of clients that wait for a response before sending again
 * @param windowNanos the length of the window
 * @param additionalLatencies additional latency series by operation name
 * @param cpuNanos CPU time of all members during the window
 * @param rssBytes resident memory of all members at the end of the window
 * @param diskCounters fsync counts during the window
 */
record Measurement(
        Histogram latencies,
        Map<String, Histogram> additionalLatencies,
        long rejectedCount,
        int closedLoopClients,
        long windowNanos,
        long cpuNanos,
        long rssBytes,
        DiskCounters diskCounters) {
    /** Warms up a running load, measures it for {@code duration}, and stops it. */
    static Measurement measure(
            LoadGenerator load, Duration warmUp, Duration duration, ServerCluster cluster)
            throws IOException {
        runFor(load, warmUp);
        DiskCounters diskCounters = cluster.diskCounters();
        long cpuNanos = cluster.cpuNanos();
        long start = System.nanoTime();
        load.startMeasuring();
        runFor(load, duration);
        Histogram latencies = load.stopMeasuring();
        long windowNanos = System.nanoTime() - start;
        cpuNanos = cluster.cpuNanos() - cpuNanos;
        diskCounters = cluster.diskCounters().since(diskCounters);
        load.drain();
        return new Measurement(
                latencies,
                load.additionalLatencies(),
                load.rejectedCount(),
                load.closedLoopClients(),
                windowNanos,
                cpuNanos,
                cluster.residentBytes(),
                diskCounters);
    }

    /**
     * Lets a load run for the given time or until it finishes. Throws as soon as a request fails.
     */
    static void runFor(LoadGenerator load, Duration duration) throws IOException {
        try {
            CompletableFuture.anyOf(load.failed(), load.finished())
                    .get(duration.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException expected) {
            // The time elapsed without a failure.
        } catch (ExecutionException e) {
            Throwable cause = requireNonNull(e.getCause());
            throw new IOException("a request failed: " + cause.getMessage(), cause);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    double requestsPerSecond() {
        return latencies.count() * 1e9 / windowNanos;
    }

    void addTo(Report report, String server, String operation, String loadLabel) {
        double requests = Math.max(1, latencies.count());
        report.add(
                server,
                operation,
                loadLabel,
                Report.Metric.REQUESTS_PER_SECOND,
                requestsPerSecond());
        report.addLatencies(server, operation, loadLabel, latencies);
        if (closedLoopClients > 0 && latencies.count() > 0) {
            long interval = (long) (windowNanos * (double) closedLoopClients / latencies.count());
            double p99 = latencies.correctedForCoordinatedOmission(interval).quantile(0.99) / 1e3;
            report.add(server, operation, loadLabel, Report.Metric.P99_CORRECTED, p99);
        }
        report.add(
                server,
                operation,
                loadLabel,
                Report.Metric.CPU_PER_REQUEST,
                cpuNanos / 1e3 / requests);
        if (rejectedCount > 0) {
            report.add(
                    server,
                    operation,
                    loadLabel,
                    Report.Metric.REJECTED,
                    rejectedCount * 1e9 / windowNanos);
        }
        report.add(server, operation, loadLabel, Report.Metric.RSS, rssBytes / 1048576.0);
        addDiskCounters(report, server, operation, loadLabel);
        additionalLatencies.forEach(
                (name, histogram) -> report.addLatencies(server, name, loadLabel, histogram));
    }

    /** Adds only the throughput and the fsync counts to the report. */
    void addThroughputAndSyncs(Report report, String server, String operation, String loadLabel) {
        report.add(
                server,
                operation,
                loadLabel,
                Report.Metric.REQUESTS_PER_SECOND,
                requestsPerSecond());
        addDiskCounters(report, server, operation, loadLabel);
    }

    private void addDiskCounters(Report report, String server, String operation, String loadLabel) {
        double syncsPerRequest = diskCounters.logSyncs() / Math.max(1, latencies.count());
        report.add(server, operation, loadLabel, Report.Metric.LOG_SYNCS, syncsPerRequest);
        report.add(
                server,
                operation,
                loadLabel,
                Report.Metric.COMMITS,
                diskCounters.commits() * 1e9 / windowNanos);
    }
}
