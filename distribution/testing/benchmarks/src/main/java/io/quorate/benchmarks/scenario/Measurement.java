package io.quorate.benchmarks.scenario;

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
 * What one load gave.
 *
 * @param rejected calls that the server refused for now
 * @param closedLoopClients callers that waited for their answer before they asked again
 * @param nanos length of the measured window
 * @param details other durations, by title
 * @param cpuNanos CPU time of the server in the window, all members together
 * @param rssBytes resident memory at its end
 * @param disk what was forced to disk in the window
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
    /** Lets a load warm up, and measures it for a while. */
    static Measurement take(
            LoadGenerator load, Duration warmUp, Duration duration, ServerCluster cluster)
            throws IOException {
        runFor(load, warmUp);
        DiskCounters disk = cluster.diskCounters();
        long cpu = cluster.cpuNanos();
        long start = System.nanoTime();
        load.startMeasuring();
        runFor(load, duration);
        Histogram latencies = load.stopMeasuring();
        long nanos = System.nanoTime() - start;
        cpu = cluster.cpuNanos() - cpu;
        disk = cluster.diskCounters().since(disk);
        load.drain();
        return new Measurement(
                latencies,
                load.details(),
                load.rejectedCount(),
                load.closedLoopClients(),
                nanos,
                cpu,
                cluster.residentBytes(),
                disk);
    }

    /** Lets a load go on; ends at once when a call fails. */
    static void runFor(LoadGenerator load, Duration duration) throws IOException {
        try {
            CompletableFuture.anyOf(load.failed(), load.finished())
                    .get(duration.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException expected) {
            // Nothing has failed.
        } catch (ExecutionException e) {
            throw new IOException("a call failed: " + e.getCause().getMessage(), e.getCause());
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }

    double perSecond() {
        return latencies.count() * 1e9 / nanos;
    }

    void addTo(Report report, String server, String title, String setup) {
        double requests = Math.max(1, latencies.count());
        report.add(server, title, setup, Report.Metric.PER_SECOND, perSecond());
        report.addLatencies(server, title, setup, latencies);
        if (closedLoopClients > 0 && latencies.count() > 0) {
            long interval = (long) (nanos * (double) closedLoopClients / latencies.count());
            double p99 = latencies.corrected(interval).quantile(0.99) / 1e3;
            report.add(server, title, setup, Report.Metric.P99_CORRECTED, p99);
        }
        report.add(server, title, setup, Report.Metric.CPU, cpuNanos / 1e3 / requests);
        if (rejected > 0) {
            report.add(server, title, setup, Report.Metric.REJECTED, rejected * 1e9 / nanos);
        }
        report.add(server, title, setup, Report.Metric.RSS, rssBytes / 1048576.0);
        addDisk(report, server, title, setup);
        details.forEach((name, histogram) -> report.addLatencies(server, name, setup, histogram));
    }

    /** Only the calls and what they forced to disk. */
    void addThroughputAndSyncs(Report report, String server, String title, String setup) {
        report.add(server, title, setup, Report.Metric.PER_SECOND, perSecond());
        addDisk(report, server, title, setup);
    }

    private void addDisk(Report report, String server, String title, String setup) {
        double syncsPerRequest = disk.logSyncs() / Math.max(1, latencies.count());
        report.add(server, title, setup, Report.Metric.LOG_SYNCS, syncsPerRequest);
        report.add(server, title, setup, Report.Metric.COMMITS, disk.commits() * 1e9 / nanos);
    }
}
