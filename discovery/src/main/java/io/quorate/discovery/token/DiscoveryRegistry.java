package io.quorate.discovery.token;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;

/**
 * A client for the registrations under one discovery token. Not thread-safe. Blocking methods are
 * interruptible.
 */
interface DiscoveryRegistry extends AutoCloseable {
    /**
     * The state of the registry.
     *
     * @param size the expected cluster size as a string; empty if it has not been set
     * @param members the members in order of registration
     * @param revision the registry's revision at the time of the read
     */
    record State(Optional<String> size, List<Entry> members, long revision) {}

    /**
     * A registered member.
     *
     * @param id the member ID in hexadecimal
     * @param value one or more comma-separated {@code name=url} pairs
     */
    record Entry(String id, String value) {}

    /** Thrown if the registry is temporarily unavailable. */
    final class UnavailableException extends Exception {
        private static final long serialVersionUID = 1;

        UnavailableException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    State read() throws UnavailableException, InterruptedException;

    /** Registers a member. Idempotent for the same value. */
    void register(Entry member) throws UnavailableException, InterruptedException;

    /** Blocks until a member registers after the given revision. May return spuriously. */
    void awaitChange(long revision) throws UnavailableException, InterruptedException;

    /** Returns a shell command that sets the cluster size, for use in error messages. */
    String commandToSetSize();

    @Override
    void close();
}
