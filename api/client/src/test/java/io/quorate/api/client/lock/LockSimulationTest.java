package io.quorate.api.client.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.lease.LeaseRenewer;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.client.lock.SimulatedMember.Weakening;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.client.rpc.SimulatedThreads;
import io.quorate.api.client.watch.KeyMonitor;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.mvcc.KeyValue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Runs the real lock queues of three clients against a {@link SimulatedMember} (ADR 54). {@code
 * -Dseed=N} sets the first seed, and {@code -Dlock.runs=N} the number of runs.
 */
final class LockSimulationTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int RUNS = Integer.getInteger("lock.runs", 500);

    @Test
    void lockHasOneHolderAndEveryQueueDrains() {
        System.out.println("seeds from " + SEED);
        long grants = 0;
        for (long seed = SEED; seed < SEED + RUNS; seed++) {
            var run = new Run(seed, Weakening.NONE);
            assertEquals(List.of(), run.violations(), "seed " + seed);
            grants += run.grantTimes.size();
        }
        assertTrue(grants > 10L * RUNS, "grants: " + grants);
    }

    @Test
    void seedDeterminesTheRun() {
        var first = new Run(SEED, Weakening.NONE);
        var second = new Run(SEED, Weakening.NONE);
        assertEquals(first.violations(), second.violations());
        assertEquals(first.grantTimes, second.grantTimes);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void weakenedRuleIsFound(Weakening weakening) {
        long seed =
                LongStream.range(1, 5_000)
                        .filter(each -> !new Run(each, weakening).violations().isEmpty())
                        .findFirst()
                        .orElseThrow();
        System.out.printf(
                "%s, seed %d: %s%n",
                weakening, seed, new Run(seed, weakening).violations().getFirst());
    }

    private record LastingLease(long id, CompletableFuture<Void> completion)
            implements LeaseKeepAlive {
        @Override
        public boolean isAlive() {
            return true;
        }

        @Override
        public void close() {}
    }

    private static final class Run {
        private static final int CALLERS_PER_CLIENT = 16;
        private static final int ARRIVAL_MILLIS = 2_000;

        final List<Long> grantTimes = new ArrayList<>();
        private final List<String> violations = new ArrayList<>();
        private final Random random;
        private final SimulatedThreads threads;
        private final SimulatedStore store;
        private final SimulatedMember member;

        /** The fencing tokens of the callers that are working. */
        private final Set<Long> holders = new HashSet<>();

        private long lastToken;
        private int unfinishedCallers;

        Run(long seed, Weakening weakening) {
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            threads = new SimulatedThreads(random);
            store = new SimulatedStore();
            member = new SimulatedMember(store, threads, random, weakening, this::onDeletion);
        }

        /** Returns the default, or a limit that a small run reaches. */
        private int limit(int defaultLimit, int min, int max) {
            return random.nextBoolean() ? defaultLimit : random.nextInt(min, max + 1);
        }

        private LockLimits lockLimits() {
            LockLimits defaults = LockLimits.DEFAULTS;
            return new LockLimits(
                    limit(defaults.maxEntries(), 4, 12),
                    limit(defaults.maxLostNames(), 0, 2),
                    limit(defaults.maxWatches(), 0, 1),
                    limit(defaults.maxEarlyDeletions(), 0, 1),
                    limit(defaults.pageKeys(), 1, 2));
        }

        private KeyMonitor.Limits monitorLimits() {
            KeyMonitor.Limits defaults = KeyMonitor.Limits.DEFAULTS;
            return new KeyMonitor.Limits(
                    limit(defaults.batchKeys(), 1, 2),
                    limit(defaults.batchesPerSweep(), 1, 2),
                    limit(defaults.maxSweeps(), 1, 2));
        }

        List<String> violations() {
            for (int lease = 1; lease <= 3; lease++) new Process(lease).start();
            for (int i = random.nextInt(8); i > 0; i--) within(ARRIVAL_MILLIS, this::deleteAnyKey);
            threads.runFor(2 * ARRIVAL_MILLIS);
            member.stopFaults();
            threads.runFor(30_000);
            check(unfinishedCallers == 0, "a caller is blocked, or has missed the loss of its key");
            check(store.keys().isEmpty(), "a key is left");
            return violations;
        }

        /** Does not throw, because the client catches what its callbacks throw. */
        private void check(boolean holds, String violation) {
            if (!holds) violations.add(violation + " at " + threads.nowMillis() + " ms");
        }

        private void within(int millis, Runnable action) {
            var unused = threads.after(random.nextInt(millis), action);
        }

        private void deleteAnyKey() {
            List<KeyValue> keys = List.copyOf(store.keys());
            if (keys.isEmpty()) return;
            ByteString key = keys.get(random.nextInt(keys.size())).getKey();
            store.apply(TxnRequest.newBuilder().addSuccess(Ops.deletion(key)).build(), kv -> {});
        }

        private void onDeletion(KeyValue kv) {
            check(!holders.contains(kv.getCreateRevision()), "a client has deleted a held key");
        }

        private final class Process {
            private final RpcClient rpc = threads.connect(member.open());
            private final LockTable table =
                    new LockTable(rpc, new KeyMonitor(rpc, monitorLimits()), lockLimits());
            private final LockQueue.Id queue;
            private int arrivals;
            private int lastServed;

            Process(long lease) {
                var grant = LeaseGrantResponse.newBuilder().setID(lease).setTTL(60).build();
                var session =
                        new LeaseSession(
                                rpc,
                                new LeaseRenewer(rpc),
                                grant,
                                onRenewal -> new LastingLease(lease, new CompletableFuture<>()));
                queue =
                        random.nextInt(4) == 0
                                ? new LockQueue.Id(
                                        Keys.of("lock"), null, new LockPolicy.CallerLease(lease))
                                : new LockQueue.Id(
                                        Keys.of("lock"),
                                        null,
                                        new LockPolicy.SessionLease(session));
            }

            void start() {
                unfinishedCallers += CALLERS_PER_CLIENT;
                for (int i = 0; i < CALLERS_PER_CLIENT; i++) within(ARRIVAL_MILLIS, this::arrive);
            }

            private void arrive() {
                int number = ++arrivals;
                Deadline noWait = random.nextInt(6) == 0 ? Deadline.after(-1, TimeUnit.DAYS) : null;
                var waiter = new LockWaiter(ByteString.EMPTY, noWait, null);
                try {
                    table.enqueue(queue, waiter);
                } catch (RequestFailedException full) {
                    check(
                            full.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED,
                            full.getMessage());
                    unfinishedCallers--;
                    return;
                }
                if (random.nextInt(6) == 0) within(100, () -> waiter.turn.cancel(false));
                var unused =
                        waiter.turn.whenComplete((key, failure) -> {
                            if (failure == null && key.isPresent()) hold(number, waiter, key.get());
                            else within(3, () -> leave(waiter));
                        });
            }

            private void hold(int number, LockWaiter waiter, LockKey key) {
                long token = key.createRevision;
                grantTimes.add(threads.nowMillis());
                check(store.wasEverOldest(token), "a key has overtaken an older one");
                check(number > lastServed, "a caller has overtaken one of its process");
                lastServed = number;
                if (store.exists(token)) {
                    check(holders.stream().noneMatch(store::exists), "the lock has two holders");
                    check(token > lastToken, "a fencing token has not risen");
                    lastToken = token;
                }
                holders.add(token);
                Runnable release =
                        () -> {
                            holders.remove(token);
                            leave(waiter);
                        };
                within(
                        60,
                        () -> {
                            if (store.exists(token)) {
                                release.run();
                            } else {
                                var unused = key.lost.thenRunAsync(release, threads);
                            }
                        });
            }

            private void leave(LockWaiter waiter) {
                var unused = waiter.leave();
                unfinishedCallers--;
            }
        }
    }
}
