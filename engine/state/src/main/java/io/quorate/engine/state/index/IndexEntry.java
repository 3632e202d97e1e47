package io.quorate.engine.state.index;

import org.jspecify.annotations.Nullable;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * One version of a key. The index holds the newest version, and each version links to the one that
 * it replaced. The apply thread creates entries and publishes them with the index; any thread may
 * read them.
 *
 * <p>An entry is immutable, except for two references that can be cleared and are never set again:
 *
 * <ul>
 *   <li>{@code record} is cleared on eviction from the cache, which happens only after the record
 *       is committed. A reader that finds it missing can therefore open a view of the store and
 *       read it there.
 *   <li>{@code older} is cleared when compaction removes the older versions. A reader at a past
 *       revision must check afterwards whether that revision has been compacted.
 * </ul>
 *
 * <p>There is one entry per version, so its size matters. This class has only the fields for a
 * key's first version or a tombstone; {@link UpdateEntry} and {@link ExtendedEntry} add the others.
 */
public sealed class IndexEntry {
    private static final VarHandle RECORD;
    private static final VarHandle OLDER;

    static {
        try {
            MethodHandles.Lookup lookup = MethodHandles.lookup();
            RECORD = lookup.findVarHandle(IndexEntry.class, "record", byte[].class);
            OLDER = lookup.findVarHandle(IndexEntry.class, "older", IndexEntry.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    /** Shared by all versions of the key. */
    public final byte[] key;

    public final long mainRevision;

    /** The sub revision, or its bitwise complement for a tombstone. */
    private final int encodedSubRevision;

    private int recordBytes;
    private @Nullable IndexEntry older;
    private byte @Nullable [] record;

    private IndexEntry(
            byte[] key,
            long mainRevision,
            int encodedSubRevision,
            @Nullable IndexEntry older,
            byte @Nullable [] record) {
        this.key = key;
        this.mainRevision = mainRevision;
        this.encodedSubRevision = encodedSubRevision;
        this.older = older;
        this.record = record;
        this.recordBytes = record == null ? 0 : record.length;
    }

    /** Returns the entry for a put, using the smallest class that can represent it. */
    public static IndexEntry put(
            byte[] key,
            long mainRevision,
            int subRevision,
            long createRevision,
            long version,
            long lease,
            @Nullable IndexEntry older,
            byte @Nullable [] record) {
        if (lease != 0 || version != (int) version) {
            return new ExtendedEntry(
                    key, mainRevision, subRevision, createRevision, version, lease, older, record);
        }
        return version == 1 && createRevision == mainRevision
                ? new IndexEntry(key, mainRevision, subRevision, older, record)
                : new UpdateEntry(
                        key,
                        mainRevision,
                        subRevision,
                        createRevision,
                        (int) version,
                        older,
                        record);
    }

    public static IndexEntry tombstone(
            byte[] key,
            long mainRevision,
            int subRevision,
            @Nullable IndexEntry older,
            byte @Nullable [] record) {
        return new IndexEntry(key, mainRevision, ~subRevision, older, record);
    }

    /** Returns a copy of this version that links to {@code older} and shares its key array. */
    public IndexEntry withOlder(IndexEntry older) {
        return tombstone()
                ? tombstone(older.key, mainRevision, subRevision(), older, record())
                : put(
                        older.key,
                        mainRevision,
                        subRevision(),
                        createRevision(),
                        version(),
                        lease(),
                        older,
                        record());
    }

    /** An update of an existing key, without a lease. */
    private static final class UpdateEntry extends IndexEntry {
        private final long createRevision;
        private final int version;

        UpdateEntry(
                byte[] key,
                long mainRevision,
                int subRevision,
                long createRevision,
                int version,
                @Nullable IndexEntry older,
                byte @Nullable [] record) {
            super(key, mainRevision, subRevision, older, record);
            this.createRevision = createRevision;
            this.version = version;
        }

        @Override
        public long createRevision() {
            return createRevision;
        }

        @Override
        public long version() {
            return version;
        }
    }

    /** A put with a lease, or with a version that does not fit in an int. */
    private static final class ExtendedEntry extends IndexEntry {
        private final long createRevision;
        private final long version;
        private final long lease;

        ExtendedEntry(
                byte[] key,
                long mainRevision,
                int subRevision,
                long createRevision,
                long version,
                long lease,
                @Nullable IndexEntry older,
                byte @Nullable [] record) {
            super(key, mainRevision, subRevision, older, record);
            this.createRevision = createRevision;
            this.version = version;
            this.lease = lease;
        }

        @Override
        public long createRevision() {
            return createRevision;
        }

        @Override
        public long version() {
            return version;
        }

        @Override
        public long lease() {
            return lease;
        }
    }

    public int subRevision() {
        return encodedSubRevision < 0 ? ~encodedSubRevision : encodedSubRevision;
    }

    public boolean tombstone() {
        return encodedSubRevision < 0;
    }

    /** Returns the revision at which the key was last created, or 0 for a tombstone. */
    public long createRevision() {
        return encodedSubRevision < 0 ? 0 : mainRevision;
    }

    /** Returns the number of puts since the key was last created, or 0 for a tombstone. */
    public long version() {
        return encodedSubRevision < 0 ? 0 : 1;
    }

    /** Returns the ID of the attached lease, or 0 if there is none. */
    public long lease() {
        return 0;
    }

    /** Returns the encoded record, or null if it must be read from the store. */
    public byte @Nullable [] record() {
        return (byte[]) RECORD.getAcquire(this);
    }

    /** Returns the length of the encoded record, whether or not it is cached. */
    public int recordBytes() {
        return recordBytes;
    }

    /** Sets the record length of an unpublished entry that was created without its record. */
    public IndexEntry withRecordBytes(int length) {
        recordBytes = length;
        return this;
    }

    public void evictRecord() {
        RECORD.setRelease(this, null);
    }

    public @Nullable IndexEntry older() {
        return (IndexEntry) OLDER.getAcquire(this);
    }

    public void setOlder(@Nullable IndexEntry entry) {
        OLDER.setRelease(this, entry);
    }

    /**
     * Returns the newest version at or before a revision, which may be a tombstone, or null if
     * there is none.
     */
    public @Nullable IndexEntry newestAt(long revision) {
        IndexEntry entry = this;
        while (entry != null && entry.mainRevision > revision) entry = entry.older();
        return entry;
    }

    /** Returns the version that is visible at a revision, or null if the key did not exist then. */
    public @Nullable IndexEntry visibleAt(long revision) {
        IndexEntry entry = newestAt(revision);
        return entry == null || entry.tombstone() ? null : entry;
    }

    /**
     * Returns the version that was visible just before the change with the given main and sub
     * revision, or null if the key did not exist then.
     */
    public @Nullable IndexEntry visibleAt(long mainRevision, int subRevision) {
        IndexEntry entry = newestAt(mainRevision);
        while (entry != null
                && entry.mainRevision == mainRevision
                && entry.subRevision() >= subRevision) {
            entry = entry.older();
        }
        return entry == null || entry.tombstone() ? null : entry;
    }

    /** Returns 1 for a put and 0 for a tombstone. */
    int liveCount() {
        return encodedSubRevision < 0 ? 0 : 1;
    }
}
