package io.quorate.backend.encryption;

import io.quorate.spi.storage.Cursor;
import io.quorate.spi.storage.Keyspace;
import io.quorate.spi.storage.ReadView;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * The stored form of a keyspace whose keys are hidden. A record is stored under the HMAC of its
 * key, and the key itself is encrypted with the value.
 *
 * <p>A snapshot arrives in key order, but the backend must receive it in the order of the stored
 * keys. To sort it in bounded memory, the installer divides it into partitions: consecutive key
 * ranges, whose number precedes the HMAC. Partitions change only with the next snapshot, or when
 * the keyspace is cleared.
 *
 * <pre>
 * stored key                        plaintext of the stored value
 * partition (4 bytes), HMAC (20)    key length (4), key, value
 * 0xFF, partition (4 bytes)         the lowest key of a partition other than 0
 * </pre>
 *
 * <p>Thread-safe, except for {@link #startPartition}.
 */
final class BlindedKeyspace {
    /** What a stored value needs in addition to the key and the value. */
    static final int VALUE_OVERHEAD_BYTES = Integer.BYTES + RecordCipher.OVERHEAD_BYTES;

    private static final int HMAC_BYTES = 20;
    private static final byte BOUNDARY_PREFIX = (byte) 0xFF;

    private final Keyspace keyspace;
    private final StateCipher cipher;

    /** The lowest key of each partition from 1 onward, in ascending order. */
    private final List<byte[]> boundaries = new ArrayList<>();

    /** A record as the backend sees it. */
    record StoredRecord(byte[] key, byte[] value) {}

    /** Creates a keyspace with one partition. */
    BlindedKeyspace(Keyspace keyspace, StateCipher cipher) {
        this.keyspace = keyspace;
        this.cipher = cipher;
    }

    /** Reads the partitions from a view of the backend. */
    static BlindedKeyspace load(Keyspace keyspace, StateCipher cipher, ReadView backend) {
        BlindedKeyspace result = new BlindedKeyspace(keyspace, cipher);
        try (Cursor cursor = backend.cursor(keyspace, new byte[] {BOUNDARY_PREFIX}, null, false)) {
            while (cursor.next()) {
                // The expected key makes a missing boundary fail authentication.
                byte[] storedKey = boundaryKey(result.boundaries.size() + 1);
                result.startPartition(cipher.decrypt(keyspace, storedKey, cursor.value()));
            }
        }
        return result;
    }

    Keyspace keyspace() {
        return keyspace;
    }

    /** Adds a partition after the existing ones. */
    void startPartition(byte[] lowestKey) {
        boundaries.add(lowestKey);
    }

    /** Returns the records from which {@link #load} reads the partitions, in ascending order. */
    List<StoredRecord> boundaryRecords() {
        List<StoredRecord> records = new ArrayList<>();
        for (byte[] boundary : boundaries) {
            byte[] storedKey = boundaryKey(records.size() + 1);
            records.add(new StoredRecord(storedKey, cipher.encrypt(keyspace, storedKey, boundary)));
        }
        return records;
    }

    int lastPartition() {
        return boundaries.size();
    }

    int partitionOf(byte[] key) {
        int position = Collections.binarySearch(boundaries, key, Arrays::compareUnsigned);
        return position >= 0 ? position + 1 : -position - 1;
    }

    /** Returns a cursor over the stored records of a partition, whose keys are in no order. */
    Cursor scan(ReadView backend, int partition) {
        return backend.cursor(keyspace, bytesOf(partition), bytesOf(partition + 1), false);
    }

    byte[] storedKey(byte[] key) {
        return ByteBuffer.allocate(Integer.BYTES + HMAC_BYTES)
                .putInt(partitionOf(key))
                .put(cipher.blind(keyspace, key, HMAC_BYTES))
                .array();
    }

    StoredRecord encrypt(byte[] key, byte[] value) {
        byte[] storedKey = storedKey(key);
        ByteBuffer plaintext = ByteBuffer.allocate(Integer.BYTES + key.length + value.length);
        plaintext.putInt(key.length).put(key).put(value);
        return new StoredRecord(storedKey, cipher.encrypt(keyspace, storedKey, plaintext.array()));
    }

    /** Returns the key of the record at a cursor of {@link #scan}. */
    byte[] decryptKey(Cursor stored) {
        byte[] plaintext = cipher.decrypt(keyspace, stored.key(), stored.value());
        return Arrays.copyOfRange(plaintext, Integer.BYTES, valueOffset(plaintext));
    }

    /** Returns the value of a key in a view of the backend, or null if the key is absent. */
    byte @Nullable [] get(ReadView backend, byte[] key) {
        byte[] storedKey = storedKey(key);
        byte[] storedValue = backend.get(keyspace, storedKey);
        if (storedValue == null) return null;
        byte[] plaintext = cipher.decrypt(keyspace, storedKey, storedValue);
        return Arrays.copyOfRange(plaintext, valueOffset(plaintext), plaintext.length);
    }

    private static int valueOffset(byte[] plaintext) {
        return Integer.BYTES + ByteBuffer.wrap(plaintext).getInt();
    }

    private static byte[] boundaryKey(int partition) {
        return ByteBuffer.allocate(1 + Integer.BYTES)
                .put(BOUNDARY_PREFIX)
                .putInt(partition)
                .array();
    }

    private static byte[] bytesOf(int partition) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(partition).array();
    }
}
