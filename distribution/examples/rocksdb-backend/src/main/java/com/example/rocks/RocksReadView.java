package com.example.rocks;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

import java.util.Arrays;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * A read view on a RocksDB snapshot. A read-write lock prevents native memory from being freed
 * during a read.
 */
final class RocksReadView implements ReadView {
    private final RocksStateStore store;
    private final RocksDatabase database;
    private final LogPosition applied;
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
    private boolean closed; // guarded by lock

    RocksReadView(RocksStateStore store, RocksDatabase database, LogPosition applied) {
        this.store = store;
        this.database = database;
        this.applied = applied;
        database.retain();
        snapshot = database.rocks().getSnapshot();
        options = new ReadOptions().setSnapshot(snapshot).setVerifyChecksums(true);
    }

    @Override
    public LogPosition applied() {
        return applied;
    }

    @Override
    public byte[] get(Keyspace keyspace, byte[] key) {
        lock.readLock().lock();
        try {
            requireOpen();
            return database.rocks().get(options, RocksStateStore.toStoredKey(keyspace, key));
        } catch (RocksDBException e) {
            throw store.reportIfFatal(
                    RocksDatabase.toStorageException("cannot read " + database.path(), e));
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public Cursor cursor(Keyspace keyspace, byte[] from, byte[] toExclusive, boolean descending) {
        lock.readLock().lock();
        try {
            requireOpen();
            return new RocksCursor(keyspace, from, toExclusive, descending);
        } finally {
            lock.readLock().unlock();
        }
    }

    private void requireOpen() {
        if (closed) throw new StorageException.ClosedException("read view");
    }

    @Override
    public void close() {
        lock.writeLock().lock();
        try {
            if (closed) return;
            closed = true;
            options.close();
            database.rocks().releaseSnapshot(snapshot);
        } finally {
            lock.writeLock().unlock();
        }
        database.release();
    }

    private final class RocksCursor implements Cursor {
        private final RocksIterator iterator;
        private final byte[] lowerBoundKey;
        private final byte[] upperBoundKey;
        private final boolean descending;
        private boolean started;
        private boolean exhausted;
        private byte[] key;
        private byte[] value;

        RocksCursor(Keyspace keyspace, byte[] from, byte[] toExclusive, boolean descending) {
            this.descending = descending;
            lowerBoundKey =
                    RocksStateStore.toStoredKey(keyspace, from == null ? new byte[0] : from);
            upperBoundKey =
                    toExclusive == null
                            ? upperBound(keyspace)
                            : RocksStateStore.toStoredKey(keyspace, toExclusive);
            iterator = database.rocks().newIterator(options);
            database.retain();
        }

        /** Returns the first stored key after a keyspace. */
        private static byte[] upperBound(Keyspace keyspace) {
            return keyspace.id() == 255
                    ? new byte[] {2}
                    : new byte[] {1, (byte) (keyspace.id() + 1)};
        }

        @Override
        public boolean next() {
            lock.readLock().lock();
            try {
                requireOpen();
                if (exhausted) return false;
                advance();
                exhausted = !iterator.isValid() || !inRange(iterator.key());
                if (exhausted) iterator.status();
                key =
                        exhausted
                                ? null
                                : Arrays.copyOfRange(iterator.key(), 2, iterator.key().length);
                value = exhausted ? null : iterator.value();
                return !exhausted;
            } catch (RocksDBException e) {
                throw store.reportIfFatal(
                        RocksDatabase.toStorageException("cannot read " + database.path(), e));
            } finally {
                lock.readLock().unlock();
            }
        }

        private void advance() {
            if (started) {
                if (descending) iterator.prev();
                else iterator.next();
                return;
            }
            started = true;
            if (!descending) {
                iterator.seek(lowerBoundKey);
                return;
            }
            iterator.seekForPrev(upperBoundKey);
            if (iterator.isValid() && Arrays.equals(iterator.key(), upperBoundKey)) iterator.prev();
        }

        private boolean inRange(byte[] storedKey) {
            return Arrays.compareUnsigned(storedKey, lowerBoundKey) >= 0
                    && Arrays.compareUnsigned(storedKey, upperBoundKey) < 0;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] value() {
            return value;
        }

        @Override
        public void close() {
            if (!iterator.isOwningHandle()) return;
            iterator.close();
            database.release();
        }
    }
}
