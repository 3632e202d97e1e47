package io.quorate.engine.state.index;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.state.index.KeyIndex.Node;
import io.quorate.engine.state.index.KeyIndex.Visitor;

import org.jspecify.annotations.Nullable;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A leaf of the key index. Its keys and their recent versions are packed into one byte array, the
 * <em>page</em>. Keys are prefix-compressed as in a LevelDB block, so each has a slot of this form:
 *
 * <pre>
 * byte     the number of bytes that the key shares with the previous key
 * byte     the length of the suffix
 * byte     the length of the versions
 * bytes    the suffix: the rest of the key
 * bytes    the newest versions, as a {@linkplain VersionCodec block}
 * </pre>
 *
 * <p>Only the first {@value #LONG_KEY_BYTES} bytes of a long key are in the page. The whole key,
 * and any older versions, are in the {@link Overflow}.
 *
 * <p>A change creates a new leaf with a new page. If it is a deletion, the old leaf switches to the
 * new page too, and ignores the tombstone as newer than its {@link #revision}. Otherwise a command
 * that deletes all keys would need the memory for two indexes until it is published. Apart from
 * that, leaves are immutable.
 */
final class Leaf extends Node {
    private static final int HEADER_BYTES = 3;
    private static final int LONG_KEY_BYTES = 255;

    /** Older versions move to the {@link History} when a put exceeds this. */
    private static final int MAX_VERSION_BYTES = 64;

    /** A leaf with a larger page is split, because each change copies the page. */
    private static final int MAX_PAGE_BYTES = 2048;

    /** This object and its page reference. */
    private static final int OVERHEAD_BYTES = 72;

    private static final byte[] EMPTY = {};

    private final AtomicReference<byte[]> page;
    private final Overflow overflow;
    private final IndexContext context;

    /** Creates an empty leaf. */
    Leaf(IndexContext context) {
        this(new AtomicReference<>(EMPTY), Overflow.NONE, 0, 0, 0, context);
    }

    private Leaf(
            AtomicReference<byte[]> page,
            Overflow overflow,
            int size,
            int liveKeys,
            long revision,
            IndexContext context) {
        this.page = page;
        this.overflow = overflow;
        this.size = size;
        this.liveKeys = liveKeys;
        this.revision = revision;
        this.context = context;
        this.heapBytes = OVERHEAD_BYTES + HeapSize.ofArray(page().length) + overflow.heapBytes();
    }

    private Leaf copy(byte[] data, Overflow overflow, int size, int liveKeys, long newRevision) {
        long maxRevision = Math.max(revision, newRevision);
        return new Leaf(new AtomicReference<>(data), overflow, size, liveKeys, maxRevision, context)
                .withGarbageAt(garbageRevision);
    }

    /** Lowers the garbage revision of a leaf that is not in the tree yet, and returns the leaf. */
    private Leaf withGarbageAt(long mainRevision) {
        garbageRevision = Math.min(garbageRevision, mainRevision);
        return this;
    }

    /** Corrects the garbage revision of a copy that lacks some versions, and returns the copy. */
    private Leaf withRemainingGarbage() {
        if (garbageRevision == KeyIndex.NO_GARBAGE) return this;
        garbageRevision = KeyIndex.NO_GARBAGE;
        byte[] data = page();
        for (int i = 0, offset = 0; i < size; i++, offset = next(data, offset)) {
            withGarbageAt(garbageRevision(data, i, offset));
        }
        return this;
    }

    /** Returns the lowest revision at which a compaction removes the oldest version of a slot. */
    private long garbageRevision(byte[] data, int index, int offset) {
        History history = overflow.history(index);
        boolean isTombstone = false;
        long oldestRevision = KeyIndex.NO_GARBAGE;
        long successorRevision = KeyIndex.NO_GARBAGE;
        // The two oldest versions are in the last two blocks. Block -1 is the one in the page.
        for (int i = Math.max(-1, history.blockCount() - 2); i < history.blockCount(); i++) {
            byte[] block = i < 0 ? data : history.block(i);
            int end = i < 0 ? next(data, offset) : block.length;
            int start = i < 0 ? versions(data, offset) : 0;
            for (int at = start; at < end; at = VersionCodec.end(block, at)) {
                successorRevision = oldestRevision;
                oldestRevision = mainRevision(block, at);
                isTombstone = VersionCodec.isTombstone(block, at);
            }
        }
        return isTombstone ? oldestRevision : successorRevision;
    }

    /** Returns the newest versions of the keys with garbage at a revision, in ascending order. */
    List<IndexEntry> withGarbage(long compactRevision) {
        List<IndexEntry> entries = new ArrayList<>();
        byte[] data = page();
        byte[] prefix = new byte[LONG_KEY_BYTES];
        for (int i = 0, offset = 0; i < size; i++, offset = next(data, offset)) {
            int shared = shared(data, offset);
            System.arraycopy(
                    data, offset + HEADER_BYTES, prefix, shared, suffixLength(data, offset));
            if (garbageRevision(data, i, offset) <= compactRevision) {
                entries.add(entry(data, i, offset, key(data, i, offset, prefix)));
            }
        }
        return entries;
    }

    private byte[] page() {
        return requireNonNull(page.get());
    }

    /**
     * The result of a search: the slot of a key, or of its successor if it was not found.
     *
     * @param data the page that {@code offset} refers to
     * @param sharedWithPrevious the length of the key's common prefix with the previous slot's key
     * @param sharedWithSlot the length of the key's common prefix with this slot's key
     */
    record Slot(
            byte[] data,
            int index,
            int offset,
            boolean found,
            int sharedWithPrevious,
            int sharedWithSlot) {}

    /** Searches for a key without decompressing the keys that precede it. */
    Slot find(byte[] key) {
        return find(page(), key);
    }

    private Slot find(byte[] data, byte[] key) {
        int keyLength = Math.min(key.length, LONG_KEY_BYTES);
        int matched = 0;
        for (int index = 0, offset = 0; index < size; index++, offset = next(data, offset)) {
            int shared = shared(data, offset);
            // This key still has the byte that made the previous key less than the search key.
            if (shared > matched) continue;
            if (shared < matched) return new Slot(data, index, offset, false, matched, shared);
            int position = offset + HEADER_BYTES;
            int end = versions(data, offset);
            int common = matched;
            while (position < end && common < keyLength && data[position] == key[common]) {
                position++;
                common++;
            }
            int comparison;
            if (common == LONG_KEY_BYTES) {
                comparison = Arrays.compareUnsigned(requireNonNull(overflow.longKey(index)), key);
            } else if (position < end && common < keyLength) {
                comparison = Byte.compareUnsigned(data[position], key[common]);
            } else comparison = (end - position) - (keyLength - common);
            if (comparison >= 0) {
                return new Slot(data, index, offset, comparison == 0, matched, common);
            }
            matched = common;
        }
        return new Slot(data, size, data.length, false, matched, 0);
    }

    /** Returns the newest version of the key that a search was for, or null if it is absent. */
    @Nullable IndexEntry get(Slot slot, byte[] key) {
        if (!slot.found) return null;
        byte[] longKey = overflow.longKey(slot.index);
        return entry(slot.data, slot.index, slot.offset, longKey == null ? key : longKey);
    }

    boolean ascend(byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        byte[] data = page();
        byte[] key = from == null ? EMPTY : from;
        Slot first = find(data, key);
        int end = to == null ? size : find(data, to).index;
        for (int i = first.index, offset = first.offset;
                i < end;
                i++, offset = next(data, offset)) {
            key = key(data, i, offset, key);
            if (!visitor.visit(entry(data, i, offset, key))) return false;
        }
        return true;
    }

    boolean descend(byte @Nullable [] from, byte @Nullable [] to, Visitor visitor) {
        List<IndexEntry> entries = new ArrayList<>(size);
        ascend(from, to, entries::add);
        for (IndexEntry entry : entries.reversed()) if (!visitor.visit(entry)) return false;
        return true;
    }

    /** Returns the live key with the given zero-based rank, which must exist. */
    IndexEntry select(int rank) {
        byte[] data = page();
        byte[] key = EMPTY;
        for (int i = 0, offset = 0; ; i++, offset = next(data, offset)) {
            key = key(data, i, offset, key);
            if (!newest(data, offset).tombstone && rank-- == 0) return entry(data, i, offset, key);
        }
    }

    /** Returns the number of live keys in the slots before {@code index}. */
    int liveKeysBefore(int index) {
        if (liveKeys == size) return index;
        byte[] data = page();
        int count = 0;
        for (int i = 0, offset = 0; i < index; i++, offset = next(data, offset)) {
            if (!newest(data, offset).tombstone) count++;
        }
        return count;
    }

    int countAt(byte @Nullable [] from, byte @Nullable [] to, long pastRevision) {
        byte[] data = page();
        Slot first = find(data, from == null ? EMPTY : from);
        int end = to == null ? size : find(data, to).index;
        int count = 0;
        for (int i = first.index, offset = first.offset;
                i < end;
                i++, offset = next(data, offset)) {
            VersionCodec newest = newest(data, offset);
            boolean existed =
                    newest.mainRevision <= pastRevision
                            ? !newest.tombstone
                            : entry(data, i, offset, EMPTY).visibleAt(pastRevision) != null;
            if (existed) count++;
        }
        return count;
    }

    /** Returns whether a key in [from, to) has a version at or after a revision. */
    boolean hasChanged(byte @Nullable [] from, byte @Nullable [] to, long firstRevision) {
        return !ascend(from, to, newest -> newest.mainRevision < firstRevision);
    }

    /** Estimates the bytes that {@link #findChanges} reads: about one block for each key. */
    long changeSearchBytes() {
        return Math.min(heapBytes, (long) size * History.MAX_BLOCK_BYTES);
    }

    /** Passes the versions of the keys in [from, to) to a search, as far as it wants them. */
    void findChanges(byte @Nullable [] from, byte @Nullable [] to, ChangeSearch search) {
        byte[] data = page();
        search.onRead(data.length);
        Slot first = find(data, from == null ? EMPTY : from);
        int end = to == null ? size : find(data, to).index;
        for (int i = first.index, offset = first.offset;
                i < end;
                i++, offset = next(data, offset)) {
            if (mainRevision(data, versions(data, offset)) >= search.firstRevision) {
                findChanges(data, i, offset, search);
            }
        }
    }

    /** Visits the blocks of a slot from old to new, until one ends after the search does. */
    private void findChanges(byte[] data, int index, int offset, ChangeSearch search) {
        History history = overflow.history(index);
        byte[] key = null;
        // Block -1 is the one in the page.
        for (int i = history.lastBlockNotBefore(search.firstRevision, 0, context.revisions());
                i >= -1;
                i--) {
            byte[] block = i < 0 ? data : history.block(i);
            int start = i < 0 ? versions(data, offset) : 0;
            int end = i < 0 ? next(data, offset) : block.length;
            search.onRead(end - start);
            for (int at = start; at < end; at = VersionCodec.end(block, at)) {
                long mainRevision = mainRevision(block, at);
                if (mainRevision < search.firstRevision) break;
                if (mainRevision > search.lastRevision
                        || !search.wants(VersionCodec.isTombstone(block, at))) {
                    continue;
                }
                VersionCodec version = decode(block, at);
                if (version.isBefore(search.firstRevision, search.firstSubRevision)) break;
                if (key == null) key = key(index);
                search.add(new IndexEntry(key, version, null, context));
            }
            if (mainRevision(block, start) > search.lastRevision) return;
        }
    }

    private VersionCodec newest(byte[] data, int offset) {
        VersionCodec newest = decode(data, versions(data, offset));
        return newest.mainRevision > revision ? decode(data, newest.end) : newest;
    }

    private VersionCodec decode(byte[] block, int offset) {
        return new VersionCodec(block, offset, context.revisions());
    }

    private long mainRevision(byte[] block, int offset) {
        return VersionCodec.mainRevision(block, offset, context.revisions());
    }

    private IndexEntry entry(byte[] data, int index, int offset, byte[] key) {
        VersionCodec newest = newest(data, offset);
        int end = next(data, offset);
        // Copy the older versions, so that the entry does not keep the page on the heap.
        byte[] older = newest.end == end ? EMPTY : Arrays.copyOfRange(data, newest.end, end);
        return new IndexEntry(
                key, newest, IndexEntry.Older.of(older, 0, overflow.history(index), 0), context);
    }

    /** Decompresses the key of a slot, given any key that starts with its shared prefix. */
    private byte[] key(byte[] data, int index, int offset, byte[] previousKey) {
        byte[] longKey = overflow.longKey(index);
        if (longKey != null) return longKey;
        int shared = shared(data, offset);
        byte[] key = Arrays.copyOf(previousKey, shared + suffixLength(data, offset));
        System.arraycopy(data, offset + HEADER_BYTES, key, shared, key.length - shared);
        return key;
    }

    /** Returns the key of a slot. The caller must not modify it. */
    byte[] key(int index) {
        byte[] longKey = overflow.longKey(index);
        if (longKey != null) return longKey;
        byte[] data = page();
        byte[] key = new byte[LONG_KEY_BYTES];
        int length = 0;
        for (int i = 0, offset = 0; i <= index; i++, offset = next(data, offset)) {
            int shared = shared(data, offset);
            length = shared + suffixLength(data, offset);
            System.arraycopy(data, offset + HEADER_BYTES, key, shared, length - shared);
        }
        return Arrays.copyOf(key, length);
    }

    /** Returns a leaf with those keys of this one that follow the given key. */
    Leaf after(byte[] lastKey) {
        Leaf rest = this;
        while (rest.size > 0 && Arrays.compareUnsigned(rest.key(0), lastKey) <= 0) {
            byte[] first = rest.key(0);
            rest = rest.remove(rest.find(first), first);
        }
        return rest;
    }

    /**
     * Writes the new gaps of the {@link RevisionMap}, the page and the overflow. The page may
     * include deletions that are newer than this leaf.
     *
     * @param writtenGaps the result of this method for the previous leaf, or 0
     */
    int writeTo(DataOutput out, int writtenGaps) throws IOException {
        // Read before the gaps, because a deletion can add one and replace the page.
        byte[] data = page();
        int gaps = context.revisions().writeTo(out, writtenGaps);
        IndexCodec.writeBytes(out, data);
        overflow.writeTo(out);
        return gaps;
    }

    /** Reads what {@link #writeTo} wrote after the gaps. */
    static Leaf read(DataInput in, IndexContext context) throws IOException {
        byte[] data = IndexCodec.readBytes(in);
        int size = 0;
        int liveKeys = 0;
        long revision = 0;
        for (int offset = 0; offset < data.length; offset = next(data, offset)) {
            VersionCodec newest =
                    new VersionCodec(data, versions(data, offset), context.revisions());
            size++;
            if (!newest.tombstone) liveKeys++;
            revision = Math.max(revision, newest.mainRevision);
        }
        var page = new AtomicReference<>(data);
        return new Leaf(page, Overflow.read(in), size, liveKeys, revision, context)
                .withGarbageAt(0)
                .withRemainingGarbage();
    }

    /** Returns a copy with a new key, at a slot where it was not found. */
    Leaf insert(Slot slot, IndexEntry entry) {
        byte[] old = slot.data;
        byte[] version = VersionCodec.encode(entry, context.revisions());
        int shared = slot.sharedWithPrevious;
        int suffixLength = Math.min(entry.key.length, LONG_KEY_BYTES) - shared;
        int slotBytes = HEADER_BYTES + suffixLength + version.length;
        int offset = slot.offset;
        // The successor may share more with the new key than with its old predecessor.
        boolean hasSuccessor = slot.index < size;
        int dropped = hasSuccessor ? slot.sharedWithSlot - shared(old, offset) : 0;
        byte[] data = splice(old, offset, offset + dropped, slotBytes);
        setHeader(data, offset, shared, suffixLength, version.length);
        System.arraycopy(entry.key, shared, data, offset + HEADER_BYTES, suffixLength);
        System.arraycopy(version, 0, data, versions(data, offset), version.length);
        if (hasSuccessor) {
            setHeader(
                    data,
                    offset + slotBytes,
                    slot.sharedWithSlot,
                    suffixLength(old, offset) - dropped,
                    versionsLength(old, offset));
        }
        byte[] longKey = entry.key.length >= LONG_KEY_BYTES ? entry.key : null;
        return copy(
                        data,
                        overflow.insert(slot.index, longKey),
                        size + 1,
                        liveKeys + entry.liveCount(),
                        entry.mainRevision)
                .withGarbageAt(entry.tombstone() ? entry.mainRevision : KeyIndex.NO_GARBAGE);
    }

    /**
     * Returns a copy with a new version of the key at a slot.
     *
     * @param frozenRevision the newest main revision in any leaf that readers may use
     */
    Leaf update(Slot slot, IndexEntry newest, IndexEntry entry, long frozenRevision) {
        byte[] version = VersionCodec.encode(entry, context.revisions());
        int start = versions(slot.data, slot.offset);
        int keptBytes = versionsLength(slot.data, slot.offset);
        int end = start + keptBytes;
        boolean deletion = entry.tombstone() && !newest.tombstone();
        Overflow newOverflow = overflow;
        // A deletion always stays in the page, so that it needs no memory but its tombstone.
        if (!deletion && version.length + keptBytes > MAX_VERSION_BYTES) {
            byte[] older = Arrays.copyOfRange(slot.data, start, end);
            newOverflow =
                    overflow.withHistory(slot.index, overflow.history(slot.index).withNewer(older));
            keptBytes = 0;
        }
        byte[] data = splice(slot.data, start, end - keptBytes, version.length);
        System.arraycopy(version, 0, data, start, version.length);
        setVersionsLength(data, slot.offset, version.length + keptBytes);
        int newLiveKeys = liveKeys + entry.liveCount() - newest.liveCount();
        if (deletion && entry.mainRevision > frozenRevision) {
            page.set(data);
            long newRevision = Math.max(revision, entry.mainRevision);
            return new Leaf(page, overflow, size, newLiveKeys, newRevision, context)
                    .withGarbageAt(Math.min(garbageRevision, entry.mainRevision));
        }
        return copy(data, newOverflow, size, newLiveKeys, entry.mainRevision)
                .withGarbageAt(entry.mainRevision);
    }

    /**
     * Returns a copy without those versions of a key that precede the given main and sub revision,
     * and without the key if no version is left.
     */
    Leaf removeBefore(Slot slot, byte[] key, long mainRevision, int subRevision) {
        var cut = new Cut(slot, mainRevision, subRevision, context.revisions());
        boolean removesAll = cut.keptEnd == versions(slot.data, slot.offset);
        return removesAll ? remove(slot, key) : trim(List.of(cut));
    }

    /** The position before which the versions of a key are removed. */
    static final class Cut {
        private final Slot slot;
        private final long mainRevision;
        private final int subRevision;

        /** The offsets after the key's versions in the page: those that stay, and all. */
        private final int keptEnd;

        private final int end;

        Cut(Slot slot, long mainRevision, int subRevision, RevisionMap revisions) {
            this.slot = slot;
            this.mainRevision = mainRevision;
            this.subRevision = subRevision;
            int start = versions(slot.data, slot.offset);
            end = next(slot.data, slot.offset);
            keptEnd =
                    VersionCodec.firstBefore(
                            slot.data, start, end, mainRevision, subRevision, revisions);
        }
    }

    /**
     * Returns a copy without the older versions of several keys. Copies the page only once.
     *
     * @param cuts in ascending order of their slots. Each key must keep a version
     */
    Leaf trim(List<Cut> cuts) {
        byte[] old = page();
        int removedBytes = 0;
        for (Cut cut : cuts) removedBytes += cut.end - cut.keptEnd;
        byte[] data = new byte[old.length - removedBytes];
        Overflow newOverflow = overflow;
        int copiedEnd = 0;
        int shift = 0;
        for (Cut cut : cuts) {
            Slot slot = cut.slot;
            int keptEnd = cut.keptEnd;
            System.arraycopy(old, copiedEnd, data, copiedEnd - shift, keptEnd - copiedEnd);
            setVersionsLength(data, slot.offset - shift, keptEnd - versions(old, slot.offset));
            copiedEnd = cut.end;
            shift += copiedEnd - keptEnd;
            History history =
                    overflow.history(slot.index)
                            .withoutBefore(cut.mainRevision, cut.subRevision, context.revisions());
            newOverflow = newOverflow.withHistory(slot.index, history);
        }
        System.arraycopy(old, copiedEnd, data, copiedEnd - shift, old.length - copiedEnd);
        return copy(data, newOverflow, size, liveKeys, revision).withRemainingGarbage();
    }

    private Leaf remove(Slot slot, byte[] key) {
        byte[] data = splice(slot.data, slot.offset, next(slot.data, slot.offset), 0);
        if (slot.index < size - 1 && shared(data, slot.offset) > slot.sharedWithPrevious) {
            data = withShared(data, slot.offset, slot.sharedWithPrevious, key);
        }
        int newLiveKeys = newest(slot.data, slot.offset).tombstone ? liveKeys : liveKeys - 1;
        return copy(data, overflow.remove(slot.index), size - 1, newLiveKeys, revision)
                .withRemainingGarbage();
    }

    @Override
    boolean isOverfull() {
        return super.isOverfull() || page().length > MAX_PAGE_BYTES;
    }

    @Override
    boolean isUnderfull() {
        return super.isUnderfull() && page().length < MAX_PAGE_BYTES / 4;
    }

    @Override
    boolean canMergeWith(Node right) {
        return super.canMergeWith(right)
                && page().length + ((Leaf) right).page().length <= MAX_PAGE_BYTES * 3 / 4;
    }

    @Override
    Split split() {
        byte[] data = page();
        int middle = size / 2;
        int offset = 0;
        for (int i = 0; i < middle; i++) offset = next(data, offset);
        byte[] lastLeftKey = key(middle - 1);
        byte[] firstRightKey = key(data, middle, offset, lastLeftKey);
        byte[] left = Arrays.copyOf(data, offset);
        byte[] right = withShared(splice(data, 0, offset, 0), 0, 0, firstRightKey);
        int leftLiveKeys = liveKeysBefore(middle);
        return new Split(
                copy(left, overflow.slice(0, middle), middle, leftLiveKeys, revision)
                        .withRemainingGarbage(),
                separator(lastLeftKey, firstRightKey),
                copy(
                                right,
                                overflow.slice(middle, size),
                                size - middle,
                                liveKeys - leftLiveKeys,
                                revision)
                        .withRemainingGarbage());
    }

    /** Returns the shortest separator of two leaves (Bayer and Unterauer, "Prefix B-trees"). */
    static byte[] separator(byte[] lastLeftKey, byte[] firstRightKey) {
        return Arrays.copyOf(firstRightKey, Arrays.mismatch(lastLeftKey, firstRightKey) + 1);
    }

    @Override
    Leaf merge(byte[] separator, Node sibling) {
        Leaf right = (Leaf) sibling;
        byte[] firstRightKey = right.key(0);
        int shared = Math.min(Arrays.mismatch(key(size - 1), firstRightKey), LONG_KEY_BYTES);
        byte[] head = page();
        byte[] tail = withShared(right.page(), 0, shared, firstRightKey);
        byte[] data = Arrays.copyOf(head, head.length + tail.length);
        System.arraycopy(tail, 0, data, head.length, tail.length);
        return copy(
                        data,
                        overflow.append(size, right.overflow),
                        size + right.size,
                        liveKeys + right.liveKeys,
                        right.revision)
                .withGarbageAt(right.garbageRevision);
    }

    /**
     * Returns a copy of a page in which a slot shares a different number of bytes.
     *
     * @param key any key that starts with the slot's old shared prefix
     */
    private static byte[] withShared(byte[] old, int offset, int shared, byte[] key) {
        int added = shared(old, offset) - shared;
        int suffix = offset + HEADER_BYTES;
        byte[] data = splice(old, suffix, suffix + Math.max(-added, 0), Math.max(added, 0));
        if (added > 0) System.arraycopy(key, shared, data, suffix, added);
        setHeader(
                data,
                offset,
                shared,
                suffixLength(old, offset) + added,
                versionsLength(old, offset));
        return data;
    }

    /** Returns a copy of a page with [from, to) replaced by {@code length} zeros. */
    private static byte[] splice(byte[] old, int from, int to, int length) {
        byte[] data = new byte[old.length - (to - from) + length];
        System.arraycopy(old, 0, data, 0, from);
        System.arraycopy(old, to, data, from + length, old.length - to);
        return data;
    }

    private static void setHeader(
            byte[] data, int offset, int shared, int suffixLength, int versionsLength) {
        data[offset] = (byte) shared;
        data[offset + 1] = (byte) suffixLength;
        setVersionsLength(data, offset, versionsLength);
    }

    private static void setVersionsLength(byte[] data, int offset, int length) {
        data[offset + 2] = (byte) length;
    }

    private static int shared(byte[] data, int offset) {
        return data[offset] & 0xff;
    }

    private static int suffixLength(byte[] data, int offset) {
        return data[offset + 1] & 0xff;
    }

    private static int versionsLength(byte[] data, int offset) {
        return data[offset + 2] & 0xff;
    }

    /** Returns the offset of a slot's versions. */
    private static int versions(byte[] data, int offset) {
        return offset + HEADER_BYTES + suffixLength(data, offset);
    }

    /** Returns the offset of the next slot. */
    private static int next(byte[] data, int offset) {
        return versions(data, offset) + versionsLength(data, offset);
    }
}
