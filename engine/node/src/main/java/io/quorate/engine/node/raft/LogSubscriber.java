package io.quorate.engine.node.raft;

/**
 * A component that reads the applied entries from the log at its own pace, such as continuous
 * backup. The methods are called on the event loops, and must not block.
 */
public interface LogSubscriber {
    /** Needs no entries. */
    LogSubscriber NONE =
            new LogSubscriber() {
                @Override
                public void onApplied(long index, long revision) {}

                @Override
                public long firstNeededIndex() {
                    return Long.MAX_VALUE;
                }
            };

    /**
     * Reports the state at start-up, after a batch of entries and after a snapshot. Called before
     * the requests and the read barriers that wait for the index complete.
     *
     * @param revision the revision at that index
     */
    void onApplied(long index, long revision);

    /**
     * Returns the first index that the log should retain. The limits on the log take precedence.
     */
    long firstNeededIndex();
}
