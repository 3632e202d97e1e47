package io.quorate.spi.transport;

/** The reason why a peer connection was rejected. */
public enum RejectionReason {
    /** The remote member belongs to another cluster. */
    CLUSTER_ID_MISMATCH,
    /**
     * The member that listens at the address is not the intended one, or the connecting member is
     * expected at another address.
     */
    MEMBER_ID_MISMATCH,
    /** The connecting member has been removed from the cluster. */
    REMOVED,
    /** The members run incompatible versions. */
    INCOMPATIBLE_VERSION,
    /**
     * The members speak different protocols, most likely because they use different transport
     * plugins.
     */
    OTHER_TRANSPORT
}
