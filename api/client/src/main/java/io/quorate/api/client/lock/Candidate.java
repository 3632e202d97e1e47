package io.quorate.api.client.lock;

import static java.util.Objects.requireNonNull;

import io.quorate.api.client.Election;
import io.quorate.api.client.Keys;
import io.quorate.api.client.call.Futures;
import io.quorate.api.client.lease.LeaseSession;
import io.quorate.api.client.worker.Worker;
import io.quorate.api.client.worker.Workers;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Campaigns for an {@link Election}, and runs its task in each term. Thread-safe. */
public final class Candidate {
    /** See {@link Election.Task}. */
    public interface Task {
        void run(HeldLock term) throws Exception;
    }

    private static final System.Logger LOG = System.getLogger("io.quorate.api.client");

    private final Locks locks;
    private final String name;
    private final String value;
    private final Task task;
    private final Worker worker;
    private volatile @Nullable HeldLock currentTerm;

    /** The task of a suspended election can outlast its term. */
    private volatile CompletableFuture<Void> taskEnded = CompletableFuture.completedFuture(null);

    /** Starts to campaign; see {@link Workers#start}. */
    public Candidate(Locks locks, Workers workers, String name, String value, Task task) {
        this.locks = locks;
        this.name = Locks.checkName(name);
        this.value = requireNonNull(value, "value");
        this.task = task;
        this.worker = workers.newWorker("the election \"" + name + "\"", this::campaignAndLead);
        workers.start(worker, true);
    }

    private CompletableFuture<Void> campaignAndLead(CompletableFuture<Void> stop) {
        CompletableFuture<LeaseSession> session =
                taskEnded.thenCompose(ended -> locks.sessions.shared());
        var unused = stop.thenRun(() -> session.cancel(false));
        return session.thenCompose(alive -> campaign(alive, stop));
    }

    private CompletableFuture<Void> campaign(LeaseSession session, CompletableFuture<Void> stop) {
        var waiter = new LockWaiter(Keys.of(value), null, worker::markWorking);
        locks.table.enqueue(
                new LockQueue.Id(
                        Keys.of(name), Keys.of(value), new LockPolicy.SessionLease(session)),
                waiter);
        var unused = stop.thenRun(() -> waiter.turn.cancel(false));
        return waiter.turn
                .thenComposeAsync(
                        key -> lead(session, key.orElseThrow(), stop), locks.rpc.tasks(true))
                .exceptionallyCompose(failure ->
                        Futures.atMost(waiter.leave(), LockWaiter.WITHDRAWAL_WAIT, locks.rpc)
                                .thenCompose(left -> CompletableFuture.failedFuture(failure)));
    }

    private CompletableFuture<Void> lead(
            LeaseSession session, LockKey key, CompletableFuture<Void> stop) {
        var ended = new CompletableFuture<Void>();
        Thread thread =
                Thread.ofPlatform()
                        .daemon()
                        .name("quorate leader of " + name)
                        .unstarted(() -> runTask(ended));
        HeldLock term = HeldLock.acquired(locks, name, session, key, thread);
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
        Duration ttl = locks.rpc.config().sessionTtl();
        return CompletableFuture.anyOf(ended, stop)
                .thenCompose(first -> {
                    term.abdicate();
                    // A task that ignores the interrupt delays its successor no longer than a crash
                    // would.
                    return Futures.atMost(ended, ttl, locks.rpc);
                })
                .thenCompose(waited -> {
                    if (!ended.isDone()) {
                        locks.rpc.log(
                                System.Logger.Level.WARNING,
                                "the task of the election \""
                                        + name
                                        + "\" has ignored its interrupt; handing over anyway");
                    }
                    return Futures.atMost(term.release(), ttl, locks.rpc);
                });
    }

    private void runTask(CompletableFuture<Void> ended) {
        HeldLock term = requireNonNull(currentTerm);
        try {
            task.run(term);
        } catch (Exception | Error e) {
            var level = term.isHeld() ? System.Logger.Level.ERROR : System.Logger.Level.DEBUG;
            LOG.log(level, "the task of the election \"" + name + "\" has failed", e);
        } finally {
            ended.complete(null);
        }
    }

    /** See {@link Election#isLeader}. */
    public boolean isLeader() {
        HeldLock term = currentTerm;
        return term != null && term.isHeld();
    }

    /** See {@link Election#close}. */
    public void close() {
        CompletableFuture<?> ended = worker.unlessCalledByTask(worker.stop());
        Futures.awaitUninterruptibly(ended, locks.rpc.config().sessionTtl().multipliedBy(2));
    }
}
