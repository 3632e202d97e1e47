package io.quorate.etcdctl.command.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects request latencies and errors. Thread-safe. */
final class RequestStats {
    private final long startNanos = System.nanoTime();
    private final List<Double> latenciesSeconds = new ArrayList<>();
    private final Map<String, Integer> failures = new TreeMap<>();

    synchronized void recordSuccess(double latencySeconds) {
        latenciesSeconds.add(latencySeconds);
    }

    synchronized void recordFailure(String reason) {
        failures.merge(reason, 1, Integer::sum);
    }

    /**
     * Aggregated results.
     *
     * @param requestsPerSecond successful requests per second over the whole run
     * @param maxLatencySeconds the maximum latency, or 0 without successful requests
     * @param stddevSeconds the standard deviation of the latency
     * @param failures the number of failures by error message
     */
    record Summary(
            double requestsPerSecond,
            double maxLatencySeconds,
            double stddevSeconds,
            Map<String, Integer> failures) {}

    synchronized Summary summary() {
        double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
        double sum = 0;
        double maxLatency = 0;
        for (double latency : latenciesSeconds) {
            sum += latency;
            maxLatency = Math.max(maxLatency, latency);
        }
        double average = latenciesSeconds.isEmpty() ? 0 : sum / latenciesSeconds.size();
        double sumOfSquares = 0;
        for (double latency : latenciesSeconds) {
            sumOfSquares += (latency - average) * (latency - average);
        }
        double stddev =
                latenciesSeconds.isEmpty() ? 0 : Math.sqrt(sumOfSquares / latenciesSeconds.size());
        return new Summary(
                latenciesSeconds.size() / elapsedSeconds,
                maxLatency,
                stddev,
                new TreeMap<>(failures));
    }
}
