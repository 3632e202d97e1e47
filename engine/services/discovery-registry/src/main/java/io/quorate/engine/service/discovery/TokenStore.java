package io.quorate.engine.service.discovery;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Keeps what stands at tokens. All methods block, see every change acknowledged before the call,
 * and are for any thread. They throw {@link UnavailableException}.
 */
public interface TokenStore {
    /**
     * A member that has registered.
     *
     * @param createRevision revision that made the entry
     * @param modRevision revision that last wrote it
     */
    record Entry(String id, String value, long createRevision, long modRevision) {}

    /**
     * What stands at a token.
     *
     * @param size how many members found the cluster; empty when there is no such token
     * @param members the first one first
     * @param revision of the store at that moment
     */
    record TokenState(Optional<Entry> size, List<Entry> members, long revision) {}

    /** The store gives no answer now; the message is for clients. */
    final class UnavailableException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public UnavailableException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** Makes a token, which is gone after this time, with all that stands there. */
    void create(String token, int size, Duration ttl);

    TokenState read(String token);

    /**
     * Writes an entry of a token that is there.
     *
     * @param mustNotExist whether it must be new
     * @return false, with nothing done, when it must be new and is not
     */
    boolean put(String token, String id, String value, boolean mustNotExist);

    void delete(String token, String id);

    /** Returns after a member of the token was written at this revision or later, or in time. */
    void awaitChange(String token, long revision, Duration timeout);
}
