package io.quorate.engine.raft.protocol;

/**
 * The state that must be on stable storage before dependent messages are sent (Raft figure 2).
 *
 * @param term the latest term seen
 * @param vote the member voted for in that term, or 0
 * @param commit the highest index known to be committed
 */
public record HardState(long term, long vote, long commit) {
    public static final HardState EMPTY = new HardState(0, 0, 0);

    public boolean isEmpty() {
        return equals(EMPTY);
    }
}
