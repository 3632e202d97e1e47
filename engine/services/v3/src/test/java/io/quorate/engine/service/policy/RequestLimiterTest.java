package io.quorate.engine.service.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.service.policy.RequestLimiter.Permit;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Tests the limiter with a fake clock that advances only when a request sleeps or the test moves
 * it.
 */
class RequestLimiterTest {
    private static final long SECOND = 1_000_000_000;

    private final MetricRegistry metrics = new MetricRegistry();
    private long now = -SECOND;
    private long waitedNanos;

    private RequestLimiter newLimiter(String... limitSpecs) {
        return new RequestLimiter(
                Stream.of(limitSpecs).map(RequestLimit::parse).toList(),
                metrics,
                Duration.ofMillis(500),
                () -> now,
                nanos -> {
                    waitedNanos += nanos;
                    now += nanos;
                });
    }

    /** A request whose user has the role "batch" if the user name starts with "job". */
    private record FakeRequest(String user, String key, long bytes) implements RequestLimiter.User {
        @Override
        public String name() {
            return user;
        }

        @Override
        public boolean hasRole(String role) {
            return role.equals("batch") && user.startsWith("job");
        }

        Optional<Permit> acquireFrom(RequestLimiter limiter) {
            return limiter.acquire(
                    this,
                    new RequestLimiter.Cost(
                            bytes,
                            prefix -> key.startsWith(new String(prefix, StandardCharsets.UTF_8)),
                            false));
        }
    }

    private static FakeRequest request(String user, String key, long bytes) {
        return new FakeRequest(user, key, bytes);
    }

    /** Sends requests sequentially and returns how many were admitted. */
    private static int countAdmitted(RequestLimiter limiter, int count, FakeRequest request) {
        int admittedCount = 0;
        for (int i = 0; i < count; i++) {
            Optional<Permit> permit = request.acquireFrom(limiter);
            permit.ifPresent(Permit::close);
            if (permit.isPresent()) admittedCount++;
        }
        return admittedCount;
    }

    @Test
    void requestsAreDelayedToConfiguredRate() {
        RequestLimiter limiter = newLimiter("user:alice requests=100");
        assertEquals(1000, countAdmitted(limiter, 1000, request("alice", "a", 1)));
        // The first 100 ms worth of requests is admitted as a burst, and the rest at the configured
        // rate.
        assertEquals(10, waitedNanos / (double) SECOND, 0.2);
    }

    @Test
    void noisyUserIsRejectedWithoutAffectingOthers() throws IOException {
        int admittedCount = 0;
        // Simulates 1,000 requests per second from many threads, so sleeping does not advance the
        // clock.
        RequestLimiter limiter =
                new RequestLimiter(
                        List.of(RequestLimit.parse("user:noisy requests=100")),
                        metrics,
                        Duration.ofMillis(500),
                        () -> now,
                        nanos -> waitedNanos += nanos);
        for (int i = 0; i < 10_000; i++) {
            admittedCount += countAdmitted(limiter, 1, request("noisy", "a", 1));
            now += SECOND / 1000;
        }
        assertEquals(1000, admittedCount, 70);
        waitedNanos = 0;
        assertEquals(500, countAdmitted(limiter, 500, request("quiet", "a", 1)));
        assertEquals(0, waitedNanos);
        StringBuilder exposition = new StringBuilder();
        metrics.writeText(exposition);
        String sample =
                "quorate_rate_limit_rejected_requests_total{limit=\"user:noisy\"} "
                        + (10_000 - admittedCount);
        assertTrue(exposition.toString().contains(sample), exposition.toString());
    }

    @Test
    void largeResponseDelaysLaterRequests() {
        RequestLimiter limiter = newLimiter("prefix:/big/ bytes=1000");
        Permit permit = request("", "/big/1", 100).acquireFrom(limiter).orElseThrow();
        permit.recordResponse(1300);
        permit.close();
        assertTrue(
                request("", "/big/2", 1).acquireFrom(limiter).isEmpty(),
                "a delay of 1.3 s exceeds the maximum wait");
        assertTrue(request("", "/small", 1).acquireFrom(limiter).isPresent());
        now += SECOND;
        assertTrue(request("", "/big/2", 1).acquireFrom(limiter).isPresent());
        assertEquals(0.3, waitedNanos / (double) SECOND, 0.001);
    }

    @Test
    void concurrencySlotIsHeldUntilPermitIsClosed() {
        RequestLimiter limiter =
                new RequestLimiter(
                        List.of(RequestLimit.parse("role:batch concurrency=2")),
                        metrics,
                        Duration.ZERO,
                        () -> now,
                        nanos -> {});
        Permit first = request("job1", "a", 1).acquireFrom(limiter).orElseThrow();
        request("job2", "a", 1).acquireFrom(limiter).orElseThrow();
        assertTrue(request("job3", "a", 1).acquireFrom(limiter).isEmpty());
        assertTrue(request("alice", "a", 1).acquireFrom(limiter).isPresent());
        first.close();
        first.close();
        assertTrue(request("job3", "a", 1).acquireFrom(limiter).isPresent());
        assertTrue(
                request("job3", "a", 1).acquireFrom(limiter).isEmpty(),
                "closing a permit twice must release only one slot");
    }

    @Test
    void wildcardLimitIsPerUserAndSkipsNamedUsers() {
        RequestLimiter limiter = newLimiter("user:* requests=10", "user:root requests=1000");
        countAdmitted(limiter, 11, request("a", "a", 1));
        assertTrue(waitedNanos > 0);
        waitedNanos = 0;
        assertEquals(1, countAdmitted(limiter, 1, request("b", "a", 1)));
        assertEquals(90, countAdmitted(limiter, 90, request("root", "a", 1)));
        assertEquals(50, countAdmitted(limiter, 50, request("", "a", 1)));
        assertEquals(0, waitedNanos);
    }

    /** A request that a narrow limit rejects must not be charged to wider limits. */
    @Test
    void rejectedRequestDoesNotConsumeWiderLimit() {
        RequestLimiter limiter = newLimiter("all requests=1000", "user:a bytes=10");
        Permit permit = request("a", "a", 100).acquireFrom(limiter).orElseThrow();
        permit.close();
        assertFalse(request("a", "a", 1).acquireFrom(limiter).isPresent());
        assertEquals(100, countAdmitted(limiter, 100, request("b", "a", 1)));
        assertEquals(0, waitedNanos, "the burst must cover 100 requests after the first");
    }

    @Test
    void delayedRequestDoesNotHoldSharedSlot() {
        List<Integer> admittedDuringDelay = new ArrayList<>();
        AtomicReference<RequestLimiter> limiter = new AtomicReference<>();
        limiter.set(
                new RequestLimiter(
                        List.of(
                                RequestLimit.parse("all concurrency=1"),
                                RequestLimit.parse("user:noisy requests=4")),
                        metrics,
                        Duration.ofMillis(500),
                        () -> now,
                        nanos ->
                                admittedDuringDelay.add(
                                        countAdmitted(
                                                limiter.get(), 1, request("quiet", "a", 1)))));

        assertEquals(2, countAdmitted(limiter.get(), 2, request("noisy", "a", 1)));

        assertEquals(List.of(1), admittedDuringDelay);
    }
}
