package io.quorate.engine.v2store;

import java.util.Optional;

/**
 * A change of the tree. Its effect depends on the tree and on nothing else: all times come with it.
 * They are nanoseconds since 1970 in UTC; a text is never null.
 */
public sealed interface V2Command {
    /** When it was asked for. What an event tells of a remaining life counts from here. */
    long time();

    /**
     * Puts a node in the place of a file or of nothing.
     *
     * @param directory whether to make a directory, which has no value
     * @param expires the end of its life; 0 for none
     * @param refresh keeps the value, and tells no watch
     */
    record Set(
            String path, String value, boolean directory, long expires, boolean refresh, long time)
            implements V2Command {}

    /**
     * Makes a node where there is none.
     *
     * @param inOrder makes it below the path, under a name that sorts behind all earlier ones
     */
    record Create(
            String path, String value, boolean directory, boolean inOrder, long expires, long time)
            implements V2Command {}

    /** Gives a file another value and another end; a directory only the latter. */
    record Update(String path, String value, long expires, boolean refresh, long time)
            implements V2Command {}

    /** As an update of a file, if it is as expected. */
    record CompareAndSwap(
            String path,
            Precondition precondition,
            String value,
            long expires,
            boolean refresh,
            long time)
            implements V2Command {}

    /**
     * Removes a node.
     *
     * @param directory whether it may be an empty directory
     * @param recursive whether it may be any directory
     */
    record Delete(String path, boolean directory, boolean recursive, long time)
            implements V2Command {}

    /** Removes a file, if it is as expected. */
    record CompareAndDelete(String path, Precondition precondition, long time)
            implements V2Command {}

    /** Removes all nodes whose end has come by that time. */
    record Expire(long time) implements V2Command {}

    /**
     * What a file must be like.
     *
     * @param value its value; empty for any
     * @param index of its last change, unsigned; 0 for any
     */
    record Precondition(String value, long index) {
        public static final Precondition NONE = new Precondition("", 0);

        boolean isNone() {
            return equals(NONE);
        }
    }

    /**
     * What a PUT means.
     *
     * @param prevExist whether there must be a node, or must not; empty for either
     * @param precondition of the file that is there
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

    /** What a DELETE means. */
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
