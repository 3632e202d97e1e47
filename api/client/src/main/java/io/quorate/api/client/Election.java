package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.client.worker.Worker;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A candidate that runs a task while it is the leader. It campaigns until it is closed, through any
 * outage. Candidates are elected in the order in which they joined. Thread-safe.
 *
 * <p>The election uses the keys of etcd's Election service, so {@code etcdctl elect} can take part
 * in it and observe it.
 */
public final class Election implements AutoCloseable {
    /** The work of a leader. */
    @FunctionalInterface
    public interface Task {
        /**
         * Does the work for as long as this instance should lead, on a new daemon thread. That
         * thread is interrupted when the leadership is lost, or when the election is closed.
         *
         * <p>Returning or throwing gives up the leadership, and the candidate then queues again.
         * The next term of this candidate starts only after this one's task has ended.
         *
         * @param term fences the writes of this term. They still work while a closed election waits
         *     for the task. Closing the term interrupts the task
         */
        void run(FencedLock term) throws Exception;
    }

    /**
     * The leader of an election.
     *
     * @param value the value with which it campaigned
     * @param fencingToken the {@linkplain FencedLock#fencingToken token} of its term
     */
    public record Leader(String value, long fencingToken) {
        static Optional<Leader> among(String name, Stream<KeyValue> keys) {
            ByteString prefix = Keys.of(name + "/");
            return keys.filter(kv -> Predecessors.isQueueKey(prefix, kv))
                    .min(Comparator.comparingLong(KeyValue::getCreateRevision))
                    .map(kv -> new Leader(kv.getValue().toStringUtf8(), kv.getCreateRevision()));
        }
    }

    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private final Client client;
    private final String name;
    private final String value;
    private final Task task;
    private final Worker worker;
    private volatile @Nullable FencedLock currentTerm;

    /** The task of a suspended election can outlast its term. */
    private volatile CompletableFuture<Void> taskEnded = CompletableFuture.completedFuture(null);

    Election(Client client, String name, String value, Task task) {
        this.client = client;
        this.name = LockAttempt.checkName(name);
        this.value = requireNonNull(value, "value");
        this.task = requireNonNull(task, "task");
        this.worker =
                client.workers().newWorker("the election \"" + name + "\"", this::campaignAndLead);
        client.workers().start(worker, true);
    }

    private CompletableFuture<Void> campaignAndLead(CompletableFuture<Void> stop) {
        CompletableFuture<LeaseSession> session =
                taskEnded.thenCompose(ended -> client.sessions().shared());
        var unused = stop.thenRun(() -> session.cancel(false));
        return session.thenCompose(alive -> campaign(alive, stop));
    }

    private CompletableFuture<Void> campaign(LeaseSession session, CompletableFuture<Void> stop) {
        var waiter = new LockWaiter(Keys.of(value), null, worker::markWorking);
        client.lockTable()
                .enqueue(
                        new LockQueue.Id(Keys.of(name), session.id(), Keys.of(value), session),
                        waiter);
        var unused = stop.thenRun(() -> waiter.turn.cancel(false));
        return waiter.turn
                .thenComposeAsync(key -> lead(key.orElseThrow(), stop), client.rpc().tasks(true))
                .exceptionallyCompose(failure ->
                        Futures.atMost(waiter.leave(), LockWaiter.WITHDRAWAL_WAIT, client.rpc())
                                .thenCompose(left -> CompletableFuture.failedFuture(failure)));
    }

    private CompletableFuture<Void> lead(LockKey key, CompletableFuture<Void> stop) {
        var ended = new CompletableFuture<Void>();
        Thread thread =
                Thread.ofPlatform()
                        .daemon()
                        .name("quorate leader of " + name)
                        .unstarted(() -> runTask(ended));
        FencedLock term = FencedLock.acquired(client, name, key, thread);
        currentTerm = term;
        worker.setTaskThread(thread);
        try {
            thread.start();
        } catch (OutOfMemoryError e) {
            var unused = term.release();
            throw e;
        }
        taskEnded = ended;
        term.onLoss(thread::interrupt);
        Duration ttl = client.config().sessionTtl();
        return CompletableFuture.anyOf(ended, stop)
                .thenCompose(first -> {
                    term.abdicate();
                    // A task that ignores the interrupt delays its successor no longer than a crash
                    // would.
                    return Futures.atMost(ended, ttl, client.rpc());
                })
                .thenCompose(waited -> {
                    if (!ended.isDone()) {
                        client.rpc()
                                .log(
                                        System.Logger.Level.WARNING,
                                        "the task of the election \""
                                                + name
                                                + "\" has ignored its interrupt; handing over anyway");
                    }
                    return Futures.atMost(term.release(), ttl, client.rpc());
                });
    }

    private void runTask(CompletableFuture<Void> ended) {
        FencedLock term = requireNonNull(currentTerm);
        try {
            task.run(term.asTerm());
        } catch (Exception | Error e) {
            var level = term.isHeld() ? System.Logger.Level.ERROR : System.Logger.Level.DEBUG;
            LOG.log(level, "the task of the election \"" + name + "\" has failed", e);
        } finally {
            ended.complete(null);
        }
    }

    /** Returns whether this candidate leads; see {@link FencedLock#isHeld}. Does not block. */
    public boolean isLeader() {
        FencedLock term = currentTerm;
        return term != null && term.isHeld();
    }

    /** Reads the current leader, which is empty if there is no candidate. */
    public Optional<Leader> leader() {
        return Leader.among(name, client.kv().scan(name + "/").stream());
    }

    /**
     * Withdraws the candidate. A leader's task is interrupted, and the next candidate leads as soon
     * as that task has ended, or after the session's TTL at the latest. This method waits for that,
     * unless the task itself calls it. It ignores interrupts. Idempotent.
     */
    @Override
    public void close() {
        CompletableFuture<?> ended = worker.unlessCalledByTask(worker.stop());
        Futures.awaitUninterruptibly(ended, client.config().sessionTtl().multipliedBy(2));
    }
}
