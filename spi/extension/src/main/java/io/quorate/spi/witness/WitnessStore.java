package io.quorate.spi.witness;

import io.quorate.spi.plugin.Experimental;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;

/**
 * A store of small, named records with conditional writes, which breaks ties between the two voters
 * of a cluster. Must be thread-safe. Both members use the same location at the same time.
 *
 * <p>Each record must be a <em>linearizable and durable</em> register: of all writes that expect
 * the same version, at most one ever succeeds, and a write that has succeeded is never undone. A
 * store that breaks this can cause two leaders and lost writes.
 *
 * <p>All methods block, and are never called on the Raft or apply threads. They should time out if
 * the medium allows it. Any failure of the store is an {@link IOException}, whose message is shown
 * to the operator and must not contain secrets. The store remains usable afterwards, also if the
 * calling thread was interrupted.
 *
 * <p>A name has 1 to 128 characters from {@code a-z}, {@code 0-9} and {@code -}. A value has 1 to
 * {@link #MAX_VALUE_LENGTH} printable ASCII characters. Anything else causes an {@link
 * IllegalArgumentException}. Callers never write the same value to a record twice, so a version may
 * be a hash of the value.
 */
@Experimental(until = "1.2")
public interface WitnessStore extends AutoCloseable {
    /** The maximum length of a value, in characters. */
    int MAX_VALUE_LENGTH = 1024;

    /**
     * The value of a record.
     *
     * @param version identifies the write that stored the value; opaque to callers
     */
    record Versioned(String value, String version) {}

    /**
     * Returns the current value of a record.
     *
     * @return empty only if the store is known not to have the record
     */
    Optional<Versioned> read(String name) throws IOException;

    /**
     * Replaces or creates a record, atomically and durably, if its version is the expected one.
     *
     * @param expectedVersion a version that this location has returned for the record, or null if
     *     the record must not exist
     * @return the new version if this call has written the value. Empty if the condition did not
     *     hold, which an internal retry may also report for a write that has taken effect
     * @throws IOException if the outcome is unknown; the write may still take effect, even later
     */
    Optional<String> compareAndSet(String name, @Nullable String expectedVersion, String value)
            throws IOException;

    /** Releases resources, without waiting for calls in progress, which may fail. Idempotent. */
    @Override
    void close();
}
