package io.quorate.engine.state.watch;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.RevisionKey;

import org.jspecify.annotations.Nullable;

import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * A put or a deletion of one key. An event and its arrays are shared by all watchers that receive
 * it, and must not be modified. Thread-safe.
 */
public final class WatchEvent {
    private static final int OVERHEAD_BYTES = 96;
    private static final AtomicIntegerFieldUpdater<WatchEvent> HOLDERS =
            AtomicIntegerFieldUpdater.newUpdater(WatchEvent.class, "holders");

    private final byte[] key;
    private final long revision;
    private final int subRevision;

    /** The stored record of a put, or null for a deletion. */
    private final byte @Nullable [] record;

    private final byte @Nullable [] previousRecord;

    /** The length of the previous record, which may be known without the record; otherwise 0. */
    private final int previousRecordBytes;

    /** Encoded lazily. The race is benign, because all threads compute the same bytes. */
    private volatile byte @Nullable [] deletedKeyValue;

    /**
     * Lets watchers share the result of {@link #withPrevious}. The reference is weak, because the
     * previous record is not part of this event's size.
     */
    private volatile @Nullable WeakReference<WatchEvent> cachedWithPrevious;

    /** The number of queued messages and pages that hold this event; see {@link WatchMemory}. */
    @SuppressWarnings("UnusedVariable") // accessed through HOLDERS
    private volatile int holders;

    private WatchEvent(
            byte[] key,
            long revision,
            int subRevision,
            byte @Nullable [] record,
            byte @Nullable [] previousRecord,
            int previousRecordBytes) {
        this.key = key;
        this.revision = revision;
        this.subRevision = subRevision;
        this.record = record;
        this.previousRecord = previousRecord;
        this.previousRecordBytes = previousRecordBytes;
    }

    /** Returns the event for a new version, which must still have its record. */
    public static WatchEvent of(IndexEntry entry) {
        return of(entry, entry.tombstone() ? null : Objects.requireNonNull(entry.record()));
    }

    /** Returns the event for a version, given its record, or null for a tombstone. */
    static WatchEvent of(IndexEntry entry, byte @Nullable [] record) {
        return new WatchEvent(entry.key, entry.mainRevision, entry.subRevision(), record, null, 0);
    }

    static WatchEvent fromRecord(byte[] revisionKey, byte[] record) {
        return new WatchEvent(
                new KeyValueCodec().read(record).key(),
                RevisionKey.mainRevision(revisionKey),
                Math.toIntExact(RevisionKey.subRevision(revisionKey)),
                RevisionKey.isTombstone(revisionKey) ? null : record,
                null,
                0);
    }

    public byte[] key() {
        return key;
    }

    /** Returns the revision of the change. All events of a transaction have the same revision. */
    public long revision() {
        return revision;
    }

    int subRevision() {
        return subRevision;
    }

    /** Returns whether this event precedes a position in the history. */
    boolean isBefore(long otherRevision, int otherSubRevision) {
        return revision < otherRevision
                || (revision == otherRevision && subRevision < otherSubRevision);
    }

    public boolean isDelete() {
        return record == null;
    }

    /** Returns whether this is a put that created the key. */
    public boolean isCreate() {
        return record != null && new KeyValueCodec().read(record).createRevision() == revision;
    }

    /**
     * Returns the encoded {@code mvccpb.KeyValue}. For a deletion, it has only the key and the mod
     * revision.
     */
    public byte[] keyValue() {
        if (record != null) return record;
        byte[] encoded = deletedKeyValue;
        if (encoded == null) {
            encoded = KeyValueCodec.encode(key, 0, revision, 0, new byte[0], 0);
            deletedKeyValue = encoded;
        }
        return encoded;
    }

    /** Returns {@link #keyValue()} in decoded form. */
    public KeyValue decodedKeyValue() {
        return KeyValueCodec.decode(keyValue());
    }

    /**
     * Returns the encoded {@code mvccpb.KeyValue} before the change, or null if the watch did not
     * request it, the key did not exist, or that version has been compacted.
     */
    public byte @Nullable [] previousKeyValue() {
        return previousRecord;
    }

    /**
     * Returns the length of the encoded previous key-value, or 0 if there is none. Unlike {@link
     * #previousKeyValue}, this is also valid while a cursor {@linkplain EventCursor#beginMeasuring
     * measures}.
     */
    public int previousKeyValueBytes() {
        return previousRecordBytes;
    }

    /** Returns a copy that has only the length of its previous key-value. */
    WatchEvent withPreviousBytes(int bytes) {
        return new WatchEvent(key, revision, subRevision, record, null, bytes);
    }

    /** Returns a copy that has a previous key-value. */
    WatchEvent withPrevious(byte[] previous) {
        WatchEvent copy =
                new WatchEvent(key, revision, subRevision, record, previous, previous.length);
        cachedWithPrevious = new WeakReference<>(copy);
        return copy;
    }

    /** Returns the result of an earlier {@link #withPrevious}, if it is still on the heap. */
    @Nullable WatchEvent cachedWithPrevious() {
        WeakReference<WatchEvent> cached = cachedWithPrevious;
        return cached == null ? null : cached.get();
    }

    /** Adds a holder, and returns whether it is the only one. */
    boolean retain() {
        return HOLDERS.getAndIncrement(this) == 0;
    }

    /** Removes a holder, and returns whether it was the last one. */
    boolean release() {
        return HOLDERS.decrementAndGet(this) == 0;
    }

    /** Returns the approximate heap usage in bytes, which exceeds the encoded size. */
    public int bytes() {
        return OVERHEAD_BYTES
                + key.length
                + (record == null ? key.length : record.length)
                + (previousRecord == null ? 0 : previousRecord.length);
    }

    @Override
    public String toString() {
        return (isDelete() ? "DELETE " : "PUT ")
                + new String(key, StandardCharsets.UTF_8)
                + "@"
                + revision;
    }
}
