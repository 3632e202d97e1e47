package io.quorate.spring;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseNotFoundException;
import io.quorate.api.client.Txn;
import io.quorate.api.proto.Compare;

import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

import org.jspecify.annotations.Nullable;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * ShedLock's locks on a {@link Client}. Thread-safe.
 *
 * <p>A lock is a key under {@code shedlock/NAME/}, which {@link Client#locks} can list and break.
 * It has its own lease for {@code lockAtMostFor}, which is never renewed. Neither an outage nor
 * clock skew between hosts can therefore end it early. A lease can expire late, so a running holder
 * also revokes it on time.
 */
public final class QuorateLockProvider implements ExtensibleLockProvider {
    private static final System.Logger LOG = System.getLogger("io.quorate.spring");

    /** Lets a very short {@code lockAtLeastFor} take its lock. */
    private static final Duration MIN_ACQUIRE_TIMEOUT = Duration.ofSeconds(1);

    /** How long a shutdown waits for tasks to end. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

    private final Client client;

    /** Those that are neither unlocked nor expired. */
    private final Set<Hold> running = ConcurrentHashMap.newKeySet();

    /** Has one task for each held lock. Its thread exits while there is none. */
    private final ScheduledThreadPoolExecutor timer =
            new ScheduledThreadPoolExecutor(
                    1, Thread.ofPlatform().daemon().name("quorate-shedlock").factory());

    /** Creates a provider. It needs no closing, and does not close the client. */
    public QuorateLockProvider(Client client) {
        this.client = client;
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(10, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    /**
     * Takes a lock if it is free. It does not wait for another holder.
     *
     * @throws LockException if the cluster refuses the lock, does not respond in time, or grants it
     *     only after {@code lockAtLeastFor} has passed. An extension fails in the first two cases
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        var hold = new Hold(configuration.getName());
        try {
            // Most instances find the lock taken, and then write nothing.
            Instant end = configuration.getLockAtMostUntil();
            boolean isTaken =
                    hold.whileFree().commit().getSucceeded()
                            && hold.moveToNewLease(hold.whileFree(), end);
            if (isTaken && !isTooLate(configuration)) {
                running.add(hold);
                hold.ended.thenRun(() -> running.remove(hold));
                return Optional.of(new Lock(configuration, hold));
            }
            hold.release();
            if (!isTaken) return Optional.empty();
            throw new LockException(
                    "the cluster has granted the lock \""
                            + configuration.getName()
                            + "\" too late, so another instance may have run the task; this run is skipped");
        } catch (StatusRuntimeException e) {
            hold.release();
            throw new LockException(
                    "cannot take the lock \"" + configuration.getName() + "\": " + e.getMessage(),
                    e);
        }
    }

    /**
     * Waits briefly for the running tasks to unlock. A closing scheduler interrupts its tasks but
     * does not wait for them, so they would otherwise find the client closed.
     */
    void awaitTasks() {
        CompletableFuture.allOf(
                        running.stream()
                                .map(hold -> hold.ended)
                                .toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, SHUTDOWN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    private static void startThread(Runnable task) {
        Thread.ofPlatform().daemon().name("quorate-shedlock").start(task);
    }

    /**
     * After {@code lockAtLeastFor}, another instance may have run the task and released the lock.
     */
    private static boolean isTooLate(LockConfiguration configuration) {
        Duration minimum = configuration.getLockAtLeastFor();
        Duration delay = minimum.minus(timeUntil(configuration.getLockAtLeastUntil()));
        return timeUntil(configuration.getLockAtMostUntil()).isNegative()
                || (minimum.isPositive()
                        && delay.compareTo(minimum) > 0
                        && delay.compareTo(MIN_ACQUIRE_TIMEOUT) > 0);
    }

    private static Duration timeUntil(Instant time) {
        return Duration.between(ClockProvider.now(), time);
    }

    /** One acquisition, with its extensions. */
    private final class Hold {
        private final String prefix;
        private final String label;

        /** Completes once the lock is unlocked or has expired. */
        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        // Guarded by this.
        /** Those that may have the key. There are several after a write with an unknown outcome. */
        private final List<Long> leases = new ArrayList<>();

        private @Nullable Future<?> expiry;
        private long expiryCount;

        Hold(String name) {
            // Keeps the lock "a/b" from being under the prefix of the lock "a".
            this.prefix = "shedlock/" + URLEncoder.encode(name, StandardCharsets.UTF_8) + "/";
            this.label =
                    "owner=%s requested=%s"
                            .formatted(
                                    client.config().owner(),
                                    Instant.now().truncatedTo(ChronoUnit.SECONDS));
        }

        Txn whileFree() {
            ByteString start = Keys.of(prefix);
            return client.kv()
                    .txn()
                    .when(
                            Compare.newBuilder()
                                    .setKey(start)
                                    .setRangeEnd(Keys.prefixEnd(start))
                                    .setTarget(Compare.CompareTarget.CREATE)
                                    .setCreateRevision(0)
                                    .build());
        }

        /** Changes when the lock ends, and returns false if it has ended already. */
        synchronized boolean holdUntil(Instant end) {
            for (long lease : List.copyOf(leases.reversed())) {
                String key = keyOf(lease);
                if (moveToNewLease(client.kv().txn().ifPresent(key).delete(key), end)) return true;
            }
            release();
            return false;
        }

        private String keyOf(long lease) {
            return prefix + Long.toString(lease, 16);
        }

        /** A lease cannot change its TTL, and a key's name contains its lease. */
        synchronized boolean moveToNewLease(Txn txn, Instant end) {
            long lease = client.leases().grant(Math.max(1, timeUntil(end).toSeconds() + 1)).getID();
            leases.add(lease);
            if (!txn.put(keyOf(lease), label, lease).commit().getSucceeded()) {
                revoke(leases.removeLast());
                return false;
            }
            releaseAt(end);
            while (leases.size() > 1) revoke(leases.removeFirst());
            return true;
        }

        synchronized void releaseAt(Instant time) {
            if (expiry != null) expiry.cancel(false);
            // The release can block, and must not delay those of other locks.
            long generation = ++expiryCount;
            Runnable release = () -> releaseUnlessReplaced(generation);
            expiry =
                    timer.schedule(
                            () -> startThread(release),
                            TimeUnit.NANOSECONDS.convert(timeUntil(time)),
                            TimeUnit.NANOSECONDS);
        }

        /** An extension may have overtaken the timer. */
        private synchronized void releaseUnlessReplaced(long generation) {
            if (generation == expiryCount) release();
        }

        synchronized void release() {
            if (expiry != null) expiry.cancel(false);
            while (!leases.isEmpty()) revoke(leases.removeLast());
            ended.complete(null);
        }

        private void revoke(long lease) {
            try {
                client.leases().revoke(lease);
            } catch (LeaseNotFoundException expired) {
                // That is the goal.
            } catch (StatusRuntimeException e) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        "the lock "
                                + prefix
                                + " may stay until its lease expires: "
                                + e.getMessage());
            }
        }
    }

    private static final class Lock extends AbstractSimpleLock {
        private final Hold hold;

        /** Counts from the acquisition, so that it covers the other instances of the same run. */
        private final Instant heldAtLeastUntil;

        Lock(LockConfiguration configuration, Hold hold) {
            super(configuration);
            this.hold = hold;
            this.heldAtLeastUntil =
                    Collections.min(
                            List.of(
                                    ClockProvider.now().plus(configuration.getLockAtLeastFor()),
                                    configuration.getLockAtMostUntil()));
        }

        @Override
        protected void doUnlock() {
            if (!timeUntil(heldAtLeastUntil).isPositive()) {
                hold.release();
                return;
            }
            // An interrupt would cancel the calls. It cannot reach that thread, nor end the join.
            CompletableFuture.runAsync(this::holdForMinimum, QuorateLockProvider::startThread)
                    .join();
        }

        private void holdForMinimum() {
            try {
                // The shorter lease frees the lock if this process exits first.
                hold.holdUntil(heldAtLeastUntil);
            } catch (StatusRuntimeException e) {
                hold.releaseAt(heldAtLeastUntil);
            } finally {
                hold.ended.complete(null);
            }
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            try {
                boolean isHeld =
                        timeUntil(lockConfiguration.getLockAtMostUntil()).isPositive()
                                && hold.holdUntil(extended.getLockAtMostUntil());
                if (isHeld && timeUntil(extended.getLockAtMostUntil()).isPositive()) {
                    return Optional.of(new Lock(extended, hold));
                }
                hold.release();
                return Optional.empty();
            } catch (StatusRuntimeException e) {
                String message =
                        "cannot extend the lock \"" + extended.getName() + "\": " + e.getMessage();
                // ShedLock's KeepAliveLockProvider swallows the exception.
                LOG.log(System.Logger.Level.WARNING, message);
                throw new LockException(message, e);
            }
        }
    }
}
