package io.quorate.engine.service.policy;

import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.policy.RequestLimit.Scope;

import org.jspecify.annotations.Nullable;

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
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Enforces rate and concurrency limits, so that one client cannot starve the others. A request over
 * a limit is delayed for up to {@link #MAX_WAIT} and then rejected. Thread-safe; {@link #acquire}
 * may block.
 *
 * <p>Limits are applied from the narrowest scope to the widest. A request that is delayed or
 * rejected by its user's limit has therefore not consumed any shared capacity.
 */
public final class RequestLimiter {
    /** The maximum time for which a request is delayed before it is rejected. */
    public static final Duration MAX_WAIT = Duration.ofMillis(500);

    /** The number of users from which the idle buckets of a per-user limit are dropped. */
    private static final int MAX_IDLE_BUCKETS = 1024;

    private static final Comparator<RequestLimit> NARROWEST_FIRST =
            Comparator.comparing(RequestLimit::scope)
                    .thenComparing(limit -> -limit.name().length());

    private final List<LimitState> limits;

    /** Users with an individual limit, who are exempt from the {@code user:*} limit. */
    private final Set<String> usersWithIndividualLimit;

    private final Duration maxWait;
    private final LongSupplier nanoClock;
    private final Sleeper sleeper;

    /** Blocks a delayed request; replaced in tests. */
    @FunctionalInterface
    interface Sleeper {
        void sleep(long nanos) throws InterruptedException;
    }

    /** The user of a request. Called on the request's thread, and only when a limit needs it. */
    public interface User {
        /** Returns the user name, or an empty string for an anonymous request. */
        String name();

        /** Returns whether the user has a role. */
        boolean hasRole(String role);
    }

    /**
     * The properties of a request that limits depend on, apart from its user.
     *
     * @param bytes the size of the request
     * @param touchesPrefix whether any key or range start of the request has a given prefix
     * @param hasPriority whether the request is exempt from the global ({@code all}) limit
     */
    public record Cost(long bytes, Predicate<byte[]> touchesPrefix, boolean hasPriority) {}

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
        this.usersWithIndividualLimit =
                limits.stream()
                        .filter(limit -> limit.scope() == Scope.USER)
                        .map(RequestLimit::name)
                        .collect(Collectors.toSet());
        this.limits =
                limits.stream()
                        .sorted(NARROWEST_FIRST)
                        .map(limit -> new LimitState(limit, metrics))
                        .toList();
    }

    /**
     * Admits a request, blocking if it exceeds a limit.
     *
     * @return a permit to close when the request completes, or empty if the request is rejected or
     *     the thread is interrupted
     */
    public Optional<Permit> acquire(User user, Cost cost) {
        List<Bucket> buckets = new ArrayList<>(2);
        for (LimitState state : limits) {
            if (state.appliesTo(user, cost)) buckets.add(state.bucket(user));
        }
        Permit permit = new Permit(buckets);
        long deadline = nanoClock.getAsLong() + maxWait.toNanos();
        try {
            for (Bucket bucket : buckets) {
                if (!bucket.acquireSlot(deadline - nanoClock.getAsLong())) {
                    return reject(bucket, permit);
                }
                permit.slotsHeld++;
                long delayNanos = bucket.reserve(cost.bytes(), nanoClock.getAsLong(), deadline);
                if (delayNanos < 0) return reject(bucket, permit);
                if (delayNanos > 0) sleeper.sleep(delayNanos);
            }
            return Optional.of(permit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            permit.close();
            return Optional.empty();
        }
    }

    private static Optional<Permit> reject(Bucket bucket, Permit permit) {
        bucket.rejectedCounter.increment();
        permit.close();
        return Optional.empty();
    }

    /** The permit of an in-flight request. */
    public final class Permit implements AutoCloseable {
        private final List<Bucket> buckets;
        private int slotsHeld;

        private Permit(List<Bucket> buckets) {
            this.buckets = buckets;
        }

        /**
         * Charges the size of a response, in bytes, to the byte rate. This delays subsequent
         * requests.
         */
        public void recordResponse(long bytes) {
            for (Bucket bucket : buckets) bucket.consumeBytes(bytes, nanoClock.getAsLong());
        }

        /** Releases the request's concurrency slots. Idempotent. */
        @Override
        public synchronized void close() {
            while (slotsHeld > 0) buckets.get(--slotsHeld).releaseSlot();
        }
    }

    /** A configured limit and its usage. */
    private final class LimitState {
        private final RequestLimit limit;
        private final byte[] prefix;
        private final Counter rejectedCounter;

        /** Keyed by user for a per-user limit; otherwise a single entry with an empty key. */
        private final Map<String, Bucket> buckets = new ConcurrentHashMap<>();

        LimitState(RequestLimit limit, MetricRegistry metrics) {
            this.limit = limit;
            this.prefix = limit.name().getBytes(StandardCharsets.UTF_8);
            this.rejectedCounter =
                    metrics.counter(
                            "quorate_rate_limit_rejected_requests_total",
                            "The total number of requests rejected by a rate or concurrency limit.",
                            "limit",
                            limit.label());
        }

        boolean appliesTo(User user, Cost cost) {
            return switch (limit.scope()) {
                case USER ->
                        isPerUser()
                                ? !user.name().isEmpty()
                                        && !usersWithIndividualLimit.contains(user.name())
                                : user.name().equals(limit.name());
                case ROLE -> !user.name().isEmpty() && user.hasRole(limit.name());
                case PREFIX -> cost.touchesPrefix().test(prefix);
                case ALL -> !cost.hasPriority();
            };
        }

        private boolean isPerUser() {
            return limit.scope() == Scope.USER && limit.name().equals(RequestLimit.EACH_USER);
        }

        Bucket bucket(User user) {
            String key = isPerUser() ? user.name() : "";
            if (buckets.size() >= MAX_IDLE_BUCKETS && !buckets.containsKey(key)) {
                long now = nanoClock.getAsLong();
                buckets.values().removeIf(bucket -> bucket.isIdle(limit, now));
            }
            return buckets.computeIfAbsent(
                    key, name -> new Bucket(limit, rejectedCounter, nanoClock.getAsLong()));
        }
    }

    /** The usage of one limit. Thread-safe. */
    private static final class Bucket {
        final Counter rejectedCounter;

        // Each is null if that dimension is unlimited.
        private final @Nullable RateLimiter requestRate;
        private final @Nullable RateLimiter byteRate;
        private final @Nullable Semaphore slots;

        Bucket(RequestLimit limit, Counter rejectedCounter, long now) {
            this.rejectedCounter = rejectedCounter;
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

        /** Returns whether a new bucket would admit the same requests, apart from a burst. */
        synchronized boolean isIdle(RequestLimit limit, long now) {
            return waitNanos(now) == 0
                    && (slots == null || slots.availablePermits() == limit.maxConcurrent());
        }

        private long waitNanos(long now) {
            return Math.max(
                    requestRate == null ? 0 : requestRate.delayNanos(now),
                    byteRate == null ? 0 : byteRate.delayNanos(now));
        }

        /**
         * Charges a request to both rates, or to neither.
         *
         * @return the delay in nanoseconds, or a negative value if it would exceed the deadline
         */
        synchronized long reserve(long byteCount, long now, long deadline) {
            long delayNanos = waitNanos(now);
            if (delayNanos > Math.max(0, deadline - now)) return -1;
            if (requestRate != null) requestRate.consume(1, now);
            consumeBytes(byteCount, now);
            return delayNanos;
        }

        synchronized void consumeBytes(long byteCount, long now) {
            if (byteRate != null) byteRate.consume(byteCount, now);
        }
    }
}
