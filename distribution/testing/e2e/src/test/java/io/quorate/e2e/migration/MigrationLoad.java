package io.quorate.e2e.migration;

import static io.quorate.e2e.migration.MixedCluster.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.Watch;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * An application that runs during a migration: it writes and reads back, watches, keeps a lease
 * alive and contends for a lock, balanced over all members. All keys in the cluster are under
 * {@link #PREFIX}, so the watch must see every revision.
 */
final class MigrationLoad implements AutoCloseable {
    static final String USER = "app";
    static final String PREFIX = "app/";

    private static final int WRITERS = Integer.getInteger("migration.writers", 2);

    private final Duration interval;
    private final Client client;
    private final Watch watch;
    private final LeaseKeepAlive leaseKeepAlive;
    private final List<Thread> workers = new ArrayList<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final Map<String, Long> acknowledgedRevisions = new ConcurrentHashMap<>();
    private final Map<String, Long> watchedRevisions = new ConcurrentHashMap<>();
    private final BlockingQueue<Long> putLatenciesNanos = new LinkedBlockingQueue<>();
    private final AtomicLong keyCounter = new AtomicLong();
    private final AtomicLong failedPuts = new AtomicLong();
    private final AtomicLong lockAcquisitions = new AtomicLong();
    private final AtomicBoolean lockHeld = new AtomicBoolean();
    private volatile long watchedRevision;
    private volatile boolean stopped;

    MigrationLoad(List<Member> members) {
        this(members, ClientConfig.of(members.getFirst().endpoint()), Duration.ofMillis(20));
    }

    /**
     * Starts the load with the TLS settings and timeouts of {@code config}.
     *
     * @param interval the pause of each worker between two operations
     */
    MigrationLoad(List<Member> members, ClientConfig config, Duration interval) {
        this.interval = interval;
        client =
                Client.connect(config.toBuilder().credentials(USER, MixedCluster.PASSWORD).build());
        useMembers(members);
        leaseKeepAlive = client.leases().keepAlive(retry(() -> client.leases().grant(60)).getID());
        var leasedPut =
                PutRequest.newBuilder()
                        .setKey(Keys.of(PREFIX + "kept"))
                        .setLease(leaseKeepAlive.id());
        watchedRevision = retry(() -> client.kv().put(leasedPut.build())).getHeader().getRevision();
        watch =
                client.watch(
                        WatchCreateRequest.newBuilder()
                                .setKey(Keys.of(PREFIX))
                                .setRangeEnd(Keys.prefixEnd(Keys.of(PREFIX)))
                                .setStartRevision(watchedRevision + 1)
                                .build());
        startThread(this::consumeWatch);
        for (int i = 0; i < WRITERS; i++) startWorker(this::putAndReadBack);
        for (int i = 0; i < 2; i++) startWorker(this::writeUnderLock);
    }

    void useMembers(List<Member> members) {
        client.setEndpoints(members.stream().map(Member::endpoint).toList());
    }

    /** Returns the lease that is kept alive, which has one key. */
    long leaseId() {
        return leaseKeepAlive.id();
    }

    /** Returns the last watched revision, up to which history may be compacted. */
    long watchedRevision() {
        return watchedRevision;
    }

    /** Waits until this many more puts have been watched and the lock has been acquired again. */
    void awaitProgress(int puts) {
        long target = watchedRevisions.size() + puts;
        long acquisitionsBefore = lockAcquisitions.get();
        await(() ->
                watchedRevisions.size() >= target && lockAcquisitions.get() > acquisitionsBefore);
    }

    /** Summarizes the latencies of the puts since the last call, including failed ones. */
    String latencySummary() {
        List<Long> nanos = new ArrayList<>();
        putLatenciesNanos.drainTo(nanos);
        if (nanos.isEmpty()) return "no puts";
        Collections.sort(nanos);
        return "%5d puts, %d failed, median %.1f ms, 99%% %.1f ms, longest %.1f ms"
                .formatted(
                        nanos.size(),
                        failedPuts.getAndSet(0),
                        nanos.get(nanos.size() / 2) / 1e6,
                        nanos.get(nanos.size() * 99 / 100) / 1e6,
                        nanos.getLast() / 1e6);
    }

    /** Stops the load, and asserts that every acknowledged put is stored and was watched. */
    void stopAndVerify() {
        stopped = true;
        await(() -> workers.stream().noneMatch(Thread::isAlive));
        long lastAcknowledgedRevision = Collections.max(acknowledgedRevisions.values());
        await(() -> watchedRevision >= lastAcknowledgedRevision);
        Map<String, Long> storedRevisions =
                retry(() -> client.kv().prefix(PREFIX)).stream()
                        .collect(
                                Collectors.toMap(
                                        kv -> kv.getKey().toStringUtf8(),
                                        KeyValue::getModRevision));
        acknowledgedRevisions.forEach((key, revision) -> {
            assertEquals(revision, storedRevisions.get(key), "the stored revision of " + key);
            assertEquals(revision, watchedRevisions.get(key), "the watched revision of " + key);
        });
        assertFalse(
                leaseKeepAlive.completion().isDone(),
                () -> "the lease was lost: " + leaseKeepAlive.completion());
        System.out.printf(
                "%d puts acknowledged, %d lock acquisitions, watched up to revision %d%n",
                acknowledgedRevisions.size(), lockAcquisitions.get(), watchedRevision);
    }

    private void putAndReadBack() {
        String key = PREFIX + "put/" + keyCounter.incrementAndGet();
        long start = System.nanoTime();
        try {
            acknowledgedRevisions.put(
                    key, client.kv().put(key, "v".repeat(256)).getHeader().getRevision());
        } catch (StatusRuntimeException e) {
            failedPuts.incrementAndGet();
            System.out.println("put " + key + ": " + e.getMessage());
            return;
        } finally {
            putLatenciesNanos.add(System.nanoTime() - start);
        }
        assertTrue(retry(() -> client.kv().get(key)).isPresent(), "a stale read of " + key);
    }

    /** Each acquisition uses a new lease, so that a delayed request cannot affect a later one. */
    private void writeUnderLock() {
        long leaseId = retry(() -> client.leases().grant(600)).getID();
        try {
            client.locks().lock(Keys.of(PREFIX + "lock"), leaseId);
            assertFalse(lockHeld.getAndSet(true), "two clients hold the lock");
            putAndReadBack();
            lockHeld.set(false);
            lockAcquisitions.incrementAndGet();
        } catch (StatusRuntimeException e) {
            System.out.println("lock: " + e.getMessage());
        }
        retry(() -> {
            if (client.leases().timeToLive(leaseId, false).getTTL() >= 0) {
                client.leases().revoke(leaseId);
            }
            return leaseId;
        });
    }

    private void consumeWatch() {
        for (var response = watch.next(); response.isPresent(); response = watch.next()) {
            for (var event : response.get().getEventsList()) {
                KeyValue kv = event.getKv();
                assertEquals(
                        watchedRevision + 1, kv.getModRevision(), "the next revision of the watch");
                String key = kv.getKey().toStringUtf8();
                if (key.startsWith(PREFIX + "put/")) watchedRevisions.put(key, kv.getModRevision());
                watchedRevision = kv.getModRevision();
            }
        }
    }

    private void await(BooleanSupplier condition) {
        Wait.until(
                () -> !failures.isEmpty() || condition.getAsBoolean(),
                () -> ": the load makes no progress");
        if (!failures.isEmpty()) throw new AssertionError(failures.peek());
    }

    private void startWorker(Runnable step) {
        workers.add(
                startThread(() -> {
                    while (!stopped) {
                        step.run();
                        LockSupport.parkNanos(interval.toNanos());
                    }
                }));
    }

    private Thread startThread(Runnable task) {
        return Thread.ofVirtual()
                .uncaughtExceptionHandler((thread, failure) -> failures.add(failure))
                .start(task);
    }

    @Override
    public void close() {
        stopped = true;
        watch.close();
        client.close();
    }
}
