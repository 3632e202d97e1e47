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

import org.jspecify.annotations.Nullable;

import java.util.HexFormat;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Loads the records for one read: from the index entry if the record is cached, and otherwise from
 * a lazily opened view of the store.
 *
 * <p>An evicted record has been committed, so a view opened afterwards contains it, unless
 * compaction has deleted it. Compaction publishes its revision before it deletes anything, so
 * checking the compact revision after opening the view detects that case.
 */
public final class RecordReader implements AutoCloseable {
    private final StateStore store;
    private final LongSupplier compactRevision;
    private final BooleanSupplier isCancelled;
    private @Nullable ReadView view;

    /**
     * Creates a reader.
     *
     * @param compactRevision supplies the latest compact revision, not that of the read's snapshot
     * @param isCancelled whether the request was canceled; polled before each record
     */
    public RecordReader(
            StateStore store, LongSupplier compactRevision, BooleanSupplier isCancelled) {
        this.store = store;
        this.compactRevision = compactRevision;
        this.isCancelled = isCancelled;
    }

    /**
     * Returns the encoded record of an index entry.
     *
     * @param revision the revision of the read
     * @throws CompactedDuringReadException if compaction may have deleted the record
     * @throws EtcdException CANCELED if the request was canceled
     */
    byte[] read(IndexEntry entry, long revision) {
        if (isCancelled.getAsBoolean()) throw EtcdError.CANCELED.exception();
        byte[] record = entry.record();
        if (record != null) return record;
        byte[] key = RevisionKey.of(entry);
        record = view(revision).get(Keyspaces.KEY, key);
        if (record != null) return record;
        // The view predates the commit of this record, which was still cached when the view was
        // opened.
        close();
        record = view(revision).get(Keyspaces.KEY, key);
        if (record == null) throw missingRecordException(key);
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
     * Checks that a revision is still readable.
     *
     * @throws CompactedDuringReadException if it has been compacted
     */
    void checkNotCompacted(long revision) {
        if (revision < compactRevision.getAsLong()) throw CompactedDuringReadException.INSTANCE;
    }

    public static StorageException missingRecordException(byte[] key) {
        return Keyspaces.corruption(
                "keyspace key is missing the indexed record " + HexFormat.of().formatHex(key));
    }

    /** Returns the error for a record that cannot be parsed. */
    public static StorageException malformedRecordException(Keyspace keyspace, String key) {
        return Keyspaces.corruption(
                "keyspace %s: record \"%s\" is malformed".formatted(keyspace.name(), key));
    }

    @Override
    public void close() {
        if (view != null) view.close();
        view = null;
    }

    /**
     * Signals that the revision of a running read was compacted. The read is retried on the new
     * snapshot.
     */
    public static final class CompactedDuringReadException extends RuntimeException {
        private static final long serialVersionUID = 1;
        private static final CompactedDuringReadException INSTANCE =
                new CompactedDuringReadException();

        private CompactedDuringReadException() {
            super("the revision was compacted during the read", null, false, false);
        }
    }
}
