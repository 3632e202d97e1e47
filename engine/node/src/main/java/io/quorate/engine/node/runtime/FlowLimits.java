package io.quorate.engine.node.runtime;

/**
 * The limits on the way from a proposal to its application. They are not configurable. The
 * simulator draws small ones, so that its few writes reach them.
 *
 * @param maxBatchBytes the payload of one batch of proposals, which always takes at least one
 * @param maxMessageBytes the entries of one append message, which always takes at least one
 * @param maxInflightMessages the unacknowledged append messages for each follower
 * @param maxWriteBacklog the writes and responses that peers can queue behind a stalled or full
 *     disk
 */
public record FlowLimits(
        long maxBatchBytes, long maxMessageBytes, int maxInflightMessages, int maxWriteBacklog) {
    /** The limits of every real member. */
    public static final FlowLimits DEFAULTS = new FlowLimits(8 << 20, 1 << 20, 512, 1 << 14);

    /** Returns the limit on a forwarded batch, which must fit in the leader's receive limit. */
    public long maxForwardedBatchBytes() {
        return maxBatchBytes / 4;
    }

    /** Returns the limit on the heap size of the entries of appends that are merged. */
    public long maxMergedBytes() {
        return maxMessageBytes / 2;
    }
}
