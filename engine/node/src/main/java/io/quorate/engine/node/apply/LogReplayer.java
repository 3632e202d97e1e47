package io.quorate.engine.node.apply;

import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.EntryDecoder;
import io.quorate.engine.node.membership.ForceNewCluster;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.EtcdCompatibility;
import io.quorate.engine.state.StateMachine;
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

/** Brings a state to the end of a log, as the start of a member does, but without a member. */
public final class LogReplayer {
    private static final long READ_BYTES = 4 << 20;

    private LogReplayer() {}

    /**
     * Applies the entries that the state does not have yet, durable on return. Whether they are
     * committed is the caller's to know.
     *
     * @param filter the commands to apply; others move the position alone
     * @throws StorageException.CorruptionException for a log that begins behind the state, or has
     *     entries that this release does not know
     */
    public static void replay(RaftLog log, StateMachine state, Predicate<Command> filter) {
        replay(log, log.lastIndex(), state, filter);
    }

    /** The same, up to and with the entry {@code last}. */
    public static void replay(
            RaftLog log, long last, StateMachine state, Predicate<Command> filter) {
        long next = firstUnappliedIndex(log, state);
        while (next <= last) {
            for (LogEntry entry : log.read(next, last + 1, READ_BYTES)) {
                apply(entry, state, filter);
                next = entry.index() + 1;
                if (state.uncommittedBytes() > ApplyLoop.MAX_UNCOMMITTED_BYTES) {
                    state.commit(Durability.LAZY).join();
                }
            }
            state.commit(Durability.LAZY).join();
        }
        state.commit(Durability.SYNC).join();
    }

    private static long firstUnappliedIndex(RaftLog log, StateMachine state) {
        long next = state.applied().index() + 1;
        if (next > log.baseIndex()) return next;
        throw new StorageException.CorruptionException(
                "the state stands at index %d, but the log begins after %d; put log and state of one member together"
                        .formatted(next - 1, log.baseIndex()),
                null);
    }

    /**
     * The members once all of the log is applied; the state stays as it is.
     *
     * @throws StorageException.CorruptionException as {@link #replay}
     */
    public static List<Member> finalMembers(RaftLog log, StateMachine state) {
        firstUnappliedIndex(log, state);
        return List.copyOf(ForceNewCluster.finalMembers(log, state).values());
    }

    private static void apply(LogEntry logEntry, StateMachine state, Predicate<Command> filter) {
        LogPosition position = new LogPosition(logEntry.index(), logEntry.term());
        EntryType type = EntryType.values()[logEntry.type()];
        Entry entry = new Entry(logEntry.term(), logEntry.index(), type, logEntry.data());
        CommandCodec.Request request = EntryDecoder.decode(entry, state);
        if (!request.hasEffect() || !filter.test(request.command())) {
            state.skip(position);
            return;
        }
        try {
            Command command =
                    ApplyLoop.effectiveCommand(entry, request, new EtcdCompatibility(state), false);
            state.apply(command, request.caller(), position);
        } catch (EtcdException rejected) {
            // As it was when its caller heard so.
        }
    }
}
