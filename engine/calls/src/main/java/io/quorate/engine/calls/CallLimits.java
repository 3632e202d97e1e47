package io.quorate.engine.calls;

import io.quorate.engine.calls.Limit.Whose;
import io.quorate.engine.metrics.Counter;
import io.quorate.engine.metrics.MetricRegistry;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Holds calls back that are more than their clients may make, so that the others have their share.
 * A call that is over a limit waits a little; when that does not help it is to be refused. Any
 * thread that may wait.
 *
 * <p>A call passes its limits one after the other, from the narrowest to the widest. So while it
 * waits at the limit of its user, and when it is refused there, it has taken nothing of what it
 * shares with others.
 */
public final class CallLimits {
    /** How long a call waits at most for its limits to let it through. */
    public static final Duration PATIENCE = Duration.ofMillis(500);

    private static final Comparator<Limit> NARROWEST_FIRST =
            Comparator.comparing(Limit::whose).thenComparing(limit -> -limit.name().length());

    private final List<Limited> limits;

    /** Users with a limit of their own, whom that for each user does not concern. */
    private final Set<String> named;

    private final Duration patience;
    private final LongSupplier nanoClock;
    private final Pause pause;

    /** How a call waits. */
    @FunctionalInterface
    interface Pause {
        void nanos(long nanos) throws InterruptedException;
    }

    /** What a call is measured by. Asked for by its own thread, and only what a limit is about. */
    public interface Asked {
        /** The name of its user; empty for nobody. */
        String user();

        /** Whether that user has a role. */
        boolean hasRole(String role);

        /** Whether one of its keys, or ranges of keys, begins with some bytes. */
        boolean touches(byte[] prefix);

        /** The size of the request. */
        long bytes();

        /** Whether it goes before others on a busy member: the limit of all does not hold it. */
        default boolean goesFirst() {
            return false;
        }
    }

    public CallLimits(List<Limit> limits, MetricRegistry metrics) {
        this(limits, metrics, PATIENCE, System::nanoTime, TimeUnit.NANOSECONDS::sleep);
    }

    CallLimits(
            List<Limit> limits,
            MetricRegistry metrics,
            Duration patience,
            LongSupplier nanoClock,
            Pause pause) {
        this.patience = patience;
        this.nanoClock = nanoClock;
        this.pause = pause;
        this.named =
                limits.stream()
                        .filter(limit -> limit.whose() == Whose.USER)
                        .map(Limit::name)
                        .collect(Collectors.toSet());
        this.limits =
                limits.stream()
                        .sorted(NARROWEST_FIRST)
                        .map(limit -> new Limited(limit, metrics))
                        .toList();
    }

    /**
     * Lets a call begin, perhaps after a wait.
     *
     * @return what is to be ended with the call; empty when it is refused
     */
    public Optional<Use> begin(Asked asked) {
        List<Meter> meters = new ArrayList<>(2);
        for (Limited limited : limits) {
            if (limited.concerns(asked)) meters.add(limited.meter(asked));
        }
        Use use = new Use(meters);
        long deadline = nanoClock.getAsLong() + patience.toNanos();
        try {
            for (Meter meter : meters) {
                if (!meter.enter(deadline - nanoClock.getAsLong())) return refused(meter, use);
                use.entered++;
                long wait = meter.take(asked.bytes(), nanoClock.getAsLong(), deadline);
                if (wait < 0) return refused(meter, use);
                if (wait > 0) pause.nanos(wait);
            }
            return Optional.of(use);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            use.close();
            return Optional.empty();
        }
    }

    private static Optional<Use> refused(Meter meter, Use use) {
        meter.refused.increment();
        use.close();
        return Optional.empty();
    }

    /** A call that is under way. */
    public final class Use implements AutoCloseable {
        private final List<Meter> meters;
        private int entered;

        private Use(List<Meter> meters) {
            this.meters = meters;
        }

        /** The call was answered with so many bytes, which the next ones wait for. */
        public void answered(long bytes) {
            for (Meter meter : meters) meter.pay(bytes, nanoClock.getAsLong());
        }

        /** The call has ended; a second time changes nothing. */
        @Override
        public synchronized void close() {
            while (entered > 0) meters.get(--entered).leave();
        }
    }

    /** A limit, and what was used of it. */
    private final class Limited {
        private final Limit limit;
        private final byte[] prefix;
        private final Counter refused;

        /** By user where each has its own; else there is one, without a name. */
        private final Map<String, Meter> meters = new ConcurrentHashMap<>();

        Limited(Limit limit, MetricRegistry metrics) {
            this.limit = limit;
            this.prefix = limit.name().getBytes(StandardCharsets.UTF_8);
            this.refused =
                    metrics.counter(
                            "quorate_limited_calls_refused_total",
                            "The total number of calls refused for being over a limit.",
                            "limit",
                            limit.label());
        }

        boolean concerns(Asked asked) {
            return switch (limit.whose()) {
                case USER ->
                        isEach()
                                ? !asked.user().isEmpty() && !named.contains(asked.user())
                                : asked.user().equals(limit.name());
                case ROLE -> !asked.user().isEmpty() && asked.hasRole(limit.name());
                case PREFIX -> asked.touches(prefix);
                case ALL -> !asked.goesFirst();
            };
        }

        private boolean isEach() {
            return limit.whose() == Whose.USER && limit.name().equals(Limit.EACH);
        }

        Meter meter(Asked asked) {
            return meters.computeIfAbsent(
                    isEach() ? asked.user() : "",
                    name -> new Meter(limit, refused, nanoClock.getAsLong()));
        }
    }

    /** What was used of a limit. Any thread. */
    private static final class Meter {
        final Counter refused;

        // Each is null where there is no such limit.
        private final Rate calls;
        private final Rate bytes;
        private final Semaphore open;

        Meter(Limit limit, Counter refused, long now) {
            this.refused = refused;
            this.calls = limit.calls() == 0 ? null : new Rate(limit.calls(), now);
            this.bytes = limit.bytes() == 0 ? null : new Rate(limit.bytes(), now);
            this.open = limit.open() == 0 ? null : new Semaphore(limit.open(), true);
        }

        boolean enter(long patienceNanos) throws InterruptedException {
            return open == null || open.tryAcquire(patienceNanos, TimeUnit.NANOSECONDS);
        }

        void leave() {
            if (open != null) open.release();
        }

        private long waitNanos(long now) {
            return Math.max(
                    calls == null ? 0 : calls.waitNanos(now),
                    bytes == null ? 0 : bytes.waitNanos(now));
        }

        /**
         * Takes a call from both rates, or from none.
         *
         * @return how long it has to wait; negative when that would be behind the deadline
         */
        synchronized long take(long someBytes, long now, long deadline) {
            long wait = waitNanos(now);
            if (wait > Math.max(0, deadline - now)) return -1;
            if (calls != null) calls.take(1, now);
            pay(someBytes, now);
            return wait;
        }

        synchronized void pay(long someBytes, long now) {
            if (bytes != null) bytes.take(someBytes, now);
        }
    }
}
