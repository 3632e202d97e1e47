package io.quorate.spi.storage;

/**
 * The Raft state, other than log entries, that a member persists across restarts (Raft paper,
 * figure 2).
 *
 * @param term the latest term that the member has seen
 * @param vote the ID of the member that it voted for in that term, or 0 if it has not voted
 * @param commit the highest log index known to be committed
 */
public record HardState(long term, long vote, long commit) {
    /** The hard state of a new log. */
    public static final HardState EMPTY = new HardState(0, 0, 0);
}
