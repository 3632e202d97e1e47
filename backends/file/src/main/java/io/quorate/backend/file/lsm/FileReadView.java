package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import java.util.concurrent.atomic.AtomicReference;

/** A version of the state, held. A read that fails poisons the store. */
final class FileReadView implements ReadView {
    private final FileStateStore store;
    private final LogPosition applied;
    private final AtomicReference<Version> version; // null once closed

    /** Takes over the reference that the caller holds on its set. */
    FileReadView(FileStateStore store, Version version) {
        this.store = store;
        this.applied = version.applied();
        this.version = new AtomicReference<>(version);
    }

    @Override
    public LogPosition applied() {
        return applied;
    }

    @Override
    public byte[] get(Keyspace keyspace, byte[] key) {
        Version retained = acquire();
        try {
            return retained.get(keyspace.id(), key);
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            throw store.markFailed(e);
        } finally {
            retained.resources().release();
        }
    }

    @Override
    public Cursor cursor(Keyspace keyspace, byte[] from, byte[] toExclusive, boolean descending) {
        Version retained = acquire();
        try {
            return new FileCursor(
                    retained, retained.iterator(keyspace.id(), from, toExclusive, descending));
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            throw store.markFailed(e);
        } finally {
            retained.resources().release();
        }
    }

    @Override
    public void close() {
        Version retained = version.getAndSet(null);
        if (retained != null) retained.resources().release();
    }

    /** A reference for one call: another thread may close the view meanwhile. */
    private Version acquire() {
        Version retained = version.get();
        if (retained == null || !retained.resources().tryRetain()) {
            throw new StorageException.ClosedException("read view");
        }
        return retained;
    }

    private final class FileCursor implements Cursor {
        private final Version retained;
        private final EntryIterator iterator;
        private byte[] key; // null where the cursor stands on nothing
        private byte[] value; // null until asked for: a walk over keys copies no values

        FileCursor(Version retained, EntryIterator iterator) {
            this.retained = retained;
            this.iterator = iterator;
        }

        @Override
        public boolean next() {
            acquire();
            try {
                value = null;
                while (iterator.next()) {
                    if (iterator.isTombstone()) continue;
                    key = iterator.key();
                    return true;
                }
            } catch (StorageException.FatalException | StorageException.CorruptionException e) {
                throw store.markFailed(e);
            } finally {
                retained.resources().release();
            }
            key = null;
            return false;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] value() {
            if (value != null || key == null) return value;
            acquire();
            try {
                value = iterator.value(); // reads, where it is long
            } catch (StorageException.FatalException | StorageException.CorruptionException e) {
                throw store.markFailed(e);
            } finally {
                retained.resources().release();
            }
            return value;
        }

        @Override
        public int readPrefixAndSuffix(byte[] prefix, byte[] suffix) {
            acquire();
            try {
                int length = iterator.readPrefixAndSuffix(prefix, suffix);
                return length < 0 ? Cursor.super.readPrefixAndSuffix(prefix, suffix) : length;
            } catch (StorageException.FatalException | StorageException.CorruptionException e) {
                throw store.markFailed(e);
            } finally {
                retained.resources().release();
            }
        }

        @Override
        public void close() {
            // Holds nothing of its own.
        }
    }
}
