package io.quorate.engine.v2store;

import org.jspecify.annotations.Nullable;

/**
 * An event of the v2 store: a node was created, modified or deleted. Each event has the next store
 * index.
 *
 * @param path the path of the node
 * @param node the node after the event, without children; null if it was deleted
 * @param previous the node before the event, without children; null if it did not exist
 * @param silent whether watchers are not notified, as for a TTL refresh
 * @param time the time of the request, in nanoseconds since the epoch
 */
public record V2StoreEvent(
        Action action,
        String path,
        @Nullable V2Node node,
        @Nullable V2Node previous,
        boolean silent,
        long time,
        long index)
        implements V2Result {

    /** The kind of event, with etcd's action names. The ordinals are persisted. */
    public enum Action {
        SET("set"),
        CREATE("create"),
        UPDATE("update"),
        COMPARE_AND_SWAP("compareAndSwap"),
        DELETE("delete"),
        COMPARE_AND_DELETE("compareAndDelete"),
        EXPIRE("expire"),
        /**
         * A change to the cluster itself, such as a new member. etcd keeps its members in the v2
         * store, so each such change consumes an index, which clients can observe.
         */
        CLUSTER("cluster");

        private final String wireName;

        Action(String wireName) {
            this.wireName = wireName;
        }

        public String wireName() {
            return wireName;
        }
    }

    /**
     * Returns whether the event created a node, which the HTTP API reports with a different status
     * code.
     */
    public boolean isCreation() {
        return action == Action.CREATE || action == Action.SET && previous == null;
    }

    /** Returns the heap that this event retains, in bytes. Linear in the size of its values. */
    public long memoryBytes() {
        return V2SizeEstimator.of(this);
    }
}
