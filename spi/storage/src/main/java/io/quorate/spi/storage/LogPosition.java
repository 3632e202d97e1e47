package io.quorate.spi.storage;

/**
 * A position in the Raft log whose effects a state holds.
 *
 * @param index index of the last applied entry, 0 for an empty state
 * @param term its term
 */
public record LogPosition(long index, long term) {
    public static final LogPosition NONE = new LogPosition(0, 0);
}
