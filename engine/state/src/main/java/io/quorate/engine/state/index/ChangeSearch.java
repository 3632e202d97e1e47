package io.quorate.engine.state.index;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.index.KeyIndex.Node;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Finds the changes to a key range from a position in the history onward, in a frozen {@link
 * KeyIndex}. Subtrees without a later version are skipped, so the cost depends on the number of
 * changes, and neither on the size of the range nor on the changes to other keys.
 *
 * <p>The index lacks what physical compaction has removed, including the tombstones at the compact
 * revision. Not thread-safe.
 */
public final class ChangeSearch {
    private static final Comparator<IndexEntry> REVISION_ORDER =
            Comparator.<IndexEntry>comparingLong(version -> version.mainRevision)
                    .thenComparingInt(IndexEntry::subRevision);

    private final Node root;
    private final byte[] from;
    private final byte @Nullable [] to;

    final long firstRevision;
    final int firstSubRevision;

    /** Later versions are of no interest. Decreases once {@link #oldest} is full. */
    long lastRevision;

    private long readBytes;
    private boolean puts;
    private boolean deletions;
    private int limit;

    /** The oldest versions that have been found so far, with the newest of them at the head. */
    private final PriorityQueue<IndexEntry> oldest = new PriorityQueue<>(REVISION_ORDER.reversed());

    /**
     * Prepares a search.
     *
     * @param revision the main revision of the first change to consider
     * @param subRevision the sub revision of that change
     */
    public ChangeSearch(Node root, KeyRange range, long revision, int subRevision) {
        this.root = root;
        this.from = range.from();
        this.to = range.single() ? Arrays.copyOf(from, from.length + 1) : range.to();
        this.firstRevision = revision;
        this.firstSubRevision = subRevision;
    }

    /**
     * Estimates how many bytes of the index {@link #oldest(int, long, boolean, boolean)} reads,
     * apart from the two leaves at the ends of the range. Takes a small fraction of that time.
     */
    public long costBytes() {
        long[] bytes = {0};
        visitChangedLeaves(
                root,
                from,
                to,
                (leaf, low, high) -> {
                    if (low == null && high == null) bytes[0] += leaf.changeSearchBytes();
                    return true;
                });
        return bytes[0];
    }

    /** Returns false only if the range has no change. Takes logarithmic time. */
    public boolean mayFindAny() {
        return !visitChangedLeaves(
                root,
                from,
                to,
                (leaf, low, high) ->
                        (low != null || high != null)
                                && !leaf.hasChanged(low, high, firstRevision));
    }

    /**
     * Returns the oldest changes, in revision order. The entries have no older versions.
     *
     * @param limit the maximum number of changes; at least 1
     * @param lastRevision inclusive; at most the revision at which the root was frozen
     * @param puts whether to include puts
     * @param deletions whether to include tombstones
     */
    public List<IndexEntry> oldest(int limit, long lastRevision, boolean puts, boolean deletions) {
        this.limit = limit;
        this.lastRevision = lastRevision;
        this.puts = puts;
        this.deletions = deletions;
        oldest.clear();
        visitChangedLeaves(
                root,
                from,
                to,
                (leaf, low, high) -> {
                    leaf.findChanges(low, high, this);
                    return true;
                });
        List<IndexEntry> changes = new ArrayList<>(oldest);
        changes.sort(REVISION_ORDER);
        return changes;
    }

    /** Returns how many bytes of the index have been searched. */
    public long readBytes() {
        return readBytes;
    }

    void onRead(int bytes) {
        readBytes += bytes;
    }

    boolean wants(boolean tombstone) {
        return tombstone ? deletions : puts;
    }

    void add(IndexEntry version) {
        oldest.add(version);
        if (oldest.size() > limit) oldest.remove();
        if (oldest.size() == limit) lastRevision = requireNonNull(oldest.peek()).mainRevision;
    }

    private interface LeafVisitor {
        /** Returns false to stop. A null bound means that the range extends beyond the leaf. */
        boolean visit(Leaf leaf, byte @Nullable [] low, byte @Nullable [] high);
    }

    /** Returns false if the visitor has stopped. */
    private boolean visitChangedLeaves(
            Node node, byte @Nullable [] low, byte @Nullable [] high, LeafVisitor visitor) {
        if (node.revision < firstRevision) return true;
        if (!(node instanceof Inner inner)) return visitor.visit(KeyIndex.leaf(node), low, high);
        int first = low == null ? 0 : inner.childIndex(low);
        int last = high == null ? inner.size - 1 : inner.childIndex(high);
        for (int i = first; i <= last; i++) {
            Node child = inner.children[i];
            if (!visitChangedLeaves(
                    child, i == first ? low : null, i == last ? high : null, visitor)) {
                return false;
            }
        }
        return true;
    }
}
