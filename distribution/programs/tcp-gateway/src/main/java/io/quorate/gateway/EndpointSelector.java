package io.quorate.gateway;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Chooses where a connection goes (GT-04): the lowest priority of those that work; among these by
 * weight, or in turn where there are no weights. Any thread.
 */
final class EndpointSelector {
    /** One connection of a hundred tries a remote without a weight among some that have one. */
    private static final int UNWEIGHTED_ONE_IN = 100;

    private final List<MemberEndpoint> endpoints;
    private final RandomGenerator random;
    private final Set<MemberEndpoint> inactive = new HashSet<>();
    private int roundRobinCounter;

    EndpointSelector(List<MemberEndpoint> endpoints, RandomGenerator random) {
        this.endpoints = List.copyOf(endpoints);
        this.random = random;
    }

    /**
     * The remotes for one connection in the order to try them. Those that have failed come last:
     * when no other works, one of them may work again.
     */
    synchronized List<MemberEndpoint> candidates() {
        List<MemberEndpoint> remaining = new ArrayList<>(endpoints);
        remaining.removeAll(inactive);
        List<MemberEndpoint> order = new ArrayList<>(endpoints.size());
        while (!remaining.isEmpty()) {
            MemberEndpoint next = pick(withLowestPriority(remaining));
            remaining.remove(next);
            order.add(next);
        }
        for (MemberEndpoint endpoint : endpoints) {
            if (inactive.contains(endpoint)) order.add(endpoint);
        }
        roundRobinCounter++;
        return order;
    }

    private static List<MemberEndpoint> withLowestPriority(List<MemberEndpoint> endpoints) {
        int priority = endpoints.stream().mapToInt(MemberEndpoint::priority).min().orElseThrow();
        return endpoints.stream().filter(endpoint -> endpoint.priority() == priority).toList();
    }

    private MemberEndpoint pick(List<MemberEndpoint> candidates) {
        List<MemberEndpoint> weighted =
                candidates.stream().filter(endpoint -> endpoint.weight() > 0).toList();
        List<MemberEndpoint> unweighted =
                candidates.stream().filter(endpoint -> endpoint.weight() == 0).toList();
        boolean roundRobin =
                weighted.isEmpty()
                        || !unweighted.isEmpty() && random.nextInt(UNWEIGHTED_ONE_IN) == 0;
        if (roundRobin) return unweighted.get(roundRobinCounter % unweighted.size());
        int ticket = random.nextInt(weighted.stream().mapToInt(MemberEndpoint::weight).sum());
        for (MemberEndpoint endpoint : weighted) {
            ticket -= endpoint.weight();
            if (ticket < 0) return endpoint;
        }
        throw new AssertionError("the weights add up to more");
    }

    /**
     * Sets a remote aside.
     *
     * @return whether it was not before
     */
    synchronized boolean deactivate(MemberEndpoint endpoint) {
        return inactive.add(endpoint);
    }

    /**
     * Takes a remote back.
     *
     * @return whether it was set aside
     */
    synchronized boolean reactivate(MemberEndpoint endpoint) {
        return inactive.remove(endpoint);
    }

    synchronized List<MemberEndpoint> inactiveEndpoints() {
        return List.copyOf(inactive);
    }
}
