package io.quorate.engine.state.checkpoint;

/**
 * Where and how often the key index is checkpointed.
 *
 * @param minChanges the least number of puts and deletions between two checkpoints; at least 1
 * @param minIndexBytes the heap size in bytes below which an index has no checkpoint
 */
public record CheckpointOptions(CheckpointStore store, long minChanges, long minIndexBytes) {
    /** Creates the default options. Both limits correspond to less than a second of loading. */
    public CheckpointOptions(CheckpointStore store) {
        this(store, 128_000, 4 << 20);
    }
}
