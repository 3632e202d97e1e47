package io.quorate.backend.encryption;

import io.quorate.backend.encryption.BlindedKeyspace.StoredRecord;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.SnapshotInstaller;
import io.quorate.spi.storage.StorageDecoratorEnv;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Encrypts the records of a snapshot. Those of a {@link BlindedKeyspace} are buffered and sorted by
 * their stored keys, one partition at a time.
 */
final class EncryptedSnapshotInstaller implements SnapshotInstaller {
    /** Smaller partitions need more boundaries, but cursors can sort them in one pass. */
    private static final long MAX_PARTITION_BYTES = 4 << 20;

    private final SnapshotInstaller backend;
    private final Runnable commitBackend;
    private final StateCipher cipher;
    private final StorageDecoratorEnv env;
    private final SortMemory sortMemory;
    private final List<StoredRecord> partition = new ArrayList<>();
    private long partitionBytes;
    private long reservedBytes;

    /** The keyspace being written, if it is blinded. */
    private @Nullable BlindedKeyspace blinded;

    // The previous record. The backend cannot check the order of blinded keys.
    private int lastKeyspaceId = -1;
    private byte[] lastKey = new byte[0];

    EncryptedSnapshotInstaller(
            SnapshotInstaller backend,
            Runnable commitBackend,
            StateCipher cipher,
            StorageDecoratorEnv env,
            SortMemory sortMemory) {
        this.backend = backend;
        this.commitBackend = commitBackend;
        this.cipher = cipher;
        this.env = env;
        this.sortMemory = sortMemory;
    }

    @Override
    public void put(Keyspace keyspace, byte[] key, byte[] value) {
        boolean isSameKeyspace = keyspace.id() == lastKeyspaceId;
        if (keyspace.id() < lastKeyspaceId
                || (isSameKeyspace && Arrays.compareUnsigned(key, lastKey) <= 0)) {
            throw new IllegalArgumentException(
                    "a snapshot record in keyspace " + keyspace.id() + " is out of order");
        }
        if (!isSameKeyspace) startKeyspace(keyspace);
        lastKeyspaceId = keyspace.id();
        lastKey = key;
        if (blinded == null) backend.put(keyspace, key, cipher.encrypt(keyspace, key, value));
        else buffer(blinded, key, value);
    }

    private void startKeyspace(Keyspace keyspace) {
        finishKeyspace();
        if (!env.hasUserDataInKeys(keyspace)) return;
        blinded = new BlindedKeyspace(keyspace, cipher);
        long availableBytes = sortMemory.reserve();
        reservedBytes = Math.min(availableBytes, MAX_PARTITION_BYTES);
        sortMemory.release(availableBytes - reservedBytes);
    }

    private void buffer(BlindedKeyspace keyspace, byte[] key, byte[] value) {
        if (partitionBytes >= reservedBytes) {
            writePartition(keyspace);
            keyspace.startPartition(key);
        }
        StoredRecord stored = keyspace.encrypt(key, value);
        partition.add(stored);
        partitionBytes +=
                stored.key().length + stored.value().length + SortMemory.ITEM_OVERHEAD_BYTES;
    }

    private void writePartition(BlindedKeyspace keyspace) {
        partition.sort(Comparator.comparing(StoredRecord::key, Arrays::compareUnsigned));
        write(keyspace, partition);
        partition.clear();
        partitionBytes = 0;
    }

    private void write(BlindedKeyspace keyspace, List<StoredRecord> records) {
        for (StoredRecord stored : records) {
            backend.put(keyspace.keyspace(), stored.key(), stored.value());
        }
    }

    private void finishKeyspace() {
        BlindedKeyspace keyspace = blinded;
        if (keyspace == null) return;
        writePartition(keyspace);
        write(keyspace, keyspace.boundaryRecords());
        discardBuffer();
    }

    private void discardBuffer() {
        blinded = null;
        partition.clear();
        sortMemory.release(reservedBytes);
        reservedBytes = 0;
        // No further record may be added to the keyspace, because it would not be blinded.
        lastKeyspaceId = Integer.MAX_VALUE;
    }

    @Override
    public void prepare() {
        finishKeyspace();
        backend.prepare();
    }

    @Override
    public void commit() {
        finishKeyspace();
        commitBackend.run();
    }

    @Override
    public void close() {
        discardBuffer();
        backend.close();
    }
}
