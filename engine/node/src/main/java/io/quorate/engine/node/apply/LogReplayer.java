package io.quorate.engine.node.apply;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.EntryDecoder;
import io.quorate.engine.node.membership.ForceNewCluster;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import java.util.List;
import java.util.function.Predicate;

/** Applies a log to a state machine without a running member. */
public final class LogReplayer {
    private static final long MAX_READ_BYTES = 1 << 20;
    private static final long MAX_UNCOMMITTED_BYTES = 4 << 20;

    private LogReplayer() {}

    /**
     * Applies all remaining entries and flushes the state store. The caller must ensure that they
     * are committed.
     *
     * @param filter selects the commands to apply; the others only advance the applied index
     * @throws StorageException.CorruptionException if there is a gap between the state store and
     *     the log, or an entry is unknown to this release
     */
    public static void replay(RaftLog log, StateWriter state, Predicate<Command> filter) {
        replay(log, log.lastIndex(), state, filter);
    }

    /** Applies the remaining entries up to and including index {@code lastIndex}. */
    public static void replay(
            RaftLog log, long lastIndex, StateWriter state, Predicate<Command> filter) {
        long nextIndex = requireFirstUnappliedIndex(log, state);
        while (nextIndex <= lastIndex) {
            for (LogEntry entry : log.read(nextIndex, lastIndex + 1, MAX_READ_BYTES)) {
                apply(entry, state, filter);
                nextIndex = entry.index() + 1;
            }
            state.commit(Durability.LAZY).join();
        }
        state.commit(Durability.SYNC).join();
    }

    private static long requireFirstUnappliedIndex(RaftLog log, StateWriter state) {
        long nextIndex = state.applied().index() + 1;
        if (nextIndex > log.baseIndex()) return nextIndex;
        throw new StorageException.CorruptionException(
                "the state store is at index %d, but the log starts after index %d; use the log and state store of the same member"
                        .formatted(nextIndex - 1, log.baseIndex()),
                null);
    }

    /**
     * Returns the members that result from applying the whole log, without modifying the state
     * store.
     *
     * @throws StorageException.CorruptionException as for {@link #replay}
     */
    public static List<Member> membersAfterReplay(RaftLog log, StateWriter state) {
        requireFirstUnappliedIndex(log, state);
        return List.copyOf(ForceNewCluster.membersAfterReplay(log, state).values());
    }

    /**
     * Applies the next committed entry. The changes are committed lazily whenever a few megabytes
     * have accumulated; the caller commits the rest.
     *
     * @throws StorageException.CorruptionException if the entry is unknown to this release
     */
    public static void apply(LogEntry entry, StateWriter state) {
        apply(entry, state, command -> true);
    }

    private static void apply(LogEntry entry, StateWriter state, Predicate<Command> filter) {
        applyInMemory(entry, state, filter);
        if (state.uncommittedHeapBytes() > MAX_UNCOMMITTED_BYTES) {
            state.commit(Durability.LAZY).join();
        }
    }

    private static void applyInMemory(
            LogEntry logEntry, StateWriter state, Predicate<Command> filter) {
        LogPosition position = new LogPosition(logEntry.index(), logEntry.term());
        EntryType type = EntryType.values()[logEntry.type()];
        Entry entry = new Entry(logEntry.term(), logEntry.index(), type, logEntry.data());
        CommandCodec.Request request = EntryDecoder.decode(entry, state);
        if (!request.hasEffect() || !filter.test(request.requireCommand())) {
            state.skip(position);
            return;
        }
        if (EntryDecoder.isIncompatible(entry, request.requireCommand(), state)) {
            state.skipIncompatible(position);
            return;
        }
        try {
            Command command =
                    EntryApplier.effectiveCommand(
                            entry, request, new EtcdCompatibility(state), false);
            state.apply(command, request.caller(), position, /* inlineBytes= */ 0);
        } catch (EtcdException e) {
            // The command was also rejected when it was first applied.
        }
    }
}
