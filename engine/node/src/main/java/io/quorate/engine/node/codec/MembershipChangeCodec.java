package io.quorate.engine.node.codec;

import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.membership.MemberJson;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;

import java.util.ArrayList;
import java.util.List;

/** Converts between the membership commands of the state machine and Raft's ConfChange entries. */
public final class MembershipChangeCodec {
    private static final byte[] NO_CONTEXT = {};
    private static final long MAX_READ_BYTES = 4 << 20;

    private MembershipChangeCodec() {}

    /**
     * Returns whether a command is a membership change, which is replicated as a ConfChange entry.
     */
    public static boolean isMembershipChange(Command command) {
        return command instanceof Command.MemberAdd
                || command instanceof Command.MemberRemove
                || command instanceof Command.MemberUpdate
                || command instanceof Command.MemberPromote;
    }

    /**
     * Returns the ConfChange for a command, with the context that etcd writes.
     *
     * @throws IllegalArgumentException if the command is not a membership change
     */
    public static ConfChange toConfChange(long requestId, Command command) {
        return switch (command) {
            case Command.MemberAdd(Member member) ->
                    ConfChange.single(
                            requestId,
                            member.learner()
                                    ? ConfChange.Kind.ADD_LEARNER_NODE
                                    : ConfChange.Kind.ADD_NODE,
                            member.id(),
                            MemberJson.write(member));
            case Command.MemberRemove(long id) ->
                    ConfChange.single(requestId, ConfChange.Kind.REMOVE_NODE, id, NO_CONTEXT);
            case Command.MemberUpdate(long id, var urls) ->
                    ConfChange.single(
                            requestId,
                            ConfChange.Kind.UPDATE_NODE,
                            id,
                            MemberJson.write(new Member(id, "", urls, List.of(), false)));
            case Command.MemberPromote(long id) ->
                    ConfChange.single(
                            requestId, ConfChange.Kind.ADD_NODE, id, MemberJson.writePromotion(id));
            default -> throw new IllegalArgumentException("not a membership change: " + command);
        };
    }

    /** Returns whether Raft reserves this ID, so that no member can have it. */
    public static boolean isReservedId(long id) {
        return id == 0 || RawNode.isLocalTarget(id);
    }

    /**
     * Decodes the command in a configuration change entry.
     *
     * @throws IllegalArgumentException if the entry is malformed, or if Raft and the state machine
     *     would derive different memberships from it
     * @throws StorageException.CorruptionException for a joint change, which only a later release
     *     writes
     */
    public static Command decode(Entry entry) {
        ConfChange change = ConfChangeCodec.decode(entry);
        if (change.steps().size() != 1 || change.transition() != ConfChange.Transition.AUTO) {
            throw new StorageException.CorruptionException(
                    "entry %d of the Raft log is a membership change not known to release %s (%s); start the release that wrote it"
                            .formatted(entry.index(), ServerVersion.ETCD, change.steps()),
                    null);
        }
        ConfChange.Step step = change.steps().getFirst();
        try {
            return switch (step.kind()) {
                case ADD_NODE ->
                        MemberJson.isPromotion(change.context())
                                ? new Command.MemberPromote(step.id())
                                : toMemberAdd(step, MemberJson.read(change.context()));
                case ADD_LEARNER_NODE -> toMemberAdd(step, MemberJson.read(change.context()));
                case REMOVE_NODE -> new Command.MemberRemove(step.id());
                case UPDATE_NODE ->
                        new Command.MemberUpdate(
                                step.id(), MemberJson.read(change.context()).peerUrls());
            };
        } catch (StorageException.CorruptionException e) {
            throw new IllegalArgumentException("the context of " + step + " is not a member", e);
        }
    }

    /**
     * Reads the membership changes among the log entries {@code [firstIndex, lastIndex]}, in order.
     */
    public static List<Command> readChanges(RaftLog log, long firstIndex, long lastIndex) {
        List<Command> changes = new ArrayList<>();
        for (long nextIndex = firstIndex; nextIndex <= lastIndex; ) {
            for (LogEntry entry : log.read(nextIndex, lastIndex + 1, MAX_READ_BYTES)) {
                EntryType type = EntryType.values()[entry.type()];
                if (type != EntryType.NORMAL) {
                    var raftEntry = new Entry(entry.term(), entry.index(), type, entry.data());
                    try {
                        changes.add(decode(raftEntry));
                    } catch (IllegalArgumentException e) {
                        // Skip the malformed entry; it has no effect when it is applied either.
                    }
                }
                nextIndex = entry.index() + 1;
            }
        }
        return changes;
    }

    private static Command toMemberAdd(ConfChange.Step step, Member member) {
        boolean isLearner = step.kind() == ConfChange.Kind.ADD_LEARNER_NODE;
        if (isReservedId(step.id()) || member.id() != step.id() || member.learner() != isLearner) {
            throw new IllegalArgumentException(
                    step + " has a reserved ID or does not match its member record");
        }
        return new Command.MemberAdd(member);
    }
}
