package io.quorate.engine.node;

import io.quorate.engine.node.members.ForcedCluster;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.EntryType;
import io.quorate.engine.state.AmongEtcd;
import io.quorate.engine.state.Command;
import io.quorate.engine.state.EtcdException;
import io.quorate.engine.state.Member;
import io.quorate.engine.state.StateMachine;
import io.quorate.spi.storage.Applied;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;

import java.util.List;
import java.util.function.Predicate;

/** Brings a state to the end of a log, as the start of a member does, but without a member. */
public final class Replay {
    private static final long READ_BYTES = 4 << 20;

    private Replay() {}

    /**
     * Applies the entries that the state does not have yet, durable on return. Whether they are
     * committed is the caller's to know.
     *
     * @param wanted the commands to apply; others move the position alone
     * @throws StorageException.Corruption for a log that begins behind the state, or has entries
     *     that this release does not know
     */
    public static void run(RaftLog log, StateMachine state, Predicate<Command> wanted) {
        run(log, log.lastIndex(), state, wanted);
    }

    /** The same, up to and with the entry {@code last}. */
    static void run(RaftLog log, long last, StateMachine state, Predicate<Command> wanted) {
        long next = next(log, state);
        while (next <= last) {
            for (LogEntry entry : log.read(next, last + 1, READ_BYTES)) {
                apply(entry, state, wanted);
                next = entry.index() + 1;
                if (state.uncommittedBytes() > ApplyLoop.UNCOMMITTED_BYTES_MAX) {
                    state.commit(Durability.LAZY).join();
                }
            }
            state.commit(Durability.LAZY).join();
        }
        state.commit(Durability.FORCE).join();
    }

    private static long next(RaftLog log, StateMachine state) {
        long next = state.applied().index() + 1;
        if (next > log.baseIndex()) return next;
        throw new StorageException.Corruption(
                "the state stands at index %d, but the log begins after %d; put log and state of one member together"
                        .formatted(next - 1, log.baseIndex()),
                null);
    }

    /**
     * The members once all of the log is applied; the state stays as it is.
     *
     * @throws StorageException.Corruption as {@link #run}
     */
    public static List<Member> members(RaftLog log, StateMachine state) {
        next(log, state);
        return List.copyOf(ForcedCluster.lastMembers(log, state).values());
    }

    private static void apply(LogEntry read, StateMachine state, Predicate<Command> wanted) {
        Applied at = new Applied(read.index(), read.term());
        EntryType type = EntryType.values()[read.type()];
        Entry entry = new Entry(read.term(), read.index(), type, read.data());
        CommandCodec.Request request = EntryDecoder.decode(entry, state);
        if (!request.hasEffect() || !wanted.test(request.command())) {
            state.skip(at);
            return;
        }
        try {
            Command command = ApplyLoop.asApplied(entry, request, new AmongEtcd(state), false);
            state.apply(command, request.caller(), at);
        } catch (EtcdException refused) {
            // As it was when its caller heard so.
        }
    }
}
