package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.WARNING;

import com.google.protobuf.ByteString;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.CommandCodec;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.StateReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.LogIdentity;
import io.quorate.spi.storage.RaftLog;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Implements {@code --force-new-cluster}, which recovers from a permanent loss of quorum by
 * appending the removal of all other members to the log as committed entries.
 *
 * <p>All existing entries are kept and treated as committed. No other member remains to decide
 * which entries are committed, and an acknowledged write is in this log if this member was part of
 * its quorum. This deliberately violates Raft's safety guarantees: if the other members still run,
 * there are two clusters.
 */
public final class ForceNewCluster {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private static final ByteString FLAG_WAS_SET = ByteString.copyFrom(new byte[] {1});

    private ForceNewCluster() {}

    /**
     * Refuses to remove members because of a flag that the previous start had too. They may have
     * acknowledged writes that this member lacks. A member that is alone may keep the flag.
     *
     * @param store written by {@link #recordFlag}
     * @throws IllegalArgumentException if the flag is left over
     */
    public static void rejectLeftoverFlag(IdentityStore store, RaftLog log, StateReader state) {
        if (store.read().isEmpty()) return;
        Bootstrap.recover(log, state);
        int members = membersAfterReplay(log, state).size();
        if (members <= 1) return;
        throw new IllegalArgumentException(
                "--force-new-cluster is still set from the previous start, and would remove the other members of this cluster of %d; remove the flag. If the quorum is lost again, start this member once without the flag, stop it, and then set the flag"
                        .formatted(members));
    }

    /** Durably records whether this start has the flag. Writes only if that has changed. */
    public static void recordFlag(IdentityStore store, boolean isSet) {
        ByteString value = isSet ? FLAG_WAS_SET : ByteString.EMPTY;
        if (!value.equals(store.read())) store.write(value);
    }

    /**
     * Appends the removals and waits until they are durable.
     *
     * <p>Another voter may have acknowledged writes that this member lacks, or the data may be an
     * older copy. An entry before the removals therefore marks the state as restored, unless the
     * flag is left over from the previous start.
     *
     * @param store written by {@link #recordFlag}
     * @throws IllegalArgumentException if the log does not end with this member in the cluster
     */
    public static void appendRemovals(IdentityStore store, RaftLog log, StateReader state) {
        LogIdentity identity = Bootstrap.recover(log, state);
        Map<Long, Member> members = membersAfterReplay(log, state);
        Member self = members.get(identity.memberId());
        if (self == null) {
            throw new IllegalArgumentException(
                    "member %x was removed from the cluster or has not finished joining it, so its data cannot start a new cluster; restore a snapshot with etcdutl snapshot restore"
                            .formatted(identity.memberId()));
        }
        List<Command> changes = new ArrayList<>();
        if (self.learner()) {
            changes.add(new Command.MemberPromote(self.id()));
        }
        for (Member member : members.values()) {
            if (member.id() != self.id()) {
                changes.add(new Command.MemberRemove(member.id()));
            }
        }
        HardState hardState = log.hardState();
        long lastIndex = log.lastIndex();
        LOG.log(
                WARNING,
                "forcing restart member",
                LogFields.of(
                        "cluster-id",
                        Long.toHexString(identity.clusterId()),
                        "local-member-id",
                        Long.toHexString(identity.memberId()),
                        "commit-index",
                        lastIndex,
                        "removed-members",
                        members.size() - 1));
        boolean isLeftOver = !store.read().isEmpty();
        if (isLeftOver && changes.isEmpty() && hardState.commit() == lastIndex) return;
        long term = Math.max(hardState.term(), log.term(lastIndex));
        List<LogEntry> entries = new ArrayList<>();
        if (!isLeftOver) {
            var restore = new Command.BeginRestore();
            byte[] data = CommandCodec.encode(lastIndex + 1, restore, Caller.ANONYMOUS);
            entries.add(new LogEntry(lastIndex + 1, term, EntryType.NORMAL.ordinal(), data));
        }
        for (Command change : changes) {
            long index = lastIndex + 1 + entries.size();
            // The index serves as the request ID. It cannot collide with a proposal, whose ID
            // starts with bits of the member ID.
            byte[] data = ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(index, change));
            entries.add(new LogEntry(index, term, EntryType.CONF_CHANGE.ordinal(), data));
        }
        long vote = term == hardState.term() ? hardState.vote() : 0;
        log.append(entries, new HardState(term, vote, lastIndex + entries.size())).join();
    }

    /** Returns the members, by ID, that result from applying the whole log. */
    public static Map<Long, Member> membersAfterReplay(RaftLog log, StateReader state) {
        List<Command> changes =
                MembershipChangeCodec.readChanges(
                        log, state.applied().index() + 1, log.lastIndex());
        Map<Long, Member> members = new TreeMap<>();
        state.membership()
                .membersAfter(changes)
                .forEach(member -> members.put(member.id(), member));
        return members;
    }
}
