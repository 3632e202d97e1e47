package io.quorate.engine.backup.capture;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Runs the uploaders of simulated clusters against one store, on one thread and a simulated clock.
 * Raft is reduced to what the uploader can observe: a committed log that each member has applied
 * and compacted to its own extent.
 */
final class Simulation {
    static final Duration TICK = Duration.ofMillis(100);

    private static final Logger UPLOADER_LOG = Logger.getLogger("io.quorate.engine.backup");
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    final SplittableRandom random;
    final MapStore store = new MapStore();
    final List<SimulatedCluster> clusters = new ArrayList<>();

    /** When each state that any cluster has had was first committed. */
    final Map<SimulatedCluster.State, Instant> commitTimes = new HashMap<>();

    BackupPolicy policy = new BackupPolicy(Duration.ofSeconds(30), Duration.ofDays(1));
    boolean outage;
    double failureProbability;

    /** The probability that a request takes so long that the other members act meanwhile. */
    double slowProbability;

    /** Listings do not return before this time. */
    Instant listingsBlockedUntil = START;

    int openSnapshots;

    private final List<Runnable> backgroundTasks = new ArrayList<>();
    private final List<Throwable> unexpectedFailures = new ArrayList<>();
    private long nanos;
    private int depth;

    Simulation(long seed) {
        UPLOADER_LOG.setLevel(Level.OFF);
        random = new SplittableRandom(seed);
    }

    Instant now() {
        return START.plusNanos(nanos);
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    CaptureContext context() {
        return new CaptureContext(
                () -> nanos,
                this::now,
                random.split(),
                backgroundTasks::add,
                failure -> {
                    if (!(failure instanceof IOException)) unexpectedFailures.add(failure);
                });
    }

    SimulatedCluster addCluster(int size) {
        return add(new SimulatedCluster(this, size));
    }

    SimulatedCluster add(SimulatedCluster cluster) {
        clusters.add(cluster);
        return cluster;
    }

    void tick() {
        depth++;
        nanos += TICK.toNanos();
        List.copyOf(clusters).forEach(SimulatedCluster::tick);
        if (!backgroundTasks.isEmpty() && chance(0.5)) {
            backgroundTasks.remove(random.nextInt(backgroundTasks.size())).run();
        }
        depth--;
        if (depth == 0 && !unexpectedFailures.isEmpty()) {
            throw new AssertionError("unexpected failure", unexpectedFailures.getFirst());
        }
    }

    /** Lets time pass in the middle of a request to the store. */
    void maybeDelay() {
        if (depth > 2 || !chance(slowProbability)) return;
        for (int ticks = random.nextInt(chance(0.1) ? 100 : 10); ticks >= 0; ticks--) tick();
    }

    void run(Duration duration) {
        for (long end = nanos + duration.toNanos(); nanos < end; ) tick();
    }

    void runUntil(BooleanSupplier condition, Duration limit) {
        for (long end = nanos + limit.toNanos(); !condition.getAsBoolean(); tick()) {
            assertTrue(nanos < end, "the condition did not hold within " + limit);
        }
    }

    BackupChecker check() {
        return new BackupChecker(this, store);
    }
}
