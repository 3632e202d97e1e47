package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.util.ArrayList;
import java.util.List;

/**
 * A sequence of changes that {@link StateStore#commit} applies atomically. Operations apply in
 * order, so the last one on a key wins. Not thread-safe.
 */
@Stable(since = "1.0")
public final class WriteBatch {
    private final List<Op> ops = new ArrayList<>();

    private long bytes;

    /**
     * Adds an operation that sets the value of a key. The arrays are not copied, and the store owns
     * them once the batch is committed.
     */
    public void put(Keyspace keyspace, byte[] key, byte[] value) {
        ops.add(new Put(keyspace, key, value));
        bytes += key.length + value.length;
    }

    /** Adds an operation that deletes a key. Deleting an absent key has no effect. */
    public void delete(Keyspace keyspace, byte[] key) {
        ops.add(new Delete(keyspace, key));
        bytes += key.length;
    }

    /** Adds an operation that deletes all keys of a keyspace. */
    public void clear(Keyspace keyspace) {
        ops.add(new Clear(keyspace));
    }

    /**
     * Returns the operations in the order in which they were added. The caller must not modify the
     * list.
     */
    public List<Op> ops() {
        return ops;
    }

    /** Returns the total size of all keys and values in bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns whether the batch has no operations. */
    public boolean isEmpty() {
        return ops.isEmpty();
    }

    /**
     * An operation in a batch. No subtypes are added within a major version of the SPI, so a switch
     * over them needs no default branch.
     */
    public sealed interface Op {}

    /** Sets the value of a key. */
    public record Put(Keyspace keyspace, byte[] key, byte[] value) implements Op {}

    /** Deletes a key. */
    public record Delete(Keyspace keyspace, byte[] key) implements Op {}

    /** Deletes all keys of a keyspace. */
    public record Clear(Keyspace keyspace) implements Op {}
}
