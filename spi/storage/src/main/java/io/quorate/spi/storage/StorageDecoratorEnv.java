package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;

import java.util.Map;

/** Describes the store that a {@link StorageDecorator} wraps. Thread-safe. */
@Stable(since = "1.0")
public interface StorageDecoratorEnv {
    /** Returns the result of {@link StorageDecorator#newMetadata} when the store was created. */
    Map<String, String> metadata();

    /**
     * Returns the memory that the decorator may use for this store, in bytes, apart from copies of
     * the data that is being read or written. The backend's budget is reduced by this amount.
     */
    long memoryBudgetBytes();

    /**
     * Returns whether the keys of a keyspace may contain user data, such as user names or v2 paths.
     * The answer depends only on the ID of the keyspace, and never changes.
     *
     * <p>The engine keeps these keyspaces in memory, and scans them only at startup and for
     * snapshots and hashes. The keys of all other keyspaces are revision numbers; those keyspaces
     * can be larger than memory, and range scans on them must be fast.
     */
    boolean hasUserDataInKeys(Keyspace keyspace);
}
