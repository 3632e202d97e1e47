package io.quorate.engine.state.mvcc;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.RevisionKey;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Takes garbage from the key index in key order, and hands it out in revision order, which is the
 * storage order. The queue is filled and emptied in turns. A tombstone never precedes a version
 * that it hides, so no crash between two deletions can reveal one. Confined to the apply thread.
 */
final class GarbageQueue {
    private static final int CAPACITY_BYTES = 2 << 20;

    private final KeyIndex index;
    private final PriorityQueue<Item> items = new PriorityQueue<>();

    /** The bytes that were added since the queue was last empty. */
    private long filledBytes;

    /** The newest versions of the keys of one leaf whose garbage has yet to be taken. */
    private final Queue<IndexEntry> pendingKeys = new ArrayDeque<>();

    /** The versions whose predecessors have been taken, but are still in the index. */
    private final List<IndexEntry> oldestKept = new ArrayList<>();

    /** The newest version, at the compact revision, of the key whose garbage is being taken. */
    private @Nullable IndexEntry current;

    /** The next older version of that key, or null if only its tombstone is left. */
    private @Nullable IndexEntry next;

    /**
     * A record to delete.
     *
     * @param tombstone the record, if it is a tombstone
     */
    record Item(long mainRevision, int subRevision, byte @Nullable [] tombstone)
            implements Comparable<Item> {
        private static final int OVERHEAD_BYTES = 56;

        byte[] revisionKey() {
            return RevisionKey.of(mainRevision, subRevision, tombstone != null);
        }

        @Override
        public int compareTo(Item other) {
            return mainRevision == other.mainRevision
                    ? Integer.compare(subRevision, other.subRevision)
                    : Long.compare(mainRevision, other.mainRevision);
        }

        int heapBytes() {
            return OVERHEAD_BYTES + (tombstone == null ? 0 : tombstone.length);
        }
    }

    GarbageQueue(KeyIndex index) {
        this.index = index;
    }

    /**
     * Takes garbage from the index. A tombstone at the compact revision leaves the index without
     * being queued.
     *
     * @return whether the queue is full or has all remaining garbage, and should now be emptied
     */
    boolean fill(long compactRevision, StepBudget budget) {
        if (items.isEmpty()) filledBytes = 0;
        while (filledBytes < CAPACITY_BYTES) {
            if (current == null) {
                if (pendingKeys.isEmpty()) {
                    pendingKeys.addAll(KeyIndex.firstWithGarbage(index.root(), compactRevision));
                }
                IndexEntry newest = pendingKeys.poll();
                if (newest == null) break;
                current = requireNonNull(newest.newestAt(compactRevision));
                next = current.older();
            }
            if (budget.isSpent()) return false;
            budget.charge(current.key.length);
            if (next != null) {
                add(next);
                next = next.older();
                if (next != null) continue;
            }
            if (current.tombstone()) {
                if (current.mainRevision < compactRevision) add(current);
                index.removeBefore(current.key, current.mainRevision, current.subRevision() + 1);
            } else {
                oldestKept.add(current);
            }
            if (pendingKeys.isEmpty()) {
                index.trim(oldestKept);
                oldestKept.clear();
            }
            current = null;
        }
        return true;
    }

    private void add(IndexEntry version) {
        byte[] tombstone = version.tombstone() ? KeyValueCodec.encodeTombstone(version.key) : null;
        var item = new Item(version.mainRevision, version.subRevision(), tombstone);
        items.add(item);
        filledBytes += item.heapBytes();
    }

    boolean isEmpty() {
        return items.isEmpty();
    }

    /** Removes the item with the lowest revision, which must exist. */
    Item remove() {
        return items.remove();
    }
}
