package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Expires many small leases and one lease with many keys while another client writes, and prints
 * the maximum write latency. For full scale, run with {@code -Dquorate.node.leases=100000} and
 * {@code -Dquorate.node.leaseKeys=100000}.
 */
class LeaseLoadTest {
    private static final int LEASE_COUNT = Integer.getInteger("quorate.node.leases", 5_000);
    private static final int KEY_COUNT = Integer.getInteger("quorate.node.leaseKeys", 10_000);
    private static final int MAX_IN_FLIGHT = 1000;
    private static final long LARGE_LEASE_ID = Long.MAX_VALUE;

    @Test
    void massExpiryDoesNotBlockOtherWrites() {
        try (var member = new TestMember(new SimulatedLog(), new SimulatedStore()).awaitLessor()) {
            Deque<CompletableFuture<?>> pendingRequests = new ArrayDeque<>();
            for (int id = 1; id <= LEASE_COUNT; id++) {
                trackRequest(pendingRequests, member.node.leases().grant(id, 10));
                trackRequest(pendingRequests, put(member, "small-" + id, id));
            }
            await(member.node.leases().grant(LARGE_LEASE_ID, 10));
            for (int i = 0; i < KEY_COUNT; i++) {
                trackRequest(pendingRequests, put(member, "huge-" + i, LARGE_LEASE_ID));
            }
            pendingRequests.forEach(TestMember::await);

            long renewalStart = System.nanoTime();
            for (int id = 1; id <= LEASE_COUNT; id++) {
                assertEquals(10, await(member.node.leases().renew(id)));
            }
            printDuration("%d renewals", LEASE_COUNT, System.nanoTime() - renewalStart);

            member.advanceClock(Duration.ofSeconds(10));
            long expiryStart = System.nanoTime();
            long maxLatencyNanos = 0;
            long deadline = expiryStart + TimeUnit.MINUTES.toNanos(5);
            while (!member.node.state().leases().all().isEmpty()) {
                assertTrue(System.nanoTime() - deadline < 0, "leases did not expire in time");
                long start = System.nanoTime();
                await(put(member, "other", 0));
                maxLatencyNanos = Math.max(maxLatencyNanos, System.nanoTime() - start);
                member.advanceClock(Duration.ofMillis(500));
            }
            printDuration(
                    "expiry of all %d leases", LEASE_COUNT + 1, System.nanoTime() - expiryStart);
            printDuration("maximum latency of sequential puts%s", "", maxLatencyNanos);
            assertEquals(1, member.getAll().count());
            member.assertNoFailure();
        }
    }

    private static CompletableFuture<Result> put(TestMember member, String key, long lease) {
        return member.node.kv().propose(new Command.Put(bytes(key), bytes("v"), lease));
    }

    private static void trackRequest(
            Deque<CompletableFuture<?>> pendingRequests, CompletableFuture<?> request) {
        pendingRequests.add(request);
        if (pendingRequests.size() == MAX_IN_FLIGHT) {
            pendingRequests.forEach(TestMember::await);
            pendingRequests.clear();
        }
    }

    private static void printDuration(String format, Object count, long nanos) {
        System.out.printf("%s: %d ms%n", format.formatted(count), nanos / 1_000_000);
    }
}
