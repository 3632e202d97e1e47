package io.quorate.engine.service.policy;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.policy.RequestLimit.Scope;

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
public final class RequestLimiter {
    /** How long a call waits at most for its limits to let it through. */
    public static final Duration MAX_WAIT = Duration.ofMillis(500);

    private static final Comparator<RequestLimit> NARROWEST_FIRST =
            Comparator.comparing(RequestLimit::parseScope)
                    .thenComparing(limit -> -limit.name().length());

    private final List<LimitState> limits;

    /** Users with a limit of their own, whom that for each user does not concern. */
    private final Set<String> usersWithOwnLimit;

    private final Duration maxWait;
    private final LongSupplier nanoClock;
    private final Sleeper sleeper;

    /** How a call waits. */
    @FunctionalInterface
    interface Sleeper {
        void sleep(long nanos) throws InterruptedException;
    }

    /** What a call is measured by. Asked for by its own thread, and only what a limit is about. */
    public interface RequestInfo {
        /** The name of its user; empty for nobody. */
        String user();

        /** Whether that user has a role. */
        boolean hasRole(String role);

        /** Whether one of its keys, or ranges of keys, begins with some bytes. */
        boolean touchesPrefix(byte[] prefix);

        /** The size of the request. */
        long bytes();

        /** Whether it goes before others on a busy member: the limit of all does not hold it. */
        default boolean hasPriority() {
            return false;
        }
    }

    public RequestLimiter(List<RequestLimit> limits, MetricRegistry metrics) {
        this(limits, metrics, MAX_WAIT, System::nanoTime, TimeUnit.NANOSECONDS::sleep);
    }

    RequestLimiter(
            List<RequestLimit> limits,
            MetricRegistry metrics,
            Duration maxWait,
            LongSupplier nanoClock,
            Sleeper sleeper) {
        this.maxWait = maxWait;
        this.nanoClock = nanoClock;
        this.sleeper = sleeper;
        this.usersWithOwnLimit =
                limits.stream()
                        .filter(limit -> limit.parseScope() == Scope.USER)
                        .map(RequestLimit::name)
                        .collect(Collectors.toSet());
        this.limits =
                limits.stream()
                        .sorted(NARROWEST_FIRST)
                        .map(limit -> new LimitState(limit, metrics))
                        .toList();
    }

    /**
     * Lets a call begin, perhaps after a wait.
     *
     * @return what is to be ended with the call; empty when it is refused
     */
    public Optional<Permit> acquire(RequestInfo request) {
        List<Bucket> buckets = new ArrayList<>(2);
        for (LimitState state : limits) {
            if (state.appliesTo(request)) buckets.add(state.bucket(request));
        }
        Permit permit = new Permit(buckets);
        long deadline = nanoClock.getAsLong() + maxWait.toNanos();
        try {
            for (Bucket bucket : buckets) {
                if (!bucket.acquireSlot(deadline - nanoClock.getAsLong())) {
                    return reject(bucket, permit);
                }
                permit.slotsHeld++;
                long wait = bucket.reserve(request.bytes(), nanoClock.getAsLong(), deadline);
                if (wait < 0) return reject(bucket, permit);
                if (wait > 0) sleeper.sleep(wait);
            }
            return Optional.of(permit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            permit.close();
            return Optional.empty();
        }
    }

    private static Optional<Permit> reject(Bucket bucket, Permit permit) {
        bucket.rejected.increment();
        permit.close();
        return Optional.empty();
    }

    /** A call that is under way. */
    public final class Permit implements AutoCloseable {
        private final List<Bucket> buckets;
        private int slotsHeld;

        private Permit(List<Bucket> buckets) {
            this.buckets = buckets;
        }

        /** The call was answered with so many bytes, which the next ones wait for. */
        public void recordResponse(long bytes) {
            for (Bucket bucket : buckets) bucket.consumeBytes(bytes, nanoClock.getAsLong());
        }

        /** The call has ended; a second time changes nothing. */
        @Override
        public synchronized void close() {
            while (slotsHeld > 0) buckets.get(--slotsHeld).releaseSlot();
        }
    }

    /** A limit, and what was used of it. */
    private final class LimitState {
        private final RequestLimit limit;
        private final byte[] prefix;
        private final Counter rejected;

        /** By user where each has its own; else there is one, without a name. */
        private final Map<String, Bucket> buckets = new ConcurrentHashMap<>();

        LimitState(RequestLimit limit, MetricRegistry metrics) {
            this.limit = limit;
            this.prefix = limit.name().getBytes(StandardCharsets.UTF_8);
            this.rejected =
                    metrics.counter(
                            "quorate_limited_calls_refused_total",
                            "The total number of calls refused for being over a limit.",
                            "limit",
                            limit.label());
        }

        boolean appliesTo(RequestInfo request) {
            return switch (limit.parseScope()) {
                case USER ->
                        isPerUser()
                                ? !request.user().isEmpty()
                                        && !usersWithOwnLimit.contains(request.user())
                                : request.user().equals(limit.name());
                case ROLE -> !request.user().isEmpty() && request.hasRole(limit.name());
                case PREFIX -> request.touchesPrefix(prefix);
                case ALL -> !request.hasPriority();
            };
        }

        private boolean isPerUser() {
            return limit.parseScope() == Scope.USER && limit.name().equals(RequestLimit.EACH_USER);
        }

        Bucket bucket(RequestInfo request) {
            return buckets.computeIfAbsent(
                    isPerUser() ? request.user() : "",
                    name -> new Bucket(limit, rejected, nanoClock.getAsLong()));
        }
    }

    /** What was used of a limit. Any thread. */
    private static final class Bucket {
        final Counter rejected;

        // Each is null where there is no such limit.
        private final RateLimiter requestRate;
        private final RateLimiter byteRate;
        private final Semaphore slots;

        Bucket(RequestLimit limit, Counter rejected, long now) {
            this.rejected = rejected;
            this.requestRate =
                    limit.requestsPerSecond() == 0
                            ? null
                            : new RateLimiter(limit.requestsPerSecond(), now);
            this.byteRate =
                    limit.bytesPerSecond() == 0
                            ? null
                            : new RateLimiter(limit.bytesPerSecond(), now);
            this.slots =
                    limit.maxConcurrent() == 0 ? null : new Semaphore(limit.maxConcurrent(), true);
        }

        boolean acquireSlot(long timeoutNanos) throws InterruptedException {
            return slots == null || slots.tryAcquire(timeoutNanos, TimeUnit.NANOSECONDS);
        }

        void releaseSlot() {
            if (slots != null) slots.release();
        }

        private long waitNanos(long now) {
            return Math.max(
                    requestRate == null ? 0 : requestRate.delayNanos(now),
                    byteRate == null ? 0 : byteRate.delayNanos(now));
        }

        /**
         * Takes a call from both rates, or from none.
         *
         * @return how long it has to wait; negative when that would be behind the deadline
         */
        synchronized long reserve(long byteCount, long now, long deadline) {
            long wait = waitNanos(now);
            if (wait > Math.max(0, deadline - now)) return -1;
            if (requestRate != null) requestRate.consume(1, now);
            consumeBytes(byteCount, now);
            return wait;
        }

        synchronized void consumeBytes(long byteCount, long now) {
            if (byteRate != null) byteRate.consume(byteCount, now);
        }
    }
}
