package io.quorate.engine.state.index;

import org.jspecify.annotations.Nullable;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;

/**
 * The data of a leaf that is too large for its page, by slot: long keys and long histories. Most
 * leaves have none and share {@link #NONE}. Immutable.
 */
final class Overflow {
    static final Overflow NONE = new Overflow(new Item[0], 0);

    /** The size of an {@code Overflow} or an {@code Item}. */
    private static final int OBJECT_BYTES = 24;

    /** May be shorter than the leaf, if the remaining slots have no data. */
    private final @Nullable Item[] items;

    private final long itemBytes;

    private Overflow(@Nullable Item[] items, long itemBytes) {
        this.items = items;
        this.itemBytes = itemBytes;
    }

    private static Overflow of(@Nullable Item[] items, long itemBytes) {
        return itemBytes == 0 ? NONE : new Overflow(items, itemBytes);
    }

    private static Overflow of(@Nullable Item[] items) {
        long itemBytes = 0;
        for (Item item : items) itemBytes += heapBytes(item);
        return of(items, itemBytes);
    }

    byte @Nullable [] longKey(int slot) {
        Item item = item(slot);
        return item == null ? null : item.longKey;
    }

    History history(int slot) {
        Item item = item(slot);
        return item == null ? History.EMPTY : item.history;
    }

    long heapBytes() {
        if (itemBytes == 0) return 0;
        return OBJECT_BYTES + HeapSize.ofArray((long) Integer.BYTES * items.length) + itemBytes;
    }

    Overflow withHistory(int slot, History history) {
        byte[] longKey = longKey(slot);
        Item item =
                longKey == null && history.blockCount() == 0 ? null : new Item(longKey, history);
        if (item == null && item(slot) == null) return this;
        @Nullable Item[] copy = Arrays.copyOf(items, Math.max(items.length, slot + 1));
        copy[slot] = item;
        return of(copy, itemBytes + heapBytes(item) - heapBytes(item(slot)));
    }

    Overflow insert(int slot, byte @Nullable [] longKey) {
        if (longKey == null && slot >= items.length) return this;
        @Nullable Item[] copy = Arrays.copyOf(items, Math.max(items.length, slot) + 1);
        System.arraycopy(copy, slot, copy, slot + 1, copy.length - slot - 1);
        copy[slot] = longKey == null ? null : new Item(longKey, History.EMPTY);
        return of(copy, itemBytes + heapBytes(copy[slot]));
    }

    Overflow remove(int slot) {
        if (slot >= items.length) return this;
        @Nullable Item[] copy = Arrays.copyOf(items, items.length - 1);
        System.arraycopy(items, slot + 1, copy, slot, copy.length - slot);
        return of(copy, itemBytes - heapBytes(items[slot]));
    }

    Overflow slice(int from, int to) {
        return from >= items.length ? NONE : of(Arrays.copyOfRange(items, from, to));
    }

    /** Returns a copy with the data of another leaf appended, starting at {@code firstSlot}. */
    Overflow append(int firstSlot, Overflow other) {
        @Nullable Item[] copy = Arrays.copyOf(items, firstSlot + other.items.length);
        System.arraycopy(other.items, 0, copy, firstSlot, other.items.length);
        return of(copy, itemBytes + other.itemBytes);
    }

    /** Writes the number of slots, and the long key (or no bytes) and the history of each. */
    void writeTo(DataOutput out) throws IOException {
        out.writeInt(items.length);
        for (int slot = 0; slot < items.length; slot++) {
            IndexCodec.writeBytes(out, Objects.requireNonNullElse(longKey(slot), new byte[0]));
            history(slot).writeTo(out);
        }
    }

    static Overflow read(DataInput in) throws IOException {
        @Nullable Item[] items = new Item[in.readInt()];
        for (int slot = 0; slot < items.length; slot++) {
            byte[] longKey = IndexCodec.readBytes(in);
            History history = History.read(in);
            if (longKey.length > 0) items[slot] = new Item(longKey, history);
            else if (history.blockCount() > 0) items[slot] = new Item(null, history);
        }
        return of(items);
    }

    private @Nullable Item item(int slot) {
        return slot < items.length ? items[slot] : null;
    }

    private static long heapBytes(@Nullable Item item) {
        if (item == null) return 0;
        long keyBytes = item.longKey == null ? 0 : HeapSize.ofArray(item.longKey.length);
        return OBJECT_BYTES + keyBytes + item.history.heapBytes();
    }

    private record Item(byte @Nullable [] longKey, History history) {}
}
