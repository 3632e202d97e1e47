package io.quorate.gateway;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Selects the endpoints for a new connection: the active ones with the lowest priority, by weight,
 * or round-robin if they have no weights. Thread-safe.
 */
final class EndpointSelector {
    /**
     * If weighted and unweighted endpoints are mixed, one connection in this many goes to an
     * unweighted one.
     */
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
     * Returns all endpoints in the order in which a connection should try them. Inactive ones come
     * last, in case they have recovered.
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
        throw new AssertionError("the random value exceeds the total weight");
    }

    /**
     * Marks an endpoint as inactive.
     *
     * @return true if it was active
     */
    synchronized boolean deactivate(MemberEndpoint endpoint) {
        return inactive.add(endpoint);
    }

    /**
     * Marks an endpoint as active.
     *
     * @return true if it was inactive
     */
    synchronized boolean reactivate(MemberEndpoint endpoint) {
        return inactive.remove(endpoint);
    }

    synchronized List<MemberEndpoint> inactiveEndpoints() {
        return List.copyOf(inactive);
    }
}
