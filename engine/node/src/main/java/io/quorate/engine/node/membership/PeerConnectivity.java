package io.quorate.engine.node.membership;

import java.util.OptionalLong;

/** Which other members are there. Any thread. */
public interface PeerConnectivity {
    /**
     * Since when a member has been connected without a break, by the monotonic clock; empty when it
     * is not.
     */
    OptionalLong connectedSince(long memberId);
}
