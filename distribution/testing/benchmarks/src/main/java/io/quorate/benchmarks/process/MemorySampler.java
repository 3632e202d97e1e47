package io.quorate.benchmarks.process;

import io.quorate.benchmarks.report.Report;
import io.quorate.benchmarks.timing.Sleep;

import java.io.IOException;
import java.util.concurrent.atomic.LongAccumulator;

/**
 * Tracks the highest memory use of any member of a cluster. It samples, because Linux records no
 * peak of anonymous memory, and discards the peak RSS when a process exits.
 */
public final class MemorySampler implements AutoCloseable {

    private static final int INTERVAL_MILLIS = 20;

    private final ServerCluster cluster;
    private final LongAccumulator peakResidentBytes = new LongAccumulator(Math::max, 0);
    private final LongAccumulator peakAnonymousBytes = new LongAccumulator(Math::max, 0);
    private volatile boolean closed;

    /** Starts sampling. */
    public MemorySampler(ServerCluster cluster) {
        this.cluster = cluster;
        Thread.ofPlatform().daemon().name("memory-sampler").start(this::sampleUntilClosed);
    }

    private void sampleUntilClosed() {
        while (!closed) {
            sample();
            Sleep.millis(INTERVAL_MILLIS);
        }
    }

    private void sample() {
        for (int i = 0; i < cluster.size(); i++) {
            try {
                peakResidentBytes.accumulate(cluster.process(i).stats().peakResidentBytes());
                peakAnonymousBytes.accumulate(cluster.process(i).stats().anonymousBytes());
            } catch (IOException exited) {
                // The scenario reports the exit.
            }
        }
    }

    /** Adds the peaks and the number of members that have exited to a report. */
    public void addTo(Report.Results results) {
        sample();
        int exits = 0;
        for (int i = 0; i < cluster.size(); i++) {
            ServerProcess process = cluster.process(i);
            if (process.isAlive()) continue;
            exits++;
            System.err.println("a member exited:\n" + process.logTailText());
        }
        results.add(Report.Metric.EXITS, exits);
        results.addBytes(Report.Metric.PEAK_RSS, peakResidentBytes.get());
        results.addBytes(Report.Metric.PEAK_ANONYMOUS, peakAnonymousBytes.get());
    }

    @Override
    public void close() {
        closed = true;
    }
}
