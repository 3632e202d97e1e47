package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.Snapshot;

import org.jspecify.annotations.Nullable;

import java.util.List;

/**
 * The work that the caller of {@link RawNode#ready} must carry out.
 *
 * <p>With asynchronous storage writes, storage work is in {@code messages} as STORAGE_APPEND and
 * STORAGE_APPLY, each with the responses to deliver when it is done, and {@link RawNode#advance} is
 * not called.
 *
 * @param softState the new soft state, or null if unchanged
 * @param hardState the new hard state, or null if unchanged
 * @param readStates the confirmed ReadIndex requests
 * @param entries the entries to persist before {@code messages} are sent
 * @param snapshot the snapshot to persist, or null
 * @param committedEntries the entries to apply. They are already stable locally, unless {@link
 *     RaftConfig#applyUnstableEntries()} allows them to overlap {@code entries}
 * @param messages the messages to send
 * @param mustSync whether the hard state and entries must be synced to disk
 */
public record Ready(
        @Nullable SoftState softState,
        @Nullable HardState hardState,
        List<ReadState> readStates,
        List<Entry> entries,
        @Nullable Snapshot snapshot,
        List<Entry> committedEntries,
        List<Message> messages,
        boolean mustSync) {}
