package io.quorate.backend.file.lsm;

import io.quorate.spi.toolkit.ByteTree;

import java.util.Arrays;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * A sorted iterator over the entries of one keyspace, including tombstones, in a memtable, an
 * SSTable or a merge of several.
 */
interface EntryIterator {
    EntryIterator EMPTY =
            new EntryIterator() {
                @Override
                public boolean next() {
                    return false;
                }

                @Override
                public byte[] key() {
                    throw new NoSuchElementException();
                }

                @Override
                public byte[] value(byte[] buffer) {
                    throw new NoSuchElementException();
                }

                @Override
                public int valueLength() {
                    throw new NoSuchElementException();
                }
            };

    /** Advances to the next key, and returns false if there is none. */
    boolean next();

    byte[] key();

    /** Returns the value or {@link MemTable#TOMBSTONE}. Each call may make a copy. */
    default byte[] value() {
        return value(DataBlock.NO_BUFFER);
    }

    /**
     * Like {@link #value()}, but may copy the value to the start of a buffer, and return that
     * buffer.
     */
    byte[] value(byte[] buffer);

    /** Returns the length of the value, or -1 for a tombstone. */
    int valueLength();

    /**
     * Implements {@link io.quorate.spi.storage.Cursor#readValuePrefixAndSuffix}, or returns -1 if
     * the caller must read the whole value instead.
     */
    default int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
        return -1;
    }

    /** Returns whether the current entry is a tombstone, without copying the value. */
    default boolean isTombstone() {
        return valueLength() < 0;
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
            public byte[] value(byte[] buffer) {
                return iterator.value().bytes(buffer);
            }

            @Override
            public int valueLength() {
                MemTableValue value = iterator.value();
                return value == MemTableValue.TOMBSTONE ? -1 : value.length();
            }
        };
    }

    /** Merges iterators. If several contain a key, the newest entry wins. */
    static EntryIterator merge(List<EntryIterator> newestFirst, boolean descending) {
        return newestFirst.size() == 1
                ? newestFirst.getFirst()
                : new MergingIterator(newestFirst, descending);
    }

    /**
     * A k-way merge. It scans all children at each step instead of using a heap, because there are
     * only a few.
     */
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

        /** Advances every child that is positioned on the current key. */
        private void advancePastCurrentKey() {
            byte[] currentKey = children[currentChild].key();
            int remainingCount = 0;
            for (int i = 0; i < activeCount; i++) {
                EntryIterator child = children[i];
                boolean hasNext =
                        i < currentChild || !Arrays.equals(child.key(), currentKey) || child.next();
                if (hasNext) children[remainingCount++] = child;
            }
            Arrays.fill(children, remainingCount, activeCount, null);
            activeCount = remainingCount;
        }

        @Override
        public byte[] key() {
            return children[currentChild].key();
        }

        @Override
        public byte[] value(byte[] buffer) {
            return children[currentChild].value(buffer);
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            return children[currentChild].readValuePrefixAndSuffix(prefix, suffix);
        }

        @Override
        public int valueLength() {
            return children[currentChild].valueLength();
        }
    }
}
