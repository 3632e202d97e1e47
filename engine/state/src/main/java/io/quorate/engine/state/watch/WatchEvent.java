package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;

import java.nio.charset.StandardCharsets;

/**
 * One change of one key. Shared by all watches that see it, and so are its arrays: they are not to
 * be changed.
 */
public final class WatchEvent {
    private final byte[] key;
    private final long revision;
    private final boolean delete;

    /** The stored row: of a put the key-value itself, of a delete the key alone. */
    private final byte[] record;

    /**
     * Leads to the version before; null for an event that was read from the store. The entry
     * itself, not the one before: compaction cuts behind it, so an event keeps no history alive.
     */
    private final IndexEntry entry;

    /**
     * Encoded by the first thread that asks; threads that ask at the same time write equal bytes.
     */
    private byte[] keyValue;

    /** Looked up by the first thread that asks; threads that ask at the same time find the same. */
    private volatile Previous previous;

    private WatchEvent(byte[] key, long revision, boolean delete, byte[] record, IndexEntry entry) {
        this.key = key;
        this.revision = revision;
        this.delete = delete;
        this.record = record;
        this.entry = entry;
        this.keyValue = delete ? null : record;
    }

    public static WatchEvent of(IndexEntry entry) {
        return new WatchEvent(
                entry.key, entry.mainRevision, entry.tombstone(), entry.record(), entry);
    }

    static WatchEvent fromRecord(byte[] key, long revision, boolean delete, byte[] record) {
        return new WatchEvent(key, revision, delete, record, null);
    }

    public byte[] key() {
        return key;
    }

    /** The revision that made the change; several events of a transaction have the same. */
    public long revision() {
        return revision;
    }

    public boolean isDelete() {
        return delete;
    }

    /** Whether it is a put of a key that was not there before (WA-18). */
    public boolean isCreate() {
        return !delete && new KeyValueCodec().read(record).createRevision() == revision;
    }

    /**
     * The key-value in the wire form of mvccpb.KeyValue: for a put all of it (WA-16), for a delete
     * the key and the revision of the delete (WA-17).
     */
    public byte[] keyValue() {
        byte[] encoded = keyValue;
        if (encoded == null) {
            encoded = KeyValueCodec.encode(key, 0, revision, 0, new byte[0], 0);
            keyValue = encoded;
        }
        return encoded;
    }

    /** As {@link #keyValue()}, decoded. */
    public KeyValue decoded() {
        return KeyValueCodec.decode(keyValue());
    }

    /**
     * The key-value before the change in the wire form of mvccpb.KeyValue, for watches that asked
     * for it ({@link WatchMessage.Events#prevKv}); null when the key was not there, or when that
     * version has been compacted (WA-15).
     */
    public byte[] previousKeyValue() {
        Previous loaded = previous;
        return loaded == null ? null : loaded.row;
    }

    boolean isPreviousLoaded() {
        return previous != null;
    }

    /**
     * @param previousRecord the row, null for none
     */
    void setPrevious(byte[] previousRecord) {
        previous = new Previous(previousRecord);
    }

    IndexEntry entry() {
        return entry;
    }

    /** About what it holds in the heap. */
    int bytes() {
        return record.length + key.length + 64;
    }

    @Override
    public String toString() {
        return (delete ? "DELETE " : "PUT ")
                + new String(key, StandardCharsets.UTF_8)
                + "@"
                + revision;
    }

    private record Previous(byte[] row) {}
}
