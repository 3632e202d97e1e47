package io.quorate.engine.node.membership;

import static java.lang.System.Logger.Level.WARNING;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.state.StateMachine;
import io.quorate.engine.state.command.Command;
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
 * A member that goes on alone with the data of a cluster that lost its majority for good (RC-11,
 * FL-101). Its log gets, as committed, the removal of all others.
 *
 * <p>What is in the log of this member stays, committed or not: no member is left that could say,
 * and a write that was acknowledged is in it if this member was part of the majority that took it.
 * This breaks Raft's promises on purpose; the others must never start again.
 */
public final class ForceNewCluster {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    private ForceNewCluster() {}

    /** Writes the removals, durable on return; nothing when the member is alone already. */
    static void appendRemovals(RaftLog log, StateMachine state, LogIdentity identity) {
        Map<Long, Member> members = finalMembers(log, state);
        Member self = members.get(identity.memberId());
        if (self == null) {
            throw new IllegalArgumentException(
                    "member %x was removed from the cluster or has not finished joining it, so it cannot go on with its data; restore a snapshot with etcdutl snapshot restore"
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
        long last = log.lastIndex();
        LOG.log(
                WARNING,
                "forcing restart member",
                LogFields.of(
                        "cluster-id",
                        Long.toHexString(identity.clusterId()),
                        "local-member-id",
                        Long.toHexString(identity.memberId()),
                        "commit-index",
                        last,
                        "removed-members",
                        changes.size()));
        if (changes.isEmpty() && hardState.commit() == last) {
            return;
        }
        long term = Math.max(hardState.term(), log.term(last));
        List<LogEntry> entries = new ArrayList<>();
        for (Command change : changes) {
            long index = last + 1 + entries.size();
            // The index is an id that no proposal of this life has: they begin with the member's.
            byte[] data = ConfChangeCodec.encode(MembershipChangeCodec.toConfChange(index, change));
            entries.add(new LogEntry(index, term, EntryType.CONF_CHANGE.ordinal(), data));
        }
        long vote = term == hardState.term() ? hardState.vote() : 0;
        log.append(entries, new HardState(term, vote, last + entries.size())).join();
    }

    /** The members once all of the log is applied, by id. */
    public static Map<Long, Member> finalMembers(RaftLog log, StateMachine state) {
        List<Command> changes =
                MembershipChangeCodec.read(log, state.applied().index() + 1, log.lastIndex());
        Map<Long, Member> members = new TreeMap<>();
        state.membersAfter(changes).forEach(member -> members.put(member.id(), member));
        return members;
    }
}
