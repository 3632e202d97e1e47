package io.quorate.engine.node.lease;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.Invariants;
import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Expires leases on the leader. Deadlines are local to the leader. It replicates the decision, as a
 * {@link Command.LeaseRevoke}, and the remaining TTLs of idle leases; see {@link
 * LeaseCheckpointer}.
 *
 * <pre>
 * follower   --promote: own term applied-->   loading   --all leases have a timer-->   serving
 *     ^------------------------------- demote -------------------------------------------'
 * </pre>
 *
 * <p>Two rules make a deposed leader harmless:
 *
 * <ul>
 *   <li>Each revocation is bound to a term. Raft accepts it only while this member is the leader of
 *       that term, so it is never forwarded to a later leader, and entries that a deposed leader
 *       appends are never committed.
 *   <li>A leader renews leases only after it has applied the first entry of its own term. By then,
 *       every revocation by an earlier leader that will ever be applied has been applied.
 * </ul>
 *
 * <p>Renewals are linearizable, although most of them wait neither for a quorum nor for the apply
 * thread:
 *
 * <ul>
 *   <li>A follower may apply and acknowledge a revocation before the leader applies it. The leader
 *       therefore notes each revocation when it appends it ({@link #onAppended}). A renewal of such
 *       a lease, like that of an unknown one, first waits for a read barrier.
 *   <li>A partitioned or paused leader may not know that it was deposed. It acknowledges a renewal
 *       only if a quorum has confirmed its leadership so recently that no lease can have ended in a
 *       later term; see {@link LeaderConfirmation}.
 * </ul>
 *
 * <p>The lessor thread scans for expired leases, and revokes them through a bounded window that it
 * refills as revocations complete. Expiry thus runs as fast as the cluster applies it, and a
 * client's write waits for at most one window.
 *
 * <p>Renewals and queries may come from any thread; {@link #onApplied} is called on the apply
 * thread.
 */
public final class Lessor implements EventLoop {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private static final long SCAN_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

    /** The total weight of the revocations in flight. A lease weighs as much as it has keys. */
    private static final int WINDOW_WEIGHT = 256;

    /** Lets 16 leases with many keys share a round of replication, as in etcd. */
    private static final int MAX_LEASE_WEIGHT = WINDOW_WEIGHT / 16;

    /**
     * The limit of etcd, which applies while it can be a member. It syncs its database for each
     * revocation, and rejects its clients' writes if it falls behind.
     */
    private static final int ETCD_REVOCATIONS_PER_SCAN = 500;

    private static final long NANOS_PER_SECOND = Duration.ofSeconds(1).toNanos();

    private final StateReader state;
    private final Host host;
    private final LeaseMetrics metrics;
    private final LongSupplier nanoTime;
    private final Timing timing;
    private final LeaderConfirmation confirmation;
    private final LeaseCheckpointer checkpointer;
    private final Consumer<Throwable> onFailure;
    private final Mailbox<Event> mailbox = new Mailbox<>();
    private final AtomicBoolean tickPosted = new AtomicBoolean();
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();

    /** The log index of each lease's last revocation, until the first tick after it is applied. */
    private final Map<Long, Long> appendedRevocations = new ConcurrentHashMap<>();

    /** The queue that tracks applied grants and revocations; null on a follower. */
    private volatile @Nullable LeaseExpiryQueue trackingQueue;

    /** The same queue once it has loaded all leases and can serve requests. */
    private volatile @Nullable LeaseExpiryQueue servingQueue;

    private volatile boolean closed;

    // Guarded by this.
    private long leaderTerm;

    // Confined to the lessor thread.
    private final Deque<Event> events = new ArrayDeque<>();
    private int weightInFlight;
    private long revocationsLeftInScan;
    private long lastScanNanos;

    /**
     * Creates a lessor in the follower state.
     *
     * @param onFailure receives the error that terminates the loop
     */
    public Lessor(
            StateReader state,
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
        this.confirmation =
                new LeaderConfirmation(host::confirmLeader, timing.electionTimeoutNanos);
        this.checkpointer =
                new LeaseCheckpointer(
                        host,
                        appendedRevocations::containsKey,
                        () -> mailbox.post(Event.Signal.CLEAR));
        this.lastScanNanos = nanoTime.getAsLong();
    }

    /** The operations that the lessor needs from its member. */
    public interface Host {
        /**
         * Proposes a command. Fails with NOT_LEADER unless this member is the leader of the term.
         * The commands of one thread are appended in order.
         *
         * @param isCancelled called on the Raft thread, just before the command would be appended
         */
        CompletableFuture<Result> propose(Command command, long term, BooleanSupplier isCancelled);

        /** Returns whether this member lacks the disk space to write to its log. */
        boolean isOutOfSpace();

        /**
         * Returns a future that completes when this member has applied all writes acknowledged so
         * far. Fails with TIMEOUT if the read index is not confirmed in time, and with
         * TIMEOUT_WAIT_APPLIED if applying it is slow.
         */
        CompletableFuture<Void> readBarrier();

        /**
         * Returns a future that completes when a quorum has confirmed a leader after this call. If
         * that is another member, {@link #demote} is called first. Fails with TIMEOUT.
         */
        CompletableFuture<Void> confirmLeader();

        /** Returns an index up to which {@link #onApplied} has been called. */
        long appliedIndex();
    }

    /**
     * The time settings. Durations are in nanoseconds.
     *
     * @param electionTimeoutNanos the election timeout, which a new leader adds to every lease
     * @param requestTimeoutNanos how long a request waits for a leader, and the retry delay of a
     *     failed revocation
     * @param checkpointsWithEtcd whether to take checkpoints while etcd can be a member
     */
    public record Timing(
            long electionTimeoutNanos, long requestTimeoutNanos, boolean checkpointsWithEtcd) {}

    // ---- notifications from the member

    /**
     * Called on the Raft thread when this member is the leader and has applied all entries of
     * earlier terms.
     */
    public void promote(long term) {
        setLeaderTerm(term);
        mailbox.post(new Event.Promoted(term));
    }

    /** Called on the Raft thread when this member loses leadership. */
    public void demote() {
        setLeaderTerm(0);
    }

    /** Closes the queue of the previous term immediately, so that it serves no further requests. */
    private void setLeaderTerm(long term) {
        LeaseExpiryQueue previousQueue;
        synchronized (this) {
            leaderTerm = term;
            previousQueue = trackingQueue;
            trackingQueue = null;
            servingQueue = null;
        }
        if (previousQueue != null) {
            previousQueue.close();
        }
    }

    /** Called on the Raft thread with the entries that the leader appends, before it sends them. */
    public void onAppended(List<Entry> entries) {
        for (Entry entry : entries) {
            long id = CommandCodec.revokedLeaseId(entry.data());
            if (id != 0) appendedRevocations.put(id, entry.index());
        }
    }

    /**
     * Called on the Raft thread when the leader sends heartbeats. Keeps its confirmation recent
     * while there are leases, so that an occasional renewal does not wait for a quorum.
     */
    public void onHeartbeat() {
        LeaseExpiryQueue queue = servingQueue;
        if (queue != null && !queue.isEmpty()) confirmation.refresh(nanoTime.getAsLong());
    }

    /** Called on the apply thread for each applied command, before its proposal completes. */
    public void onApplied(Command command) {
        LeaseExpiryQueue queue = trackingQueue;
        if (queue == null) {
            return;
        }
        if (command instanceof Command.LeaseGrant(var grant)) {
            long id = grant.getID();
            long ttl = grant.getTTL();
            long now = nanoTime.getAsLong();
            queue.track(new Lease(id, ttl, 0), now + ttl * NANOS_PER_SECOND, now);
        } else if (command instanceof Command.LeaseRevoke(var revoke)) {
            long id = revoke.getID();
            queue.untrack(id);
        }
    }

    /** Called at each Raft tick. Thread-safe. */
    void tick() {
        if (tickPosted.compareAndSet(false, true)) {
            mailbox.post(Event.Signal.TICK);
        }
    }

    /** Stops the loop and fails the waiting requests with STOPPED. */
    void stop() {
        closed = true;
        demote();
        checkpointer.stop();
        mailbox.post(Event.Signal.STOP);
        failWaiters(waiter -> true, EtcdError.STOPPED);
    }

    /**
     * Checks that a serving leader tracks exactly the leases of the state machine, and that the
     * revocations fit their window. Neither the lessor thread nor the apply thread may be running.
     *
     * @throws AssertionError if an invariant is violated
     */
    public synchronized void checkInvariants() {
        Invariants.check(
                weightInFlight >= 0 && weightInFlight < WINDOW_WEIGHT + MAX_LEASE_WEIGHT,
                "the revocations in flight fit the window");
        LeaseExpiryQueue queue = servingQueue;
        if (queue == null) return;
        Invariants.check(
                queue.equals(trackingQueue) && queue.term() == leaderTerm && !queue.isClosed(),
                "only the queue of the current term serves");
        queue.checkInvariants();
    }

    // ---- requests

    /**
     * Renews a lease. The result is its TTL in seconds, or 0 if it does not exist. If it has
     * expired, the future waits for its revocation. Fails with TIMEOUT if this member does not
     * become the leader, with TIMEOUT_WAIT_APPLIED if applying is slow, or with STOPPED.
     */
    CompletableFuture<Long> renew(long id) {
        return renew(id, nanoTime.getAsLong() + timing.requestTimeoutNanos);
    }

    /**
     * Renews a lease like {@link #renew(long)}.
     *
     * @param deadline the monotonic time until which to wait for leadership
     */
    CompletableFuture<Long> renew(long id, long deadline) {
        LeaseExpiryQueue queue = servingQueue;
        if (queue == null) {
            return awaitServingQueue(deadline).thenCompose(ready -> renew(id, deadline));
        }
        return renew(queue, id, deadline);
    }

    /** Returns whether a lease has expired but is not revoked yet, so that a renewal would wait. */
    boolean isAwaitingRevocation(long id) {
        LeaseExpiryQueue queue = servingQueue;
        LeaseTimer timer = queue == null ? null : queue.timer(id);
        return timer != null && timer.isDue(nanoTime.getAsLong());
    }

    /** Returns whether the renewals of a lease wait for the entry that clears its checkpoint. */
    boolean isClearingCheckpoint(long id) {
        LeaseExpiryQueue queue = servingQueue;
        LeaseTimer timer = queue == null ? null : queue.timer(id);
        return timer != null && timer.isClearing();
    }

    private CompletableFuture<Long> renew(LeaseExpiryQueue queue, long id, long deadline) {
        // In this order, because a revocation is forgotten only after it has removed the timer. A
        // missing timer may mean that the grant is committed but not yet applied.
        LeaseTimer timer = appendedRevocations.containsKey(id) ? null : queue.timer(id);
        if (queue.isClosed()) {
            return renew(id, deadline);
        }
        return timer != null
                ? renew(queue, timer, deadline)
                : host.readBarrier()
                        .thenCompose(ignored -> {
                            LeaseTimer reloadedTimer = queue.timer(id);
                            if (reloadedTimer != null) {
                                return renew(queue, reloadedTimer, deadline);
                            }
                            return queue.isClosed()
                                    ? renew(id, deadline)
                                    : CompletableFuture.completedFuture(0L);
                        });
    }

    private CompletableFuture<Long> renew(LeaseExpiryQueue queue, LeaseTimer timer, long deadline) {
        Lease lease = state.leases().get(timer.id()).orElse(null);
        // The holder is told that the lease is gone. Its keys stay until it expires.
        if (lease != null && !lease.renewable()) return CompletableFuture.completedFuture(0L);
        long now = nanoTime.getAsLong();
        // Only the acknowledgement waits, so that a slow quorum cannot let the lease expire.
        if (timer.tryRenew(now)) {
            CompletableFuture<Void> confirmed = confirmation.covering(now);
            // Otherwise, the next leader would resume from the TTL before this renewal.
            CompletableFuture<Void> cleared = checkpointer.clear(timer, queue.term());
            if (cleared != null) confirmed = CompletableFuture.allOf(confirmed, cleared);
            return confirmed.thenCompose(ignored -> {
                if (queue.isClosed()) return renew(timer.id(), deadline);
                metrics.renewedCounter.increment();
                return CompletableFuture.completedFuture(timer.ttl());
            });
        }
        return CompletableFuture.anyOf(timer.whenRevoked(), queue.whenClosed())
                .thenCompose(ignored ->
                        timer.isRevoked()
                                ? CompletableFuture.completedFuture(0L)
                                : renew(timer.id(), deadline));
    }

    /**
     * Returns the time to live of a lease, or empty if it does not exist. The result is
     * linearizable. Fails with TIMEOUT if this member does not become the leader, with
     * LEADER_CHANGED if it loses leadership, with TIMEOUT_WAIT_APPLIED if applying is slow, or with
     * STOPPED.
     */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id) {
        return timeToLive(id, nanoTime.getAsLong() + timing.requestTimeoutNanos);
    }

    /**
     * Queries a lease like {@link #timeToLive(long)}.
     *
     * @param deadline the monotonic time until which to wait for leadership
     */
    CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long id, long deadline) {
        return awaitServingQueue(deadline)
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

    /** Returns all lease IDs, sorted by expiry time on the leader and by ID elsewhere. */
    List<Long> leaseIds() {
        LeaseExpiryQueue queue = servingQueue;
        long now = nanoTime.getAsLong();
        record RemainingTtl(long id, long nanos) {}
        return state.leases().all().stream()
                .map(lease -> {
                    LeaseTimer timer = queue == null ? null : queue.timer(lease.id());
                    return new RemainingTtl(
                            lease.id(), timer == null ? Long.MAX_VALUE : timer.deadline() - now);
                })
                .sorted(
                        Comparator.comparingLong(RemainingTtl::nanos)
                                .thenComparingLong(RemainingTtl::id))
                .map(RemainingTtl::id)
                .toList();
    }

    /** Returns a future that completes when a queue is serving. */
    private CompletableFuture<LeaseExpiryQueue> awaitServingQueue(long deadline) {
        LeaseExpiryQueue currentQueue = servingQueue;
        if (currentQueue != null) {
            return CompletableFuture.completedFuture(currentQueue);
        }
        var waiter = new Waiter(new CompletableFuture<>(), deadline);
        waiters.add(waiter);
        // Checked after the add, so that a concurrent activation or stop cannot miss the waiter.
        LeaseExpiryQueue activatedQueue = servingQueue;
        if (activatedQueue != null) {
            waiter.future.complete(activatedQueue);
        } else if (closed) {
            waiter.future.completeExceptionally(EtcdError.STOPPED.exception());
        }
        return waiter.future;
    }

    private void failWaiters(java.util.function.Predicate<Waiter> condition, EtcdError error) {
        waiters.removeIf(waiter -> {
            if (!waiter.future.isDone() && condition.test(waiter)) {
                waiter.future.completeExceptionally(error.exception());
            }
            return waiter.future.isDone();
        });
    }

    // ---- lessor thread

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
            checkpointer.proposeClears();
            revokeExpiredLeases();
            return !closed;
        } catch (Throwable t) {
            onFailure.accept(t);
            return false;
        }
    }

    private void handle(Event event) {
        switch (event) {
            case Event.Promoted(long term) -> activateExpiryQueue(term);
            case Event.RevocationCompleted revoked -> onRevocationCompleted(revoked);
            case Event.Signal.TICK -> onTick();
            case Event.Signal.CLEAR, Event.Signal.STOP -> {}
        }
    }

    private void activateExpiryQueue(long term) {
        LeaseExpiryQueue queue = new LeaseExpiryQueue(term, state);
        synchronized (this) {
            if (leaderTerm != term) {
                return;
            }
            trackingQueue = queue;
        }
        queue.loadLeases(nanoTime.getAsLong(), timing.electionTimeoutNanos);
        synchronized (this) {
            if (trackingQueue != queue) {
                return;
            }
            servingQueue = queue;
        }
        // Iterate over a copy: if leadership is lost meanwhile, each released request waits again.
        for (Waiter waiter : List.copyOf(waiters)) waiter.future.complete(queue);
        waiters.removeIf(waiter -> waiter.future.isDone());
    }

    private void onTick() {
        tickPosted.set(false);
        appendedRevocations.values().removeIf(index -> index <= host.appliedIndex());
        long now = nanoTime.getAsLong();
        failWaiters(waiter -> now - waiter.deadline >= 0, EtcdError.TIMEOUT);
        if (now - lastScanNanos >= SCAN_INTERVAL_NANOS) {
            lastScanNanos = now;
            LeaseExpiryQueue queue = servingQueue;
            if (queue != null) {
                revocationsLeftInScan =
                        state.protocol().isEtcdCompatible()
                                ? ETCD_REVOCATIONS_PER_SCAN
                                : Long.MAX_VALUE;
                updateCheckpoints(queue, now);
            }
        }
    }

    private void updateCheckpoints(LeaseExpiryQueue queue, long now) {
        // Without space, a renewal could not clear its checkpoint.
        if (host.isOutOfSpace()) return;
        if (state.protocol().isEtcdCompatible() && !timing.checkpointsWithEtcd) {
            // An etcd leader would renew a lease only for the TTL in its checkpoint.
            checkpointer.clearAll(queue);
        } else {
            checkpointer.proposeCheckpoints(queue, now);
        }
    }

    /** Fills the window. The scan ends when no expired lease is left. */
    private void revokeExpiredLeases() {
        LeaseExpiryQueue queue = servingQueue;
        long now = nanoTime.getAsLong();
        while (queue != null && revocationsLeftInScan > 0 && weightInFlight < WINDOW_WEIGHT) {
            LeaseTimer timer = queue.pollExpired(now);
            if (timer == null) {
                revocationsLeftInScan = 0;
                return;
            }
            int weight = Math.clamp(state.leases().keys(timer.id()).size(), 1, MAX_LEASE_WEIGHT);
            weightInFlight += weight;
            revocationsLeftInScan--;
            host.propose(new Command.LeaseRevoke(timer.id()), queue.term(), () -> false)
                    .whenComplete((done, thrown) ->
                            mailbox.post(
                                    new Event.RevocationCompleted(queue, timer, weight, thrown)));
        }
    }

    private void onRevocationCompleted(Event.RevocationCompleted outcome) {
        weightInFlight -= outcome.weight;
        EtcdError error = toEtcdError(outcome.thrown);
        if (outcome.thrown == null) {
            metrics.expiredCounter.increment();
        } else if (!outcome.queue.isClosed() && error != EtcdError.LEASE_NOT_FOUND) {
            LOG.log(
                    WARNING,
                    "failed to revoke lease",
                    LogFields.of(
                            "lease-id",
                            "%016x".formatted(outcome.timer.id()),
                            "error",
                            String.valueOf(outcome.thrown.getMessage())));
            outcome.queue.scheduleRevocationRetry(
                    outcome.timer, nanoTime.getAsLong() + timing.requestTimeoutNanos);
            // The next ones would probably fail too, and each would be logged.
            revocationsLeftInScan = 0;
        }
    }

    private static @Nullable EtcdError toEtcdError(@Nullable Throwable thrown) {
        return switch (thrown) {
            case EtcdException rejection -> rejection.error();
            case CompletionException wrapper -> toEtcdError(wrapper.getCause());
            case null, default -> null;
        };
    }

    /** A request that is waiting for this member to become the leader. */
    private record Waiter(CompletableFuture<LeaseExpiryQueue> future, long deadline) {}

    private sealed interface Event {
        record Promoted(long term) implements Event {}

        /** The outcome of a revocation. {@code thrown} is null if it was applied. */
        record RevocationCompleted(
                LeaseExpiryQueue queue, LeaseTimer timer, int weight, @Nullable Throwable thrown)
                implements Event {}

        enum Signal implements Event {
            TICK,
            CLEAR,
            STOP
        }
    }
}
