package io.quorate.engine.node.lease;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Decides when leases are over (SE-70..SE-77). Time is counted by the leader alone and never goes
 * into the log; what goes there is the decision, as {@link Command.LeaseRevoke}.
 *
 * <pre>
 * following   --lead: own term applied-->   filling   --all leases have a timer-->   serving
 *     ^------------------------------ follow ----------------------------------------'
 * </pre>
 *
 * <p>Two rules keep a leader that was deposed without knowing it from doing harm (T13):
 *
 * <ul>
 *   <li>A revoke is proposed for one term. Raft takes it only while this member leads that term, so
 *       it is never forwarded to a later leader, and what this member appends to its own log after
 *       its deposition is never committed.
 *   <li>A leader renews only when it has applied the first entry of its own term. All revokes of
 *       earlier leaders that will ever be applied are applied by then.
 * </ul>
 *
 * <p>A renewal by a leader that is cut off lasts as long as that leader believes in itself, which
 * the check of the quorum bounds by one election timeout; that is what the next leader adds to each
 * lease. A process that was stopped as a whole sees that it has not ticked, and asks the quorum
 * first.
 *
 * <p>The lessor thread makes the rounds; renewals and questions come from any thread, and {@link
 * #applied} from the apply thread.
 */
public final class Lessor implements EventLoop {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private static final long SCAN_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();
    private static final int MAX_REVOKES_PER_SCAN = 500;
    private static final int MAX_REVOKES_IN_FLIGHT = 16;
    private static final int MAX_CHECKPOINT_BATCH_SIZE = 1000;
    private static final int MAX_CHECKPOINT_BATCHES_PER_SCAN = 500;
    private static final int MAX_MISSED_TICKS = 3;
    private static final long NANOS_PER_SECOND = Duration.ofSeconds(1).toNanos();

    private final StateMachine state;
    private final Host host;
    private final LeaseMetrics metrics;
    private final LongSupplier nanoTime;
    private final Timing timing;
    private final Consumer<Throwable> onFailure;
    private final Mailbox<Event> mailbox = new Mailbox<>();
    private final AtomicBoolean tickPosted = new AtomicBoolean();
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

    /** The tenure that hears of changes of the state. */
    private volatile LeaseExpiryQueue trackingQueue;

    /** The same when it has all leases, so that it can answer. */
    private volatile LeaseExpiryQueue servingQueue;

    private volatile long lastTick;
    private volatile boolean closed;

    // Guarded by the monitor.
    private long leaderTerm;

    // Lessor thread only.
    private final Deque<Event> events = new ArrayDeque<>();
    private final Deque<LeaseTimer> toRevoke = new ArrayDeque<>();
    private LeaseExpiryQueue revokingQueue;
    private int inFlight;
    private long lastScan;

    /**
     * @param onFailure hears of the error that ends the thread
     */
    public Lessor(
            StateMachine state,
            Host host,
            LeaseMetrics metrics,
            LongSupplier nanoTime,
            Timing timing,
            Consumer<Throwable> onFailure) {
        this.state = state;
        this.host = host;
        this.metrics = metrics;
        this.nanoTime = nanoTime;
        this.timing = timing;
        this.onFailure = onFailure;
        this.lastTick = nanoTime.getAsLong();
        this.lastScan = lastTick;
    }

    /** What the lessor asks of its replica. */
    public interface Host {
        /** Proposes while this member leads the term; NOT_LEADER otherwise. */
        CompletableFuture<Result> propose(Command command, long term);

        /**
         * Completes when this member has applied what was acknowledged before. Fails with TIMEOUT
         * when that does not become known in time, and with TIMEOUT_WAIT_APPLIED when it is known
         * and applying it takes long (SE-24).
         */
        CompletableFuture<Void> readBarrier();
    }

    /**
     * @param tickNanos between two ticks of raft
     * @param electionTimeoutNanos election timeout, which a new leader adds to each lease
     * @param requestTimeoutNanos how long a caller waits for a leader, and a failed revoke for
     *     another try
     * @param checkpointIntervalNanos interval of checkpoints, 0 for none (SE-73)
     */
    public record Timing(
            long tickNanos,
            long electionTimeoutNanos,
            long requestTimeoutNanos,
            long checkpointIntervalNanos) {}

    // ---- what the replica tells

    /** This member leads, and has applied all that earlier leaders committed. Raft thread. */
    public void promote(long term) {
        setLeaderTerm(term);
        mailbox.post(new Event.Promoted(term));
    }

    /** This member does not lead any more. Raft thread. */
    public void demote() {
        setLeaderTerm(0);
    }

    /** Ends the tenure of another term at once, so that nobody is answered by it any more. */
    private void setLeaderTerm(long term) {
        LeaseExpiryQueue previous;
        synchronized (this) {
            leaderTerm = term;
            previous = trackingQueue;
            trackingQueue = null;
            servingQueue = null;
        }
        if (previous != null) {
            previous.close();
        }
    }

    /** A command was applied; its caller has no answer yet. Apply thread. */
    public void applied(Command command) {
        LeaseExpiryQueue queue = trackingQueue;
        if (queue == null) {
            return;
        }
        if (command instanceof Command.LeaseGrant(long id, long ttl)) {
            long now = nanoTime.getAsLong();
            queue.track(new Lease(id, ttl, 0), now + ttl * NANOS_PER_SECOND, now);
        } else if (command instanceof Command.LeaseRevoke(long id)) {
            queue.untrack(id);
        }
    }

    /** A tick of raft's clock. Any thread. */
    void tick() {
        lastTick = nanoTime.getAsLong();
        if (tickPosted.compareAndSet(false, true)) {
            mailbox.post(Event.Signal.TICK);
        }
    }

    /** Ends the thread; callers that wait get STOPPED. */
    void stop() {
        closed = true;
        demote();
        mailbox.post(Event.Signal.STOP);
        failWaiters(waiter -> true, EtcdError.STOPPED);
    }

    // ---- what callers ask

    /**
     * Renews a lease; the seconds that it lives on, 0 when there is none (LE-07). A lease that is
     * over and not revoked yet is waited for (SE-76). Fails with TIMEOUT when this member does not
     * lead, with TIMEOUT_WAIT_APPLIED when it is behind for long, and with STOPPED.
     */
    CompletableFuture<Long> renew(long id) {
        return renew(id, nanoTime.getAsLong() + timing.requestTimeoutNanos);
    }

    /**
     * As above.
     *
     * @param deadline when to fail with TIMEOUT for want of a leader, by the monotonic clock
     */
    CompletableFuture<Long> renew(long id, long deadline) {
        LeaseExpiryQueue queue = servingQueue;
        if (queue == null) {
            return awaitQueue(deadline).thenCompose(ready -> renew(id, deadline));
        }
        if (nanoTime.getAsLong() - lastTick > MAX_MISSED_TICKS * timing.tickNanos) {
            return host.readBarrier().thenCompose(ignored -> renew(queue, id, deadline));
        }
        return renew(queue, id, deadline);
    }

    /** Returns whether a lease has expired but is not revoked yet, so that a renewal would wait. */
    boolean awaitsRevoke(long id) {
        LeaseExpiryQueue queue = servingQueue;
        LeaseTimer timer = queue == null ? null : queue.timer(id);
        return timer != null && timer.isDue(nanoTime.getAsLong());
    }

    private CompletableFuture<Long> renew(LeaseExpiryQueue queue, long id, long deadline) {
        LeaseTimer timer = queue.timer(id);
        if (queue.isClosed()) {
            return renew(id, deadline);
        }
        // Its grant may be committed and not applied yet (SE-77).
        return timer != null
                ? renew(queue, timer, deadline)
                : host.readBarrier()
                        .thenCompose(ignored -> {
                            LeaseTimer reloaded = queue.timer(id);
                            if (reloaded != null) {
                                return renew(queue, reloaded, deadline);
                            }
                            return queue.isClosed()
                                    ? renew(id, deadline)
                                    : CompletableFuture.completedFuture(0L);
                        });
    }

    private CompletableFuture<Long> renew(LeaseExpiryQueue queue, LeaseTimer timer, long deadline) {
        boolean checkpointed =
                state.lease(timer.id()).map(Lease::remainingTtl).orElse(0L) > 0
                        && !timer.isDue(nanoTime.getAsLong());
        if (!checkpointed) {
            return renewNow(queue, timer, deadline);
        }
        // The next leader must not take the rest before the renewal for the rest after it.
        var clearCheckpoint =
                new Command.LeaseCheckpoint(List.of(new Command.Checkpoint(timer.id(), 0)));
        return host.propose(clearCheckpoint, queue.term())
                .thenCompose(done -> renewNow(queue, timer, deadline));
    }

    private CompletableFuture<Long> renewNow(
            LeaseExpiryQueue queue, LeaseTimer timer, long deadline) {
        if (timer.renew(nanoTime.getAsLong())) {
            metrics.renewed.increment();
            return CompletableFuture.completedFuture(timer.ttl());
        }
        return CompletableFuture.anyOf(timer.whenRevoked(), queue.whenClosed())
                .thenCompose(ignored ->
                        timer.isRevoked()
                                ? CompletableFuture.completedFuture(0L)
                                : renew(timer.id(), deadline));
    }

    /**
     * How long a lease still lives; empty when there is none (LE-10). As new as every change
     * acknowledged before. Fails with TIMEOUT when this member does not lead, with LEADER_CHANGED
     * when it ceases to meanwhile, with TIMEOUT_WAIT_APPLIED when it is behind for long, and with
     * STOPPED.
     */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return timeToLive(id, nanoTime.getAsLong() + timing.requestTimeoutNanos);
    }

    /**
     * As above.
     *
     * @param deadline when to fail with TIMEOUT for want of a leader, by the monotonic clock
     */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id, long deadline) {
        return awaitQueue(deadline)
                .thenCompose(
                        queue -> host.readBarrier().thenApply(ignored -> timeToLive(queue, id)));
    }

    private Optional<LeaseTimeToLive> timeToLive(LeaseExpiryQueue queue, long id) {
        LeaseTimer timer = queue.timer(id);
        if (queue.isClosed()) {
            throw EtcdError.LEADER_CHANGED.exception();
        }
        return Optional.ofNullable(timer)
                .map(found ->
                        new LeaseTimeToLive(
                                id, found.ttl(), found.remainingSeconds(nanoTime.getAsLong())));
    }

    /** Ids of all leases: on the leader those that end first come first (LE-12), else by id. */
    List<Long> ids() {
        LeaseExpiryQueue queue = servingQueue;
        long now = nanoTime.getAsLong();
        record Remaining(long id, long nanos) {}
        return state.leases().stream()
                .map(lease -> {
                    LeaseTimer timer = queue == null ? null : queue.timer(lease.id());
                    return new Remaining(
                            lease.id(), timer == null ? Long.MAX_VALUE : timer.deadline() - now);
                })
                .sorted(Comparator.comparingLong(Remaining::nanos).thenComparingLong(Remaining::id))
                .map(Remaining::id)
                .toList();
    }

    /** The tenure that serves, as soon as there is one. */
    private CompletableFuture<LeaseExpiryQueue> awaitQueue(long deadline) {
        LeaseExpiryQueue current = servingQueue;
        if (current != null) {
            return CompletableFuture.completedFuture(current);
        }
        var waiter = new Waiter(new CompletableFuture<>(), deadline);
        waiters.add(waiter);
        // After the add, so that either this or the other side sees the other.
        LeaseExpiryQueue activated = servingQueue;
        if (activated != null) {
            waiter.queue.complete(activated);
        } else if (closed) {
            waiter.queue.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return waiter.queue;
    }

    private void failWaiters(java.util.function.Predicate<Waiter> condition, EtcdError error) {
        waiters.removeIf(waiter -> {
            if (!waiter.queue.isDone() && condition.test(waiter)) {
                waiter.queue.completeExceptionally(error.exception());
            }
            return waiter.queue.isDone();
        });
    }

    // ---- the lessor thread

    @Override
    public boolean hasWork() {
        return !mailbox.isEmpty();
    }

    @Override
    public void setWakeup(Runnable waker) {
        mailbox.setWakeup(waker);
    }

    @Override
    public boolean runOnce() {
        try {
            mailbox.drainTo(events);
            for (Event event = events.poll(); event != null; event = events.poll()) {
                handle(event);
            }
            return !closed;
        } catch (Throwable t) {
            onFailure.accept(t);
            return false;
        }
    }

    private void handle(Event event) {
        switch (event) {
            case Event.Promoted(long term) -> activate(term);
            case Event.Revoked revoked -> onRevoked(revoked);
            case Event.Signal.TICK -> onTick();
            case Event.Signal.STOP -> {}
        }
    }

    private void activate(long term) {
        LeaseExpiryQueue queue = new LeaseExpiryQueue(term, state, timing.checkpointIntervalNanos);
        synchronized (this) {
            if (leaderTerm != term) {
                return;
            }
            trackingQueue = queue;
        }
        queue.load(nanoTime.getAsLong(), timing.electionTimeoutNanos);
        synchronized (this) {
            if (trackingQueue != queue) {
                return;
            }
            servingQueue = queue;
        }
        waiters.removeIf(waiter -> {
            waiter.queue.complete(queue);
            return true;
        });
    }

    private void onTick() {
        tickPosted.set(false);
        long now = nanoTime.getAsLong();
        failWaiters(waiter -> now - waiter.deadline >= 0, EtcdError.TIMEOUT);
        if (now - lastScan >= SCAN_INTERVAL_NANOS) {
            lastScan = now;
            LeaseExpiryQueue queue = servingQueue;
            if (queue != null) {
                expire(queue, now);
                checkpoint(queue, now);
            }
        }
    }

    private void expire(LeaseExpiryQueue queue, long now) {
        if (queue != revokingQueue) {
            revokingQueue = queue;
            toRevoke.clear();
        }
        toRevoke.addAll(queue.pollExpired(now, MAX_REVOKES_PER_SCAN - toRevoke.size()));
        proposeRevokes();
    }

    /** Bounded, so that others' commands come in between: one lease may have very many keys. */
    private void proposeRevokes() {
        while (inFlight < MAX_REVOKES_IN_FLIGHT && !toRevoke.isEmpty()) {
            LeaseTimer timer = toRevoke.remove();
            LeaseExpiryQueue queue = revokingQueue;
            inFlight++;
            host.propose(new Command.LeaseRevoke(timer.id()), queue.term())
                    .whenComplete((done, thrown) ->
                            mailbox.post(new Event.Revoked(queue, timer, thrown)));
        }
    }

    private void onRevoked(Event.Revoked outcome) {
        inFlight--;
        EtcdError error = error(outcome.thrown);
        if (outcome.thrown == null) {
            metrics.expired.increment();
        } else if (!outcome.queue.isClosed() && error != EtcdError.LEASE_NOT_FOUND) {
            LOG.log(
                    WARNING,
                    "failed to revoke lease",
                    LogFields.of(
                            "lease-id",
                            "%016x".formatted(outcome.timer.id()),
                            "error",
                            outcome.thrown.getMessage()));
            outcome.queue.retry(outcome.timer, nanoTime.getAsLong() + timing.requestTimeoutNanos);
        }
        proposeRevokes();
    }

    private static EtcdError error(Throwable thrown) {
        return switch (thrown) {
            case EtcdException rejection -> rejection.error();
            case CompletionException wrapper -> error(wrapper.getCause());
            case null, default -> null;
        };
    }

    /** One that fails is not repeated: the next is due soon enough. */
    private void checkpoint(LeaseExpiryQueue queue, long now) {
        for (int batch = 0; batch < MAX_CHECKPOINT_BATCHES_PER_SCAN; batch++) {
            List<Command.Checkpoint> due = queue.pollCheckpoints(now, MAX_CHECKPOINT_BATCH_SIZE);
            if (due.isEmpty()) {
                return;
            }
            var unused = host.propose(new Command.LeaseCheckpoint(due), queue.term());
        }
    }

    /** A caller that waits for a leader. */
    private record Waiter(CompletableFuture<LeaseExpiryQueue> queue, long deadline) {}

    private sealed interface Event {
        record Promoted(long term) implements Event {}

        /** The outcome of a revoke; thrown is null when it was applied. */
        record Revoked(LeaseExpiryQueue queue, LeaseTimer timer, Throwable thrown)
                implements Event {}

        enum Signal implements Event {
            TICK,
            STOP
        }
    }
}
