package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.quorate.api.client.call.Failures;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One wait for a {@link FencedLock}. It queues again if it loses the shared session. Not
 * thread-safe.
 */
final class LockAttempt {
    /** Lets a short timeout acquire a free lock, which takes a round trip and a write to disk. */
    private static final Duration MIN_RESPONSE_WAIT = Duration.ofSeconds(1);

    private final Client client;
    private final @Nullable LeaseSession ownSession;
    private final String name;
    private final ByteString label;

    // Both are null without a timeout.
    private @Nullable Deadline responseDeadline;
    private @Nullable Deadline turnDeadline;

    /**
     * Prepares an attempt.
     *
     * @param ownSession null for the client's shared session, which is replaced when it is lost
     */
    LockAttempt(Client client, @Nullable LeaseSession ownSession, String name) {
        this.client = client;
        this.ownSession = ownSession;
        this.name = checkName(name);
        this.label = client.ownerLabel();
    }

    static String checkName(String name) {
        if (requireNonNull(name, "name").isEmpty()) {
            throw new IllegalArgumentException("the name must not be empty");
        }
        return name;
    }

    FencedLock acquire() {
        FencedLock held = client.acquiredLocks().get(name);
        if (held != null && held.isHeldBy(Thread.currentThread())) {
            throw new IllegalStateException(
                    "this thread holds the lock \""
                            + name
                            + "\", and would wait for itself; close it first, or wait with a timeout");
        }
        return await().orElseThrow();
    }

    FencedLock acquire(Duration timeout) {
        return tryAcquire(timeout)
                .orElseThrow(() ->
                        new LockTimeoutException(name, timeout, client.rpc().timeoutStatus()));
    }

    Optional<FencedLock> tryAcquire(Duration timeout) {
        turnDeadline = Futures.deadlineAfter(timeout);
        responseDeadline =
                Futures.deadlineAfter(
                        timeout.isPositive()
                                ? Collections.max(List.of(timeout, MIN_RESPONSE_WAIT))
                                : client.config().connectTimeout());
        return await();
    }

    private Optional<FencedLock> await() {
        long startNanos = client.lockEvents().onWaitStarted();
        try {
            return queueUntilDecided();
        } finally {
            client.lockEvents().onWaitEnded(startNanos);
        }
    }

    private Optional<FencedLock> queueUntilDecided() {
        while (responseDeadline == null || !responseDeadline.isExpired()) {
            LeaseSession session = ownSession;
            if (session == null) {
                CompletableFuture<LeaseSession> shared = client.sessions().shared();
                if (!Futures.awaitDone(shared, responseDeadline)) break;
                session = Futures.resultOf(shared);
            }
            try {
                return queue(session);
            } catch (RequestFailedException e) {
                boolean mayQueueAgain =
                        ownSession == null
                                && !session.isAlive()
                                && !client.rpc().isClosing()
                                && !Thread.currentThread().isInterrupted();
                if (!mayQueueAgain) throw e;
            }
        }
        return Optional.empty();
    }

    private Optional<FencedLock> queue(LeaseSession session) {
        Failures.throwIfInterrupted();
        if (!session.isAlive()) throw session.endReason();
        var waiter = new LockWaiter(label, turnDeadline, null);
        client.lockTable()
                .enqueue(new LockQueue.Id(Keys.of(name), session.id(), null, session), waiter);
        Optional<FencedLock> lock = Optional.empty();
        try {
            lock =
                    waiter.await(responseDeadline)
                            .map(key ->
                                    FencedLock.acquired(client, name, key, Thread.currentThread()));
            return lock;
        } finally {
            if (lock.isEmpty()) waiter.withdraw();
        }
    }
}
