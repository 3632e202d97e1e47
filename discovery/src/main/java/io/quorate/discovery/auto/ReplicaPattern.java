package io.quorate.discovery.auto;

import io.quorate.spi.discovery.DesiredMembership;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The peer URLs of read replicas, which are numbered like those of a {@link PatternSource}.
 *
 * @param pattern the setting {@code replica-peer-url}; empty if it is not set
 * @param name the name of this member
 */
record ReplicaPattern(String pattern, String name) {

    static final String ADVICE =
            "on all members, set --discovery-setting auto.replica-peer-url to a separate pattern, such as https://etcd-replica-{ordinal}.example.com:2380";

    /** Throws {@link IllegalArgumentException} if the pattern is invalid. */
    ReplicaPattern {
        if (!pattern.isEmpty() && !PatternSource.isPattern(pattern)) {
            throw new IllegalArgumentException(
                    "discovery auto: replica-peer-url \"%s\" is invalid; %s"
                            .formatted(pattern, ADVICE));
        }
    }

    List<String> urls() {
        return IntStream.range(0, pattern.isEmpty() ? 0 : DesiredMembership.MAX_REPLICAS)
                .mapToObj(ordinal -> PatternSource.urlOf(pattern, ordinal))
                .toList();
    }

    /** Throws {@link IllegalArgumentException} without a pattern, or if the name has no ordinal. */
    String localUrl() {
        if (pattern.isEmpty()) {
            throw new IllegalArgumentException(
                    "discovery auto: --replica needs a peer URL; " + ADVICE);
        }
        return PatternSource.urlOf(pattern, PatternSource.ordinalOf(name));
    }
}
