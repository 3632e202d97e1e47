package io.quorate.engine.raft.protocol;

import org.jspecify.annotations.Nullable;

import java.util.Objects;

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

    /** Runs for each Ready. A record's generated method is slow until C2 has compiled it. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof HardState state
                && term == state.term
                && vote == state.vote
                && commit == state.commit;
    }

    @Override
    public int hashCode() {
        return Objects.hash(term, vote, commit);
    }
}
