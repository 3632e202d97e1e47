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
 * @param rejected the number of requests that the server rejected as overload
 * @param closedLoopClients the number of clients that wait for a response before sending again
 * @param nanos the length of the window
 * @param details additional latency series by title
 * @param cpuNanos CPU time of all members during the window
 * @param rssBytes resident memory of all members at the end of the window
 * @param disk fsync counts during the window
 */
record Measurement(
        Histogram latencies,
        Map<String, Histogram> details,
        long rejected,
        int closedLoopClients,
        long nanos,
        long cpuNanos,
        long rssBytes,
        DiskCounters disk) {
    /** Warms up a running load, measures it for {@code duration}, and stops it. */
    static Measurement take(
            LoadGenerator load, Duration warmUp, Duration duration, ServerCluster cluster)
            throws IOException {
        runFor(load, warmUp);
        DiskCounters disk = cluster.diskCounters();
        long cpuNanos = cluster.cpuNanos();
        long start = System.nanoTime();
        load.startMeasuring();
        runFor(load, duration);
        Histogram latencies = load.stopMeasuring();
        long nanos = System.nanoTime() - start;
        cpuNanos = cluster.cpuNanos() - cpuNanos;
        disk = cluster.diskCounters().since(disk);
        load.drain();
        return new Measurement(
                latencies,
                load.details(),
                load.rejectedCount(),
                load.closedLoopClients(),
                nanos,
                cpuNanos,
                cluster.residentBytes(),
                disk);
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

    double perSecond() {
        return latencies.count() * 1e9 / nanos;
    }

    void addTo(Report report, String server, String operation, String loadLabel) {
        double requests = Math.max(1, latencies.count());
        report.add(server, operation, loadLabel, Report.Metric.PER_SECOND, perSecond());
        report.addLatencies(server, operation, loadLabel, latencies);
        if (closedLoopClients > 0 && latencies.count() > 0) {
            long interval = (long) (nanos * (double) closedLoopClients / latencies.count());
            double p99 = latencies.corrected(interval).quantile(0.99) / 1e3;
            report.add(server, operation, loadLabel, Report.Metric.P99_CORRECTED, p99);
        }
        report.add(server, operation, loadLabel, Report.Metric.CPU, cpuNanos / 1e3 / requests);
        if (rejected > 0) {
            report.add(
                    server, operation, loadLabel, Report.Metric.REJECTED, rejected * 1e9 / nanos);
        }
        report.add(server, operation, loadLabel, Report.Metric.RSS, rssBytes / 1048576.0);
        addDiskCounters(report, server, operation, loadLabel);
        details.forEach(
                (name, histogram) -> report.addLatencies(server, name, loadLabel, histogram));
    }

    /** Adds only the throughput and the fsync counts to the report. */
    void addThroughputAndSyncs(Report report, String server, String operation, String loadLabel) {
        report.add(server, operation, loadLabel, Report.Metric.PER_SECOND, perSecond());
        addDiskCounters(report, server, operation, loadLabel);
    }

    private void addDiskCounters(Report report, String server, String operation, String loadLabel) {
        double syncsPerRequest = disk.logSyncs() / Math.max(1, latencies.count());
        report.add(server, operation, loadLabel, Report.Metric.LOG_SYNCS, syncsPerRequest);
        report.add(
                server, operation, loadLabel, Report.Metric.COMMITS, disk.commits() * 1e9 / nanos);
    }
}
