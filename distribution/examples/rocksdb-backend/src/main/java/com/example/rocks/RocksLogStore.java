package com.example.rocks;

import static com.example.rocks.RocksDatabase.toStorageException;

import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider.Part;
import io.quorate.spi.toolkit.LogCodec;
import io.quorate.spi.toolkit.LogHeader;
import io.quorate.spi.toolkit.LogStore;

import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The entries of a Raft log in RocksDB, by index. The header is at index 0. */
final class RocksLogStore implements LogStore {
    private static final byte[] HEADER_KEY = LogCodec.key(0);
    private static final long RESERVE_BYTES = 4 << 20;

    private final StorageEnv env;
    private final RocksDatabase database;

    RocksLogStore(StorageEnv env, RocksSettings settings) throws IOException {
        this.env = env;
        Path path = env.directory().resolve("db");
        Supplier<RocksDatabase> opener =
                () -> new RocksDatabase(path, settings.cacheBytes(), settings.memtableBytes());
        // The marker is written last, so if it exists, a missing database has been lost.
        if (FormatMarker.find(env.io(), env.directory()).isEmpty()) opener.get().close();
        new FormatMarker(RocksStorageProvider.NAME, Part.LOG, 1)
                .verifyOrCreate(env.io(), env.directory());
        if (!env.io().exists(path.resolve("CURRENT"))) {
            throw new StorageException.CorruptionException(
                    path + " is incomplete; restore the member", null);
        }
        database = opener.get();
    }

    @Override
    public LogHeader header() {
        byte[] record = database.get(HEADER_KEY);
        return record == null ? LogHeader.EMPTY : LogCodec.decodeHeader(record);
    }

    @Override
    public void write(Change change) throws IOException {
        try (var batch = new WriteBatch()) {
            if (change.deleteFrom() < change.deleteTo()) {
                batch.deleteRange(
                        LogCodec.key(change.deleteFrom()), LogCodec.key(change.deleteTo()));
            }
            for (LogEntry entry : change.entries()) {
                batch.put(LogCodec.key(entry.index()), LogCodec.encode(entry));
            }
            batch.put(HEADER_KEY, LogCodec.encode(change.header()));
            requireSpace(batch.getDataSize());
            database.writeSynced(batch);
        } catch (RocksDBException e) {
            throw toStorageException("cannot write " + database.path(), e);
        }
    }

    /** After a failed write, RocksDB stays read-only for a while. So refuse the write first. */
    private void requireSpace(long batchBytes) throws IOException {
        if (env.io().usableBytes(env.directory()) >= batchBytes + RESERVE_BYTES) return;
        throw new StorageException.NoSpaceException(
                "the disk of " + env.directory() + " is nearly full; free space", null);
    }

    @Override
    public void read(long from, long toExclusive, Predicate<LogEntry> consumer) {
        for (long index = from; index < toExclusive; index++) {
            byte[] record = database.get(LogCodec.key(index));
            if (record == null || !consumer.test(LogCodec.decodeEntry(record))) return;
        }
    }

    @Override
    public long sizeOnDisk() {
        return database.sizeOnDisk();
    }

    @Override
    public void close() {
        database.close();
    }
}
