package io.quorate.etcdctl.command.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** How long calls took and how they failed; used by many threads. */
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
     * What came of it.
     *
     * @param perSecond successful calls a second, over the whole time
     * @param slowest seconds of the slowest; 0 without any
     * @param stddev standard deviation in seconds
     * @param failures how often each reason was given
     */
    record Summary(
            double perSecond, double slowest, double stddev, Map<String, Integer> failures) {}

    synchronized Summary summary() {
        double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
        double sum = 0;
        double slowest = 0;
        for (double latency : latenciesSeconds) {
            sum += latency;
            slowest = Math.max(slowest, latency);
        }
        double average = latenciesSeconds.isEmpty() ? 0 : sum / latenciesSeconds.size();
        double squares = 0;
        for (double latency : latenciesSeconds) {
            squares += (latency - average) * (latency - average);
        }
        double stddev =
                latenciesSeconds.isEmpty() ? 0 : Math.sqrt(squares / latenciesSeconds.size());
        return new Summary(
                latenciesSeconds.size() / elapsedSeconds, slowest, stddev, new TreeMap<>(failures));
    }
}
