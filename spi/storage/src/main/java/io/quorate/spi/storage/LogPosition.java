package io.quorate.spi.storage;

/**
 * The index and term of a Raft log entry. A {@link StateStore} records the position of the last
 * entry that was applied to it.
 *
 * @param index the index of the entry, or 0 if no entry has been applied
 * @param term the term of the entry, or 0 if no entry has been applied
 */
public record LogPosition(long index, long term) {
    /** The position of an empty state store. */
    public static final LogPosition NONE = new LogPosition(0, 0);
}
