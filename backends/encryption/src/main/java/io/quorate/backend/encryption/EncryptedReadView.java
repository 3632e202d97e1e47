package io.quorate.backend.encryption;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StorageDecoratorEnv;

import org.jspecify.annotations.Nullable;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Decrypts the records of a view of the backend. */
final class EncryptedReadView implements ReadView {
    private final ReadView backend;
    private final StateCipher cipher;
    private final StorageDecoratorEnv env;
    private final SortMemory sortMemory;

    /** By keyspace ID. Read from this view, because a snapshot may since have changed them. */
    private final Map<Integer, BlindedKeyspace> blindedKeyspaces = new ConcurrentHashMap<>();

    private final Set<SortingCursor> openCursors = ConcurrentHashMap.newKeySet();

    EncryptedReadView(
            ReadView backend, StateCipher cipher, StorageDecoratorEnv env, SortMemory sortMemory) {
        this.backend = backend;
        this.cipher = cipher;
        this.env = env;
        this.sortMemory = sortMemory;
    }

    @Override
    public LogPosition applied() {
        return backend.applied();
    }

    @Override
    public byte @Nullable [] get(Keyspace keyspace, byte[] key) {
        if (env.hasUserDataInKeys(keyspace)) return blinded(keyspace).get(backend, key);
        byte[] storedValue = backend.get(keyspace, key);
        return storedValue == null ? null : cipher.decrypt(keyspace, key, storedValue);
    }

    @Override
    public Cursor cursor(
            Keyspace keyspace,
            byte @Nullable [] from,
            byte @Nullable [] toExclusive,
            boolean descending) {
        if (!env.hasUserDataInKeys(keyspace)) {
            Cursor stored = backend.cursor(keyspace, from, toExclusive, descending);
            return new DecryptingCursor(keyspace, stored);
        }
        var range = new SortingCursor.Range(from, toExclusive, descending);
        var cursor = new SortingCursor(blinded(keyspace), backend, range, sortMemory, openCursors);
        openCursors.add(cursor);
        return cursor;
    }

    private BlindedKeyspace blinded(Keyspace keyspace) {
        return blindedKeyspaces.computeIfAbsent(
                keyspace.id(), _ -> BlindedKeyspace.load(keyspace, cipher, backend));
    }

    @Override
    public void close() {
        backend.close();
        openCursors.forEach(SortingCursor::close);
    }

    /**
     * A cursor over a keyspace whose keys are stored as they are. It inherits {@link
     * Cursor#readValuePrefixAndSuffix}, because only a whole value can be authenticated.
     */
    private final class DecryptingCursor implements Cursor {
        private final Keyspace keyspace;
        private final Cursor stored;
        private byte @Nullable [] value;

        DecryptingCursor(Keyspace keyspace, Cursor stored) {
            this.keyspace = keyspace;
            this.stored = stored;
        }

        @Override
        public boolean next() {
            value = null;
            return stored.next();
        }

        @Override
        public byte[] key() {
            return stored.key();
        }

        @Override
        public byte[] value() {
            if (value == null) value = cipher.decrypt(keyspace, stored.key(), stored.value());
            return value;
        }

        @Override
        public void close() {
            stored.close();
        }
    }
}
