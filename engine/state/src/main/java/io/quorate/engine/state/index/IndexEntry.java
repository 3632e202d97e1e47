package io.quorate.engine.state.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * One version of a key, newest first: the index holds the newest, each points to the one it
 * replaced. Made by the apply thread and published with the index, read by any thread.
 *
 * <p>All is fixed but two references, both dropped at some time and then never set again:
 *
 * <ul>
 *   <li>{@code record} goes when the cache is full, never before the row is committed. A reader
 *       that misses it opens a view of the store, which then has the row.
 *   <li>{@code older} goes when compaction removes what is behind it. A reader at a past revision
 *       must look afterwards whether the compact revision has passed it.
 * </ul>
 *
 * <p>There are as many as there are versions, so each has the fields that it needs and no more:
 * this class those of a key that was put once, {@link Updated} and {@link Full} those of others.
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

    /** The sub revision, or its complement for a tombstone. */
    private final int subAndTombstone;

    private IndexEntry older;
    private byte[] record;

    private IndexEntry(
            byte[] key, long mainRevision, int subAndTombstone, IndexEntry older, byte[] record) {
        this.key = key;
        this.mainRevision = mainRevision;
        this.subAndTombstone = subAndTombstone;
        this.older = older;
        this.record = record;
    }

    /** The version that a put makes. */
    public static IndexEntry put(
            byte[] key,
            long mainRevision,
            int subRevision,
            long createRevision,
            long version,
            long lease,
            IndexEntry older,
            byte[] record) {
        if (lease != 0 || version != (int) version) {
            return new Full(
                    key, mainRevision, subRevision, createRevision, version, lease, older, record);
        }
        return version == 1 && createRevision == mainRevision
                ? new IndexEntry(key, mainRevision, subRevision, older, record)
                : new Updated(
                        key,
                        mainRevision,
                        subRevision,
                        createRevision,
                        (int) version,
                        older,
                        record);
    }

    public static IndexEntry tombstone(
            byte[] key, long mainRevision, int subRevision, IndexEntry older, byte[] record) {
        return new IndexEntry(key, mainRevision, ~subRevision, older, record);
    }

    /** The same version, behind an older one whose key it shares. */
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

    /** A later put of a key, without a lease. */
    private static final class Updated extends IndexEntry {
        private final long createRevision;
        private final int version;

        Updated(
                byte[] key,
                long mainRevision,
                int subRevision,
                long createRevision,
                int version,
                IndexEntry older,
                byte[] record) {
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

    /** A put with a lease, or one of a key that was put more than two billion times. */
    private static final class Full extends IndexEntry {
        private final long createRevision;
        private final long version;
        private final long lease;

        Full(
                byte[] key,
                long mainRevision,
                int subRevision,
                long createRevision,
                long version,
                long lease,
                IndexEntry older,
                byte[] record) {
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
        return subAndTombstone < 0 ? ~subAndTombstone : subAndTombstone;
    }

    public boolean tombstone() {
        return subAndTombstone < 0;
    }

    /** Main revision that made this generation, 0 for a tombstone. */
    public long createRevision() {
        return subAndTombstone < 0 ? 0 : mainRevision;
    }

    /** Puts in this generation, 0 for a tombstone. */
    public long version() {
        return subAndTombstone < 0 ? 0 : 1;
    }

    /** Lease attached, 0 for none. */
    public long lease() {
        return 0;
    }

    /** The record of this version as it is stored, or null when only the store has it. */
    public byte[] record() {
        return (byte[]) RECORD.getAcquire(this);
    }

    public void evictRecord() {
        RECORD.setRelease(this, null);
    }

    public IndexEntry older() {
        return (IndexEntry) OLDER.getAcquire(this);
    }

    public void setOlder(IndexEntry entry) {
        OLDER.setRelease(this, entry);
    }

    /**
     * The newest version at or before a main revision, tombstone or not; null when there is none.
     */
    public IndexEntry newestAt(long revision) {
        IndexEntry entry = this;
        while (entry != null && entry.mainRevision > revision) entry = entry.older();
        return entry;
    }

    /** The version that a reader at this revision sees; null when the key did not exist then. */
    public IndexEntry visibleAt(long revision) {
        IndexEntry entry = newestAt(revision);
        return entry == null || entry.tombstone() ? null : entry;
    }

    int liveCount() {
        return subAndTombstone < 0 ? 0 : 1;
    }
}
