package io.quorate.backend.xodus;

import static io.quorate.backend.xodus.XodusDatabase.toByteArray;
import static io.quorate.backend.xodus.XodusDatabase.toByteIterable;

import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.toolkit.LogHeader;
import io.quorate.spi.toolkit.LogStore;

import org.jspecify.annotations.Nullable;

import quorate.shaded.jetbrains.exodus.ByteIterable;
import quorate.shaded.jetbrains.exodus.env.Cursor;
import quorate.shaded.jetbrains.exodus.env.Transaction;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Predicate;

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

    /**
     * Makes a change to the records.
     *
     * @param stored the header of the previous change
     * @param base the base of the records, which is lower than that header's if a reopen has undone
     *     deletions that were not synced
     */
    static void apply(
            XodusDatabase database,
            Transaction transaction,
            LogHeader stored,
            LogPosition base,
            LogStore.Change change) {
        LogHeader header = change.header();
        if (!header.base().equals(base)) {
            put(database, transaction, BASE_KEY, header.base().index(), header.base().term());
        }
        deleteEntries(database, transaction, base.index() + 1, stored.base().index() + 1);
        deleteEntries(database, transaction, change.deleteFrom(), change.deleteTo());
        for (LogEntry entry : change.entries()) append(database, transaction, entry);
        HardState state = header.hardState();
        if (!state.equals(stored.hardState())) {
            put(database, transaction, HARD_STATE_KEY, state.term(), state.vote(), state.commit());
        }
        LogIdentity identity = header.identity();
        if (identity != null && !identity.equals(stored.identity())) {
            put(database, transaction, IDENTITY_KEY, identity.clusterId(), identity.memberId());
        }
    }

    /** Adds an entry whose index is greater than those of all stored entries. */
    private static void append(XodusDatabase database, Transaction transaction, LogEntry entry) {
        byte[] record = new byte[HEADER_BYTES + entry.data().length];
        ByteBuffer.wrap(record).putLong(entry.term()).put((byte) entry.type());
        System.arraycopy(entry.data(), 0, record, HEADER_BYTES, entry.data().length);
        ByteIterable storedValue =
                database.chunkedValues().encode(transaction, record, entry.index());
        database.dataStore().putRight(transaction, entryKey(entry.index()), storedValue);
    }

    private static void deleteEntries(
            XodusDatabase database, Transaction transaction, long from, long toExclusive) {
        if (from >= toExclusive) return;
        ChunkedValues values = database.chunkedValues();
        boolean hasChunks = values.hasChunks(transaction);
        for (long index = from; index < toExclusive; index++) {
            if (hasChunks) {
                ByteIterable oldValue = database.dataStore().get(transaction, entryKey(index));
                if (oldValue != null) values.deleteChunks(transaction, oldValue);
            }
            database.dataStore().delete(transaction, entryKey(index));
        }
    }

    /** Passes entries to a consumer as {@link LogStore#read} does. Returns true at the end. */
    static boolean read(
            XodusDatabase database,
            Transaction transaction,
            long from,
            long toExclusive,
            Predicate<LogEntry> consumer) {
        for (long index = from; index < toExclusive; index++) {
            LogEntry entry = read(database, transaction, index);
            if (entry == null || !consumer.test(entry)) return false;
        }
        return true;
    }

    private static @Nullable LogEntry read(
            XodusDatabase database, Transaction transaction, long index) {
        ByteIterable storedValue = database.dataStore().get(transaction, entryKey(index));
        if (storedValue == null) return null;
        byte[] record = database.chunkedValues().decode(transaction, storedValue);
        ByteBuffer header = ByteBuffer.wrap(record);
        return new LogEntry(
                index,
                header.getLong(),
                header.get() & 0xff,
                Arrays.copyOfRange(record, HEADER_BYTES, record.length));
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

    /** Loads the log's header, which requires a scan of all entries. */
    static LogHeader loadHeader(XodusDatabase database, Transaction transaction) {
        ByteBuffer base = getMetaValue(database, transaction, BASE_KEY);
        ByteBuffer state = getMetaValue(database, transaction, HARD_STATE_KEY);
        ByteBuffer identity = getMetaValue(database, transaction, IDENTITY_KEY);
        LogHeader header =
                LogHeader.of(
                        identity == null
                                ? null
                                : new LogIdentity(identity.getLong(), identity.getLong()),
                        base == null
                                ? LogPosition.NONE
                                : new LogPosition(base.getLong(), base.getLong()),
                        state == null
                                ? HardState.EMPTY
                                : new HardState(state.getLong(), state.getLong(), state.getLong()));
        try (Cursor cursor = database.dataStore().openCursor(transaction)) {
            while (cursor.getNext()) {
                long index = ByteBuffer.wrap(toByteArray(cursor.getKey())).getLong();
                if (index != header.lastIndex() + 1) {
                    throw new StorageException.CorruptionException(
                            "entry " + index + " follows entry " + header.lastIndex(), null);
                }
                byte[] prefix =
                        database.chunkedValues().readPrefix(transaction, cursor.getValue(), 8);
                header = header.withLastEntry(ByteBuffer.wrap(prefix).getLong());
            }
        }
        return header;
    }
}
