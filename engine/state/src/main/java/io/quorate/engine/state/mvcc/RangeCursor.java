package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Reads the result of a deferred range incrementally, as a repeated protobuf field. Stored records
 * are already in wire format, so they are copied without being parsed. Not thread-safe. Methods
 * throw as described in {@link PinnedReader}.
 *
 * <p>Between reads, the cursor keeps a partly copied record and the sorted keys that come next.
 * {@link #trim} discards both, at the cost of reading them again.
 */
public final class RangeCursor {
    private final RangeScan scan;

    /** Null if the result is in index order. */
    private final @Nullable RangeSorter sorter;

    private Deque<RangeSorter.Item> sorted = new ArrayDeque<>(0);

    /** The number of key-values that have been read completely. */
    private int position;

    /** The last key that was passed, after which the cursor resumes; null to start over. */
    private RangeSorter.@Nullable Item last;

    /** The number of keys up to and including {@link #last}; at most {@link #position}. */
    private int passed;

    /** The element at {@link #position}, if it is cached. */
    private byte @Nullable [] element;

    /** The bytes of that element that have been copied, including its field header. */
    private int copiedBytes;

    /**
     * Creates a cursor at the first key-value.
     *
     * @param maxSortBufferBytes a larger buffer needs fewer scans of a range that must be sorted
     */
    public RangeCursor(RangeScan scan, long maxSortBufferBytes) {
        this.scan = scan;
        sorter = scan.query().needsSort() ? new RangeSorter(scan, maxSortBufferBytes) : null;
    }

    /** Returns the memory that the cursor needs while it is not trimmed. */
    public long memoryBytes() {
        long elementBytes = scan.query().keysOnly() ? scan.maxKeyBytes() : scan.maxRecordBytes();
        return elementBytes + (sorter == null ? 2L * scan.maxKeyBytes() : sorter.memoryBytes());
    }

    /** Returns whether {@link #encodedBytes} has to sort, and therefore needs memory. */
    public boolean sortsToMeasure() {
        return sorter != null && scan.more();
    }

    /** Returns the total number of bytes that {@link #read} produces. Call it before reading. */
    public long encodedBytes() {
        if (!sortsToMeasure()) return scan.encodedBytes();
        long[] bytes = {0};
        forEach((entry, records) -> {
            bytes[0] += KeyValueCodec.fieldSize(scan.elementBytes(entry));
            return true;
        });
        return bytes[0];
    }

    /** Returns the last key of the result, or an empty array. Call it before reading. */
    public byte[] lastKey() {
        byte[][] key = {new byte[0]};
        forEach((entry, records) -> {
            key[0] = entry.key;
            return true;
        });
        return key[0];
    }

    List<KeyValue> toList() {
        List<KeyValue> kvs = new ArrayList<>(scan.size());
        forEach((entry, records) -> kvs.add(KeyValueCodec.decode(scan.element(entry, records))));
        return kvs;
    }

    /**
     * Copies the next bytes, until the buffer is full or the result ends.
     *
     * @param fieldNumber 1 to 15
     */
    public void read(int fieldNumber, ByteBuffer target) {
        advance((entry, records) -> {
            if (!target.hasRemaining()) return false;
            if (element == null) element = scan.element(entry, records);
            byte[] header = KeyValueCodec.fieldHeader(fieldNumber, element.length);
            if (!copy(header, 0, target) || !copy(element, header.length, target)) return false;
            element = null;
            copiedBytes = 0;
            return true;
        });
    }

    /** Copies what remains of a part that starts at an offset, and returns whether it all fit. */
    private boolean copy(byte[] part, int partOffset, ByteBuffer target) {
        int from = Math.min(copiedBytes - partOffset, part.length);
        int length = Math.min(part.length - from, target.remaining());
        target.put(part, from, length);
        copiedBytes += length;
        return from + length == part.length;
    }

    /** Releases all but a few kilobytes of memory. The cursor keeps its position. */
    public void trim() {
        element = null;
        sorted = new ArrayDeque<>(0);
        if (last != null && last.bytes() > RangeScan.SMALL_KEY_BYTES) startOver();
    }

    private void startOver() {
        last = null;
        passed = 0;
    }

    private void forEach(RangeScan.Visitor visitor) {
        advance(visitor);
        position = 0;
        startOver();
        trim();
    }

    /** Visits the remaining key-values. The cursor stays on one for which the visitor is false. */
    private void advance(RangeScan.Visitor visitor) {
        if (position == scan.size()) return;
        if (sorter == null) {
            scan.scan(
                    last == null ? null : last.key,
                    (entry, records) ->
                            pass(RangeSorter.Item.of(entry.key, 0), entry, records, visitor));
            return;
        }
        do {
            if (sorted.isEmpty()) sorted = sorter.select(last);
        } while (scan.reader().read((root, records) -> visitSorted(root, records, visitor)));
    }

    /** Visits the sorted keys, and returns whether another pass is needed. */
    private boolean visitSorted(
            KeyIndex.Node root, RecordReader records, RangeScan.Visitor visitor) {
        do {
            RangeSorter.Item item = sorted.getFirst();
            if (!pass(item, scan.get(root, item.key), records, visitor)) return false;
            sorted.removeFirst();
        } while (!sorted.isEmpty());
        return true;
    }

    /** Moves past a key unless the visitor declines it, and returns whether to continue. */
    private boolean pass(
            RangeSorter.Item item,
            IndexEntry entry,
            RecordReader records,
            RangeScan.Visitor visitor) {
        if (passed == position) {
            if (!visitor.visit(entry, records)) return false;
            position++;
        }
        passed++;
        last = item;
        return position < scan.size();
    }
}
