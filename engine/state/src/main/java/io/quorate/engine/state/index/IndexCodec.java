package io.quorate.engine.state.index;

import io.quorate.engine.state.index.KeyIndex.Node;

import org.jspecify.annotations.Nullable;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * Serializes a key index as its leaves, in key order and in their in-memory format. Inner nodes are
 * rebuilt. The encoding has no checksum, and must be verified before it is read.
 */
public final class IndexCodec {
    /** Increment this when the layout of a page, a version or this encoding changes. */
    private static final int FORMAT = 2;

    /** Has no gaps of the {@link RevisionMap} before each leaf. */
    private static final int FORMAT_WITHOUT_GAPS = 1;

    /** Leaves room, so that the first splits of leaves do not split their parents too. */
    private static final int CHILDREN_PER_NODE = KeyIndex.NODE_CAPACITY * 3 / 4;

    private IndexCodec() {}

    /**
     * Writes an index that may change meanwhile, which makes this a fuzzy checkpoint: each key is
     * written as it was at some time during the call. No root is retained, because the apply thread
     * would have to keep a copy of every leaf that it changes.
     *
     * @param currentRoot supplies the latest frozen root
     */
    public static void write(Supplier<Node> currentRoot, DataOutput out) throws IOException {
        out.writeInt(FORMAT);
        byte[] lastKey = null;
        int writtenGaps = 0;
        for (Leaf leaf; (leaf = nextLeaf(currentRoot.get(), lastKey)) != null; ) {
            out.writeBoolean(true);
            writtenGaps = leaf.writeTo(out, writtenGaps);
            lastKey = leaf.key(leaf.size - 1);
        }
        out.writeBoolean(false);
    }

    /**
     * Returns the rest of the first leaf that has keys after the given one, or null if none has.
     */
    private static @Nullable Leaf nextLeaf(Node node, byte @Nullable [] lastKey) {
        if (node instanceof Inner inner) {
            for (int i = lastKey == null ? 0 : inner.childIndex(lastKey); i < inner.size; i++) {
                Leaf leaf = nextLeaf(inner.children[i], lastKey);
                if (leaf != null) return leaf;
            }
            return null;
        }
        Leaf leaf = KeyIndex.leaf(node);
        if (leaf.size == 0) return null;
        if (lastKey == null) return leaf;
        boolean hasMore = Arrays.compareUnsigned(leaf.key(leaf.size - 1), lastKey) > 0;
        return hasMore ? leaf.after(lastKey) : null;
    }

    /**
     * Reads an index.
     *
     * @throws IOException if the input fails or ends early, or has another format
     */
    public static KeyIndex read(DataInput in, RecordCache cache) throws IOException {
        int format = in.readInt();
        if (format != FORMAT && format != FORMAT_WITHOUT_GAPS) {
            throw new IOException("it has format %d instead of %d".formatted(format, FORMAT));
        }
        List<Subtree> level = new ArrayList<>();
        byte[] lastKey = {};
        long heapBytes = 0;
        var context = new IndexContext(cache);
        while (in.readBoolean()) {
            if (format == FORMAT) context.revisions().readFrom(in);
            Leaf leaf = Leaf.read(in, context);
            context.revisions().include(leaf.revision);
            heapBytes += leaf.heapBytes();
            HeapGuard.checkBudget(heapBytes);
            level.add(new Subtree(Leaf.separator(lastKey, leaf.key(0)), leaf));
            lastKey = leaf.key(leaf.size - 1);
        }
        if (level.isEmpty()) return new KeyIndex(cache);
        while (level.size() > 1) level = parents(level);
        return new KeyIndex(context, level.getFirst().root);
    }

    /** A subtree, and what separates it from the one before it. */
    private record Subtree(byte[] separator, Node root) {}

    private static List<Subtree> parents(List<Subtree> level) {
        List<Subtree> parents = new ArrayList<>();
        for (int from = 0; from < level.size(); from += CHILDREN_PER_NODE) {
            List<Subtree> group =
                    level.subList(from, Math.min(from + CHILDREN_PER_NODE, level.size()));
            Node[] children = group.stream().map(Subtree::root).toArray(Node[]::new);
            byte[][] separators =
                    group.stream().skip(1).map(Subtree::separator).toArray(byte[][]::new);
            parents.add(
                    new Subtree(group.getFirst().separator, new Inner(0, children, separators)));
        }
        return parents;
    }

    static void writeBytes(DataOutput out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    static byte[] readBytes(DataInput in) throws IOException {
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return bytes;
    }
}
