package io.quorate.engine.formats.datadir;

/**
 * The index and term of an entry in etcd's Raft log.
 *
 * @param index 0 before the first entry
 */
record WalPosition(long index, long term) {
    static final WalPosition START = new WalPosition(0, 0);
}
