package io.quorate.engine.state.index;

import static com.google.protobuf.CodedOutputStream.computeUInt64SizeNoTag;

import org.jspecify.annotations.Nullable;

/**
 * One version of a key. Immutable.
 *
 * <p>The index does not keep entries. It decodes a new one, of about 100 bytes plus the key, for
 * each access, so neither entries nor their keys can be compared by identity. An entry that was
 * read from the index leads to the older versions that the index had at that time, and keeps them
 * on the heap. One that was created by {@link #put} or {@link #tombstone} has no older versions.
 */
public final class IndexEntry {
    /** Must not be modified. */
    public final byte[] key;

    public final long mainRevision;
    private final int subRevision;
    private final boolean tombstone;
    private final long createRevision;
    private final long version;
    private final long lease;
    private final int recordBytes;

    /** The record of a new entry. */
    private final byte @Nullable [] record;

    /** Null unless the entry was read from the index. */
    private final @Nullable IndexContext context;

    /** The older versions, or null if there are none. */
    private final @Nullable Older older;

    /**
     * A position in the versions of a key: the rest of a block, followed by the blocks of a history
     * from {@code nextBlock} onward.
     */
    record Older(byte[] block, int offset, History history, int nextBlock) {
        static @Nullable Older of(byte[] block, int offset, History history, int nextBlock) {
            if (offset < block.length) return new Older(block, offset, history, nextBlock);
            if (nextBlock == history.blockCount()) return null;
            return new Older(history.block(nextBlock), 0, history, nextBlock + 1);
        }
    }

    IndexEntry(byte[] key, VersionCodec fields, @Nullable Older older, IndexContext context) {
        this.key = key;
        this.mainRevision = fields.mainRevision;
        this.subRevision = fields.subRevision;
        this.tombstone = fields.tombstone;
        this.createRevision = fields.createRevision;
        this.version = fields.version;
        this.lease = fields.lease;
        this.recordBytes = fields.recordBytes;
        this.record = null;
        this.context = context;
        this.older = older;
    }

    private IndexEntry(
            byte[] key,
            long mainRevision,
            int subRevision,
            boolean tombstone,
            long createRevision,
            long version,
            long lease,
            int recordBytes,
            byte @Nullable [] record) {
        this.key = key;
        this.mainRevision = mainRevision;
        this.subRevision = subRevision;
        this.tombstone = tombstone;
        this.createRevision = createRevision;
        this.version = version;
        this.lease = lease;
        this.recordBytes = recordBytes;
        this.record = record;
        this.context = null;
        this.older = null;
    }

    /**
     * Returns the entry for a put.
     *
     * @param record the encoded record of {@code recordBytes} bytes, or null if it is in the store
     */
    public static IndexEntry put(
            byte[] key,
            long mainRevision,
            int subRevision,
            long createRevision,
            long version,
            long lease,
            int recordBytes,
            byte @Nullable [] record) {
        return new IndexEntry(
                key,
                mainRevision,
                subRevision,
                false,
                createRevision,
                version,
                lease,
                recordBytes,
                record);
    }

    /**
     * Returns the entry for a deletion.
     *
     * @param record the encoded record, or null if it is in the store
     */
    public static IndexEntry tombstone(
            byte[] key, long mainRevision, int subRevision, byte @Nullable [] record) {
        return new IndexEntry(key, mainRevision, subRevision, true, 0, 0, 0, 0, record);
    }

    public int subRevision() {
        return subRevision;
    }

    public boolean tombstone() {
        return tombstone;
    }

    /** Returns the revision at which the key was last created, or 0 for a tombstone. */
    public long createRevision() {
        return createRevision;
    }

    /** Returns the number of puts since the key was last created, or 0 for a tombstone. */
    public long version() {
        return version;
    }

    /** Returns the ID of the attached lease, or 0 if there is none. */
    public long lease() {
        return lease;
    }

    /**
     * Returns the encoded record, or null if it must be read from the store. A record is evicted
     * from the cache only after its commit, so a view that is opened after this returned null
     * contains it, unless it has been compacted.
     */
    public byte @Nullable [] record() {
        return context == null ? record : context.cache().get(mainRevision, subRevision);
    }

    /** Returns the length of the encoded record, whether or not it is cached. */
    public int recordBytes() {
        // The record of a tombstone has only the key field: a tag, a length and the key.
        return tombstone ? 1 + computeUInt64SizeNoTag(key.length) + key.length : recordBytes;
    }

    /** Returns the version that this one replaced, or null if there is none in the index. */
    public @Nullable IndexEntry older() {
        return decode(older);
    }

    private @Nullable IndexEntry decode(@Nullable Older position) {
        if (position == null || context == null) return null;
        VersionCodec fields =
                new VersionCodec(position.block, position.offset, context.revisions());
        Older next = Older.of(position.block, fields.end, position.history, position.nextBlock);
        return new IndexEntry(key, fields, next, context);
    }

    /**
     * Returns the newest version at or before a revision, which may be a tombstone, or null if
     * there is none. Takes logarithmic time in the number of versions.
     */
    public @Nullable IndexEntry newestAt(long revision) {
        return newestBefore(revision, Integer.MAX_VALUE);
    }

    /** Returns the version that is visible at a revision, or null if the key did not exist then. */
    public @Nullable IndexEntry visibleAt(long revision) {
        return visibleAt(revision, Integer.MAX_VALUE);
    }

    /**
     * Returns the version that was visible just before the change with the given main and sub
     * revision, or null if the key did not exist then.
     */
    public @Nullable IndexEntry visibleAt(long mainRevision, int subRevision) {
        IndexEntry entry = newestBefore(mainRevision, subRevision);
        return entry == null || entry.tombstone ? null : entry;
    }

    private @Nullable IndexEntry newestBefore(long main, int sub) {
        if (mainRevision < main || (mainRevision == main && subRevision < sub)) return this;
        if (older == null || context == null) return null;
        RevisionMap revisions = context.revisions();
        History history = older.history;
        int index = history.lastBlockNotBefore(main, sub, revisions);
        Older start =
                index < older.nextBlock
                        ? older
                        : new Older(history.block(index), 0, history, index + 1);
        int offset =
                VersionCodec.firstBefore(
                        start.block, start.offset, start.block.length, main, sub, revisions);
        return decode(Older.of(start.block, offset, history, start.nextBlock));
    }

    /** Returns 1 for a put and 0 for a tombstone. */
    int liveCount() {
        return tombstone ? 0 : 1;
    }
}
