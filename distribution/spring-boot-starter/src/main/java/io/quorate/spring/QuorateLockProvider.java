package io.quorate.spring;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.FixedLock;

import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * ShedLock's locks on a {@link Client}. Thread-safe.
 *
 * <p>A lock is a {@link FixedLock} named {@code shedlock/NAME}, whose lifetime is {@code
 * lockAtMostFor}. Neither an outage nor clock skew between hosts can end it early. {@link
 * Client#locks} can list and break it.
 */
public final class QuorateLockProvider implements ExtensibleLockProvider {
    private static final System.Logger LOG = System.getLogger("io.quorate.spring");

    /** Lets a very short {@code lockAtLeastFor} take its lock. */
    private static final Duration MIN_ACQUIRE_TIMEOUT = Duration.ofSeconds(1);

    /** How long a shutdown waits for tasks to end. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

    private final Client client;

    /** Has a future for each lock that is neither unlocked, extended nor expired. */
    private final Set<CompletableFuture<Void>> running = ConcurrentHashMap.newKeySet();

    /** Creates a provider. It needs no closing, and does not close the client. */
    public QuorateLockProvider(Client client) {
        this.client = client;
    }

    /**
     * Takes a lock if it is free. It does not wait for another holder.
     *
     * @throws LockException if the cluster refuses the lock, does not respond in time, or grants it
     *     only after {@code lockAtLeastFor} has passed. An extension fails in the first two cases
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        // Keeps the lock "a/b" from being under the prefix of the lock "a".
        String name =
                "shedlock/" + URLEncoder.encode(configuration.getName(), StandardCharsets.UTF_8);
        Optional<FixedLock> lock;
        try {
            lock = client.locks().tryLockFor(name, lifetimeOf(configuration));
        } catch (StatusRuntimeException e) {
            throw new LockException(
                    "cannot take the lock \"" + configuration.getName() + "\": " + e.getMessage(),
                    e);
        }
        if (lock.isPresent() && isTooLate(configuration)) {
            lock.get().close();
            throw new LockException(
                    "the cluster has granted the lock \""
                            + configuration.getName()
                            + "\" too late, so another instance may have run the task; this run is skipped");
        }
        return lock.map(held -> new Lock(configuration, held));
    }

    /**
     * Waits briefly for the running tasks to unlock. A closing scheduler interrupts its tasks but
     * does not wait for them, so they would otherwise find the client closed.
     */
    void awaitTasks() {
        CompletableFuture.allOf(running.toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, SHUTDOWN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .join();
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

    /** Is positive even if the time is over, which the caller checks after the response. */
    private static Duration lifetimeOf(LockConfiguration configuration) {
        Duration remaining = timeUntil(configuration.getLockAtMostUntil());
        return remaining.isPositive() ? remaining : Duration.ofNanos(1);
    }

    private static Duration timeUntil(Instant time) {
        return Duration.between(ClockProvider.now(), time);
    }

    private final class Lock extends AbstractSimpleLock {
        private final FixedLock held;

        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        /** Counts from the acquisition, so that it covers the other instances of the same run. */
        private final Instant heldAtLeastUntil;

        Lock(LockConfiguration configuration, FixedLock held) {
            super(configuration);
            this.held = held;
            this.heldAtLeastUntil =
                    Collections.min(
                            List.of(
                                    ClockProvider.now().plus(configuration.getLockAtLeastFor()),
                                    configuration.getLockAtMostUntil()));
            long lifetimeNanos =
                    TimeUnit.NANOSECONDS.convert(timeUntil(configuration.getLockAtMostUntil()));
            running.add(ended);
            var unused =
                    ended.completeOnTimeout(null, lifetimeNanos, TimeUnit.NANOSECONDS)
                            .thenRun(() -> running.remove(ended));
        }

        @Override
        protected void doUnlock() {
            held.closeAfter(timeUntil(heldAtLeastUntil));
            ended.complete(null);
        }

        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration extended) {
            try {
                boolean isHeld =
                        timeUntil(lockConfiguration.getLockAtMostUntil()).isPositive()
                                && held.holdFor(lifetimeOf(extended))
                                && timeUntil(extended.getLockAtMostUntil()).isPositive();
                if (!isHeld) held.close();
                Optional<SimpleLock> next =
                        isHeld ? Optional.of(new Lock(extended, held)) : Optional.empty();
                ended.complete(null);
                return next;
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
