package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.Election;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.Keys;
import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.PrefixCache;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.e2e.javaclient.WorkloadRunner.Progress;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Each client increments one counter under a lock, and another while it leads an election. It also
 * keeps a registration, and a cache of all these keys. Only the fence protects the increments.
 */
final class RecipeWorkload implements Workload {
    private static final String PREFIX = "recipes/";

    /** Each check of a snapshot costs a read. */
    private static final int SNAPSHOTS_PER_CHECK = 5;

    private final List<ProxiedClient> clients;
    private final Counter locked = new Counter(PREFIX + "locked");
    private final Counter led = new Counter(PREFIX + "led");
    private final List<Election> elections = new ArrayList<>();
    private final List<PrefixCache> caches = new ArrayList<>();
    private final Queue<PrefixCache.Snapshot> snapshots = new ConcurrentLinkedQueue<>();

    RecipeWorkload(List<ProxiedClient> clients) {
        this.clients = clients;
    }

    @Override
    public void start(WorkloadRunner runner) {
        Progress leadership =
                runner.expectProgress(
                        "increment by the leader", clients.toArray(ProxiedClient[]::new));
        for (ProxiedClient proxied : clients) {
            Client client = proxied.client();
            Progress turns = runner.expectProgress("increment under a lock", proxied);
            runner.repeat(
                    "fenced lock " + proxied,
                    () -> {
                        long start = System.nanoTime();
                        try (FencedLock lock = client.lock(PREFIX + "lock")) {
                            locked.increment(client, lock, turns);
                        } catch (RequestFailedException e) {
                            if (!proxied.wasCutOffSince(start)) throw e;
                        }
                    });
            elections.add(
                    client.election(
                            PREFIX + "election",
                            proxied.toString(),
                            term -> lead(runner, proxied, term, leadership)));
            client.register(PREFIX + "instances/" + proxied, "");
            startCache(runner, proxied);
        }
    }

    /** A leader keeps its term until it loses it, or until an increment has an unknown outcome. */
    private void lead(
            WorkloadRunner runner, ProxiedClient proxied, FencedLock term, Progress progress)
            throws InterruptedException {
        long start = System.nanoTime();
        try {
            while (led.increment(proxied.client(), term, progress)) {
                Thread.sleep(WorkloadRunner.PACE);
            }
        } catch (RequestFailedException | AssertionError e) {
            boolean excused =
                    e instanceof RequestFailedException
                            && (proxied.wasCutOffSince(start) || !runner.isRunning());
            if (!excused) runner.fail("leader " + proxied, e);
        }
    }

    private void startCache(WorkloadRunner runner, ProxiedClient proxied) {
        PrefixCache cache = proxied.client().cache(PREFIX);
        caches.add(cache);
        Progress changes = runner.expectProgress("change in a cache", proxied);
        cache.addListener(_ -> changes.advance());
        var count = new AtomicInteger();
        runner.repeat(
                "cache " + proxied,
                () -> {
                    if (count.incrementAndGet() % SNAPSHOTS_PER_CHECK == 0 && cache.isLoaded()) {
                        snapshots.add(cache.snapshot());
                    }
                });
    }

    @Override
    public void check(Client observer) {
        elections.forEach(Election::close);
        locked.check(observer);
        led.check(observer);
        // Only the counters and the registrations remain.
        Wait.until(
                () -> observer.kv().prefix(PREFIX).size() == 2 + clients.size(),
                () -> ": " + observer.kv().prefix(PREFIX));
        long end = observer.kv().scan(PREFIX).revision();
        caches.forEach(cache -> snapshots.add(cache.awaitRevision(end, Duration.ofMinutes(1))));
        var read =
                RangeRequest.newBuilder()
                        .setKey(Keys.of(PREFIX))
                        .setRangeEnd(Keys.prefixEnd(Keys.of(PREFIX)));
        for (PrefixCache.Snapshot snapshot : snapshots) {
            assertEquals(
                    observer.kv().range(read.setRevision(snapshot.revision()).build()).getKvsList(),
                    List.copyOf(snapshot.entries()),
                    "the cache at revision " + snapshot.revision());
        }
    }

    /** A key whose value equals its version, unless an update was lost. */
    private static final class Counter {
        private final String key;
        private final AtomicLong acknowledged = new AtomicLong();
        private final AtomicLong unknown = new AtomicLong();
        private final AtomicReference<FencedLock> latestHolder = new AtomicReference<>();

        Counter(String key) {
            this.key = key;
        }

        /** Returns false if the outcome is unknown. The caller must then release the lock. */
        boolean increment(Client client, FencedLock lock, Progress progress) {
            // A lock is never held again once it was not, so both were held at the first check.
            FencedLock previous = latestHolder.getAndSet(lock);
            assertFalse(
                    previous != null && previous != lock && previous.isHeld() && lock.isHeld(),
                    () -> "two holders: " + previous + " and " + lock);
            long value = client.kv().get(key).map(Counter::valueOf).orElse(0L);
            try {
                lock.txn().put(key, Long.toString(value + 1)).commit();
            } catch (OutcomeUnknownException e) {
                unknown.incrementAndGet();
                return false;
            }
            acknowledged.incrementAndGet();
            progress.advance();
            return true;
        }

        private static long valueOf(KeyValue kv) {
            return Long.parseLong(kv.getValue().toStringUtf8());
        }

        void check(Client observer) {
            KeyValue kv = observer.kv().get(key).orElseThrow();
            System.out.printf(
                    "%s: %d, with %s acknowledged and %s unknown%n",
                    key, valueOf(kv), acknowledged, unknown);
            assertEquals(kv.getVersion(), valueOf(kv), "an update of " + key + " was lost");
            assertTrue(valueOf(kv) >= acknowledged.get());
            assertTrue(valueOf(kv) <= acknowledged.get() + unknown.get());
        }
    }
}
