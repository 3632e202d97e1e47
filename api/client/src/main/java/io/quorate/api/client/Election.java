package io.quorate.api.client;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;

import io.quorate.api.client.lock.Candidate;
import io.quorate.api.client.lock.Locks;
import io.quorate.api.client.lock.QueueKeys;
import io.quorate.api.client.worker.Workers;
import io.quorate.api.common.LockKeys;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.Comparator;
import java.util.Optional;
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
            ByteString prefix = QueueKeys.prefixOf(Keys.of(name));
            return keys.filter(kv -> QueueKeys.isClaim(prefix, kv))
                    .min(Comparator.comparingLong(KeyValue::getCreateRevision))
                    .map(kv -> new Leader(kv.getValue().toStringUtf8(), kv.getCreateRevision()));
        }
    }

    private final KvClient kv;
    private final String name;
    private final Candidate candidate;

    Election(Locks locks, Workers workers, KvClient kv, String name, String value, Task task) {
        requireNonNull(task, "task");
        this.kv = kv;
        this.name = name;
        this.candidate =
                new Candidate(
                        locks,
                        workers,
                        name,
                        value,
                        term -> task.run(new FencedLock(term, term::abdicate)));
    }

    /** Returns whether this candidate leads; see {@link FencedLock#isHeld}. Does not block. */
    public boolean isLeader() {
        return candidate.isLeader();
    }

    /** Reads the current leader, which is empty if there is no candidate. */
    public Optional<Leader> leader() {
        return Leader.among(name, kv.scan(name + LockKeys.SEPARATOR).stream());
    }

    /**
     * Withdraws the candidate. A leader's task is interrupted, and the next candidate leads as soon
     * as that task has ended, or after the session's TTL at the latest. This method waits for that,
     * unless the task itself calls it. It ignores interrupts. Idempotent.
     */
    @Override
    public void close() {
        candidate.close();
    }
}
