package io.quorate.discovery.token;

import java.util.List;
import java.util.Optional;

/** Where the members of one token register. Used by one thread, which an interrupt frees. */
interface DiscoveryRegistry extends AutoCloseable {
    /**
     * What stands there.
     *
     * @param size how many members found the cluster, as text; empty when nobody has said so
     * @param members those that have registered, the first one first
     * @param revision of the registry at that moment
     */
    record State(Optional<String> size, List<Entry> members, long revision) {}

    /**
     * A member that has registered.
     *
     * @param id by which it did
     * @param value {@code name=url}, or several of these with commas between
     */
    record Entry(String id, String value) {}

    /** Why the registry gives no answer now, though it may later. */
    final class UnavailableException extends Exception {
        private static final long serialVersionUID = 1;

        UnavailableException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    State read() throws UnavailableException, InterruptedException;

    /** Registers a member; harmless when it is there already with the same value. */
    void register(Entry member) throws UnavailableException, InterruptedException;

    /** Waits until a member has registered after this revision; it may also return too early. */
    void awaitChange(long revision) throws UnavailableException, InterruptedException;

    /** How to put the size there, for people: a command line. */
    String setSizeCommand();

    @Override
    void close();
}
