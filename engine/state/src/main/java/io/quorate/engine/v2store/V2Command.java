package io.quorate.engine.v2store;

import java.util.Optional;

/**
 * A command that modifies the v2 store. It carries all timestamps that it needs, so its effect
 * depends only on the store's content. Times are in nanoseconds since the epoch, and strings are
 * never null.
 */
public sealed interface V2Command {
    /**
     * Returns the time of the request. The remaining TTLs in its event are relative to this time.
     */
    long time();

    /**
     * Creates a node, or replaces an existing file.
     *
     * @param directory whether to create a directory, which has no value
     * @param expires the expiry time, or 0 for none
     * @param refresh whether to update only the TTL, which keeps the value and does not notify
     *     watchers
     */
    record Set(
            String path, String value, boolean directory, long expires, boolean refresh, long time)
            implements V2Command {}

    /**
     * Creates a node that does not exist yet.
     *
     * @param inOrder whether to create it as a child of {@code path}, with a generated name that
     *     sorts after all earlier generated names
     */
    record Create(
            String path, String value, boolean directory, boolean inOrder, long expires, long time)
            implements V2Command {}

    /** Updates the value and expiry time of a file, or the expiry time of a directory. */
    record Update(String path, String value, long expires, boolean refresh, long time)
            implements V2Command {}

    /** Updates a file if it meets the precondition. */
    record CompareAndSwap(
            String path,
            Precondition precondition,
            String value,
            long expires,
            boolean refresh,
            long time)
            implements V2Command {}

    /**
     * Deletes a node.
     *
     * @param directory whether the node may be an empty directory
     * @param recursive whether the node may be any directory
     */
    record Delete(String path, boolean directory, boolean recursive, long time)
            implements V2Command {}

    /** Deletes a file if it meets the precondition. */
    record CompareAndDelete(String path, Precondition precondition, long time)
            implements V2Command {}

    /** Deletes all nodes that have expired by {@code time}. */
    record Expire(long time) implements V2Command {}

    /**
     * The {@code prevValue} and {@code prevIndex} conditions of a request.
     *
     * @param value the required value, or empty for any
     * @param index the required unsigned modified index, or 0 for any
     */
    record Precondition(String value, long index) {
        public static final Precondition NONE = new Precondition("", 0);

        boolean isNone() {
            return equals(NONE);
        }
    }

    /**
     * Returns the command for an HTTP PUT request.
     *
     * @param prevExist whether the node must or must not exist; empty if either is acceptable
     * @param precondition the condition on the existing file
     */
    static V2Command put(
            String path,
            String value,
            boolean directory,
            Optional<Boolean> prevExist,
            Precondition precondition,
            long expires,
            boolean refresh,
            long time) {
        if (prevExist.isPresent() && !prevExist.get()) {
            return new Create(path, value, directory, false, expires, time);
        }
        if (!precondition.isNone()) {
            return new CompareAndSwap(path, precondition, value, expires, refresh, time);
        }
        return prevExist.isPresent()
                ? new Update(path, value, expires, refresh, time)
                : new Set(path, value, directory, expires, refresh, time);
    }

    /** Returns the command for an HTTP DELETE request. */
    static V2Command delete(
            String path,
            boolean directory,
            boolean recursive,
            Precondition precondition,
            long time) {
        return precondition.isNone()
                ? new Delete(path, directory, recursive, time)
                : new CompareAndDelete(path, precondition, time);
    }
}
