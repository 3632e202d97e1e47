package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.toByteArray;
import static io.quorate.backend.xodus.XodusDatabase.toByteIterable;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.env.Cursor;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The mapping of a Raft log to Xodus records. Entries are keyed by index in the {@code data} store.
 * The base index, hard state and identity are in the {@code meta} store.
 */
final class LogRecords {
    private static final ByteIterable BASE_KEY = toByteIterable(new byte[] {2});
    private static final ByteIterable HARD_STATE_KEY = toByteIterable(new byte[] {3});
    private static final ByteIterable IDENTITY_KEY = toByteIterable(new byte[] {4});

    /** Size of the term and type that precede the payload. */
    private static final int HEADER_BYTES = 8 + 1;

    private LogRecords() {}

    private static ByteIterable entryKey(long index) {
        return toByteIterable(ByteBuffer.allocate(8).putLong(index).array());
    }

    /** Adds an entry whose index is greater than those of all stored entries. */
    static void append(XodusDatabase database, Transaction transaction, LogEntry entry) {
        byte[] record = new byte[HEADER_BYTES + entry.data().length];
        ByteBuffer.wrap(record).putLong(entry.term()).put((byte) entry.type());
        System.arraycopy(entry.data(), 0, record, HEADER_BYTES, entry.data().length);
        ByteIterable storedValue =
                database.chunkedValues().encode(transaction, record, entry.index());
        database.dataStore().putRight(transaction, entryKey(entry.index()), storedValue);
    }

    static void deleteEntries(
            XodusDatabase database, Transaction transaction, long from, long toInclusive) {
        ChunkedValues values = database.chunkedValues();
        boolean hasChunks = values.hasChunks(transaction);
        for (long index = from; index <= toInclusive; index++) {
            if (hasChunks) {
                ByteIterable oldValue = database.dataStore().get(transaction, entryKey(index));
                if (oldValue != null) values.deleteChunks(transaction, oldValue);
            }
            database.dataStore().delete(transaction, entryKey(index));
        }
    }

    static LogEntry read(XodusDatabase database, Transaction transaction, long index) {
        ByteIterable storedValue = database.dataStore().get(transaction, entryKey(index));
        if (storedValue == null) {
            throw new StorageException.CorruptionException("entry " + index + " is missing", null);
        }
        byte[] record = database.chunkedValues().decode(transaction, storedValue);
        ByteBuffer header = ByteBuffer.wrap(record);
        return new LogEntry(
                index,
                header.getLong(),
                header.get() & 0xff,
                Arrays.copyOfRange(record, HEADER_BYTES, record.length));
    }

    static void putBase(XodusDatabase database, Transaction transaction, long index, long term) {
        put(database, transaction, BASE_KEY, index, term);
    }

    static void putHardState(XodusDatabase database, Transaction transaction, HardState state) {
        put(database, transaction, HARD_STATE_KEY, state.term(), state.vote(), state.commit());
    }

    static void putIdentity(XodusDatabase database, Transaction transaction, LogIdentity identity) {
        put(database, transaction, IDENTITY_KEY, identity.clusterId(), identity.memberId());
    }

    private static void put(
            XodusDatabase database, Transaction transaction, ByteIterable key, long... fields) {
        ByteBuffer value = ByteBuffer.allocate(8 * fields.length);
        for (long field : fields) value.putLong(field);
        database.metaStore().put(transaction, key, toByteIterable(value.array()));
    }

    private static @Nullable ByteBuffer getMetaValue(
            XodusDatabase database, Transaction transaction, ByteIterable key) {
        ByteIterable value = database.metaStore().get(transaction, key);
        return value == null ? null : ByteBuffer.wrap(toByteArray(value));
    }

    /** Loads the log's metadata, which requires a scan of all entries. */
    static LogMetadata loadMetadata(XodusDatabase database, Transaction transaction) {
        ByteBuffer base = getMetaValue(database, transaction, BASE_KEY);
        ByteBuffer state = getMetaValue(database, transaction, HARD_STATE_KEY);
        ByteBuffer identity = getMetaValue(database, transaction, IDENTITY_KEY);
        LogMetadata metadata =
                new LogMetadata(
                        base == null ? 0 : base.getLong(),
                        base == null ? 0 : base.getLong(),
                        base == null ? 0 : base.getLong(0),
                        TermIndex.EMPTY,
                        state == null
                                ? HardState.EMPTY
                                : new HardState(state.getLong(), state.getLong(), state.getLong()),
                        identity == null
                                ? null
                                : new LogIdentity(identity.getLong(), identity.getLong()));
        return scanTerms(database, transaction, metadata);
    }

    private static LogMetadata scanTerms(
            XodusDatabase database, Transaction transaction, LogMetadata metadata) {
        TermIndex terms = TermIndex.EMPTY;
        long lastIndex = metadata.baseIndex();
        try (Cursor cursor = database.dataStore().openCursor(transaction)) {
            while (cursor.getNext()) {
                long index = ByteBuffer.wrap(toByteArray(cursor.getKey())).getLong();
                if (index != lastIndex + 1) {
                    throw new StorageException.CorruptionException(
                            "entry " + index + " follows entry " + lastIndex, null);
                }
                lastIndex = index;
                byte[] prefix =
                        database.chunkedValues().readPrefix(transaction, cursor.getValue(), 8);
                terms = terms.withTermFrom(index, ByteBuffer.wrap(prefix).getLong());
            }
        }
        return new LogMetadata(
                metadata.baseIndex(),
                metadata.baseTerm(),
                lastIndex,
                terms,
                metadata.hardState(),
                metadata.identity());
    }

    /** Reads the entries in [from, to) up to {@code maxBytes} of payload, and at least one. */
    static List<LogEntry> read(
            XodusDatabase database, Transaction transaction, long from, long to, long maxBytes) {
        List<LogEntry> entries = new ArrayList<>();
        long totalBytes = 0;
        for (long index = from; index < to; index++) {
            LogEntry entry = read(database, transaction, index);
            totalBytes += entry.data().length;
            if (totalBytes > maxBytes && !entries.isEmpty()) break;
            entries.add(entry);
        }
        return entries;
    }
}
