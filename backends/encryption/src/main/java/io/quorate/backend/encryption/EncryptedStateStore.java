package io.quorate.backend.encryption;

import io.quorate.backend.encryption.BlindedKeyspace.StoredRecord;
import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StateStoreDecorator;
import io.quorate.spi.storage.StorageDecoratorEnv;
import io.quorate.spi.storage.WriteBatch;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Encrypts every value, and hides the keys that contain user data in a {@link BlindedKeyspace}.
 * Revision keys are stored as they are, so that the backend can scan ranges of them.
 */
final class EncryptedStateStore extends StateStoreDecorator {
    private static final int KEYSPACE_COUNT = 256;

    private final StateCipher cipher;
    private final StorageDecoratorEnv env;
    private final SortMemory sortMemory;

    /** Keeps a snapshot from replacing the partitions while a batch is being committed. */
    private final Object commitLock = new Object();

    /** The current partitions by keyspace ID, loaded on first use. Guarded by the lock. */
    private final Map<Integer, BlindedKeyspace> blindedKeyspaces = new HashMap<>();

    EncryptedStateStore(StateStore state, StateCipher cipher, StorageDecoratorEnv env) {
        super(state);
        this.cipher = cipher;
        this.env = env;
        this.sortMemory = new SortMemory(env.memoryBudgetBytes());
    }

    @Override
    public CompletableFuture<Void> commit(
            WriteBatch batch, LogPosition position, Durability durability) {
        synchronized (commitLock) {
            try {
                return delegate().commit(encrypt(batch), position, durability);
            } catch (RuntimeException | Error e) {
                // The batch had no effect, so a keyspace that it cleared keeps its partitions.
                blindedKeyspaces.clear();
                throw e;
            }
        }
    }

    private WriteBatch encrypt(WriteBatch batch) {
        WriteBatch encrypted = new WriteBatch();
        for (WriteBatch.Op op : batch.ops()) {
            switch (op) {
                case WriteBatch.Put(Keyspace keyspace, byte[] key, byte[] value) -> {
                    if (env.hasUserDataInKeys(keyspace)) {
                        StoredRecord stored = blinded(keyspace).encrypt(key, value);
                        encrypted.put(keyspace, stored.key(), stored.value());
                    } else {
                        encrypted.put(keyspace, key, cipher.encrypt(keyspace, key, value));
                    }
                }
                case WriteBatch.Delete(Keyspace keyspace, byte[] key) -> {
                    boolean isBlinded = env.hasUserDataInKeys(keyspace);
                    encrypted.delete(keyspace, isBlinded ? blinded(keyspace).storedKey(key) : key);
                }
                case WriteBatch.Clear(Keyspace keyspace) -> {
                    encrypted.clear(keyspace);
                    blindedKeyspaces.put(keyspace.id(), new BlindedKeyspace(keyspace, cipher));
                }
            }
        }
        return encrypted;
    }

    private BlindedKeyspace blinded(Keyspace keyspace) {
        return blindedKeyspaces.computeIfAbsent(
                keyspace.id(),
                _ -> {
                    try (ReadView view = delegate().view()) {
                        return BlindedKeyspace.load(keyspace, cipher, view);
                    }
                });
    }

    @Override
    public ReadView view() {
        return new EncryptedReadView(delegate().view(), cipher, env, sortMemory);
    }

    @Override
    public SnapshotInstaller beginInstall(LogPosition position) {
        SnapshotInstaller backend = delegate().beginInstall(position);
        Runnable commit =
                () -> {
                    synchronized (commitLock) {
                        blindedKeyspaces.clear();
                        backend.commit();
                    }
                };
        return new EncryptedSnapshotInstaller(backend, commit, cipher, env, sortMemory);
    }

    /** Also authenticates every record, which detects changes that keep the checksums valid. */
    @Override
    public void verify() {
        delegate().verify();
        try (ReadView view = delegate().view()) {
            for (int id = 0; id < KEYSPACE_COUNT; id++) {
                Keyspace keyspace = new Keyspace(id, "keyspace " + id);
                try (Cursor cursor = view.cursor(keyspace, null, null, false)) {
                    while (cursor.next()) cipher.decrypt(keyspace, cursor.key(), cursor.value());
                }
            }
        }
    }

    @Override
    public long memoryBytes() {
        return delegate().memoryBytes() + sortMemory.reservedBytes();
    }
}
