package io.quorate.engine.raft;

import static java.util.Objects.requireNonNull;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.raft.quorum.VoteResult;
import io.quorate.engine.raft.tracker.Progress;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The leader role, which appends to the log and replicates it (Raft §5.3, figure 2). */
final class Leader implements RoleHandler {
    private static final byte[] NO_DATA = new byte[0];

    /** Further read requests from the network are dropped; their senders retry. */
    static final int MAX_PENDING_READS = 4096;

    private final Raft raft;
    private final RaftLogView log;
    private final FormattingLogger logger;
    private final ReadOnly readOnly = new ReadOnly();

    /** Reads received before this leader committed an entry in its term; see {@link #readIndex}. */
    private List<Message> pendingReads = new ArrayList<>();

    /**
     * An index at or after the last configuration change in the log. Another change is accepted
     * only once this index is applied, because the majorities of two concurrent changes need not
     * overlap.
     */
    private long pendingConfIndex;

    /** The index of the empty entry with which this leader started its term. */
    private long firstIndexOfTerm;

    /**
     * The highest durable index that followers may have been told. They commit up to it on their
     * own, so it may be committed before this leader knows (ADR 46).
     */
    private long announcedIndex;

    /** The payload size of the uncommitted proposals. */
    private long uncommittedBytes;

    /** The members that have answered a heartbeat in the current heartbeat interval. */
    private final Set<Long> respondedSinceBeat = new HashSet<>();

    private int heartbeatElapsed;
    private long transferee;

    Leader(Raft raft) {
        this.raft = raft;
        this.log = raft.log;
        this.logger = raft.logger;
    }

    @Override
    public RaftRole role() {
        return RaftRole.LEADER;
    }

    long transferee() {
        return transferee;
    }

    /** Appends an empty entry, whose commit also commits all earlier entries (Raft §5.4.2, §8). */
    void start() {
        var selfProgress = requireNonNull(raft.tracker.get(raft.id));
        selfProgress.becomeReplicate();
        selfProgress.setRecentlyActive(true);
        // Assume that any existing entry may be a configuration change; scanning the log could be
        // slow.
        pendingConfIndex = log.lastIndex();
        firstIndexOfTerm = log.lastIndex() + 1;
        if (!appendEntries(List.of(new Entry(0, 0, EntryType.NORMAL, NO_DATA)))) {
            throw new IllegalStateException("the first entry of the term was dropped");
        }
    }

    @Override
    public void tick() {
        heartbeatElapsed++;
        raft.electionElapsed++;
        if (raft.electionElapsed >= raft.config.electionTicks()) {
            raft.electionElapsed = 0;
            if (raft.config.checkQuorum()) checkQuorum();
            if (raft.roleHandler != this) return;
            abortTransfer();
        }
        if (heartbeatElapsed >= raft.config.heartbeatTicks()) {
            heartbeatElapsed = 0;
            beat();
        }
    }

    @Override
    public void step(Message m) throws ProposalDroppedException {
        switch (m.type()) {
            case BEAT -> beat();
            case CHECK_QUORUM -> checkQuorum();
            case PROP -> propose(m);
            case READ_INDEX -> readIndex(m);
            case FORGET_LEADER -> {}
            case APP_RESP,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    SNAP_STATUS,
                    TRANSFER_LEADER,
                    HUP,
                    APP,
                    VOTE,
                    VOTE_RESP,
                    SNAP,
                    HEARTBEAT,
                    TIMEOUT_NOW,
                    READ_INDEX_RESP,
                    PRE_VOTE,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP -> {
                var progress = raft.tracker.get(m.from());
                if (progress == null) {
                    logger.debug("%x no progress available for %x", raft.id, m.from());
                } else {
                    stepFromMember(m, progress);
                }
            }
        }
    }

    private void stepFromMember(Message m, Progress progress) {
        switch (m.type()) {
            case APP_RESP -> {
                if (m.index() > log.lastIndex()) {
                    logger.warn(
                            "%x ignored MsgAppResp from %x beyond the end of the log",
                            raft.id, m.from());
                    return;
                }
                progress.setRecentlyActive(true);
                if (m.reject()) handleAppendRejected(m, progress);
                else handleAppendAccepted(m, progress);
            }
            case HEARTBEAT_RESP -> handleHeartbeatResponse(m, progress);
            case UNREACHABLE -> handleUnreachable(m, progress);
            case SNAP_STATUS -> handleSnapshotStatus(m, progress);
            case TRANSFER_LEADER -> handleTransferLeader(progress);
            case HUP,
                    BEAT,
                    PROP,
                    APP,
                    VOTE,
                    VOTE_RESP,
                    SNAP,
                    HEARTBEAT,
                    CHECK_QUORUM,
                    TIMEOUT_NOW,
                    READ_INDEX,
                    READ_INDEX_RESP,
                    PRE_VOTE,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP,
                    FORGET_LEADER -> {}
        }
    }

    // ---- proposals

    private void propose(Message m) throws ProposalDroppedException {
        if (m.entries().isEmpty()) {
            throw new IllegalArgumentException("a proposal needs at least one entry");
        }
        // A removed leader continues until it steps down, but accepts no proposals.
        if (raft.tracker.get(raft.id) == null) throw new ProposalDroppedException();
        if (transferee != Raft.NONE) {
            logger.debug(
                    "%x [term %d] transfer leadership to %x is in progress; dropping proposal",
                    raft.id, raft.term, transferee);
            throw new ProposalDroppedException();
        }
        if (!appendEntries(validateConfChanges(m.entries()))) throw new ProposalDroppedException();
        broadcastAppend();
    }

    /**
     * Returns the entries, with configuration changes that are not allowed now replaced by empty
     * entries.
     */
    private List<Entry> validateConfChanges(List<Entry> proposedEntries) {
        var validatedEntries = proposedEntries;
        for (int i = 0; i < proposedEntries.size(); i++) {
            var entry = proposedEntries.get(i);
            if (entry.type() == EntryType.NORMAL) continue;
            if (acceptsConfChange(entry)) {
                pendingConfIndex = log.lastIndex() + i + 1;
                continue;
            }
            if (validatedEntries == proposedEntries) {
                validatedEntries = new ArrayList<>(proposedEntries);
            }
            validatedEntries.set(i, new Entry(0, 0, EntryType.NORMAL, NO_DATA));
        }
        return validatedEntries;
    }

    private boolean acceptsConfChange(Entry entry) {
        ConfChange change;
        try {
            change = ConfChangeCodec.decode(entry);
        } catch (IllegalArgumentException e) {
            logger.warn("%x ignoring conf change: %s", raft.id, e.getMessage());
            return false;
        }
        var reason = rejectionReason(change);
        if (reason.isEmpty() || raft.config.disableConfChangeValidation()) return true;
        logger.info(
                "%x ignoring conf change %s at config %s: %s",
                raft.id, change.describe(), raft.tracker.membership(), reason);
        return false;
    }

    /**
     * Returns why a change is not allowed now, or the empty string. This is best effort; the
     * configuration at apply time decides.
     */
    private String rejectionReason(ConfChange change) {
        boolean joint = raft.tracker.membership().voters().isJoint();
        if (pendingConfIndex > log.applied()) {
            return "possible unapplied conf change at index %d (applied to %d)"
                    .formatted(pendingConfIndex, log.applied());
        }
        if (raft.tracker.hasSoleQuorum() && !raft.mayCommitAlone(change)) {
            return "the other voter is needed for it";
        }
        if (joint && !change.steps().isEmpty()) return "must transition out of joint config first";
        if (!joint && change.steps().isEmpty()) {
            return "not in joint state; refusing empty conf change";
        }
        return "";
    }

    /**
     * Appends to the leader's log. Returns false if the limit on uncommitted bytes would be
     * exceeded.
     */
    private boolean appendEntries(List<Entry> proposedEntries) {
        long bytes = Entry.dataBytes(proposedEntries);
        long limit = raft.config.maxUncommittedBytes();
        // With no uncommitted bytes any size is accepted, or a large proposal could never succeed.
        // Empty entries are always accepted, because the first entry of a term and leave-joint must
        // not be dropped.
        if (limit > 0 && uncommittedBytes > 0 && bytes > 0 && uncommittedBytes + bytes > limit) {
            logger.warn(
                    "%x appending new entries to log would exceed uncommitted entry size limit;"
                            + " dropping proposal",
                    raft.id);
            return false;
        }
        uncommittedBytes += bytes;
        long index = log.lastIndex();
        var entries = new ArrayList<Entry>(proposedEntries.size());
        for (int i = 0; i < proposedEntries.size(); i++) {
            var entry = proposedEntries.get(i);
            entries.add(new Entry(raft.term, ++index, entry.type(), entry.data()));
        }
        long lastIndex = log.append(entries);
        // The leader acknowledges its own entries only once they are stable.
        raft.send(MessageFactory.appendAccepted(raft.id, raft.id, raft.term, lastIndex));
        return true;
    }

    /** Subtracts applied entries from the uncommitted bytes. */
    void reduceUncommittedBytes(List<Entry> entries) {
        // Entries of earlier terms were never added, so clamp at zero.
        uncommittedBytes = Math.max(uncommittedBytes - Entry.dataBytes(entries), 0);
    }

    // ---- replication (Raft §5.3)

    /** Sends each member its missing entries, or at least the commit index. */
    void broadcastAppend() {
        for (var progress : raft.tracker.members()) {
            if (progress.id != raft.id) sendAppend(progress, true);
        }
    }

    /** Sends the new commit index, except to members that have been announced as much. */
    private void broadcastCommit() {
        for (var progress : raft.tracker.members()) {
            if (progress.id == raft.id) continue;
            if (announcedTo(progress) < log.committed()) sendCommit(progress);
            else sendCommitIfNew(progress);
        }
    }

    private void sendCommitIfNew(Progress progress) {
        if (progress.canBumpCommit(committableBy(progress))) sendCommit(progress);
    }

    /**
     * Announces the leader's durable index, if it forms a quorum with any one other voter. A
     * pending configuration change suspends that, so that the quorum is the one of the entries.
     */
    private void announce(long durableIndex) {
        var voters = raft.tracker.membership().voters();
        boolean anyPairIsQuorum =
                !voters.isJoint() && voters.contains(raft.id) && voters.ids().size() <= 3;
        if (raft.followerCommit && anyPairIsQuorum && pendingConfIndex <= log.applied()) {
            announcedIndex = durableIndex;
        }
    }

    private long announcedTo(Progress progress) {
        return progress.acceptsAnnouncements() && !progress.isLearner() ? announcedIndex : 0;
    }

    /** Returns the index up to which the next append lets a member commit. */
    private long committableBy(Progress progress) {
        return Math.max(log.committed(), announcedTo(progress));
    }

    /** Sends an APP, and adds the announced index. */
    private void send(Progress progress, Message append) {
        raft.send(append.withAnnouncedIndex(announcedTo(progress)));
        progress.sentCommit(committableBy(progress));
    }

    /**
     * Sends the commit index. A member that has been sent all entries need not respond, because it
     * already acknowledges the appends that carried them. If that acknowledgement is lost, {@link
     * #handleHeartbeatResponse} sends another append.
     */
    private void sendCommit(Progress progress) {
        boolean allEntriesSent =
                progress.state() == Progress.State.REPLICATE && progress.next() > log.lastIndex();
        if (raft.config.reduceMessages() && allEntriesSent && !progress.isPaused()) {
            send(
                    progress,
                    MessageFactory.commitNotice(
                            progress.id, raft.id, raft.term, log.lastEntryId(), log.committed()));
        } else {
            sendAppend(progress, true);
        }
    }

    /**
     * Sends one append, or a snapshot if the entries are compacted. Returns false if nothing was
     * sent.
     */
    private boolean sendAppend(Progress progress, boolean sendIfEmpty) {
        // With a full window, send only an empty append. Its response reveals whether the messages
        // in flight were lost.
        boolean windowFull =
                progress.state() == Progress.State.REPLICATE && progress.inflights().isFull();
        return sendAppend(progress, sendIfEmpty, !windowFull);
    }

    private boolean sendAppend(Progress progress, boolean sendIfEmpty, boolean withEntries) {
        if (progress.isPaused()) return false;
        long previousIndex = progress.next() - 1;
        long previousTerm = log.term(previousIndex);
        if (previousTerm == RaftLogView.UNKNOWN_TERM) return sendSnapshot(progress);
        List<Entry> entries = List.of();
        if (withEntries) {
            try {
                entries = log.entries(progress.next(), raft.config.maxMessageBytes());
            } catch (LogStorage.CompactedException e) {
                return sendSnapshot(progress);
            }
        }
        if (entries.isEmpty() && !sendIfEmpty) return false;
        send(
                progress,
                MessageFactory.append(
                        progress.id,
                        raft.id,
                        raft.term,
                        new EntryId(previousTerm, previousIndex),
                        entries,
                        log.committed()));
        progress.sentEntries(entries.size(), Entry.dataBytes(entries));
        return true;
    }

    private boolean sendSnapshot(Progress progress) {
        if (!progress.isRecentlyActive()) {
            logger.debug(
                    "ignore sending snapshot to %x since it is not recently active", progress.id);
            return false;
        }
        Snapshot snapshot;
        try {
            snapshot = log.snapshot();
        } catch (LogStorage.SnapshotPendingException e) {
            logger.debug(
                    "%x failed to send snapshot to %x because snapshot is temporarily unavailable",
                    raft.id, progress.id);
            return false;
        }
        if (snapshot.isEmpty()) {
            throw new IllegalStateException("the log is compacted, but storage has no snapshot");
        }
        logger.debug(
                "%x [firstindex: %d, commit: %d] sent snapshot[index: %d, term: %d] to %x [%s]",
                raft.id,
                log.firstIndex(),
                log.committed(),
                snapshot.index(),
                snapshot.term(),
                progress.id,
                progress);
        progress.becomeSnapshot(snapshot.index());
        logger.debug(
                "%x paused sending replication messages to %x [%s]",
                raft.id, progress.id, progress);
        raft.send(MessageFactory.snapshot(progress.id, raft.id, raft.term, snapshot));
        return true;
    }

    private void handleAppendRejected(Message m, Progress progress) {
        logger.debug(
                "%x received MsgAppResp(rejected, hint: (index %d, term %d)) from %x for index %d",
                raft.id, m.rejectHint(), m.logTerm(), m.from(), m.index());
        long nextProbe = m.rejectHint();
        if (m.logTerm() > 0) {
            // The follower's terms up to the hint are at most m.logTerm(), so skip our entries with
            // higher terms. As the follower does the same, each probe skips at least one whole
            // term.
            nextProbe = log.findConflictByTerm(m.rejectHint(), m.logTerm()).index();
        }
        if (!progress.maybeDecrementTo(m.index(), nextProbe)) return;
        logger.debug("%x decreased progress of %x to [%s]", raft.id, m.from(), progress);
        if (progress.state() == Progress.State.REPLICATE) progress.becomeProbe();
        sendAppend(progress, true);
    }

    private void handleAppendAccepted(Message m, Progress progress) {
        progress.setAcceptsAnnouncements(m.acceptsAnnouncements());
        boolean advanced = progress.maybeUpdate(m.index());
        // A response that repeats the known match index still ends probing.
        boolean probeSucceeded =
                progress.match() == m.index() && progress.state() == Progress.State.PROBE;
        if (!advanced && !probeSucceeded) return;
        switch (progress.state()) {
            case PROBE -> progress.becomeReplicate();
            case REPLICATE -> progress.inflights().freeUpTo(m.index());
            case SNAPSHOT -> {
                // The origin and index of the snapshot do not matter, provided that our log
                // continues from it.
                if (progress.match() + 1 >= log.firstIndex()) {
                    logger.debug(
                            "%x recovered from needing snapshot, resumed sending replication"
                                    + " messages to %x [%s]",
                            raft.id, m.from(), progress);
                    progress.becomeProbe();
                    progress.becomeReplicate();
                }
            }
        }
        boolean isRemote = progress.id != raft.id;
        if (!isRemote) announce(progress.match());
        if (maybeCommit()) {
            releasePendingReads();
            broadcastCommit();
        } else if (isRemote) {
            sendCommitIfNew(progress);
        } else {
            for (var member : raft.tracker.members()) {
                if (announcedTo(member) > log.committed()) sendCommitIfNew(member);
            }
        }
        if (!isRemote) return;
        // The response may have freed room in the window for several messages.
        while (sendAppend(progress, false)) {}
        if (progress.id == transferee && progress.match() == log.lastIndex()) {
            logger.info(
                    "%x sent MsgTimeoutNow to %x after received MsgAppResp", raft.id, progress.id);
            sendTimeoutNow();
        }
    }

    /**
     * Advances the commit index. Only entries of the current term are committed by counting
     * replicas (Raft §5.4.2).
     */
    private boolean maybeCommit() {
        return log.maybeCommit(new EntryId(raft.term, raft.tracker.committedIndex()));
    }

    private void handleUnreachable(Message m, Progress progress) {
        // The messages in flight are probably lost.
        if (progress.state() == Progress.State.REPLICATE) progress.becomeProbe();
        logger.debug(
                "%x failed to send message to %x because it is unreachable [%s]",
                raft.id, m.from(), progress);
    }

    private void handleSnapshotStatus(Message m, Progress progress) {
        if (progress.state() != Progress.State.SNAPSHOT) return;
        if (m.reject()) progress.snapshotFailed();
        else progress.becomeProbe();
        logger.debug(
                "%x snapshot %s, resumed sending replication messages to %x [%s]",
                raft.id, m.reject() ? "failed" : "succeeded", m.from(), progress);
        // Wait for the follower's response after a success, and for the next heartbeat after a
        // failure.
        progress.pauseAppends();
    }

    // ---- heartbeats and check-quorum

    private void beat() {
        respondedSinceBeat.clear();
        broadcastHeartbeat(/* includeLearners= */ true);
    }

    private void broadcastHeartbeat(boolean includeLearners) {
        var heartbeatContext = readOnly.heartbeatContext();
        for (var progress : raft.tracker.members()) {
            if (progress.id == raft.id || (progress.isLearner() && !includeLearners)) continue;
            // Never exceed the match index, or the follower could commit a conflicting entry.
            long commit = Math.min(progress.match(), log.committed());
            raft.send(
                    MessageFactory.heartbeat(
                            progress.id, raft.id, raft.term, commit, heartbeatContext));
            // Lowering it would repeat the last announcement.
            if (announcedTo(progress) == 0) progress.sentCommit(commit);
        }
    }

    private void handleHeartbeatResponse(Message m, Progress progress) {
        progress.setRecentlyActive(true);
        boolean isFirst = respondedSinceBeat.add(progress.id);
        if (!raft.config.reduceMessages()) {
            resumeAppends(progress);
        } else if (progress.state() == Progress.State.PROBE && progress.isPaused()) {
            repeatProbe(progress);
        } else if (isFirst || m.context().length == 0) {
            // Every read causes a heartbeat, but one check for lost appends per interval is enough.
            resumeAppends(progress);
        }
        if (m.context().length == 0) return;
        readOnly.acknowledge(m.from(), m.context());
        respondToConfirmedReads();
    }

    /**
     * Repeats an unanswered probe without its entries. A member that was paused responds to
     * thousands of heartbeats at once, and each response would otherwise cost a full append.
     */
    private void repeatProbe(Progress progress) {
        progress.resumeAppends();
        sendAppend(progress, true, false);
        if (progress.state() == Progress.State.PROBE) progress.pauseAppends();
    }

    private void resumeAppends(Progress progress) {
        progress.resumeAppends();
        // Also send to an up-to-date member in state PROBE, whose response ends the probing.
        if (progress.match() < log.lastIndex() || progress.state() == Progress.State.PROBE) {
            sendAppend(progress, true);
        }
    }

    /** Steps down unless a majority has been active since the last check (dissertation §6.2). */
    private void checkQuorum() {
        var members = raft.tracker.members();
        if (!raft.tracker.isQuorumActive()) {
            logger.warn("%x stepped down to follower since quorum is not active", raft.id);
            raft.becomeFollower(raft.term, Raft.NONE);
        }
        for (var progress : members) {
            if (progress.id != raft.id) progress.setRecentlyActive(false);
        }
    }

    // ---- ReadIndex (dissertation §6.4)

    private void readIndex(Message m) {
        if (m.from() != Raft.NONE && pendingReads.size() + readOnly.size() >= MAX_PENDING_READS) {
            return;
        }
        // A new leader has all committed entries, but knows the commit index only once it has
        // committed an entry of its own term. This includes a single voter, whose stored commit
        // index may be older than what it acknowledged.
        if (!hasCommittedInTerm()) {
            pendingReads.add(m);
        } else {
            confirmRead(m);
        }
    }

    private boolean hasCommittedInTerm() {
        return log.committed() >= firstIndexOfTerm;
    }

    private void confirmRead(Message m) {
        boolean confirmed =
                raft.tracker.isSingleton()
                        || raft.config.readMode() == RaftConfig.ReadMode.LEASE_BASED
                        || isConfirmedBySender(m);
        // A follower may have applied any announced entry, and shown it to a client.
        long index = Math.max(log.committed(), announcedIndex);
        if (confirmed) {
            respondToRead(m, index);
            return;
        }
        readOnly.add(m, index);
        readOnly.acknowledge(raft.id, readOnly.heartbeatContext());
        // A learner's response confirms nothing.
        broadcastHeartbeat(/* includeLearners= */ !raft.config.reduceMessages());
    }

    /**
     * Returns whether a read needs no heartbeat round. A round proves that a majority was still in
     * this term after the read began. A request with the current term proves this for its sender,
     * and the leader knows its own term. With up to three voters, the sender and the leader form a
     * majority.
     */
    private boolean isConfirmedBySender(Message request) {
        if (request.logTerm() != raft.term || request.from() == raft.id) return false;
        var acks = Map.of(raft.id, true, request.from(), true);
        return raft.tracker.membership().voters().voteResult(acks) == VoteResult.WON;
    }

    private void releasePendingReads() {
        if (pendingReads.isEmpty() || !hasCommittedInTerm()) return;
        var reads = pendingReads;
        pendingReads = new ArrayList<>();
        reads.forEach(this::confirmRead);
    }

    private void respondToConfirmedReads() {
        for (var read : readOnly.takeConfirmed(raft.tracker.quorum())) {
            respondToRead(read.request(), read.index());
        }
    }

    private void respondToRead(Message request, long index) {
        var context = request.entries();
        if (request.from() == Raft.NONE || request.from() == raft.id) {
            raft.readStates.add(new ReadState(index, context.getFirst().data()));
        } else {
            raft.send(
                    MessageFactory.readIndexResponse(
                            request.from(), raft.id, raft.term, index, context));
        }
    }

    // ---- leadership transfer (dissertation §3.10)

    private void handleTransferLeader(Progress progress) {
        if (progress.isLearner()) {
            logger.debug("%x is learner. Ignored transferring leadership", raft.id);
            return;
        }
        if (transferee != Raft.NONE) {
            if (transferee == progress.id) {
                logger.info(
                        "%x [term %d] transfer leadership to %x is in progress, ignores request to"
                                + " same node %x",
                        raft.id, raft.term, progress.id, progress.id);
                return;
            }
            logger.info(
                    "%x [term %d] abort previous transferring leadership to %x",
                    raft.id, raft.term, transferee);
            transferee = Raft.NONE;
        }
        if (progress.id == raft.id) {
            logger.debug("%x is already leader. Ignored transferring leadership to self", raft.id);
            return;
        }
        logger.info(
                "%x [term %d] starts to transfer leadership to %x",
                raft.id, raft.term, progress.id);
        // The transfer must finish within one election timeout.
        raft.electionElapsed = 0;
        transferee = progress.id;
        if (progress.match() == log.lastIndex()) {
            sendTimeoutNow();
            logger.info(
                    "%x sends MsgTimeoutNow to %x immediately as %x already has up-to-date log",
                    raft.id, progress.id, progress.id);
        } else {
            sendAppend(progress, true);
        }
    }

    /** Aborts a transfer that has not finished within an election timeout. */
    private void abortTransfer() {
        if (transferee == Raft.NONE) return;
        transferee = Raft.NONE;
        // The transfer may have blocked the leave-joint proposal.
        maybeLeaveJoint();
    }

    private void sendTimeoutNow() {
        raft.send(
                MessageFactory.withoutPayload(
                        MessageType.TIMEOUT_NOW, transferee, raft.id, raft.term));
    }

    // ---- configuration changes (Raft §6)

    /**
     * Handles a newly applied configuration: steps down if this member is no longer a voter and
     * {@code stepDownOnRemoval} is set. A leader that is still a voter re-evaluates commits and
     * pending reads against the new quorum.
     */
    void membershipChanged() {
        var selfProgress = raft.tracker.get(raft.id);
        if (selfProgress == null || selfProgress.isLearner()) {
            if (raft.config.stepDownOnRemoval()) raft.becomeFollower(raft.term, Raft.NONE);
            return;
        }
        quorumChanged();
        if (!raft.tracker.membership().voters().contains(transferee)) transferee = Raft.NONE;
    }

    /** Commits the entries and confirms the reads for which a smaller quorum suffices. */
    void quorumChanged() {
        if (maybeCommit()) {
            releasePendingReads();
            broadcastAppend();
        } else {
            // Probe new members without waiting for the next heartbeat.
            for (var progress : raft.tracker.members()) {
                if (progress.id != raft.id) sendAppend(progress, false);
            }
        }
        respondToConfirmedReads();
    }

    /** Proposes to leave an auto-leave joint configuration once it has been applied. */
    void maybeLeaveJoint() {
        if (!raft.tracker.membership().autoLeave() || log.applied() < pendingConfIndex) return;
        var entry =
                new Entry(
                        0,
                        0,
                        EntryType.CONF_CHANGE_V2,
                        ConfChangeCodec.encode(ConfChange.LEAVE_JOINT));
        try {
            propose(MessageFactory.propose(raft.id, raft.id, List.of(entry)));
            logger.info(
                    "initiating automatic transition out of joint configuration %s",
                    raft.tracker.membership());
        } catch (ProposalDroppedException e) {
            // A leadership transfer is in progress. The next leader will propose to leave the joint
            // configuration, or this leader will if the transfer fails.
            logger.debug(
                    "not initiating automatic transition out of joint configuration %s: %s",
                    raft.tracker.membership(), e.getMessage());
        }
    }
}
