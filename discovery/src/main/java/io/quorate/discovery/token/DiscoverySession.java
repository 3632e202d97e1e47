package io.quorate.discovery.token;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.ExponentialBackoff;
import io.quorate.api.common.GoFormat;
import io.quorate.api.common.LogFields;
import io.quorate.discovery.token.DiscoveryRegistry.Entry;
import io.quorate.discovery.token.DiscoveryRegistry.State;
import io.quorate.discovery.token.DiscoveryRegistry.UnavailableException;
import io.quorate.spi.discovery.DiscoveryEnv;
import io.quorate.spi.discovery.DiscoveryException;
import io.quorate.spi.discovery.InitialCluster;

import java.time.Duration;
import java.util.List;

/**
 * Runs the discovery protocol for one member. The member registers under its ID, and waits until
 * the number of registrations reaches the cluster size. The earliest registrations form the
 * cluster, and later members are rejected.
 *
 * <p>If the registry is unavailable, requests are retried indefinitely with exponential backoff,
 * because the member cannot start without it.
 */
final class DiscoverySession {
    private static final System.Logger LOG = LogFields.logger("io.quorate.discovery.token");

    private static final ExponentialBackoff BACKOFF_SECONDS = new ExponentialBackoff(2, 256);

    private final DiscoveryRegistry registry;
    private final DiscoveryEnv env;
    private final String token;
    private final Sleeper sleeper;
    private int consecutiveFailures;

    /** Sleeps; replaced in tests. */
    interface Sleeper {
        void sleep(Duration duration) throws InterruptedException;
    }

    /** A request to the registry. */
    private interface RegistryOperation<T> {
        T run() throws UnavailableException, InterruptedException;
    }

    /**
     * Creates a session.
     *
     * @param token the token of the new cluster
     */
    DiscoverySession(DiscoveryRegistry registry, DiscoveryEnv env, String token, Sleeper sleeper) {
        this.registry = registry;
        this.env = env;
        this.token = token;
        this.sleeper = sleeper;
    }

    /**
     * Registers this member and blocks until all initial members have registered.
     *
     * @throws DiscoveryException if this member is not one of the initial members
     */
    InitialCluster join() {
        String id = Long.toHexString(env.memberId(token));
        Entry localEntry = new Entry(id, registrationValue());
        try {
            State state = readAndCheckNotFull(localEntry);
            int size = parseClusterSize(state);
            withRetries(() -> {
                registry.register(localEntry);
                return true;
            });
            state = readAndCheckNotFull(localEntry);
            while (state.members().size() < size) state = awaitMoreMembers(state, size, localEntry);
            return toCluster(state.members().subList(0, size));
        } catch (InterruptedException e) {
            throw new DiscoveryException("interrupted while waiting for other members", e);
        }
    }

    /** Waits for another registration, or for a timeout, and returns the new state. */
    private State awaitMoreMembers(State state, int size, Entry localEntry)
            throws InterruptedException {
        int memberCount = state.members().size();
        LOG.log(
                INFO,
                "found peers from discovery service; waiting for more",
                LogFields.of("found-peers", memberCount, "needed-peers", size - memberCount));
        withRetries(() -> {
            registry.awaitChange(state.revision());
            return true;
        });
        State newState = readAndCheckNotFull(localEntry);
        // Avoids a busy loop if the service does not support long polling.
        if (newState.members().size() == memberCount) sleeper.sleep(Duration.ofSeconds(1));
        return newState;
    }

    private String registrationValue() {
        return String.join(
                ",", env.peerUrls().stream().map(url -> env.name() + "=" + url).toList());
    }

    /** Reads the registry, and fails if the cluster is full without this member. */
    private State readAndCheckNotFull(Entry localEntry) throws InterruptedException {
        State state = withRetries(registry::read);
        int size = parseClusterSize(state);
        List<String> ids = state.members().stream().map(Entry::id).toList();
        int position = ids.indexOf(localEntry.id());
        if (position >= size || position < 0 && ids.size() >= size) {
            throw joinFailure(
                    "cluster is full",
                    "create another token for a new cluster, or add this member to the running one"
                            + " with etcdctl member add");
        }
        return state;
    }

    private int parseClusterSize(State state) {
        String text =
                state.size()
                        .orElseThrow(() ->
                                joinFailure(
                                        "size key not found",
                                        "set the cluster size: " + registry.commandToSetSize()));
        if (text.matches("0*[1-9]\\d{0,3}")) return Integer.parseInt(text);
        throw joinFailure(
                "size key is bad",
                "it is \"" + text + "\" and must be a number: " + registry.commandToSetSize());
    }

    private InitialCluster toCluster(List<Entry> members) {
        List<String> values = members.stream().map(Entry::value).toList();
        InitialCluster cluster = InitialCluster.parse(String.join(",", values), token);
        if (cluster.peerUrls().size() != members.size()) {
            throw joinFailure(
                    "found duplicate name",
                    "give each member a unique --name and start again with a new token: " + values);
        }
        LOG.log(
                INFO,
                "found all needed peers from discovery service",
                LogFields.of("initial-cluster", cluster.toString()));
        return cluster;
    }

    private <T> T withRetries(RegistryOperation<T> operation) throws InterruptedException {
        while (true) {
            try {
                T result = operation.run();
                consecutiveFailures = 0;
                return result;
            } catch (UnavailableException e) {
                consecutiveFailures++;
                Duration backoff = Duration.ofSeconds(BACKOFF_SECONDS.delay(consecutiveFailures));
                LOG.log(
                        WARNING,
                        "retry connecting to discovery service",
                        LogFields.of(
                                "reason",
                                String.valueOf(e.getMessage()),
                                "backoff",
                                GoFormat.formatDuration(backoff)));
                sleeper.sleep(backoff);
            }
        }
    }

    /** Returns an exception with etcd's message, followed by the next step. */
    static DiscoveryException joinFailure(String reason, String nextStep) {
        return new DiscoveryException(
                "failed to join discovery cluster (discovery: " + reason + "); " + nextStep);
    }
}
