package io.quorate.spring;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.FencedLock;
import io.quorate.api.client.LockLostException;

import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.LockRegistry;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.function.Supplier;

/**
 * Spring Integration's view of the locks of {@link Client#lock(String)}. Thread-safe. It keeps
 * state only for the locks that are held, so it needs no cache size and no expiry.
 */
public final class QuorateLockRegistry implements LockRegistry<QuorateLock>, AutoCloseable {
    /** Includes the thread, because another thread can acquire a lock that its owner has lost. */
    private record Owner(String name, Thread thread) {}

    private record Hold(FencedLock lock, AtomicLong count, CompletableFuture<Void> released) {}

    private final Client client;
    private final Map<Owner, Hold> holds = new ConcurrentHashMap<>();

    /** Creates a registry. It does not close the client. */
    public QuorateLockRegistry(Client client) {
        this.client = client;
    }

    /** Returns the lock with a name, which must be a non-empty string. Does not block. */
    @Override
    public QuorateLock obtain(Object lockKey) {
        if (lockKey instanceof String name && !name.isEmpty()) return new NamedLock(name);
        throw new IllegalArgumentException("a lock key must be a non-empty String: " + lockKey);
    }

    /**
     * Waits up to two seconds for the held locks to be unlocked, and releases none itself. Spring's
     * leader initiator unlocks only after its {@code stop} has returned, and needs the client then.
     */
    @Override
    public void close() {
        var released = holds.values().stream().map(Hold::released);
        CompletableFuture.allOf(released.toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, 2, TimeUnit.SECONDS)
                .join();
    }

    private final class NamedLock implements QuorateLock {
        private final String name;

        NamedLock(String name) {
            this.name = name;
        }

        @Override
        public void lock() {
            acquireUninterruptibly(() -> Optional.of(client.lock(name)));
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            acquire(() -> Optional.of(client.lock(name)));
        }

        @Override
        public boolean tryLock() {
            return acquireUninterruptibly(() -> client.tryLock(name, Duration.ZERO));
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            return acquire(() -> client.tryLock(name, Duration.ofNanos(unit.toNanos(time))));
        }

        private boolean acquireUninterruptibly(Supplier<Optional<FencedLock>> call) {
            boolean interrupted = false;
            try {
                while (true) {
                    try {
                        return acquire(call);
                    } catch (InterruptedException e) {
                        interrupted = true;
                    }
                }
            } finally {
                if (interrupted) Thread.currentThread().interrupt();
            }
        }

        private boolean acquire(Supplier<Optional<FencedLock>> call) throws InterruptedException {
            if (Thread.interrupted()) throw new InterruptedException();
            Hold hold = holds.get(owner());
            if (hold == null) {
                try {
                    FencedLock lock = call.get().orElse(null);
                    if (lock == null) return false;

                    hold = new Hold(lock, new AtomicLong(), new CompletableFuture<>());
                    holds.put(owner(), hold);
                } catch (StatusRuntimeException e) {
                    if (Thread.interrupted()) throw new InterruptedException();
                    throw new CannotAcquireLockException(this + " was not acquired: " + e, e);
                }
            } else if (!hold.lock().isHeld()) {
                // After false, Spring's leader initiator would never unlock, and never lead again.
                throw new CannotAcquireLockException(this + " was lost; unlock it first");
            }
            hold.count().incrementAndGet();
            return true;
        }

        @Override
        public void unlock() {
            Hold hold = ownHold();
            if (hold.count().decrementAndGet() > 0) return;
            try {
                hold.lock().close();
            } catch (LockLostException e) {
                throw new ConcurrentModificationException(this + " was lost while it was held", e);
            } finally {
                holds.remove(owner());
                hold.released().complete(null);
            }
        }

        @Override
        public FencedLock fence() {
            return ownHold().lock().borrow();
        }

        private Hold ownHold() {
            Hold hold = holds.get(owner());
            if (hold != null) return hold;
            throw new IllegalMonitorStateException(this + " is not held by this thread");
        }

        private Owner owner() {
            return new Owner(name, Thread.currentThread());
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("a distributed lock has no conditions");
        }

        @Override
        public String toString() {
            return "the lock \"" + name + "\"";
        }
    }
}
