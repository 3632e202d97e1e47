package io.quorate.engine.raft;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;

import java.util.List;

/** The follower role (Raft §5.2, figure 2). Learners are always followers. */
final class Follower implements RoleHandler {
    private final Raft raft;

    /**
     * The number of ticks in which a heartbeat had a commit index beyond the log, since the last
     * valid heartbeat.
     */
    private int invalidHeartbeatTicks;

    /** Whether a tick has passed since the last heartbeat. */
    private boolean tickedSinceHeartbeat;

    /** The commit index of a heartbeat that may refer to entries which a rollback has undone. */
    private long unverifiedCommit;

    /** The highest index that the leader of this term has announced as durable. */
    private long announcedIndex;

    Follower(Raft raft) {
        this.raft = raft;
    }

    @Override
    public RaftRole role() {
        return RaftRole.FOLLOWER;
    }

    @Override
    public void tick() {
        tickedSinceHeartbeat = true;
        raft.tickElection();
    }

    @Override
    public void step(Message m) throws ProposalDroppedException {
        switch (m.type()) {
            case PROP -> forwardProposal(m);
            case APP -> {
                recordLeaderContact(m);
                requireAcknowledgedEntry(m);
                handleAppend(m);
                announcedIndex = Math.max(announcedIndex, m.announcedIndex());
                commitAnnounced();
            }
            case HEARTBEAT -> handleHeartbeat(m);
            case SNAP -> {
                recordLeaderContact(m);
                handleSnapshot(m);
            }
            case TIMEOUT_NOW -> {
                raft.logger.info(
                        "%x [term %d] received MsgTimeoutNow from %x and starts an election to get"
                                + " leadership.",
                        raft.id, raft.term, m.from());
                // Skip the pre-vote: the leader requested this election, so it disrupts nothing.
                raft.hup(Raft.Campaign.TRANSFER);
            }
            case TRANSFER_LEADER -> forwardLeaderTransfer(m);
            case READ_INDEX -> forwardReadIndex(m);
            case READ_INDEX_RESP -> handleReadIndexResponse(m);
            case FORGET_LEADER -> forgetLeader();
            case HUP,
                    BEAT,
                    APP_RESP,
                    VOTE,
                    VOTE_RESP,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    PRE_VOTE,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP -> {}
        }
    }

    /** A rollback can bring back entries of an earlier term that the leader has overwritten. */
    private boolean isUnverified(Message heartbeat) {
        return raft.floor != null
                && heartbeat.commit() > raft.log.committed()
                && heartbeat.commit() <= raft.log.lastIndex()
                && !raft.log.matches(new EntryId(heartbeat.term(), heartbeat.commit()));
    }

    /**
     * A heartbeat commits only what this node has acknowledged, so the logs must match up to it.
     */
    private void requireAcknowledgedEntry(Message append) {
        if (append.index() > raft.log.committed()
                && append.index() <= unverifiedCommit
                && !raft.log.matches(new EntryId(append.logTerm(), append.index()))) {
            throw new LostEntriesException(
                    "Entry %d differs from the leader's.".formatted(append.index()));
        }
    }

    private void recordLeaderContact(Message m) {
        raft.electionElapsed = 0;
        raft.leader = m.from();
        raft.earlyElection = null;
        // The leader may send a configuration change.
        raft.tracker.setSoleQuorum(Raft.NONE);
    }

    // ---- requests from the leader (Raft §5.3, §7)

    /**
     * Appends the entries if the log contains the preceding entry, and responds with the match
     * index or a rejection.
     */
    private void handleAppend(Message m) {
        var log = raft.log;
        if (m.index() < log.committed()) {
            // Committed entries always match the leader's log, so acknowledge up to the commit
            // index.
            acknowledge(m, log.committed());
            return;
        }
        long matchIndex =
                log.maybeAppend(new EntryId(m.logTerm(), m.index()), m.entries(), m.commit());
        if (matchIndex >= 0) {
            acknowledge(m, matchIndex);
            return;
        }
        raft.logger.debug(
                "%x [logterm: %d, index: %d] rejected MsgApp [logterm: %d, index: %d] from %x",
                raft.id, log.termOrZero(m.index()), m.index(), m.logTerm(), m.index(), m.from());
        // The hint lets the leader skip all entries that cannot match, instead of one index per
        // round trip (end of Raft §5.3).
        var hint = log.findConflictByTerm(Math.min(m.index(), log.lastIndex()), m.logTerm());
        raft.send(MessageFactory.appendRejected(m.from(), raft.id, raft.term, m.index(), hint));
    }

    private void acknowledge(Message append, long matchIndex) {
        if (append.isCommitNotice()) return;
        raft.send(
                MessageFactory.appendAccepted(
                        append.from(), raft.id, raft.term, matchIndex, raft.followerCommit));
    }

    /**
     * Commits the entries that are durable both here and on the leader, which announces an index
     * only if the two are a quorum (ADR 46). An entry of the current term proves that the logs
     * match up to it.
     */
    void commitAnnounced() {
        if (!raft.followerCommit) return;
        long index = Math.min(announcedIndex, raft.log.stableIndex());
        raft.log.maybeCommit(new EntryId(raft.term, index));
    }

    /**
     * Handles a heartbeat. A commit index beyond the log means that this member has lost entries
     * that it acknowledged, and must stop. The leader then repeats it in every heartbeat, so it is
     * ignored until it has persisted for an election timeout, and a stray message does no harm.
     */
    private void handleHeartbeat(Message m) {
        boolean isNewTick = tickedSinceHeartbeat;
        tickedSinceHeartbeat = false;
        recordLeaderContact(m);
        if (m.commit() <= raft.log.lastIndex()) {
            invalidHeartbeatTicks = 0;
        } else if (invalidHeartbeatTicks < raft.config.electionTicks()) {
            if (invalidHeartbeatTicks == 0) {
                raft.logger.warn(
                        "%x ignored a heartbeat from %x whose commit index %d is beyond the log",
                        raft.id, m.from(), m.commit());
            }
            if (isNewTick || invalidHeartbeatTicks == 0) invalidHeartbeatTicks++;
            return;
        }
        if (isUnverified(m)) unverifiedCommit = Math.max(unverifiedCommit, m.commit());
        else raft.log.commitTo(m.commit());
        long applied = raft.config.reduceMessages() ? raft.log.applied() : 0;
        raft.send(
                MessageFactory.heartbeatResponse(
                        m.from(), raft.id, raft.term, applied, m.context()));
    }

    /** Restores from a snapshot, unless this member already has its entries. */
    private void handleSnapshot(Message m) {
        var snapshot = m.snapshot() == null ? Snapshot.NONE : m.snapshot();
        boolean restored = restore(snapshot);
        raft.logger.info(
                "%x [commit: %d] %s snapshot [index: %d, term: %d]",
                raft.id,
                raft.log.committed(),
                restored ? "restored" : "ignored",
                snapshot.index(),
                snapshot.term());
        long matchIndex = restored ? raft.log.lastIndex() : raft.log.committed();
        raft.send(MessageFactory.appendAccepted(m.from(), raft.id, raft.term, matchIndex));
    }

    private boolean restore(Snapshot snapshot) {
        var log = raft.log;
        if (snapshot.index() <= log.committed()) return false;
        if (!snapshot.conf().contains(raft.id)) {
            raft.logger.warn(
                    "%x attempted to restore snapshot but it is not in the ConfState %s;"
                            + " should never happen",
                    raft.id, snapshot.conf());
            return false;
        }
        var lastEntryId = log.lastEntryId();
        if (log.matches(new EntryId(snapshot.term(), snapshot.index()))) {
            // The log already contains the snapshot's entries, so only advance the commit index.
            raft.logger.info(
                    "%x [commit: %d, lastindex: %d, lastterm: %d] fast-forwarded commit to snapshot"
                            + " [index: %d, term: %d]",
                    raft.id,
                    log.committed(),
                    lastEntryId.index(),
                    lastEntryId.term(),
                    snapshot.index(),
                    snapshot.term());
            log.commitTo(snapshot.index());
            return false;
        }
        log.restore(snapshot);
        raft.adoptSnapshotMembership(snapshot.conf());
        raft.logger.info(
                "%x [commit: %d, lastindex: %d, lastterm: %d] restored snapshot"
                        + " [index: %d, term: %d]",
                raft.id,
                log.committed(),
                snapshot.index(),
                snapshot.term(),
                snapshot.index(),
                snapshot.term());
        return true;
    }

    // ---- requests forwarded to the leader

    private void forwardProposal(Message m) throws ProposalDroppedException {
        if (raft.leader == Raft.NONE) {
            raft.logger.info("%x no leader at term %d; dropping proposal", raft.id, raft.term);
            throw new ProposalDroppedException();
        }
        if (raft.config.disableProposalForwarding()) {
            raft.logger.info(
                    "%x not forwarding to leader %x at term %d; dropping proposal",
                    raft.id, raft.leader, raft.term);
            throw new ProposalDroppedException();
        }
        raft.send(MessageFactory.propose(raft.leader, originalSender(m), m.term(), m.entries()));
    }

    private void forwardLeaderTransfer(Message m) {
        if (raft.leader == Raft.NONE) {
            raft.logger.info(
                    "%x no leader at term %d; dropping leader transfer msg", raft.id, raft.term);
            return;
        }
        // Keep the sender field, which names the transferee.
        raft.send(
                MessageFactory.withoutPayload(
                        MessageType.TRANSFER_LEADER, raft.leader, m.from(), raft.term));
    }

    private void forwardReadIndex(Message m) {
        if (raft.leader == Raft.NONE) {
            raft.logger.info(
                    "%x no leader at term %d; dropping index reading msg", raft.id, raft.term);
            return;
        }
        // Include the term only in this member's own requests, not in those that it relays.
        long senderTerm =
                raft.config.reduceMessages() && originalSender(m) == raft.id ? raft.term : 0;
        raft.send(
                MessageFactory.readIndex(raft.leader, originalSender(m), senderTerm, m.entries()));
    }

    private long originalSender(Message m) {
        return m.from() == Raft.NONE ? raft.id : m.from();
    }

    private void handleReadIndexResponse(Message m) {
        List<Entry> contexts = m.entries();
        if (contexts.size() != 1) {
            raft.logger.error(
                    "%x invalid format of MsgReadIndexResp from %x, entries count: %d",
                    raft.id, m.from(), contexts.size());
            return;
        }
        raft.readStates.add(new ReadState(m.index(), contexts.getFirst().data()));
    }

    /** Starts an {@link EarlyElection} if the member is the leader, and returns whether it did. */
    boolean onMemberDown(long memberId) {
        // Without pre-vote, a false report would raise the term and depose the leader.
        boolean enabled =
                raft.config.preVote() && raft.config.readMode() == RaftConfig.ReadMode.SAFE;
        if (!enabled || memberId == Raft.NONE || memberId != raft.leader) return false;
        raft.logger.info("%x found leader %x down at term %d", raft.id, memberId, raft.term);
        raft.leader = Raft.NONE;
        raft.earlyElection = new EarlyElection(raft, memberId);
        return true;
    }

    private void forgetLeader() {
        if (raft.config.readMode() == RaftConfig.ReadMode.LEASE_BASED) {
            // Forgetting the leader would let this member vote, which would break the leader's
            // lease.
            raft.logger.error("ignoring MsgForgetLeader due to ReadOnlyLeaseBased");
        } else if (raft.leader != Raft.NONE) {
            raft.logger.info("%x forgetting leader %x at term %d", raft.id, raft.leader, raft.term);
            raft.leader = Raft.NONE;
        }
    }
}
