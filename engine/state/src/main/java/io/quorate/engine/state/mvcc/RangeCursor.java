package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.index.KeyIndex;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.FieldCopier;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the result of a deferred range in pages, as a repeated protobuf field. Stored records are
 * already in wire format, so they are copied without being parsed. Not thread-safe. Methods throw
 * as described in {@link PinnedReader}.
 *
 * <p>Between pages, the cursor keeps a partly copied record. {@link #trim} discards it, at the cost
 * of reading it again.
 */
public final class RangeCursor {
    private final RangeScan scan;
    private final FieldCopier copier = new FieldCopier();

    /** Null if the result is in index order. */
    private final @Nullable List<RangeSorter.Item> sorted;

    /** The number of key-values that have been read completely. */
    private int position;

    /** The last key that a scan of the index has passed, or null to start over. */
    private byte @Nullable [] lastKey;

    /** The number of keys up to and including {@link #lastKey}; at most {@link #position}. */
    private int passed;

    /** The element at {@link #position}, if it is cached. */
    private byte @Nullable [] element;

    /**
     * Creates a cursor at the first key-value. If the result must be sorted, this sorts it, and the
     * cursor retains up to {@link RangeScan#sortBytes}.
     */
    public RangeCursor(RangeScan scan) {
        this.scan = scan;
        sorted = scan.query().needsSort() ? RangeSorter.sort(scan) : null;
    }

    /** Moves to the end, and returns the last key of the result, or an empty array. */
    public byte[] skipToLastKey() {
        byte[][] key = {new byte[0]};
        advance((entry, records) -> {
            key[0] = entry.key;
            return true;
        });
        return key[0];
    }

    /** Moves to the end, and returns the key-values. */
    List<KeyValue> toList() {
        List<KeyValue> kvs = new ArrayList<>(scan.size());
        advance((entry, records) -> kvs.add(KeyValueCodec.decode(scan.element(entry, records))));
        return kvs;
    }

    /**
     * Copies the next bytes, until the page is full or the result ends.
     *
     * @param fieldNumber 1 to 15
     * @return the number of key-values that this page has completed
     */
    public int read(int fieldNumber, ByteBuffer page) {
        int start = position;
        advance((entry, records) -> {
            if (!page.hasRemaining()) return false;
            if (element == null) element = scan.element(entry, records);
            if (!copier.copy(
                    page, KeyValueCodec.fieldHeader(fieldNumber, element.length), element)) {
                return false;
            }
            element = null;
            return true;
        });
        return position - start;
    }

    /**
     * Releases all but a few kilobytes of {@link RangeScan#cursorBytes}, and keeps the position.
     */
    public void trim() {
        element = null;
        if (lastKey != null && lastKey.length > RangeScan.SMALL_KEY_BYTES) {
            lastKey = null;
            passed = 0;
        }
    }

    /** Visits the remaining key-values. The cursor stays on one for which the visitor is false. */
    private void advance(RangeScan.Visitor visitor) {
        List<RangeSorter.Item> items = sorted;
        if (items != null) {
            scan.reader().read((root, records) -> visitSorted(items, root, records, visitor));
        } else if (position < scan.size()) {
            scan.scan(lastKey, (entry, records) -> pass(entry, records, visitor));
        }
    }

    private int visitSorted(
            List<RangeSorter.Item> items,
            KeyIndex.Node root,
            RecordReader records,
            RangeScan.Visitor visitor) {
        while (position < items.size()
                && visitor.visit(scan.get(root, items.get(position).key()), records)) {
            position++;
        }
        return position;
    }

    /** Moves past a key unless the visitor declines it, and returns whether to continue. */
    private boolean pass(IndexEntry entry, RecordReader records, RangeScan.Visitor visitor) {
        if (passed == position) {
            if (!visitor.visit(entry, records)) return false;
            position++;
        }
        passed++;
        lastKey = entry.key;
        return position < scan.size();
    }
}
