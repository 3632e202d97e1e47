package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.ByteTree;

import java.util.Arrays;
import java.util.List;

/** A sorted walk over what one table, or several on top of each other, say of a keyspace. */
interface EntryIterator {
    EntryIterator EMPTY =
            new EntryIterator() {
                @Override
                public boolean next() {
                    return false;
                }

                @Override
                public byte[] key() {
                    return null;
                }

                @Override
                public byte[] value() {
                    return null;
                }
            };

    /** Steps to the next key; false at the end. */
    boolean next();

    byte[] key();

    /** The value, or {@link MemTable#TOMBSTONE}; may be copied for each call. */
    byte[] value();

    /**
     * The ends of a value as {@link io.quorate.spi.storage.Cursor#readPrefixAndSuffix} gives them;
     * -1 when it takes the value to tell.
     */
    default int readPrefixAndSuffix(byte[] prefix, byte[] suffix) {
        return -1;
    }

    /** Whether the value is {@link MemTable#TOMBSTONE}; copies nothing. */
    default boolean isTombstone() {
        return value() == MemTable.TOMBSTONE;
    }

    static EntryIterator of(ByteTree.RangeIterator<MemTableValue> iterator) {
        return new EntryIterator() {
            @Override
            public boolean next() {
                return iterator.next();
            }

            @Override
            public byte[] key() {
                return iterator.key();
            }

            @Override
            public byte[] value() {
                return iterator.value().bytes();
            }

            @Override
            public boolean isTombstone() {
                return iterator.value() == MemTableValue.TOMBSTONE;
            }
        };
    }

    /** Lays sources on top of each other, the newest first: it wins where several have a key. */
    static EntryIterator merge(List<EntryIterator> newestFirst, boolean descending) {
        return newestFirst.size() == 1
                ? newestFirst.getFirst()
                : new MergingIterator(newestFirst, descending);
    }

    /** Looks at every source for each step: there are a handful. */
    final class MergingIterator implements EntryIterator {
        private final EntryIterator[] children;
        private final boolean descending;
        private int activeCount;
        private int currentChild = -1;

        private MergingIterator(List<EntryIterator> newestFirst, boolean descending) {
            this.descending = descending;
            children = new EntryIterator[newestFirst.size()];
            for (EntryIterator child : newestFirst) {
                if (child.next()) children[activeCount++] = child;
            }
        }

        @Override
        public boolean next() {
            if (currentChild >= 0) advancePastCurrentKey();
            if (activeCount == 0) return false;
            currentChild = 0;
            for (int i = 1; i < activeCount; i++) {
                int comparison =
                        Arrays.compareUnsigned(children[i].key(), children[currentChild].key());
                if (descending ? comparison > 0 : comparison < 0) currentChild = i;
            }
            return true;
        }

        /** Moves every source off the key that was the last answer. */
        private void advancePastCurrentKey() {
            byte[] currentKey = children[currentChild].key();
            int kept = 0;
            for (int i = 0; i < activeCount; i++) {
                EntryIterator child = children[i];
                boolean hasNext =
                        i < currentChild || !Arrays.equals(child.key(), currentKey) || child.next();
                if (hasNext) children[kept++] = child;
            }
            Arrays.fill(children, kept, activeCount, null);
            activeCount = kept;
        }

        @Override
        public byte[] key() {
            return children[currentChild].key();
        }

        @Override
        public byte[] value() {
            return children[currentChild].value();
        }

        @Override
        public int readPrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return children[currentChild].readPrefixAndSuffix(prefix, suffix);
        }

        @Override
        public boolean isTombstone() {
            return children[currentChild].isTombstone();
        }
    }
}
