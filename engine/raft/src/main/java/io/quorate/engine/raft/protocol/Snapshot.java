package io.quorate.engine.raft.protocol;

/**
 * A snapshot of the state machine.
 *
 * @param index the index of the last included entry, or 0 for no snapshot
 * @param term the term of that entry
 * @param conf the configuration at that index
 * @param data opaque application data
 */
public record Snapshot(long index, long term, ConfState conf, byte[] data) {
    public static final Snapshot NONE = new Snapshot(0, 0, ConfState.EMPTY, new byte[0]);

    public boolean isEmpty() {
        return index == 0;
    }
}
