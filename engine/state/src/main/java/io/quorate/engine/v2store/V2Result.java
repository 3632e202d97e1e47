package io.quorate.engine.v2store;

/** The result of a command or a read on the v2 store. */
public sealed interface V2Result permits V2StoreEvent, V2Result.Lookup, V2Result.Expired {
    /** Returns the store index after the operation. */
    long index();

    /** The result of a lookup: a node or an error. */
    sealed interface Lookup extends V2Result permits Found, Rejection {}

    /** A node with all its descendants, as of {@code index}. */
    record Found(String path, V2Node node, long index) implements Lookup {}

    /** The result of an expiry command, with the number of expired nodes. */
    record Expired(int nodes, long index) implements V2Result {}

    /**
     * An error. The operation had no effect.
     *
     * @param cause the detail for etcd's {@code cause} field, such as the missing path
     */
    record Rejection(V2StoreError error, String cause, long index)
            implements Lookup, V2WatchResult {}
}
