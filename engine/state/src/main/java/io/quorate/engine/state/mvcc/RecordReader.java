package io.quorate.engine.state.mvcc;

import io.quorate.engine.state.index.IndexEntry;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;

import java.util.HexFormat;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Where a read finds its rows: in the index entry while it is cached, else in a view of the store
 * that is opened when the first row is missed. A row that lost its place in the cache is committed,
 * so a view opened afterwards has it, unless compaction removed it meanwhile: compaction announces
 * its revision before it removes anything, so looking at that revision after the view is open
 * tells.
 */
public final class RecordReader implements AutoCloseable {
    private final StateStore store;
    private final LongSupplier compactRevision;
    private final BooleanSupplier canceled;
    private ReadView view;

    /**
     * @param compactRevision the newest one, not that of the read
     * @param canceled whether nobody waits for the answer any more; asked before each row
     */
    public RecordReader(StateStore store, LongSupplier compactRevision, BooleanSupplier canceled) {
        this.store = store;
        this.compactRevision = compactRevision;
        this.canceled = canceled;
    }

    /**
     * @param revision what the read reads at
     * @throws CompactedDuringReadException when the row may be gone
     * @throws EtcdException CANCELED when nobody waits for the answer any more
     */
    byte[] read(IndexEntry entry, long revision) {
        if (canceled.getAsBoolean()) throw EtcdError.CANCELED.exception();
        byte[] record = entry.record();
        if (record != null) return record;
        byte[] key = RevisionKey.of(entry);
        record = view(revision).get(Keyspaces.KEY, key);
        if (record != null) return record;
        // The view is older than the commit of this row, which was cached when the view was opened.
        close();
        record = view(revision).get(Keyspaces.KEY, key);
        if (record == null) throw missing(key);
        return record;
    }

    ReadView view(long revision) {
        if (view == null) {
            view = store.view();
            checkNotCompacted(revision);
        }
        return view;
    }

    /**
     * @throws CompactedDuringReadException when compaction has passed the revision
     */
    void checkNotCompacted(long revision) {
        if (revision < compactRevision.getAsLong()) throw CompactedDuringReadException.INSTANCE;
    }

    public static StorageException missing(byte[] key) {
        return new StorageException.CorruptionException(
                "keyspace key has no row "
                        + HexFormat.of().formatHex(key)
                        + " that the index knows; restore this member from a snapshot or from its"
                        + " peers",
                null);
    }

    /** Returns the error for a record that cannot be parsed. */
    public static StorageException malformed(Keyspace keyspace, String key) {
        return new StorageException.CorruptionException(
                "keyspace %s: record \"%s\" is malformed; restore this member from a snapshot or from its peers"
                        .formatted(keyspace.name(), key),
                null);
    }

    @Override
    public void close() {
        if (view != null) view.close();
        view = null;
    }

    /**
     * Compaction passed the revision of a running read; the read starts again from the new state.
     */
    public static final class CompactedDuringReadException extends RuntimeException {
        private static final long serialVersionUID = 1;
        private static final CompactedDuringReadException INSTANCE =
                new CompactedDuringReadException();

        private CompactedDuringReadException() {
            super("compaction overtook a read", null, false, false);
        }
    }
}
