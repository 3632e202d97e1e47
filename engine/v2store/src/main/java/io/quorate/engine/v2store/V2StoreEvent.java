package io.quorate.engine.v2store;

/**
 * One event: a node was made, changed or removed. Each takes the next index.
 *
 * @param path of the node
 * @param node as it is now, without children; null when it was removed
 * @param previous as it was, without children; null when there was none
 * @param silent whether no watch is told: its life was prolonged, and nothing else
 * @param time when it was asked for, in nanoseconds since 1970
 */
public record V2StoreEvent(
        Action action,
        String path,
        V2Node node,
        V2Node previous,
        boolean silent,
        long time,
        long index)
        implements V2Result {

    /** What was done, by etcd's names. */
    public enum Action {
        SET("set"),
        CREATE("create"),
        UPDATE("update"),
        COMPARE_AND_SWAP("compareAndSwap"),
        DELETE("delete"),
        COMPARE_AND_DELETE("compareAndDelete"),
        EXPIRE("expire"),
        /**
         * Something of the cluster itself, such as a new member. etcd keeps its members in the same
         * tree, so that each change of them takes an index, and clients know these indexes.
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

    /** Whether a node was made where there was none, which HTTP tells with another status. */
    public boolean isCreation() {
        return action == Action.CREATE || action == Action.SET && previous == null;
    }
}
