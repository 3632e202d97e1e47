package io.quorate.engine.simulator.cluster;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Node;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.simulator.storage.LogImage;
import io.quorate.engine.simulator.trace.InvariantViolationError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks Raft's safety properties (dissertation, figure 3.2) across all members after every event
 * loop iteration, and checks that equal logs produce equal states.
 */
final class InvariantChecker {
    private final Map<VoterTerm, Long> candidateByVoterTerm = new HashMap<>();
    private final Map<Long, VoterTerm> lastVoteByMember = new HashMap<>();
    private final Map<Long, NodeIncarnation> leaderByTerm = new HashMap<>();
    private final Map<Position, EntryDigest> digestByPosition = new HashMap<>();
    private final Map<Long, StateDigest> stateByIndex = new HashMap<>();
    private final CancellationChecker cancellations = new CancellationChecker();
    // By index: the term of each committed entry, and the term in which it was committed.
    private long[] entryTerms = new long[1024];
    private long[] commitTerms = new long[1024];
    private long committedIndex;
    // Unlike committedIndex, includes entries that no log image shows yet.
    private long highestCommitIndex;
    // The last index that a member was seen to have on its disk, by the term of that entry.
    private final Map<VoterTerm, Long> durableIndexByVoterTerm = new HashMap<>();
    private int returnsToEtcdProtocol;
    private long lastProtocolSinceIndex;

    private record VoterTerm(long member, long term) {}

    private record Position(long index, long term) {}

    private record EntryDigest(int hash, long previousEntryTerm) {}

    private record StateDigest(long hash, long term, String member) {}

    CancellationChecker cancellations() {
        return cancellations;
    }

    /** Returns the highest index that any member has committed. */
    long committedIndex() {
        return committedIndex;
    }

    /** Returns how often the cluster was seen to return to protocol version 0, approximately. */
    int returnsToEtcdProtocol() {
        return returnsToEtcdProtocol;
    }

    /**
     * Checks an outgoing vote request or vote (Raft §5.2). A candidate's own vote counts only once
     * it is durable, so it is recorded when the candidate becomes leader.
     */
    void onSend(NodeIncarnation incarnation, Message message) {
        cancellations.onSend(incarnation, message);
        boolean counts =
                message.type() == MessageType.VOTE_RESP || message.type() == MessageType.APP_RESP;
        if (counts && !message.reject() && incarnation.machine().hasLostVolume()) {
            throw new InvariantViolationError(
                    "lost volume: %s has none of its data, but sends %s in term %d"
                            .formatted(incarnation, message.type(), message.term()));
        }
        if (message.type() == MessageType.VOTE) {
            checkVoteRequestIsDurable(incarnation, message.term());
        }
        if (message.type() == MessageType.VOTE_RESP && !message.reject()) {
            recordVote(incarnation, message.from(), message.term(), message.to());
        }
    }

    /**
     * A candidate's term must be durable before it requests votes, or it could be elected twice in
     * that term.
     */
    private static void checkVoteRequestIsDurable(NodeIncarnation incarnation, long term) {
        HardState durableState = incarnation.machine().disk().durableLog().hardState;
        if (durableState.term() < term) {
            throw new InvariantViolationError(
                    "vote request before fsync: %s, in term %d, with %s on its disk"
                            .formatted(incarnation, term, durableState));
        }
    }

    /** Checks that a restarted member remembers the last vote that it sent. */
    void onStart(NodeIncarnation incarnation) {
        VoterTerm lastVote = lastVoteByMember.get(incarnation.machine().id());
        HardState storedState = incarnation.log().hardState();
        if (lastVote != null
                && !incarnation.machine().hasLostVolume()
                && !incarnation.machine().isRolledBack()) {
            boolean lostVote =
                    storedState.term() < lastVote.term()
                            || storedState.term() == lastVote.term()
                                    && storedState.vote()
                                            != requireNonNull(candidateByVoterTerm.get(lastVote))
                                                    .longValue();
            if (lostVote) {
                throw new InvariantViolationError(
                        "lost vote: %s starts with %s, but has voted for %x in term %d"
                                .formatted(
                                        incarnation,
                                        storedState,
                                        candidateByVoterTerm.get(lastVote),
                                        lastVote.term()));
            }
        }
    }

    private void recordVote(NodeIncarnation incarnation, long member, long term, long candidate) {
        lastVoteByMember.merge(
                member, new VoterTerm(member, term), (a, b) -> a.term() > b.term() ? a : b);

        Long previousCandidate =
                candidateByVoterTerm.putIfAbsent(new VoterTerm(member, term), candidate);
        if (previousCandidate != null && previousCandidate != candidate) {
            throw new InvariantViolationError(
                    "two votes: %s votes for %x and for %x in term %d"
                            .formatted(incarnation, previousCandidate, candidate, term));
        }
    }

    /** Checks that a read sees everything that was committed when it began (dissertation §6.4). */
    void checkRead(NodeIncarnation incarnation, long committedBefore) {
        if (incarnation.node().cluster().appliedIndex() < committedBefore) {
            throw new InvariantViolationError(
                    "stale read: %s has applied only %d, but %d was committed before the read began"
                            .formatted(
                                    incarnation,
                                    incarnation.node().cluster().appliedIndex(),
                                    committedBefore));
        }
    }

    /** Checks the log matching property for an appended entry. */
    void onAppend(NodeIncarnation incarnation, LogEntry entry, long previousEntryTerm) {
        checkSingleConfChange(incarnation, entry);
        cancellations.onAppend(entry);
        EntryDigest content =
                new EntryDigest(
                        31 * Arrays.hashCode(entry.data()) + entry.type(), previousEntryTerm);
        EntryDigest previousContent =
                digestByPosition.putIfAbsent(new Position(entry.index(), entry.term()), content);
        if (previousContent != null && !previousContent.equals(content)) {
            throw new InvariantViolationError(
                    "log matching: %s has an entry %d of term %d that differs from another member's: %s, %s"
                            .formatted(
                                    incarnation,
                                    entry.index(),
                                    entry.term(),
                                    content,
                                    previousContent));
        }
    }

    /** A leader must not append a membership change before it has applied the previous one. */
    private static void checkSingleConfChange(NodeIncarnation incarnation, LogEntry entry) {
        incarnation.membershipChangeIndexes.tailSet(entry.index(), true).clear();
        if (entry.type() == EntryType.NORMAL.ordinal()) {
            return;
        }
        Node node = incarnation.node();
        boolean appendedAsLeader = node != null && incarnation.currentLeaderTerm == entry.term();
        Long previousChangeIndex = incarnation.membershipChangeIndexes.floor(entry.index());
        if (appendedAsLeader
                && previousChangeIndex != null
                && previousChangeIndex > node.cluster().appliedIndex()) {
            throw new InvariantViolationError(
                    "concurrent membership changes: %s, which has applied %d, appends one at %d after one at %d"
                            .formatted(
                                    incarnation,
                                    node.cluster().appliedIndex(),
                                    entry.index(),
                                    previousChangeIndex));
        }
        incarnation.membershipChangeIndexes.add(entry.index());
    }

    /** Checks a member after an iteration of one of its loops. */
    void checkAfterIteration(NodeIncarnation incarnation) {
        Node node = incarnation.node();
        long term = node.cluster().term();
        long commit = node.cluster().committedIndex();
        if (term < incarnation.lastTerm || commit < incarnation.lastCommitIndex) {
            throw new InvariantViolationError(
                    "%s regressed: term %d to %d, commit %d to %d"
                            .formatted(
                                    incarnation,
                                    incarnation.lastTerm,
                                    term,
                                    incarnation.lastCommitIndex,
                                    commit));
        }
        recordDurableIndex(incarnation);
        boolean isFollower = term == incarnation.lastTerm && term != incarnation.lastLeaderTerm;
        if (commit > highestCommitIndex && isFollower && leaderByTerm.containsKey(term)) {
            checkFollowerCommit(incarnation, term, commit);
        }
        highestCommitIndex = Math.max(highestCommitIndex, commit);
        incarnation.lastTerm = term;
        if (node.cluster().leader() == node.cluster().memberId()
                && incarnation.lastLeaderTerm != term) {
            incarnation.lastLeaderTerm = term;
            checkNewLeader(incarnation, term);
        }
        if (commit > incarnation.lastCommitIndex && incarnation.currentLeaderTerm == term) {
            checkCommitsOwnTerm(incarnation, term, commit);
        }
        incarnation.currentLeaderTerm =
                node.cluster().leader() == node.cluster().memberId() ? term : 0;
        incarnation.lastCommitIndex = commit;
        // Bootstrap entries count as committed before they are written. A follower's log may also
        // still hold stale entries, because a truncating write waits until earlier writes are
        // durable.
        boolean logMayLag = incarnation.log().wasRolledBack() || incarnation.currentLeaderTerm == 0;
        long checkableIndex = logMayLag ? node.cluster().appliedIndex() : commit;
        long checkLimit = Math.min(checkableIndex, incarnation.log().lastIndex());
        if (checkLimit > incarnation.checkedIndex && incarnation.activeSnapshotInstalls == 0) {
            checkCommitted(incarnation, incarnation.checkedIndex, checkLimit);
            incarnation.checkedIndex = checkLimit;
        }
        long applied = node.cluster().appliedIndex();
        if (applied != incarnation.lastAppliedIndex) {
            checkApplied(incarnation, applied);
            incarnation.lastAppliedIndex = applied;
        }
    }

    private void recordDurableIndex(NodeIncarnation incarnation) {
        LogImage disk = incarnation.machine().disk().durableLog();
        var key = new VoterTerm(incarnation.machine().id(), disk.term(disk.lastIndex()));
        durableIndexByVoterTerm.merge(key, disk.lastIndex(), Math::max);
    }

    /**
     * A follower may be the first to commit an entry only if it is durable on a quorum, and no
     * membership change is committed with it (ADR 46).
     */
    private void checkFollowerCommit(NodeIncarnation incarnation, long term, long commit) {
        long lastChange = requireNonNullElse(incarnation.membershipChangeIndexes.floor(commit), 0L);
        if (lastChange > highestCommitIndex) {
            throw new InvariantViolationError(
                    "membership change committed by a follower: %s commits entry %d"
                            .formatted(incarnation, lastChange));
        }
        Cluster cluster = incarnation.node().cluster();
        if (lastChange > cluster.appliedIndex() || incarnation.activeSnapshotInstalls > 0) return;
        List<Member> voters =
                cluster.membership().members().stream()
                        .filter(member -> !member.learner())
                        .toList();
        long copies =
                voters.stream()
                        .map(voter -> new VoterTerm(voter.id(), term))
                        .filter(key -> durableIndexByVoterTerm.getOrDefault(key, 0L) >= commit)
                        .count();
        if (2 * copies <= voters.size()) {
            throw new InvariantViolationError(
                    "committed without a quorum: %s commits entry %d, which %d of %d voters have on disk"
                            .formatted(incarnation, commit, copies, voters.size()));
        }
    }

    /** A leader may advance its commit index only to an entry of its own term (Raft §5.4.2). */
    private static void checkCommitsOwnTerm(NodeIncarnation incarnation, long term, long commit) {
        LogImage log = incarnation.log().image();
        if (commit > log.baseIndex
                && commit <= incarnation.log().lastIndex()
                && log.term(commit) != term) {
            throw new InvariantViolationError(
                    "committed an older term by counting: %s leads term %d and commits entry %d of term %d"
                            .formatted(incarnation, term, commit, log.term(commit)));
        }
    }

    private void checkNewLeader(NodeIncarnation incarnation, long term) {
        NodeIncarnation previousLeader = leaderByTerm.putIfAbsent(term, incarnation);
        if (previousLeader != null && previousLeader != incarnation) {
            throw new InvariantViolationError(
                    "election safety: both %s and %s lead term %d"
                            .formatted(previousLeader, incarnation, term));
        }
        recordVote(incarnation, incarnation.machine().id(), term, incarnation.machine().id());
        LogImage log = incarnation.log().image();
        for (long index = log.baseIndex + 1; index <= committedIndex; index++) {
            if (commitTerms[(int) index] < term && !log.contains(index, entryTerms[(int) index])) {
                throw new InvariantViolationError(
                        "leader completeness: %s leads term %d without entry %d of term %d, committed in term %d"
                                .formatted(
                                        incarnation,
                                        term,
                                        index,
                                        entryTerms[(int) index],
                                        commitTerms[(int) index]));
            }
        }
    }

    private void checkCommitted(NodeIncarnation incarnation, long checkedIndex, long commit) {
        LogImage log = incarnation.log().image();
        for (long index = Math.max(checkedIndex, log.baseIndex) + 1; index <= commit; index++) {
            long term = log.term(index);
            if (index > committedIndex) {
                recordCommit(index, term, incarnation.lastTerm);
            } else if (entryTerms[(int) index] != 0 && entryTerms[(int) index] != term) {
                throw new InvariantViolationError(
                        "a committed entry was replaced: %s commits entry %d of term %d, which was of term %d"
                                .formatted(incarnation, index, term, entryTerms[(int) index]));
            }
        }
    }

    private void recordCommit(long index, long term, long commitTerm) {
        if (index >= entryTerms.length) {
            entryTerms = Arrays.copyOf(entryTerms, 2 * (int) index);
            commitTerms = Arrays.copyOf(commitTerms, 2 * (int) index);
        }
        entryTerms[(int) index] = term;
        commitTerms[(int) index] = commitTerm;
        committedIndex = index;
    }

    private void checkApplied(NodeIncarnation incarnation, long applied) {
        if (applied < incarnation.lastAppliedIndex) {
            throw new InvariantViolationError(
                    "%s applied %d after %d"
                            .formatted(incarnation, applied, incarnation.lastAppliedIndex));
        }
        if (incarnation.activeSnapshotInstalls == 0
                && applied > incarnation.machine().disk().durableLog().lastIndex()) {
            throw new InvariantViolationError(
                    "%s applied entry %d, but its log is durable to %d only"
                            .formatted(
                                    incarnation,
                                    applied,
                                    incarnation.machine().disk().durableLog().lastIndex()));
        }
        var stateMachine = incarnation.node().state();
        if (stateMachine.protocol().sinceIndex() > lastProtocolSinceIndex) {
            lastProtocolSinceIndex = stateMachine.protocol().sinceIndex();
            returnsToEtcdProtocol++;
        }
        // Members compact incrementally and at different times, and the last step may wait for disk
        // space, so states are comparable only when nothing is pending.
        if (stateMachine.kv().isCompactionPending()
                || stateMachine.storage().hasUncommittedChanges()) {
            return;
        }
        var position = incarnation.store().applied();
        StateDigest state =
                new StateDigest(
                        incarnation.store().hash(), position.term(), incarnation.toString());
        StateDigest previousState = stateByIndex.putIfAbsent(position.index(), state);
        if (previousState != null
                && (previousState.hash != state.hash || previousState.term != state.term)) {
            throw new InvariantViolationError(
                    "state machine safety: at index %d %s and %s differ"
                            .formatted(position.index(), previousState, state));
        }
    }
}
