package io.quorate.backend.file.lsm;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.atomic.AtomicReference;

/** A read view that pins one {@link Version}. A read error fails the store permanently. */
final class FileReadView implements ReadView {
    private final FileStateStore store;
    private final LogPosition applied;
    private final AtomicReference<Version> version; // null once closed

    /** Takes over the caller's reference to the version's resources. */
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
    public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
        Version retainedVersion = acquireVersion();
        try {
            return retainedVersion.get(keyspace.id(), key);
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            throw store.markFailed(e);
        } finally {
            retainedVersion.resources().release();
        }
    }

    @Override
    public Cursor cursor(
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        Version retainedVersion = acquireVersion();
        try {
            return new FileCursor(
                    retainedVersion,
                    retainedVersion.iterator(keyspace.id(), from, toExclusive, descending));
        } catch (StorageException.FatalException | StorageException.CorruptionException e) {
            throw store.markFailed(e);
        } finally {
            retainedVersion.resources().release();
        }
    }

    @Override
    public void close() {
        Version retainedVersion = version.getAndSet(null);
        if (retainedVersion != null) retainedVersion.resources().release();
    }

    /**
     * Retains the version for the duration of one call, because another thread may close the view
     * concurrently.
     */
    private Version acquireVersion() {
        Version retainedVersion = version.get();
        if (retainedVersion == null || !retainedVersion.resources().tryRetain()) {
            throw new StorageException.ClosedException("read view");
        }
        return retainedVersion;
    }

    private final class FileCursor implements Cursor {
        private final Version retainedVersion;
        private final EntryIterator iterator;
        private byte @Nullable [] key; // null if the cursor is not positioned on an entry
        private byte @Nullable [] value; // loaded lazily, so that key-only scans copy no values

        FileCursor(Version retainedVersion, EntryIterator iterator) {
            this.retainedVersion = retainedVersion;
            this.iterator = iterator;
        }

        @Override
        public boolean next() {
            acquireVersion();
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
                retainedVersion.resources().release();
            }
            key = null;
            return false;
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the cursor is positioned
        public byte[] key() {
            return key;
        }

        @Override
        @SuppressWarnings("NullAway") // non-null while the cursor is positioned
        public byte[] value() {
            if (value != null || key == null) return value;
            acquireVersion();
            try {
                value = iterator.value(); // may read an overflow block
            } catch (StorageException.FatalException | StorageException.CorruptionException e) {
                throw store.markFailed(e);
            } finally {
                retainedVersion.resources().release();
            }
            return value;
        }

        @Override
        public int readValuePrefixAndSuffix(byte[] prefix, byte[] suffix) {
            acquireVersion();
            try {
                int length = iterator.readValuePrefixAndSuffix(prefix, suffix);
                return length < 0 ? Cursor.super.readValuePrefixAndSuffix(prefix, suffix) : length;
            } catch (StorageException.FatalException | StorageException.CorruptionException e) {
                throw store.markFailed(e);
            } finally {
                retainedVersion.resources().release();
            }
        }

        @Override
        public void close() {
            // The view owns all resources.
        }
    }
}
