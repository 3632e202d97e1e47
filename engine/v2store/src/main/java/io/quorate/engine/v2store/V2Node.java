package io.quorate.engine.v2store;

/**
 * What stands at a path. Never changes. Times are nanoseconds since 1970 in UTC, indexes those of
 * the tree.
 */
public sealed interface V2Node {
    /** The end of its life, by the clock of its writer; 0 for none. */
    long expires();

    /** Index of the last change. */
    long modifiedIndex();

    /** Index at which it was made. */
    long createdIndex();

    /** As it is, but for its children: what an event tells of a node. */
    V2Node withoutChildren();

    /** A node with a value. */
    record File(String value, long expires, long modifiedIndex, long createdIndex)
            implements V2Node {
        @Override
        public V2Node withoutChildren() {
            return this;
        }
    }

    /** A node with nodes below it. Their changes leave its own indexes as they are. */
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
