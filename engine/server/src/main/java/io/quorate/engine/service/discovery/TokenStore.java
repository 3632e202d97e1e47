package io.quorate.engine.service.discovery;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Stores discovery tokens and their registrations. Implementations must be thread-safe and
 * linearizable. All methods block, and throw {@link UnavailableException} if the store cannot be
 * reached.
 */
public interface TokenStore {
    /**
     * A registered member, or the cluster size.
     *
     * @param id the key relative to the token
     * @param value the stored value
     * @param createRevision the revision that created the entry
     * @param modRevision the revision that last modified it
     */
    record Entry(String id, String value, long createRevision, long modRevision) {}

    /**
     * The state of a token.
     *
     * @param size the expected cluster size; empty if the token does not exist
     * @param members the members in order of registration
     * @param revision the store revision at the time of the read
     */
    record TokenState(Optional<Entry> size, List<Entry> members, long revision) {}

    /** Thrown if the store is temporarily unavailable. The message is sent to clients. */
    final class UnavailableException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public UnavailableException(@Nullable String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** Creates a token. The token and its registrations are deleted when the TTL expires. */
    void create(String token, int size, Duration ttl);

    /** Returns the current state of a token. */
    TokenState read(String token);

    /**
     * Writes an entry under an existing token.
     *
     * @param mustNotExist whether to skip the write if the entry exists
     * @return false if {@code mustNotExist} is set and the entry exists
     */
    boolean put(String token, String id, String value, boolean mustNotExist);

    /** Deletes an entry of a token. */
    void delete(String token, String id);

    /**
     * Blocks until a member of the token has been written at or after the given revision, or the
     * timeout expires.
     */
    void awaitChange(String token, long revision, Duration timeout);
}
