package io.quorate.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.api.client.Client;

import java.util.concurrent.TimeUnit;

/** The meters of a client's connection, locks and sessions. Reading them never blocks. */
final class ClientMeters implements MeterBinder, AutoCloseable {
    private final Client client;
    private final Sampler<Boolean> isUp;

    ClientMeters(Client client) {
        this.client = client;
        this.isUp = new Sampler<>(() -> ClusterProbe.findProblem(client).isEmpty(), false);
    }

    @Override
    public void bindTo(MeterRegistry meters) {
        Gauge.builder("quorate.up", () -> isUp.latest() ? 1 : 0)
                .description("Whether a lock can be taken")
                .register(meters);
        Gauge.builder("quorate.locks.held", () -> client.lockStatistics().held())
                .description("Locks and leaderships that are held")
                .register(meters);
        Gauge.builder("quorate.locks.waiting", () -> client.lockStatistics().waiting())
                .description("Threads that wait for a lock")
                .register(meters);
        FunctionTimer.builder(
                        "quorate.locks.wait",
                        client,
                        c -> c.lockStatistics().waits(),
                        c -> c.lockStatistics().waitTime().toMillis(),
                        TimeUnit.MILLISECONDS)
                .description("Waits for a lock that have ended")
                .register(meters);
        FunctionCounter.builder("quorate.locks.lost", client, c -> c.lockStatistics().lostLocks())
                .description("Locks and leaderships that were lost while they were held")
                .register(meters);
        FunctionCounter.builder(
                        "quorate.sessions.lost", client, c -> c.lockStatistics().lostSessions())
                .description("Sessions that were lost")
                .register(meters);
    }

    @Override
    public void close() {
        isUp.close();
    }
}
