package io.quorate.embedded;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Real members in this JVM that talk to each other over sockets, for tests of what a client does
 * when members go and come. Members are numbered from 0, in the order of {@link #endpoints}. Their
 * data lies in a temporary directory. Any thread; calls wait for each other.
 */
public final class EmbeddedCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
    private static final int MAX_START_ATTEMPTS = 5;

    private final DataRoot dataRoot;
    private final List<EmbeddedMember> members;
    private boolean closed;

    private EmbeddedCluster(DataRoot dataRoot, List<EmbeddedMember> members) {
        this.dataRoot = dataRoot;
        this.members = members;
    }

    /**
     * Starts an empty cluster, and returns when all members serve.
     *
     * @param size at least 1
     * @throws IllegalStateException when they do not serve within a minute
     */
    public static EmbeddedCluster of(int size) {
        if (size < 1) {
            throw new IllegalArgumentException("a cluster needs at least one member, not " + size);
        }
        return bootstrap(size, "file", DataRoot.temporary());
    }

    /** Another process may take a port between its choice and its use; then others are tried. */
    static EmbeddedCluster bootstrap(int size, String storage, DataRoot dataRoot) {
        for (int attempt = 1; ; attempt++) {
            var cluster =
                    new EmbeddedCluster(
                            dataRoot,
                            EmbeddedMember.initialMembers(size, storage, dataRoot.path()));
            try {
                cluster.members.forEach(EmbeddedMember::start);
                cluster.members.forEach(member -> member.awaitReady(TIMEOUT));
                return cluster;
            } catch (RuntimeException | Error e) {
                cluster.close();
                if (attempt == MAX_START_ATTEMPTS || !PortAllocator.isBindFailure(e)) throw e;
            }
        }
    }

    /**
     * {@code http://127.0.0.1:PORT} of each member, be it running or stopped. They never change.
     */
    public List<String> endpoints() {
        return members.stream().map(EmbeddedMember::endpoint).toList();
    }

    /**
     * The number of the member that all running members follow; waits for an election.
     *
     * @throws IllegalStateException without a majority, or when none is elected within a minute
     */
    public synchronized int leader() {
        if (!hasQuorum()) {
            throw new IllegalStateException("no majority runs; start more members first");
        }
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() - deadline < 0 && !Thread.currentThread().isInterrupted()) {
            for (EmbeddedMember candidate : running()) {
                if (running().stream().allMatch(member -> member.follows(candidate))) {
                    return members.indexOf(candidate);
                }
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        throw new IllegalStateException("the members have elected no leader; see their log");
    }

    /**
     * Stops a member; its data stays. A leader names no heir, so the others elect one as after a
     * crash. Does nothing to one that is stopped.
     */
    public synchronized void stop(int member) {
        members.get(member).stop();
    }

    /**
     * Starts a stopped member again, on its data and its ports. Returns when it serves, or at once
     * while no majority runs.
     *
     * @throws IllegalStateException after {@link #close}, or when it does not serve within a minute
     */
    public synchronized void start(int member) {
        if (closed) throw new IllegalStateException("the cluster is closed");
        members.get(member).start();
        if (hasQuorum()) running().forEach(running -> running.awaitReady(TIMEOUT));
    }

    private List<EmbeddedMember> running() {
        return members.stream().filter(EmbeddedMember::isRunning).toList();
    }

    private boolean hasQuorum() {
        return running().size() > members.size() / 2;
    }

    /** Stops all members and frees their ports and files. A second call does nothing. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        try (dataRoot) {
            members.forEach(EmbeddedMember::stop);
        }
    }
}
