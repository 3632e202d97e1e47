package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.EntryId;

/**
 * An upper bound on what a node may have forgotten, if its storage has been rolled back. The node
 * acts in elections as if it remembered that much.
 *
 * @param term the highest term in which it may have voted
 * @param lastEntry at least as up to date (Raft §5.4.1) as each committed entry that it may have
 *     acknowledged
 */
public record ElectionFloor(long term, EntryId lastEntry) {}
