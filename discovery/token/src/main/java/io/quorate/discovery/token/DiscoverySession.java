package io.quorate.discovery.token;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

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
 * How members find each other at a registry: each registers by its id and waits until as many have
 * as the cluster shall have. The first ones are the founders, and others are refused (DS-02, DS-03,
 * D3-03).
 *
 * <p>A registry that does not answer is asked again, for ever and ever less often (DS-06): the
 * member has nothing better to do.
 */
final class DiscoverySession {
    private static final System.Logger LOG = System.getLogger("io.quorate.discovery.token");

    /** From here on the pause does not grow: four minutes and a quarter. */
    private static final int MAX_BACKOFF_EXPONENT = 8;

    private final DiscoveryRegistry registry;
    private final DiscoveryEnv env;
    private final String token;
    private final Sleeper sleeper;
    private int failures;

    /** Lets time pass. */
    interface Sleeper {
        void sleep(Duration duration) throws InterruptedException;
    }

    /** A question to the registry. */
    private interface RegistryOperation<T> {
        T run() throws UnavailableException, InterruptedException;
    }

    /**
     * @param token of the cluster to be founded
     */
    DiscoverySession(DiscoveryRegistry registry, DiscoveryEnv env, String token, Sleeper sleeper) {
        this.registry = registry;
        this.env = env;
        this.token = token;
        this.sleeper = sleeper;
    }

    /**
     * Blocks until all founders are there.
     *
     * @throws DiscoveryException when this member is none of them
     */
    InitialCluster join() {
        String id = Long.toHexString(env.memberId(token));
        Entry self = new Entry(id, registrationValue());
        try {
            State state = read(self);
            int size = clusterSize(state);
            withRetries(() -> {
                registry.register(self);
                return true;
            });
            state = read(self);
            while (state.members().size() < size) state = awaitMoreMembers(state, size, self);
            return join(state.members().subList(0, size));
        } catch (InterruptedException e) {
            throw new DiscoveryException("interrupted while waiting for other members", e);
        }
    }

    /** The registry after somebody else has registered, or some time later. */
    private State awaitMoreMembers(State state, int size, Entry self) throws InterruptedException {
        int found = state.members().size();
        LOG.log(
                INFO,
                "found peers from discovery service; waiting for more",
                LogFields.of("found-peers", found, "needed-peers", size - found));
        withRetries(() -> {
            registry.awaitChange(state.revision());
            return true;
        });
        State next = read(self);
        // A service that does not wait must not be asked without a pause.
        if (next.members().size() == found) sleeper.sleep(Duration.ofSeconds(1));
        return next;
    }

    private String registrationValue() {
        return String.join(
                ",", env.peerUrls().stream().map(url -> env.name() + "=" + url).toList());
    }

    /** Looks at the registry, which must have a place for this member. */
    private State read(Entry self) throws InterruptedException {
        State state = withRetries(registry::read);
        int size = clusterSize(state);
        List<String> ids = state.members().stream().map(Entry::id).toList();
        int position = ids.indexOf(self.id());
        if (position >= size || position < 0 && ids.size() >= size) {
            throw joinFailure(
                    "cluster is full",
                    "make another token for a new cluster, or add this member to the running one"
                            + " with etcdctl member add");
        }
        return state;
    }

    private int clusterSize(State state) {
        String text =
                state.size()
                        .orElseThrow(() ->
                                joinFailure(
                                        "size key not found",
                                        "say how many members the cluster shall have: "
                                                + registry.setSizeCommand()));
        if (text.matches("0*[1-9]\\d{0,3}")) return Integer.parseInt(text);
        throw joinFailure(
                "size key is bad",
                "it is \"" + text + "\" and must be a number: " + registry.setSizeCommand());
    }

    private InitialCluster join(List<Entry> members) {
        List<String> values = members.stream().map(Entry::value).toList();
        InitialCluster cluster = InitialCluster.parse(String.join(",", values), token);
        if (cluster.peerUrls().size() != members.size()) {
            throw joinFailure(
                    "found duplicate name",
                    "give each member a --name of its own and begin with another token: " + values);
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
                failures = 0;
                return result;
            } catch (UnavailableException e) {
                failures++;
                Duration backoff =
                        Duration.ofSeconds(1L << Math.min(failures, MAX_BACKOFF_EXPONENT));
                LOG.log(
                        WARNING,
                        "retry connecting to discovery service",
                        LogFields.of(
                                "reason",
                                e.getMessage(),
                                "backoff",
                                GoFormat.formatDuration(backoff)));
                sleeper.sleep(backoff);
            }
        }
    }

    /** In etcd's words, and with the next step. */
    static DiscoveryException joinFailure(String reason, String nextStep) {
        return new DiscoveryException(
                "failed to join discovery cluster (discovery: " + reason + "); " + nextStep);
    }
}
