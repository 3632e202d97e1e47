package io.quorate.engine.raft;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.confchange.ConfChanger;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.tracker.ProgressTracker;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * The state of one member (Raft figure 2) and the rules common to all roles: terms, votes and role
 * transitions. Role-specific behaviour is in {@link Follower}, {@link Candidate} and {@link
 * Leader}.
 *
 * <pre>
 * from           to             when                                              term, vote
 * -------------  -------------  ------------------------------------------------  ---------------
 * (start)        FOLLOWER       always                                            as stored
 * FOLLOWER       PRE_CANDIDATE  election timeout or campaign, with pre-vote       unchanged
 * FOLLOWER       CANDIDATE      the same without pre-vote, or TIMEOUT_NOW         term + 1, self
 * FOLLOWER       PRE_CANDIDATE  the leader is down; see {@link EarlyElection}     unchanged
 * PRE_CANDIDATE  PRE_CANDIDATE  election timeout                                  unchanged
 * PRE_CANDIDATE  CANDIDATE      pre-vote won                                      term + 1, self
 * PRE_CANDIDATE  FOLLOWER       pre-vote lost, or message from current leader     unchanged
 * CANDIDATE      CANDIDATE      election timeout, without pre-vote                term + 1, self
 * CANDIDATE      PRE_CANDIDATE  election timeout, with pre-vote                   unchanged
 * CANDIDATE      LEADER         election won                                      unchanged
 * CANDIDATE      FOLLOWER       election lost, or message from current leader     unchanged
 * LEADER         FOLLOWER       check-quorum fails, or no longer a voter          unchanged
 * any            FOLLOWER       message with a higher term, except pre-votes      that term, none
 * </pre>
 *
 * Votes and acknowledgements assert that state is durable, so they are sent only once it is stable
 * ({@link #messagesAfterAppend}); all other messages are sent immediately. A member's own vote and
 * acknowledgement take the same path, so a leader never counts itself before its own write is
 * durable (dissertation §10.2.1).
 */
final class Raft {
    static final long NONE = 0;

    /**
     * The context of a VOTE during a leadership transfer. Such a request overrides the leader
     * lease.
     */
    private static final byte[] TRANSFER = "CampaignTransfer".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] NO_CONTEXT = new byte[0];

    /** The factor by which a stalled member extends its election timeout. */
    private static final int STALLED_TIMEOUT_FACTOR = 3;

    /** The types of campaign. */
    enum Campaign {
        PRE_ELECTION,
        ELECTION,
        TRANSFER
    }

    final RaftConfig config;
    final long id;
    final FormattingLogger logger;
    final RaftLogView log;

    ProgressTracker tracker;

    /**
     * The configuration before the snapshot that is being installed, or null. Changes that were
     * returned for apply before the snapshot arrived are applied to it, not to the newer
     * configuration.
     */
    private @Nullable ProgressTracker preSnapshotTracker;

    long term;
    long vote;
    long leader;
    RoleHandler roleHandler;

    /**
     * Ticks since the last message from the leader. On the leader, ticks since the last quorum
     * check.
     */
    int electionElapsed;

    int randomizedElectionTicks;

    /** See {@link RawNode#setStalled}. */
    boolean stalled;

    /** See {@link RawNode#setFollowerCommit}. */
    boolean followerCommit;

    /** Null unless the leader was recently reported to be down. */
    @Nullable EarlyElection earlyElection;

    /** Set while the storage may have been rolled back. */
    @Nullable ElectionFloor floor;

    /** Messages to other members that may be sent immediately. */
    List<Message> messages = new ArrayList<>();

    /**
     * Messages, including those to this member, that must wait until the currently unstable state
     * is stable.
     */
    List<Message> messagesAfterAppend = new ArrayList<>();

    List<ReadState> readStates = new ArrayList<>();

    Raft(RaftConfig config) {
        this.config = config;
        this.id = config.id();
        this.logger = new FormattingLogger(config.logger());
        this.log =
                new RaftLogView(
                        config.storage(),
                        config.maxCommittedBytesPerReady(),
                        config.applyUnstableEntries(),
                        logger);
        this.roleHandler = new Follower(this);

        var initialState = config.storage().initialState();
        var last = log.lastEntryId();
        restoreMembership(initialState.conf());
        term = initialState.hardState().term();
        vote = initialState.hardState().vote();
        log.restart(initialState.hardState().commit(), config.applied());
        becomeFollower(term, NONE);
        logger.info(
                "newRaft %x [peers: [%s], term: %d, commit: %d, applied: %d, lastindex: %d,"
                        + " lastterm: %d]",
                id,
                formatVoterIds(),
                term,
                log.committed(),
                log.applied(),
                last.index(),
                last.term());
    }

    private ProgressTracker newTracker() {
        return new ProgressTracker(config.maxInflightMessages(), config.maxInflightBytes());
    }

    private String formatVoterIds() {
        var text = tracker.membership().voters().ids().toString();
        return text.substring(1, text.length() - 1).replace(' ', ',');
    }

    RaftRole role() {
        return roleHandler.role();
    }

    SoftState softState() {
        return new SoftState(leader, role());
    }

    HardState hardState() {
        return new HardState(term, vote, log.committed());
    }

    void tick() {
        roleHandler.tick();
    }

    // ---- incoming messages

    /** Processes one message. */
    void step(Message m) throws ProposalDroppedException {
        if (m.term() > term && !stepHigherTerm(m)) return;
        if (m.term() != 0 && m.term() < term) {
            stepLowerTerm(m);
            return;
        }
        switch (m.type()) {
            case HUP -> hup(config.preVote() ? Campaign.PRE_ELECTION : Campaign.ELECTION);
            case VOTE, PRE_VOTE -> handleVoteRequest(m);
            case STORAGE_APPEND_RESP -> handleStorageAppendResponse(m, true);
            case STORAGE_APPLY_RESP -> handleStorageApplyResponse(m);
            case BEAT,
                    PROP,
                    APP,
                    APP_RESP,
                    VOTE_RESP,
                    SNAP,
                    HEARTBEAT,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    TRANSFER_LEADER,
                    TIMEOUT_NOW,
                    READ_INDEX,
                    READ_INDEX_RESP,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND,
                    STORAGE_APPLY,
                    FORGET_LEADER ->
                    roleHandler.step(m);
        }
    }

    /**
     * Handles a message with a higher term, which normally makes this member a follower (Raft
     * §5.1). Returns false if the message must be ignored.
     */
    private boolean stepHigherTerm(Message m) {
        boolean isVoteRequest = m.type() == MessageType.VOTE || m.type() == MessageType.PRE_VOTE;
        if (isVoteRequest && !Arrays.equals(m.context(), TRANSFER) && inLeaderLease()) {
            // A partitioned or removed member must not depose a healthy leader (Raft §6).
            var lastEntryId = log.lastEntryId();
            logger.info(
                    "%x [logterm: %d, index: %d, vote: %x] ignored %s from %x"
                            + " [logterm: %d, index: %d] at term %d:"
                            + " lease is not expired (remaining ticks: %d)",
                    id,
                    lastEntryId.term(),
                    lastEntryId.index(),
                    vote,
                    m.type().wireName(),
                    m.from(),
                    m.logTerm(),
                    m.index(),
                    term,
                    config.electionTicks() - electionElapsed);
            return false;
        }
        // A pre-vote request, and a granted pre-vote, carry a future term that may never start.
        if (m.type() == MessageType.PRE_VOTE) {
            return earlyElection == null || earlyElection.onPreVoteRequest(m);
        }
        if (m.type() == MessageType.PRE_VOTE_RESP && !m.reject()) return true;
        logger.info(
                "%x [term: %d] received a %s message with higher term from %x [term: %d]",
                id, term, m.type().wireName(), m.from(), m.term());
        boolean fromLeader =
                m.type() == MessageType.APP
                        || m.type() == MessageType.HEARTBEAT
                        || m.type() == MessageType.SNAP;
        becomeFollower(m.term(), fromLeader ? m.from() : NONE);
        return true;
    }

    private boolean inLeaderLease() {
        return config.checkQuorum() && leader != NONE && electionElapsed < config.electionTicks();
    }

    private void stepLowerTerm(Message m) {
        boolean fromLeader = m.type() == MessageType.HEARTBEAT || m.type() == MessageType.APP;
        if (fromLeader && (config.checkQuorum() || config.preVote())) {
            // This member may be stuck at a higher term: with check-quorum its vote requests are
            // ignored, and with pre-vote its term is not adopted. The response carries the higher
            // term, which makes the stale leader step down.
            send(MessageFactory.appendAccepted(m.from(), id, term, 0));
        } else if (m.type() == MessageType.PRE_VOTE) {
            // Without a response, a candidate with a lower term but a more up-to-date log could
            // wait forever.
            logger.info(
                    "%x [logterm: %d, index: %d, vote: %x] rejected %s from %x"
                            + " [logterm: %d, index: %d] at term %d",
                    voteLogArguments(m, log.lastEntryId()));
            send(MessageFactory.voteResponse(MessageType.PRE_VOTE_RESP, m.from(), id, term, true));
        } else if (m.type() == MessageType.STORAGE_APPEND_RESP) {
            // Entries written in an older term may be overwritten by a write that is still in
            // flight.
            if (m.index() != 0) {
                logger.info(
                        "%x [term: %d] ignored entry appends from a %s message with lower term"
                                + " [term: %d]",
                        id, term, m.type().wireName(), m.term());
            }
            handleStorageAppendResponse(m, false);
        } else {
            logger.info(
                    "%x [term: %d] ignored a %s message with lower term from %x [term: %d]",
                    id, term, m.type().wireName(), m.from(), m.term());
        }
    }

    private void handleStorageAppendResponse(Message m, boolean markEntriesStable) {
        if (markEntriesStable && m.index() != 0) {
            log.unstable().stableTo(new EntryId(m.logTerm(), m.index()));
            if (roleHandler instanceof Follower follower) follower.commitAnnounced();
        }
        // A snapshot contains only committed state, which is valid in any term.
        if (m.snapshot() != null && !m.snapshot().isEmpty()) {
            log.unstable().snapshotStable(m.snapshot().index());
            if (log.unstable().snapshot() == null) preSnapshotTracker = null;
            appliedTo(m.snapshot().index(), 0);
        }
    }

    private void handleStorageApplyResponse(Message m) {
        if (m.entries().isEmpty()) return;
        appliedTo(m.entries().getLast().index(), Entry.encodedBytes(m.entries()));
        if (roleHandler instanceof Leader leaderRole) {
            leaderRole.reduceUncommittedBytes(m.entries());
        }
    }

    private void appliedTo(long index, long bytes) {
        log.appliedTo(Math.max(index, log.applied()), bytes);
        if (roleHandler instanceof Leader leaderRole) leaderRole.maybeLeaveJoint();
    }

    // ---- outgoing messages

    /** Queues a message, either for immediate sending or until the pending writes are stable. */
    void send(Message m) {
        switch (m.type()) {
            case APP_RESP, VOTE_RESP, PRE_VOTE_RESP -> messagesAfterAppend.add(m);
            case APP,
                    VOTE,
                    SNAP,
                    HEARTBEAT,
                    HEARTBEAT_RESP,
                    PROP,
                    TRANSFER_LEADER,
                    TIMEOUT_NOW,
                    READ_INDEX,
                    READ_INDEX_RESP,
                    PRE_VOTE -> {
                assert m.to() != id : "message addressed to self: " + m.type();
                messages.add(m);
            }
            case HUP,
                    BEAT,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP,
                    FORGET_LEADER ->
                    throw new IllegalArgumentException(
                            m.type() + " cannot be sent to another member");
        }
    }

    // ---- role transitions

    private void reset(long newTerm) {
        if (term != newTerm) {
            term = newTerm;
            vote = NONE;
        }
        leader = NONE;
        earlyElection = null;
        electionElapsed = 0;
        randomizedElectionTicks =
                config.electionTicks() + config.random().nextInt(config.electionTicks());
        tracker.resetVotes();
        long lastIndex = log.lastIndex();
        for (var progress : tracker.members()) {
            progress.reset(lastIndex + 1, progress.id == id ? lastIndex : 0);
        }
    }

    void becomeFollower(long newTerm, long newLeader) {
        reset(newTerm);
        leader = newLeader;
        roleHandler = new Follower(this);
        logger.info("%x became follower at term %d", id, term);
    }

    private void becomeCandidate() {
        assert role() != RaftRole.LEADER : "invalid transition [leader -> candidate]";
        reset(term + 1);
        vote = id;
        roleHandler = new Candidate(this, RaftRole.CANDIDATE);
        logger.info("%x became candidate at term %d", id, term);
    }

    private void becomePreCandidate() {
        assert role() != RaftRole.LEADER : "invalid transition [leader -> pre-candidate]";
        // A pre-candidate changes neither its term nor its vote (dissertation §9.6).
        tracker.resetVotes();
        leader = NONE;
        roleHandler = new Candidate(this, RaftRole.PRE_CANDIDATE);
        logger.info("%x became pre-candidate at term %d", id, term);
    }

    /** Makes a pre-candidate a follower again, without restarting its election timer. */
    void abandonPreVote() {
        if (role() == RaftRole.PRE_CANDIDATE) roleHandler = new Follower(this);
    }

    void becomeLeader() {
        assert role() == RaftRole.CANDIDATE : "invalid transition [" + role() + " -> leader]";
        reset(term);
        leader = id;
        var leaderRole = new Leader(this);
        roleHandler = leaderRole;
        leaderRole.start();
        logger.info("%x became leader at term %d", id, term);
        leaderRole.broadcastAppend();
    }

    // ---- elections (Raft §5.2)

    /** Starts an election if this member is eligible. */
    void hup(Campaign kind) {
        if (role() == RaftRole.LEADER) {
            logger.debug("%x ignoring MsgHup because already leader", id);
        } else if (!isPromotable()) {
            logger.warn("%x is unpromotable and can not campaign", id);
        } else if (hasUnappliedConfChange()) {
            logger.warn(
                    "%x cannot campaign at term %d since there are still pending configuration"
                            + " changes to apply",
                    id, term);
        } else {
            logger.info("%x is starting a new election at term %d", id, term);
            campaign(kind);
        }
    }

    /** Advances the election timer and campaigns when it expires. */
    void tickElection() {
        electionElapsed++;
        if (electionElapsed >= config.electionTicks()) earlyElection = null;
        if (earlyElection != null) earlyElection.tick();
        int timeoutTicks = randomizedElectionTicks * (stalled ? STALLED_TIMEOUT_FACTOR : 1);
        if (electionElapsed >= timeoutTicks && isPromotable()) {
            electionElapsed = 0;
            hup(config.preVote() ? Campaign.PRE_ELECTION : Campaign.ELECTION);
        }
    }

    /**
     * Returns whether this member may become leader: it is a voter and is not installing a
     * snapshot.
     */
    boolean isPromotable() {
        var selfProgress = tracker.get(id);
        return selfProgress != null
                && !selfProgress.isLearner()
                && log.unstable().snapshot() == null
                && (floor == null || log.lastEntryId().isAtLeast(floor.lastEntry()));
    }

    private boolean floorAllows(Message request) {
        return floor == null
                || ((request.term() > floor.term() || vote == request.from())
                        && new EntryId(request.logTerm(), request.index())
                                .isAtLeast(floor.lastEntry()));
    }

    /**
     * Returns whether a configuration change is committed but not applied. This member could then
     * count votes in a configuration that is two changes old, whose majority need not overlap the
     * current one.
     */
    private boolean hasUnappliedConfChange() {
        return hasUnappliedConfChange(log.committed(), _ -> true);
    }

    private boolean hasUnappliedConfChange(long lastIndex, Predicate<Entry> condition) {
        long low = log.applied() + 1;
        long high = lastIndex + 1;
        while (low < high) {
            List<Entry> batch;
            try {
                batch = log.slice(low, high, config.maxCommittedBytesPerReady());
            } catch (LogStorage.CompactedException e) {
                throw new IllegalStateException(
                        "the log was compacted past the applied index (%d)".formatted(low - 1), e);
            }
            for (var entry : batch) {
                if (entry.type() != EntryType.NORMAL && condition.test(entry)) return true;
            }
            low += batch.size();
        }
        return false;
    }

    /** Sends vote or pre-vote requests to all voters. */
    void campaign(Campaign kind) {
        boolean preVote = kind == Campaign.PRE_ELECTION;
        if (preVote) becomePreCandidate();
        else becomeCandidate();
        // A pre-vote is for the term that the real election would have.
        long electionTerm = preVote ? term + 1 : term;
        var requestType = preVote ? MessageType.PRE_VOTE : MessageType.VOTE;
        var context = kind == Campaign.TRANSFER ? TRANSFER : NO_CONTEXT;
        var voters = tracker.membership().voters().ids();
        for (int i = 0; i < voters.size(); i++) {
            long to = voters.get(i);
            if (to == id) {
                // The member's own vote counts only once it is stable, like any other.
                send(
                        MessageFactory.voteResponse(
                                responseType(requestType), id, id, electionTerm, false));
                continue;
            }
            var lastEntryId = log.lastEntryId();
            logger.info(
                    "%x [logterm: %d, index: %d] sent %s request to %x at term %d",
                    id, lastEntryId.term(), lastEntryId.index(), requestType.wireName(), to, term);
            send(
                    MessageFactory.voteRequest(
                            requestType, to, id, electionTerm, lastEntryId, context));
        }
    }

    private void handleVoteRequest(Message m) {
        boolean preVote = m.type() == MessageType.PRE_VOTE;
        var responseType = responseType(m.type());
        var lastEntryId = log.lastEntryId();
        // Grant one vote per term (Raft §5.2), and none if a leader of this term is known. A
        // pre-vote for a later term commits this member to nothing.
        boolean canVote =
                vote == m.from()
                        || (vote == NONE && leader == NONE)
                        || (preVote && m.term() > term);
        // Learners vote too, because one may have been promoted without knowing it and be needed
        // for the quorum.
        if (canVote && floorAllows(m) && log.isUpToDate(new EntryId(m.logTerm(), m.index()))) {
            logger.info(
                    "%x [logterm: %d, index: %d, vote: %x] cast %s for %x"
                            + " [logterm: %d, index: %d] at term %d",
                    voteLogArguments(m, lastEntryId));
            // Respond with the term of the request; a pre-candidate would ignore a lower one.
            send(MessageFactory.voteResponse(responseType, m.from(), id, m.term(), false));
            if (!preVote) {
                electionElapsed = 0;
                vote = m.from();
            }
        } else {
            logger.info(
                    "%x [logterm: %d, index: %d, vote: %x] rejected %s from %x"
                            + " [logterm: %d, index: %d] at term %d",
                    voteLogArguments(m, lastEntryId));
            send(MessageFactory.voteResponse(responseType, m.from(), id, term, true));
        }
    }

    private Object[] voteLogArguments(Message m, EntryId lastEntryId) {
        return new Object[] {
            id,
            lastEntryId.term(),
            lastEntryId.index(),
            vote,
            m.type().wireName(),
            m.from(),
            m.logTerm(),
            m.index(),
            term
        };
    }

    private static MessageType responseType(MessageType request) {
        return request == MessageType.PRE_VOTE ? MessageType.PRE_VOTE_RESP : MessageType.VOTE_RESP;
    }

    // ---- acting alone (ADR 48)

    /** See {@link RawNode#canActAlone}. */
    boolean canActAlone() {
        return hasTwoVoters()
                && isPromotable()
                && !stalled
                && !hasUnappliedConfChange(
                        log.lastIndex(), entry -> !mayCommitAlone(ConfChangeCodec.decode(entry)));
    }

    private boolean hasTwoVoters() {
        var voters = tracker.membership().voters();
        return !voters.isJoint() && voters.ids().size() == 2;
    }

    /** Returns whether a change keeps the configuration, or leaves only this member as a voter. */
    boolean mayCommitAlone(ConfChange change) {
        if (change.steps().size() != 1 || change.transition() != ConfChange.Transition.AUTO) {
            return false;
        }
        var step = change.steps().getFirst();
        boolean isVoter = tracker.membership().voters().contains(step.id());
        return switch (step.kind()) {
            case UPDATE_NODE -> true;
            case ADD_LEARNER_NODE -> !isVoter;
            case REMOVE_NODE -> isVoter && step.id() != id;
            case ADD_NODE -> false;
        };
    }

    /** See {@link RawNode#setAlone}. */
    void setAlone(boolean alone) {
        if (!alone) {
            tracker.setSoleQuorum(NONE);
        } else if (!tracker.hasSoleQuorum() && canActAlone()) {
            tracker.setSoleQuorum(id);
            if (roleHandler instanceof Leader leaderRole) leaderRole.quorumChanged();
            else hup(Campaign.ELECTION);
        }
    }

    // ---- configuration changes (Raft §6)

    /** Applies a committed configuration change. */
    ConfState applyConfChange(ConfChange change) {
        var targetTracker = preSnapshotTracker != null ? preSnapshotTracker : tracker;
        try {
            targetTracker.switchTo(ConfChanger.apply(targetTracker, log.lastIndex(), change));
            if (targetTracker == tracker) membershipChanged();
            return targetTracker.membership().toConfState();
        } catch (ConfChanger.InvalidChangeException e) {
            throw new IllegalArgumentException(
                    "membership change %s cannot be applied to %s: %s"
                            .formatted(
                                    change.describe(), targetTracker.membership(), e.getMessage()),
                    e);
        }
    }

    /** Switches to the configuration of a snapshot that has not been installed yet. */
    void adoptSnapshotMembership(ConfState conf) {
        if (preSnapshotTracker == null) preSnapshotTracker = tracker;
        restoreMembership(conf);
    }

    private void restoreMembership(ConfState conf) {
        tracker = newTracker();
        try {
            ConfChanger.restore(tracker, log.lastIndex(), conf);
        } catch (ConfChanger.InvalidChangeException e) {
            throw new IllegalStateException("unable to restore " + conf + ": " + e.getMessage(), e);
        }
        membershipChanged();
        var restoredConf = tracker.membership().toConfState();
        if (!restoredConf.equals(conf)) {
            throw new IllegalStateException(
                    "configuration " + conf + " was restored as " + restoredConf);
        }
    }

    private void membershipChanged() {
        logger.info("%x switched to configuration %s", id, tracker.membership());
        if (!hasTwoVoters()) setAlone(false);
        if (roleHandler instanceof Leader leaderRole) leaderRole.membershipChanged();
    }
}
