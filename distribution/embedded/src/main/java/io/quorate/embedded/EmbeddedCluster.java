package io.quorate.embedded;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A cluster of servers in this JVM that communicate over loopback sockets. Use it to test how a
 * client behaves when members stop and restart.
 *
 * <pre>{@code
 * try (var cluster = EmbeddedCluster.of(3)) {
 *     connectTo(cluster.endpoints());
 *     cluster.stopLeader();
 * }
 * }</pre>
 *
 * <p>Members are identified by their zero-based index in {@link #endpoints}. Their data is stored
 * in a temporary directory. Thread-safe; calls that query or change the state of members are
 * serialized.
 */
public final class EmbeddedCluster implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
    private static final int MAX_START_ATTEMPTS = 5;

    private final DataRoot dataRoot;
    private final DataRoot pluginsDir = DataRoot.temporary();

    /** Filled before the cluster is published. */
    private final List<EmbeddedMember> members = new ArrayList<>();

    private final List<ClientLink> links = new ArrayList<>();
    private boolean closed;

    private EmbeddedCluster(DataRoot dataRoot) {
        this.dataRoot = dataRoot;
    }

    /**
     * Starts an empty cluster and waits until all members serve client requests.
     *
     * @param size the number of members, at least 1
     * @throws IllegalArgumentException if {@code size} is less than 1
     * @throws IllegalStateException if a member is not ready within one minute
     */
    public static EmbeddedCluster of(int size) {
        return of(size, EmbeddedOptions.DEFAULT);
    }

    /**
     * Like {@link #of(int)}, with flags and plugins.
     *
     * @throws IllegalArgumentException if a flag is invalid
     */
    public static EmbeddedCluster of(int size, EmbeddedOptions options) {
        if (size < 1) {
            throw new IllegalArgumentException("cluster size must be at least 1, got " + size);
        }
        return bootstrap(size, "file", DataRoot.temporary(), options);
    }

    /**
     * Starts a new cluster. Retries with other ports if another process takes a port between its
     * selection and the bind.
     */
    static EmbeddedCluster bootstrap(
            int size, String storage, DataRoot dataRoot, EmbeddedOptions options) {
        for (int attempt = 1; ; attempt++) {
            var cluster = new EmbeddedCluster(dataRoot);
            try {
                cluster.members.addAll(
                        EmbeddedMember.initialMembers(
                                size,
                                storage,
                                dataRoot.path(),
                                options,
                                cluster.pluginsDir.path()));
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
     * Returns the client URL ({@code http://127.0.0.1:PORT}) of every member, running or stopped.
     * The URLs do not change across restarts.
     */
    public List<String> endpoints() {
        return members.stream().map(EmbeddedMember::endpoint).toList();
    }

    /**
     * Returns the index of the leader, waiting until all running members agree on one.
     *
     * @throws IllegalStateException if fewer than a quorum of members are running, or if no leader
     *     is elected within one minute
     */
    public synchronized int leader() {
        if (!hasQuorum()) {
            throw new IllegalStateException("no quorum; start more members first");
        }
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (System.nanoTime() - deadline < 0 && !Thread.currentThread().isInterrupted()) {
            for (EmbeddedMember candidate : runningMembers()) {
                if (runningMembers().stream()
                        .allMatch(member -> member.recognizesAsLeader(candidate))) {
                    return members.indexOf(candidate);
                }
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        throw new IllegalStateException("no leader was elected; see the server log");
    }

    /**
     * Stops a member and keeps its data. Does nothing if the member is already stopped.
     *
     * <p>A leader does not transfer its leadership first, so the remaining members hold an
     * election, as they would after a crash.
     *
     * @param member the index of the member
     */
    public synchronized void stop(int member) {
        members.get(member).stop();
    }

    /**
     * Stops the leader, as {@link #stop} does, and returns its index for {@link #start}.
     *
     * @throws IllegalStateException as {@link #leader} does
     */
    public synchronized int stopLeader() {
        int leader = leader();
        stop(leader);
        return leader;
    }

    /**
     * Opens other endpoints for the members, which a test can cut off.
     *
     * @throws IllegalStateException if the cluster is closed
     */
    public synchronized ClientLink newLink() {
        if (closed) throw new IllegalStateException("the cluster is closed");
        links.add(new ClientLink(endpoints()));
        return links.getLast();
    }

    /**
     * Ends a client's session now, as if its TTL had passed. The client loses all locks,
     * leaderships and keys of that session. It works with any client, because it revokes the lease.
     *
     * @param name a lock or an election that the session holds, or one of its keys. Include the
     *     client's namespace
     * @throws IllegalArgumentException if no session holds it
     * @throws IllegalStateException if there is no quorum, or authentication was enabled without
     *     {@code root-password-file}
     */
    public synchronized void expireSessionOf(String name) {
        members.get(leader()).expireSessionOf(name);
    }

    /**
     * Restarts a stopped member with its previous data and ports. Waits until all running members
     * are ready, or returns immediately if they do not form a quorum.
     *
     * @param member the index of the member
     * @throws IllegalStateException if the cluster is closed, or if a member is not ready within
     *     one minute
     */
    public synchronized void start(int member) {
        if (closed) throw new IllegalStateException("the cluster is closed");
        members.get(member).start();
        if (hasQuorum()) {
            runningMembers().forEach(runningMember -> runningMember.awaitReady(TIMEOUT));
        }
    }

    private List<EmbeddedMember> runningMembers() {
        return members.stream().filter(EmbeddedMember::isRunning).toList();
    }

    private boolean hasQuorum() {
        return runningMembers().size() > members.size() / 2;
    }

    /** Stops all members, releases their ports and deletes their data. Idempotent. */
    @Override
    public synchronized void close() {
        if (closed) return;
        closed = true;
        try (dataRoot;
                pluginsDir) {
            links.forEach(ClientLink::close);
            members.forEach(EmbeddedMember::stop);
        }
    }
}
