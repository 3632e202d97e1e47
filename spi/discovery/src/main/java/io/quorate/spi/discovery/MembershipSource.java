package io.quorate.spi.discovery;

import io.quorate.spi.plugin.Stable;

/**
 * Tells a member with automatic membership what its cluster should look like. The server forms,
 * heals and scales the cluster accordingly. Called by one thread; the methods may block briefly.
 */
@Stable(since = "1.1")
public interface MembershipSource {
    /**
     * Returns this member's peer URL, spelled as in {@link DesiredMembership#peerUrls}. It need not
     * be a desired one. Called until it succeeds, before the member starts.
     *
     * @throws DiscoveryException if the URL is not known yet
     */
    String localPeerUrl();

    /**
     * Like {@link #localPeerUrl}, for a member that runs with {@code --replica}. The URL is spelled
     * as in {@link DesiredMembership#replicaUrls}.
     *
     * @throws IllegalArgumentException if the source is not configured for replicas. The member
     *     exits
     * @since 1.2
     */
    default String localReplicaUrl() {
        throw new IllegalArgumentException(
                "this discovery plugin does not support --replica; remove the flag");
    }

    /**
     * Returns the desired membership. Called up to a few times per second while the member runs.
     *
     * <p>The result must reflect the operator's intent, not the health of the members, because a
     * member that is not desired is removed. Members may see a change at different times.
     *
     * @throws DiscoveryException if it is unknown or invalid at present. The server logs the
     *     message, keeps serving, and changes nothing
     */
    DesiredMembership desired();
}
