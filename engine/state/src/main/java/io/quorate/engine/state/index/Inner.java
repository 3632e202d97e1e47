package io.quorate.engine.state.index;

import io.quorate.api.common.Invariants;
import io.quorate.engine.state.index.KeyIndex.Node;

import org.jspecify.annotations.Nullable;

import java.util.Arrays;

/**
 * An inner node of the key index. It may be mutated only in the epoch in which it was created; see
 * {@link KeyIndex#freeze()}.
 */
final class Inner extends Node {
    /** This object, its search prefixes and the headers of their arrays. */
    private static final int OVERHEAD_BYTES = 144;

    /** The references to a child and its separator, and the separator's search prefix. */
    private static final int CHILD_BYTES = 16;

    private final long epoch;

    Node[] children;

    /** Separator i is above the keys of child i, and not above any key of child i + 1. */
    private byte[][] separators;

    private KeyPrefixes prefixes;

    Inner(long epoch, Node[] children, byte[][] separators) {
        this.epoch = epoch;
        this.children = children;
        this.separators = separators;
        this.prefixes = KeyPrefixes.of(separators);
        recount();
    }

    private Inner(long epoch, Inner original) {
        this.epoch = epoch;
        children = original.children.clone();
        // The separators can be shared, because every change to them replaces the array.
        separators = original.separators;
        prefixes = original.prefixes;
        size = original.size;
        liveKeys = original.liveKeys;
        heapBytes = original.heapBytes;
        revision = original.revision;
        garbageRevision = original.garbageRevision;
    }

    /** Returns this node if it may be mutated in the given epoch, and otherwise a copy. */
    Inner mutableIn(long currentEpoch) {
        return epoch == currentEpoch ? this : new Inner(currentEpoch, this);
    }

    /** Returns the index of the only child that can contain a key. */
    int childIndex(byte[] key) {
        if (size == 1) return 0;
        int prefixComparison = prefixes.compareToCommonPrefix(key, separators[0]);
        if (prefixComparison != 0) return prefixComparison < 0 ? 0 : size - 1;
        long prefix = prefixes.prefixOf(key);
        int low = 0;
        int high = separators.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int comparison = prefixes.compare(middle, prefix);
            if (comparison == 0) comparison = Arrays.compareUnsigned(separators[middle], key);
            if (comparison <= 0) low = middle + 1;
            else high = middle - 1;
        }
        return low;
    }

    /** Splits, removes or merges a child if its size calls for it, and updates the totals. */
    void rebalance(int index) {
        Node child = children[index];
        if (child.isOverfull()) {
            Split split = child.split();
            children = insert(children, index + 1, split.right());
            children[index] = split.left();
            setSeparators(insert(separators, index, split.separator()));
        } else if (child.size == 0) removeChild(index);
        else if (child.isUnderfull() && size > 1) {
            int left = Math.max(index - 1, 0);
            if (children[left].canMergeWith(children[left + 1])) {
                children[left] = children[left].merge(separators[left], children[left + 1]);
                removeChild(left + 1);
            }
        }
        recount();
    }

    private void removeChild(int index) {
        children = remove(children, index);
        if (children.length > 0) setSeparators(remove(separators, Math.max(index - 1, 0)));
    }

    private void setSeparators(byte[][] newSeparators) {
        separators = newSeparators;
        prefixes = KeyPrefixes.of(newSeparators);
    }

    private void recount() {
        size = children.length;
        liveKeys = 0;
        heapBytes = OVERHEAD_BYTES;
        for (Node child : children) {
            liveKeys += child.liveKeys;
            revision = Math.max(revision, child.revision);
            heapBytes += CHILD_BYTES + child.heapBytes;
        }
        for (byte[] separator : separators) heapBytes += HeapSize.ofArray(separator.length);
        garbageRevision = findGarbageRevision();
    }

    /** See {@link KeyIndex#checkSubtree}. */
    int checkInvariants(byte @Nullable [] from, byte @Nullable [] to) {
        Invariants.checkTotal("the number of separators", separators.length, children.length - 1);
        Inner recounted = new Inner(epoch, children, separators);
        Invariants.checkTotal("the size of a node", size, recounted.size);
        Invariants.checkTotal("the live keys of a node", liveKeys, recounted.liveKeys);
        Invariants.checkTotal("the heap size of a node", heapBytes, recounted.heapBytes);
        Invariants.checkTotal("the garbage revision", garbageRevision, recounted.garbageRevision);
        Invariants.check(revision >= recounted.revision, "a node knows its highest revision");
        int height = 0;
        for (int i = 0; i < size; i++) {
            int childHeight =
                    KeyIndex.checkSubtree(
                            children[i],
                            i == 0 ? from : separators[i - 1],
                            i == size - 1 ? to : separators[i]);
            Invariants.check(i == 0 || childHeight == height, "all leaves have the same depth");
            height = childHeight;
        }
        return height + 1;
    }

    /** Returns the lowest garbage revision of the children. */
    long findGarbageRevision() {
        long lowest = KeyIndex.NO_GARBAGE;
        for (Node child : children) lowest = Math.min(lowest, child.garbageRevision);
        return lowest;
    }

    @Override
    Split split() {
        return new Split(slice(0, size / 2), separators[size / 2 - 1], slice(size / 2, size));
    }

    private Inner slice(int from, int to) {
        return new Inner(
                epoch,
                Arrays.copyOfRange(children, from, to),
                Arrays.copyOfRange(separators, from, to - 1));
    }

    @Override
    Inner merge(byte[] separator, Node sibling) {
        Inner right = (Inner) sibling;
        return new Inner(
                epoch,
                concat(children, right.children),
                insert(concat(separators, right.separators), separators.length, separator));
    }

    private static <T> T[] insert(T[] array, int index, T element) {
        T[] copy = Arrays.copyOf(array, array.length + 1);
        System.arraycopy(array, index, copy, index + 1, array.length - index);
        copy[index] = element;
        return copy;
    }

    private static <T> T[] remove(T[] array, int index) {
        T[] copy = Arrays.copyOf(array, array.length - 1);
        System.arraycopy(array, index + 1, copy, index, copy.length - index);
        return copy;
    }

    private static <T> T[] concat(T[] head, T[] tail) {
        T[] copy = Arrays.copyOf(head, head.length + tail.length);
        System.arraycopy(tail, 0, copy, head.length, tail.length);
        return copy;
    }
}
