package io.quorate.engine.v2store;

/** What the tree says to a command or a question. */
public sealed interface V2Result permits V2StoreEvent, V2Result.Lookup, V2Result.Expired {
    /** Index of the tree afterwards. */
    long index();

    /** What stands at a path, or why nothing does. */
    sealed interface Lookup extends V2Result permits Found, Rejection {}

    /** The node at a path, as it was at the index; with all that is below it. */
    record Found(String path, V2Node node, long index) implements Lookup {}

    /** Nodes have expired. */
    record Expired(int nodes, long index) implements V2Result {}

    /**
     * Nothing was done.
     *
     * @param cause such as the path that is missing
     */
    record Rejection(V2StoreError error, String cause, long index)
            implements Lookup, V2WatchResult {}
}
