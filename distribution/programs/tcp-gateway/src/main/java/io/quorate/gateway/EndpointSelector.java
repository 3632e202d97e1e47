package io.quorate.gateway;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Selects the endpoints for a new connection. Active endpoints with the lowest priority value come
 * first, and are chosen by weight, or round-robin if they have no weights. Thread-safe.
 */
final class EndpointSelector {
    /**
     * If weighted and unweighted endpoints are mixed, an unweighted endpoint is chosen with a
     * probability of one in this number.
     */
    private static final int UNWEIGHTED_ONE_IN = 100;

    private final List<MemberEndpoint> endpoints;
    private final RandomGenerator random;
    private final Set<MemberEndpoint> inactiveEndpoints = new HashSet<>();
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
        List<MemberEndpoint> remainingEndpoints = new ArrayList<>(endpoints);
        remainingEndpoints.removeAll(inactiveEndpoints);
        List<MemberEndpoint> orderedEndpoints = new ArrayList<>(endpoints.size());
        while (!remainingEndpoints.isEmpty()) {
            MemberEndpoint next = selectByWeight(withLowestPriority(remainingEndpoints));
            remainingEndpoints.remove(next);
            orderedEndpoints.add(next);
        }
        for (MemberEndpoint endpoint : endpoints) {
            if (inactiveEndpoints.contains(endpoint)) orderedEndpoints.add(endpoint);
        }
        roundRobinCounter++;
        return orderedEndpoints;
    }

    private static List<MemberEndpoint> withLowestPriority(List<MemberEndpoint> endpoints) {
        int priority = endpoints.stream().mapToInt(MemberEndpoint::priority).min().orElseThrow();
        return endpoints.stream().filter(endpoint -> endpoint.priority() == priority).toList();
    }

    private MemberEndpoint selectByWeight(List<MemberEndpoint> candidates) {
        List<MemberEndpoint> weightedEndpoints =
                candidates.stream().filter(endpoint -> endpoint.weight() > 0).toList();
        List<MemberEndpoint> unweightedEndpoints =
                candidates.stream().filter(endpoint -> endpoint.weight() == 0).toList();
        boolean roundRobin =
                weightedEndpoints.isEmpty()
                        || !unweightedEndpoints.isEmpty() && random.nextInt(UNWEIGHTED_ONE_IN) == 0;
        if (roundRobin) {
            return unweightedEndpoints.get(
                    Math.floorMod(roundRobinCounter, unweightedEndpoints.size()));
        }
        int remainingWeight =
                random.nextInt(weightedEndpoints.stream().mapToInt(MemberEndpoint::weight).sum());
        for (MemberEndpoint endpoint : weightedEndpoints) {
            remainingWeight -= endpoint.weight();
            if (remainingWeight < 0) return endpoint;
        }
        throw new AssertionError("the random value exceeds the total weight");
    }

    /**
     * Marks an endpoint as inactive.
     *
     * @return true if it was active
     */
    synchronized boolean deactivate(MemberEndpoint endpoint) {
        return inactiveEndpoints.add(endpoint);
    }

    /**
     * Marks an endpoint as active.
     *
     * @return true if it was inactive
     */
    synchronized boolean reactivate(MemberEndpoint endpoint) {
        return inactiveEndpoints.remove(endpoint);
    }

    synchronized List<MemberEndpoint> inactiveEndpoints() {
        return List.copyOf(inactiveEndpoints);
    }
}
