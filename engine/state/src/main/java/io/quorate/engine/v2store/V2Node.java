package io.quorate.engine.v2store;

/** An immutable file or directory in the v2 store. */
public sealed interface V2Node {
    /**
     * Returns the expiry time in nanoseconds since the epoch, by the proposer's clock, or 0 if the
     * node has no TTL.
     */
    long expires();

    /** Returns the store index of the last modification. */
    long modifiedIndex();

    /** Returns the store index at which the node was created. */
    long createdIndex();

    /** Returns this node without its children, as it appears in an event. */
    V2Node withoutChildren();

    /** A node with a value. */
    record File(String value, long expires, long modifiedIndex, long createdIndex)
            implements V2Node {
        @Override
        public V2Node withoutChildren() {
            return this;
        }
    }

    /** A node with children. Changes to the children do not affect the directory's own indexes. */
    record Directory(ChildMap children, long expires, long modifiedIndex, long createdIndex)
            implements V2Node {
        Directory withChildren(ChildMap newChildren) {
            return new Directory(newChildren, expires, modifiedIndex, createdIndex);
        }

        @Override
        public V2Node withoutChildren() {
            return withChildren(ChildMap.EMPTY);
        }
    }
}
