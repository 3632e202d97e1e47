package io.quorate.engine.node.membership;

import java.util.OptionalLong;

/** Reports which peers are connected. Implementations are thread-safe. */
public interface PeerConnectivity {
    /**
     * Returns the monotonic time since which a member has been continuously connected, or empty if
     * it is disconnected.
     */
    OptionalLong connectedSince(long memberId);
}
