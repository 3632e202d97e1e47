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
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration POLL = Duration.ofMillis(5);
    private static final int ATTEMPTS = 5;

    private final Folder folder;
    private final List<Member> members;
    private boolean closed;

    private EmbeddedCluster(Folder folder, List<Member> members) {
        this.folder = folder;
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
        return found(size, "file", Folder.temporary());
    }

    /** Another process may take a port between its choice and its use; then others are tried. */
    static EmbeddedCluster found(int size, String storage, Folder folder) {
        for (int attempt = 1; ; attempt++) {
            var cluster =
                    new EmbeddedCluster(folder, Member.founders(size, storage, folder.path()));
            try {
                cluster.members.forEach(Member::start);
                cluster.members.forEach(member -> member.awaitReady(PATIENCE));
                return cluster;
            } catch (RuntimeException | Error e) {
                cluster.close();
                if (attempt == ATTEMPTS || !Ports.wasTaken(e)) throw e;
            }
        }
    }

    /**
     * {@code http://127.0.0.1:PORT} of each member, be it running or stopped. They never change.
     */
    public List<String> endpoints() {
        return members.stream().map(Member::endpoint).toList();
    }

    /**
     * The number of the member that all running members follow; waits for an election.
     *
     * @throws IllegalStateException without a majority, or when none is elected within a minute
     */
    public synchronized int leader() {
        if (!hasMajority()) {
            throw new IllegalStateException("no majority runs; start more members first");
        }
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (System.nanoTime() - deadline < 0 && !Thread.currentThread().isInterrupted()) {
            for (Member candidate : running()) {
                if (running().stream().allMatch(member -> member.follows(candidate))) {
                    return members.indexOf(candidate);
                }
            }
            LockSupport.parkNanos(POLL.toNanos());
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
        if (hasMajority()) running().forEach(each -> each.awaitReady(PATIENCE));
    }

    private List<Member> running() {
        return members.stream().filter(Member::isRunning).toList();
    }

    private boolean hasMajority() {
        return running().size() > members.size() / 2;
    }

    /** Stops all members and frees their ports and files. A second call does nothing. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        try (folder) {
            members.forEach(Member::stop);
        }
    }
}
