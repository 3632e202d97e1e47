package com.example.storage;

import io.quorate.spi.storage.DirectoryLock;
import io.quorate.spi.storage.FormatMarker;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StorageEnv;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.WriteBatch;
import io.quorate.spi.toolkit.ByteTree;
import io.quorate.spi.toolkit.LogCodec;
import io.quorate.spi.toolkit.LogHeader;
import io.quorate.spi.toolkit.LogStore;

import java.io.IOException;
import java.util.function.Predicate;

/**
 * Keeps the entries of a Raft log in a {@link HeapState}, by index, and saves each change to a
 * {@link Journal}. The header is at index 0. {@link io.quorate.spi.toolkit.BufferedRaftLog} does
 * the rest: locking, threads, group commit, and the rollback on a full disk.
 */
final class HeapLogStore implements LogStore {
    private static final FormatMarker FORMAT_MARKER =
            new FormatMarker(HeapStorage.NAME, StorageProvider.Part.LOG, 1);
    private static final Keyspace RECORDS = new Keyspace(1, "log");
    private static final byte[] HEADER_KEY = LogCodec.key(0);
    private static final long REWRITE_MARGIN_BYTES = 1 << 20;

    private final Journal journal;
    private volatile HeapState state;

    HeapLogStore(StorageEnv env) throws IOException {
        journal = new Journal(env.io(), env.directory());
        // The format marker is written last, so if it exists, a missing journal means corruption.
        if (FormatMarker.find(env.io(), env.directory()).isEmpty()) journal.create();
        FORMAT_MARKER.verifyOrCreate(env.io(), env.directory());
        DirectoryLock.recover(env.io(), env.directory());
        state = journal.replay();
    }

    @Override
    public LogHeader header() {
        byte[] record = state.tree(RECORDS).get(HEADER_KEY);
        return record == null ? LogHeader.EMPTY : LogCodec.decodeHeader(record);
    }

    @Override
    public void write(Change change) throws IOException {
        var batch = new WriteBatch();
        for (long index = change.deleteFrom(); index < change.deleteTo(); index++) {
            batch.delete(RECORDS, LogCodec.key(index));
        }
        for (LogEntry entry : change.entries()) {
            batch.put(RECORDS, LogCodec.key(entry.index()), LogCodec.encode(entry));
        }
        batch.put(RECORDS, HEADER_KEY, LogCodec.encode(change.header()));
        var changes = new ChangeSet(LogPosition.NONE, batch.ops());
        HeapState next = state.with(changes);
        if (journal.bytes() > 2 * next.bytes() + REWRITE_MARGIN_BYTES) {
            journal.replace(journal.stage("base", next.asChanges()));
        } else {
            journal.append(changes);
        }
        state = next;
    }

    @Override
    public void read(long from, long toExclusive, Predicate<LogEntry> consumer) {
        ByteTree.RangeIterator<byte[]> records =
                state.tree(RECORDS).iterator(LogCodec.key(from), LogCodec.key(toExclusive), false);
        while (records.next() && consumer.test(LogCodec.decodeEntry(records.value()))) continue;
    }

    @Override
    public long sizeOnDisk() {
        return journal.bytes();
    }

    @Override
    public void close() {}
}
