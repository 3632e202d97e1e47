package io.quorate.engine.formats.datadir;

/**
 * A place in a Raft log.
 *
 * @param index 0 before the first entry
 */
record WalPosition(long index, long term) {
    static final WalPosition START = new WalPosition(0, 0);
}
