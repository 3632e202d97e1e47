package io.quorate.spi.storage;

import io.quorate.spi.plugin.Stable;
import io.quorate.spi.storage.StorageProvider.Capabilities;

import java.util.Map;
import java.util.Optional;

/**
 * A configured storage decorator. Must be thread-safe, and must hold no resources other than those
 * of the stores that it returns.
 *
 * <p>A decorated store has the same contract as any other, and must return exactly the entries and
 * records that were written to it. It is called on the Raft and apply threads, so it must not wait
 * for remote services.
 *
 * <p>Each store has <em>metadata</em>: text fields that are created with it, never change, and are
 * checked before the backend is opened. They are stored in the clear and must not be secret.
 */
@Stable(since = "1.0")
public interface StorageDecorator {
    /**
     * Returns the metadata of a new store, such as a format version or a key ID. The default
     * implementation returns none.
     *
     * @return at most 64 KiB. Names consist of lower-case letters, digits and hyphens, and values
     *     of printable ASCII characters
     */
    default Map<String, String> newMetadata() {
        return Map.of();
    }

    /**
     * Checks that this decorator can read an existing store. Nothing has been modified when this is
     * called. The default implementation accepts all metadata.
     *
     * @throws StorageException.IncompatibleFormatException if it cannot, for example because a key
     *     is missing; the message states the cause and the next step
     */
    default void checkMetadata(Map<String, String> metadata) {}

    /**
     * Returns whether a readable store is outdated, for example because its key has been replaced.
     * A starting member copies such a store to one with {@linkplain #newMetadata new metadata},
     * verifies the copy and replaces the store atomically. The default implementation returns
     * false.
     */
    default boolean needsRewrite(Map<String, String> metadata) {
        return false;
    }

    /**
     * Returns the limits of a decorated backend. A decorator that enlarges data lowers them. The
     * default implementation returns those of the backend.
     */
    default Capabilities capabilities(Capabilities backend) {
        return backend;
    }

    /**
     * Returns the decorator for backup objects. The default implementation returns none, and a
     * member then refuses to start with continuous backup, which would bypass this decorator.
     */
    default Optional<BackupDecorator> backupDecorator() {
        return Optional.empty();
    }

    /** Wraps an open log. If this method throws, the caller closes the log. */
    RaftLogDecorator decorateLog(RaftLog log, StorageDecoratorEnv env);

    /** Wraps an open state store. If this method throws, the caller closes the store. */
    StateStoreDecorator decorateState(StateStore state, StorageDecoratorEnv env);
}
