package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.grpc.Deadline;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One wait for a {@link FencedLock}. It queues again if it loses its place. Not thread-safe. */
final class LockAttempt {
    /** Lets a short timeout acquire a free lock, which takes a round trip and a write to disk. */
    private static final Duration MIN_RESPONSE_WAIT = Duration.ofSeconds(1);

    private final Client client;
    private final @Nullable Session ownSession;
    private final String name;
    private ByteString value = ByteString.EMPTY;
    private Runnable onQueued = () -> {};

    // Both are null without a timeout.
    private @Nullable Deadline responseDeadline;
    private @Nullable Deadline turnDeadline;

    /**
     * Prepares an attempt.
     *
     * @param ownSession null for the client's shared session, which is replaced when it is lost
     */
    LockAttempt(Client client, @Nullable Session ownSession, String name) {
        this.client = client;
        this.ownSession = ownSession;
        this.name = checkName(name);
    }

    static String checkName(String name) {
        if (requireNonNull(name, "name").isEmpty()) {
            throw new IllegalArgumentException("the name must not be empty");
        }
        return name;
    }

    /** Waits as a candidate with a value, and calls an action each time that it has queued. */
    FencedLock campaign(String candidate, Runnable queued) {
        value = Keys.of(candidate);
        onQueued = queued;
        return acquire();
    }

    FencedLock acquire() {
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
        while (responseDeadline == null || !responseDeadline.isExpired()) {
            Session session = ownSession;
            if (session == null) {
                CompletableFuture<Session> shared = client.sharedSession();
                if (!Futures.awaitDone(shared, responseDeadline)) break;
                session = Futures.resultOf(shared);
            }
            try {
                return queue(session);
            } catch (RequestFailedException e) {
                if (e instanceof LeaseNotFoundException) session.end(e);
                boolean mayQueueAgain =
                        session.isAlive()
                                ? e.getStatus().getCode() == Status.Code.ABORTED
                                : ownSession == null
                                        && !client.isClosed()
                                        && !Thread.currentThread().isInterrupted();
                if (!mayQueueAgain) throw e;
            }
        }
        return Optional.empty();
    }

    private Optional<FencedLock> queue(Session session) {
        if (!session.isAlive()) throw session.endReason();
        LockQueue.Entry entry =
                client.lockQueue()
                        .join(Keys.of(name), session.leaseId(), value, session.highestRevision());
        Runnable leaveSession = session.whenEnded(entry::fail);
        boolean acquired = false;
        try {
            if (!Futures.awaitDone(entry.placed(), responseDeadline)) return Optional.empty();
            if (!entry.lost().isDone()) onQueued.run();
            if (!entry.awaitDecision(turnDeadline)) return Optional.empty();
            session.observe(entry.key(), entry.awaitTurn());
            if (!session.isAlive()) throw session.endReason();
            acquired = true;
            return Optional.of(new FencedLock(client, name, session, entry, leaveSession));
        } finally {
            if (!acquired) {
                leaveSession.run();
                entry.withdraw();
            }
        }
    }
}
