package io.quorate.engine.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.calls.CallLimits.Asked;
import io.quorate.engine.calls.CallLimits.Use;
import io.quorate.engine.metrics.MetricRegistry;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** Calls and their limits, by a clock that goes on only when a call waits or the test says so. */
class CallLimitsTest {
    private static final long SECOND = 1_000_000_000;

    private final MetricRegistry metrics = new MetricRegistry();
    private long now = -SECOND;
    private long waited;

    private CallLimits limits(String... texts) {
        return new CallLimits(
                Stream.of(texts).map(Limit::parse).toList(),
                metrics,
                Duration.ofMillis(500),
                () -> now,
                nanos -> {
                    waited += nanos;
                    now += nanos;
                });
    }

    /** Users whose names begin with "job" have the role "batch". */
    private record Call(String user, String key, long bytes) implements Asked {
        @Override
        public boolean hasRole(String role) {
            return role.equals("batch") && user.startsWith("job");
        }

        @Override
        public boolean touches(byte[] prefix) {
            return key.startsWith(new String(prefix, StandardCharsets.UTF_8));
        }
    }

    private static Asked call(String user, String key, long bytes) {
        return new Call(user, key, bytes);
    }

    /** Makes calls one after another, and tells how many were let through. */
    private static int pass(CallLimits limits, int calls, Asked asked) {
        int passed = 0;
        for (int i = 0; i < calls; i++) {
            Optional<Use> use = limits.begin(asked);
            use.ifPresent(Use::close);
            if (use.isPresent()) passed++;
        }
        return passed;
    }

    @Test
    void aClientGetsItsCallsASecondAndWaitsForThem() {
        CallLimits limits = limits("user:alice calls=100");
        assertEquals(1000, pass(limits, 1000, call("alice", "a", 1)));
        // A tenth of a second's calls came at once, the others one by one.
        assertEquals(10, waited / (double) SECOND, 0.2);
    }

    @Test
    void aUserThatAsksForTenTimesAsMuchIsRefusedAndTheOthersDoNotNotice() throws IOException {
        int passed = 0;
        // A thousand calls a second from many threads: none of them stops the clock by waiting.
        CallLimits busy =
                new CallLimits(
                        List.of(Limit.parse("user:noisy calls=100")),
                        metrics,
                        Duration.ofMillis(500),
                        () -> now,
                        nanos -> waited += nanos);
        for (int i = 0; i < 10_000; i++) {
            passed += pass(busy, 1, call("noisy", "a", 1));
            now += SECOND / 1000;
        }
        assertEquals(1000, passed, 70);
        waited = 0;
        assertEquals(500, pass(busy, 500, call("quiet", "a", 1)));
        assertEquals(0, waited);
        StringBuilder page = new StringBuilder();
        metrics.text(page);
        String row =
                "quorate_limited_calls_refused_total{limit=\"user:noisy\"} " + (10_000 - passed);
        assertTrue(page.toString().contains(row), page.toString());
    }

    @Test
    void aLargeAnswerIsPaidForByWhatFollows() {
        CallLimits limits = limits("prefix:/big/ bytes=1000");
        Use use = limits.begin(call("", "/big/1", 100)).orElseThrow();
        use.answered(1300);
        use.close();
        assertTrue(limits.begin(call("", "/big/2", 1)).isEmpty(), "1.3 s are too long");
        assertTrue(limits.begin(call("", "/small", 1)).isPresent());
        now += SECOND;
        assertTrue(limits.begin(call("", "/big/2", 1)).isPresent());
        assertEquals(0.3, waited / (double) SECOND, 0.001);
    }

    @Test
    void callsUnderWayAreCountedUntilTheyEnd() {
        CallLimits limits =
                new CallLimits(
                        List.of(Limit.parse("role:batch open=2")),
                        metrics,
                        Duration.ZERO,
                        () -> now,
                        nanos -> {});
        Use first = limits.begin(call("job1", "a", 1)).orElseThrow();
        limits.begin(call("job2", "a", 1)).orElseThrow();
        assertTrue(limits.begin(call("job3", "a", 1)).isEmpty());
        assertTrue(limits.begin(call("alice", "a", 1)).isPresent());
        first.close();
        first.close();
        assertTrue(limits.begin(call("job3", "a", 1)).isPresent());
        assertTrue(limits.begin(call("job3", "a", 1)).isEmpty(), "one was ended twice");
    }

    @Test
    void eachUserHasItsOwnUnlessItIsNamed() {
        CallLimits limits = limits("user:* calls=10", "user:root calls=1000");
        pass(limits, 11, call("a", "a", 1));
        assertTrue(waited > 0);
        waited = 0;
        assertEquals(1, pass(limits, 1, call("b", "a", 1)));
        assertEquals(90, pass(limits, 90, call("root", "a", 1)));
        assertEquals(50, pass(limits, 50, call("", "a", 1)));
        assertEquals(0, waited);
    }

    /** What a narrow limit refuses has taken nothing from the wider ones. */
    @Test
    void aCallMustFitAllOfItsLimits() {
        CallLimits limits = limits("all calls=1000", "user:a bytes=10");
        Use use = limits.begin(call("a", "a", 100)).orElseThrow();
        use.close();
        assertFalse(limits.begin(call("a", "a", 1)).isPresent());
        assertEquals(100, pass(limits, 100, call("b", "a", 1)));
        assertEquals(0, waited, "a tenth of a second's calls, less the one that came before");
    }

    @Test
    void aCallThatWaitsAtItsOwnLimitHoldsNoPlaceOfTheOthers() {
        List<Integer> passedMeanwhile = new ArrayList<>();
        AtomicReference<CallLimits> limits = new AtomicReference<>();
        limits.set(
                new CallLimits(
                        List.of(Limit.parse("all open=1"), Limit.parse("user:noisy calls=4")),
                        metrics,
                        Duration.ofMillis(500),
                        () -> now,
                        nanos ->
                                passedMeanwhile.add(pass(limits.get(), 1, call("quiet", "a", 1)))));

        assertEquals(2, pass(limits.get(), 2, call("noisy", "a", 1)));

        assertEquals(List.of(1), passedMeanwhile);
    }
}
