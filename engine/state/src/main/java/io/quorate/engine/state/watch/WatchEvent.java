package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * A put or a deletion of one key. An event and its arrays are shared by all watchers that receive
 * it, and must not be modified. Thread-safe.
 */
public final class WatchEvent {
    private final byte[] key;
    private final long revision;
    private final boolean delete;

    /** The stored record: the whole key-value for a put, and only the key for a deletion. */
    private final byte[] record;

    /**
     * Used to find the previous version; null for an event that was read from the store. This is
     * the event's own entry, so that compaction can unlink older versions and the event does not
     * keep them alive.
     */
    private final @Nullable IndexEntry entry;

    /** Encoded lazily. The race is benign, because all threads compute the same bytes. */
    private byte @Nullable [] keyValue;

    /** Loaded lazily. The race is benign, because all threads find the same record. */
    private volatile @Nullable PreviousRecord previous;

    private WatchEvent(
            byte[] key, long revision, boolean delete, byte[] record, @Nullable IndexEntry entry) {
        this.key = key;
        this.revision = revision;
        this.delete = delete;
        this.record = record;
        this.entry = entry;
        this.keyValue = delete ? null : record;
    }

    public static WatchEvent of(IndexEntry entry) {
        return new WatchEvent(
                entry.key,
                entry.mainRevision,
                entry.tombstone(),
                Objects.requireNonNull(entry.record()),
                entry);
    }

    static WatchEvent fromRecord(byte[] key, long revision, boolean delete, byte[] record) {
        return new WatchEvent(key, revision, delete, record, null);
    }

    public byte[] key() {
        return key;
    }

    /** Returns the revision of the change. All events of a transaction have the same revision. */
    public long revision() {
        return revision;
    }

    public boolean isDelete() {
        return delete;
    }

    /** Returns whether this is a put that created the key. */
    public boolean isCreate() {
        return !delete && new KeyValueCodec().read(record).createRevision() == revision;
    }

    /**
     * Returns the encoded {@code mvccpb.KeyValue}. For a deletion, it has only the key and the mod
     * revision.
     */
    public byte[] keyValue() {
        byte[] encoded = keyValue;
        if (encoded == null) {
            encoded = KeyValueCodec.encode(key, 0, revision, 0, new byte[0], 0);
            keyValue = encoded;
        }
        return encoded;
    }

    /** Returns {@link #keyValue()} in decoded form. */
    public KeyValue decodedKeyValue() {
        return KeyValueCodec.decode(keyValue());
    }

    /**
     * Returns the encoded {@code mvccpb.KeyValue} before the change, or null if the key did not
     * exist or that version has been compacted. Available only if the watch requested it; see
     * {@link WatchMessage.Events#prevKv}.
     */
    public byte @Nullable [] previousKeyValue() {
        PreviousRecord loaded = previous;
        return loaded == null ? null : loaded.record;
    }

    boolean isPreviousLoaded() {
        return previous != null;
    }

    /** Sets the previous record, or null if there is none. */
    void setPrevious(byte @Nullable [] previousRecord) {
        previous = new PreviousRecord(previousRecord);
    }

    @Nullable IndexEntry entry() {
        return entry;
    }

    /** Returns the approximate heap usage in bytes. */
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

    private record PreviousRecord(byte @Nullable [] record) {}
}
