package io.quorate.engine.simulator.cluster;

import io.quorate.engine.node.Node;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Knows everything and checks, after each turn of each loop, what Raft promises (Ongaro's
 * dissertation, figure 3.2), and that equal logs give equal states.
 */
final class InvariantChecker {
    private final Map<Vote, Long> votes = new HashMap<>();
    private final Map<Long, Vote> lastVotes = new HashMap<>();
    private final Map<Long, NodeIncarnation> leaders = new HashMap<>();
    private final Map<Position, Content> entries = new HashMap<>();
    private final Map<Long, StateAt> states = new HashMap<>();
    // By index.
    private long[] entryTerm = new long[1024];
    private long[] commitTerm = new long[1024];
    private long committed;

    private record Vote(long member, long term) {}

    private record Position(long index, long term) {}

    private record Content(int hash, long termBefore) {}

    private record StateAt(long hash, long term, String member) {}

    /** Highest index known to be committed by anybody. */
    long committed() {
        return committed;
    }

    /**
     * A member says whom it votes for (Raft §5.2). A candidate's vote for itself is not certain
     * yet: it counts once it is durable, which shows when the candidate leads.
     */
    void onSend(NodeIncarnation incarnation, Message message) {
        if (message.type() == MessageType.VOTE) {
            checkVoteRequestIsDurable(incarnation, message.term());
        }
        if (message.type() == MessageType.VOTE_RESP && !message.reject()) {
            recordVote(incarnation, message.from(), message.term(), message.to());
        }
    }

    /**
     * A candidate must not forget that it asked for votes, or it may be elected in that term again.
     */
    private static void checkVoteRequestIsDurable(NodeIncarnation incarnation, long term) {
        HardState durable = incarnation.machine().disk().log().hardState;
        if (durable.term() < term) {
            throw new InvariantViolationError(
                    "asks for votes too soon: %s, in term %d, with %s on its disk"
                            .formatted(incarnation, term, durable));
        }
    }

    /** A life begins: it must know what the lives before it have told others. */
    void onStart(NodeIncarnation incarnation) {
        Vote lastVote = lastVotes.get(incarnation.machine().id());
        HardState stored = incarnation.log().hardState();
        if (lastVote != null) {
            boolean lostVote =
                    stored.term() < lastVote.term()
                            || stored.term() == lastVote.term()
                                    && stored.vote() != votes.get(lastVote).longValue();
            if (lostVote) {
                throw new InvariantViolationError(
                        "forgotten vote: %s begins with %s, but has voted for %x in term %d"
                                .formatted(
                                        incarnation, stored, votes.get(lastVote), lastVote.term()));
            }
        }
    }

    private void recordVote(NodeIncarnation incarnation, long member, long term, long candidate) {
        lastVotes.merge(member, new Vote(member, term), (a, b) -> a.term() > b.term() ? a : b);

        Long first = votes.putIfAbsent(new Vote(member, term), candidate);
        if (first != null && first != candidate) {
            throw new InvariantViolationError(
                    "two votes: %s votes for %x and for %x in term %d"
                            .formatted(incarnation, first, candidate, term));
        }
    }

    /** A read that began when so much was committed is to be answered (Raft §6.4). */
    void checkRead(NodeIncarnation incarnation, long committedBefore) {
        if (incarnation.node().appliedIndex() < committedBefore) {
            throw new InvariantViolationError(
                    "stale read: %s has applied %d only, and %d was committed before the read began"
                            .formatted(
                                    incarnation,
                                    incarnation.node().appliedIndex(),
                                    committedBefore));
        }
    }

    /** An entry is written to a log. */
    void onAppend(NodeIncarnation incarnation, LogEntry entry, long termBefore) {
        checkSingleConfChange(incarnation, entry);
        Content content =
                new Content(31 * Arrays.hashCode(entry.data()) + entry.type(), termBefore);
        Content first = entries.putIfAbsent(new Position(entry.index(), entry.term()), content);
        if (first != null && !first.equals(content)) {
            throw new InvariantViolationError(
                    "log matching: %s has another entry %d of term %d than somebody before: %s, %s"
                            .formatted(incarnation, entry.index(), entry.term(), content, first));
        }
    }

    /** A leader adds no membership change before it has applied the one before. */
    private static void checkSingleConfChange(NodeIncarnation incarnation, LogEntry entry) {
        incarnation.membershipChanges.tailSet(entry.index(), true).clear();
        if (entry.type() == EntryType.NORMAL.ordinal()) {
            return;
        }
        Node node = incarnation.node();
        boolean appendedAsLeader = node != null && incarnation.currentLeaderTerm == entry.term();
        Long before = incarnation.membershipChanges.floor(entry.index());
        if (appendedAsLeader && before != null && before > node.appliedIndex()) {
            throw new InvariantViolationError(
                    "two membership changes at once: %s, which has applied %d, adds one at %d after one at %d"
                            .formatted(incarnation, node.appliedIndex(), entry.index(), before));
        }
        incarnation.membershipChanges.add(entry.index());
    }

    /** A life has taken a turn. */
    void observe(NodeIncarnation incarnation) {
        Node node = incarnation.node();
        long term = node.term();
        long commit = node.committedIndex();
        if (term < incarnation.term || commit < incarnation.commit) {
            throw new InvariantViolationError(
                    "%s went back: term %d to %d, commit %d to %d"
                            .formatted(
                                    incarnation,
                                    incarnation.term,
                                    term,
                                    incarnation.commit,
                                    commit));
        }
        incarnation.term = term;
        if (node.leader() == node.memberId() && incarnation.lastLeaderTerm != term) {
            incarnation.lastLeaderTerm = term;
            checkNewLeader(incarnation, term);
        }
        if (commit > incarnation.commit && incarnation.currentLeaderTerm == term) {
            checkCommitsOwnTerm(incarnation, term, commit);
        }
        incarnation.currentLeaderTerm = node.leader() == node.memberId() ? term : 0;
        incarnation.commit = commit;
        // The first members' entries count as committed before they are written. A follower may
        // have others in its log still: what replaces entries waits until those are durable.
        boolean behind = incarnation.log().wasRolledBack() || incarnation.currentLeaderTerm == 0;
        long stored = behind ? node.appliedIndex() : commit;
        long written = Math.min(stored, incarnation.log().lastIndex());
        if (written > incarnation.checkedIndex && incarnation.snapshotInstalls == 0) {
            checkCommitted(incarnation, incarnation.checkedIndex, written);
            incarnation.checkedIndex = written;
        }
        long applied = node.appliedIndex();
        if (applied != incarnation.applied) {
            checkApplied(incarnation, applied);
            incarnation.applied = applied;
        }
    }

    /** A leader commits entries of its own term by counting; all others come along (§5.4.2). */
    private static void checkCommitsOwnTerm(NodeIncarnation incarnation, long term, long commit) {
        LogImage log = incarnation.log().image();
        if (commit > log.baseIndex
                && commit <= incarnation.log().lastIndex()
                && log.term(commit) != term) {
            throw new InvariantViolationError(
                    "counted an older term: %s leads term %d and commits entry %d of term %d"
                            .formatted(incarnation, term, commit, log.term(commit)));
        }
    }

    private void checkNewLeader(NodeIncarnation incarnation, long term) {
        NodeIncarnation first = leaders.putIfAbsent(term, incarnation);
        if (first != null && first != incarnation) {
            throw new InvariantViolationError(
                    "election safety: both %s and %s lead term %d"
                            .formatted(first, incarnation, term));
        }
        recordVote(incarnation, incarnation.machine().id(), term, incarnation.machine().id());
        LogImage log = incarnation.log().image();
        for (long index = log.baseIndex + 1; index <= committed; index++) {
            if (commitTerm[(int) index] < term && !log.contains(index, entryTerm[(int) index])) {
                throw new InvariantViolationError(
                        "leader completeness: %s leads term %d without entry %d of term %d, committed in term %d"
                                .formatted(
                                        incarnation,
                                        term,
                                        index,
                                        entryTerm[(int) index],
                                        commitTerm[(int) index]));
            }
        }
    }

    private void checkCommitted(NodeIncarnation incarnation, long before, long commit) {
        LogImage log = incarnation.log().image();
        for (long index = Math.max(before, log.baseIndex) + 1; index <= commit; index++) {
            long term = log.term(index);
            if (index > committed) {
                record(index, term, incarnation.term);
            } else if (entryTerm[(int) index] != 0 && entryTerm[(int) index] != term) {
                throw new InvariantViolationError(
                        "a committed entry was replaced: %s commits entry %d of term %d, which was of term %d"
                                .formatted(incarnation, index, term, entryTerm[(int) index]));
            }
        }
    }

    private void record(long index, long term, long inTerm) {
        if (index >= entryTerm.length) {
            entryTerm = Arrays.copyOf(entryTerm, 2 * (int) index);
            commitTerm = Arrays.copyOf(commitTerm, 2 * (int) index);
        }
        entryTerm[(int) index] = term;
        commitTerm[(int) index] = inTerm;
        committed = index;
    }

    private void checkApplied(NodeIncarnation incarnation, long applied) {
        if (applied < incarnation.applied) {
            throw new InvariantViolationError(
                    "%s applied %d after %d".formatted(incarnation, applied, incarnation.applied));
        }
        if (incarnation.snapshotInstalls == 0
                && applied > incarnation.machine().disk().log().lastIndex()) {
            throw new InvariantViolationError(
                    "%s applied entry %d, but its log is durable to %d only"
                            .formatted(
                                    incarnation,
                                    applied,
                                    incarnation.machine().disk().log().lastIndex()));
        }
        // What a compaction takes away goes bit by bit, at each member in its own time; the last of
        // it may wait for space.
        var stateMachine = incarnation.node().state();
        if (stateMachine.isCompactionPending() || stateMachine.uncommittedBytes() > 0) {
            return;
        }
        var position = incarnation.store().applied();
        StateAt state =
                new StateAt(incarnation.store().hash(), position.term(), incarnation.toString());
        StateAt first = states.putIfAbsent(position.index(), state);
        if (first != null && (first.hash != state.hash || first.term != state.term)) {
            throw new InvariantViolationError(
                    "state machine safety: at index %d %s and %s differ"
                            .formatted(position.index(), first, state));
        }
    }
}
