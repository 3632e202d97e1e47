package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.MembershipChangeCodec;
import io.quorate.engine.node.config.RaftMemory;
import io.quorate.engine.node.metrics.NodeMetrics;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.snapshot.OutgoingSnapshots;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.storage.LogWriteQueue;
import io.quorate.engine.node.storage.RaftLogStorage;
import io.quorate.engine.raft.ProposalDroppedException;
import io.quorate.engine.raft.RaftRole;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.Ready;
import io.quorate.engine.raft.SoftState;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogPosition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The event loop that drives Raft. The "Raft thread" is the thread that runs the current iteration.
 * Only this loop accesses the {@link RawNode} and writes to the log. It does not wait for appends
 * or applies; their completions come back as events. One iteration:
 *
 * <pre>
 * drain the mailbox -> step the events into Raft
 *                   -> propose the waiting proposals, unless a round is in progress
 *                   -> handle Ready: entries and hard state to the log as one batch,
 *                                    committed entries to the apply loop,
 *                                    messages to the peers
 * </pre>
 *
 * Proposals that arrive while entries are being written or replicated accumulate into the next
 * batch; see {@link ProposalPacer}. All other work continues in the meantime.
 */
public final class RaftLoop implements EventLoop {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** Maximum payload of one batch. A batch always takes at least one entry. */
    private static final long MAX_BATCH_BYTES = 8 << 20;

    /** The same for a batch that is forwarded, which must fit in the leader's receive limit. */
    private static final long MAX_FORWARDED_BATCH_BYTES = 2 << 20;

    /** Limits the writes and responses that peers can queue behind a stalled or full disk. */
    private static final int MAX_WRITE_BACKLOG = 1 << 14;

    private final Mailbox<RaftEvent> mailbox;
    private final Deque<RaftEvent> events = new ArrayDeque<>();
    private final AtomicBoolean tickPosted = new AtomicBoolean();
    private final long memberId;
    private final RawNode raft;
    private final RaftLogStorage storage;
    private final ReadIndexQueue reads;
    private final PendingProposals proposals;
    private final NodeMetrics metrics;
    private final PeerSender peers;
    private final HeartbeatDelayDetector heartbeatDetector;
    private final StallDetector stallDetector;
    private final LongSupplier nanoTime;
    private final Callbacks callbacks;
    private final LogCompactor compactor;
    private final Deque<PendingProposal> waitingProposals = new ArrayDeque<>();
    private final List<PendingLeaderTransfer> transfers = new ArrayList<>();
    private final ForwardedProposalBuffer forwardedProposals;
    private final ProposalPacer pacer;
    private final ProposalRetries retries;
    private final TimelineRecorder timelines = new TimelineRecorder();
    private final LogWriteQueue writes;
    private final RaftMemory memory;
    private final long initialCommit;
    private final OutgoingSnapshots snapshots;
    private final SnapshotApplier snapshotApplier;
    // The part of the log buffer that the messages stepped in this iteration have reserved.
    private long steppedBytes;
    private int snapshotsInFlight;
    private boolean proposalsPaused;
    // Whether the request of the read-index round in flight has not been sent to the current
    // leader.
    private boolean readIndexNeedsResend;
    private boolean mayCampaign = true;
    private long leaderReadyTerm;
    private boolean stopping;
    private volatile OptionalLong leaderChangedAt = OptionalLong.empty();
    private volatile long leaderContactAt;
    // The last term whose leader was known, and the time from which it may revoke leases.
    private long leaderTerm;
    private long revocationsAllowedAt;
    private LogPosition applied;
    private volatile View view;

    /**
     * Creates the loop.
     *
     * @param mailbox the source of events
     * @param raft a new node from which no Ready has been taken
     * @param conf the initial configuration
     * @param applied the position of the state store
     * @param memory accounts for messages from peers, and for entries that are not durable yet
     * @param diskMonitor notified when the log runs out of space
     * @param compactor compacts the log after checkpoints
     */
    public RaftLoop(
            Mailbox<RaftEvent> mailbox,
            long memberId,
            RawNode raft,
            ConfState conf,
            LogPosition applied,
            RaftLogStorage storage,
            RaftMemory memory,
            DiskSpaceMonitor diskMonitor,
            LogCompactor compactor,
            ReadIndexQueue reads,
            PendingProposals proposals,
            ForwardedProposalBuffer forwardedProposals,
            ProposalPacer pacer,
            ProposalRetries retries,
            NodeMetrics metrics,
            OutgoingSnapshots snapshots,
            PeerSender peers,
            HeartbeatDelayDetector heartbeatDetector,
            StallDetector stallDetector,
            LongSupplier nanoTime,
            Callbacks callbacks) {
        this.mailbox = mailbox;
        this.memberId = memberId;
        this.raft = raft;
        this.applied = applied;
        this.storage = storage;
        this.writes =
                new LogWriteQueue(
                        storage,
                        memory.logBuffer(),
                        diskMonitor,
                        () -> mailbox.post(RaftEvent.Signal.WRITE_COMPLETED));
        this.snapshotApplier =
                new SnapshotApplier(storage, diskMonitor, writes, callbacks::install);
        this.memory = memory;
        this.compactor = compactor;
        this.reads = reads;
        this.proposals = proposals;
        this.forwardedProposals = forwardedProposals;
        this.pacer = pacer;
        this.retries = retries;
        this.metrics = metrics;
        this.snapshots = snapshots;
        this.peers = peers;
        this.heartbeatDetector = heartbeatDetector;
        this.stallDetector = stallDetector;
        this.nanoTime = nanoTime;
        this.callbacks = callbacks;
        HardState initialHardState = raft.status().hardState();
        this.initialCommit = initialHardState.commit();
        this.view = new View(0, false, initialHardState.term(), initialHardState.commit(), conf);
        campaignIfSoleVoter();
    }

    /** Callbacks that the Raft thread makes to other components. */
    public interface Callbacks {
        /** Applies committed entries that are durable locally. */
        void apply(List<Entry> entries, List<Message> responses);

        /**
         * Returns the index that is visible to reads, which may be ahead of Raft's applied index.
         */
        long appliedIndex();

        /** Installs a snapshot after all entries passed to {@link #apply}. */
        void install(ReceivedSnapshot snapshot);

        /** Called when this member is the leader and has applied all entries of earlier terms. */
        void onLeaderReady(long term);

        /** Called when this member stops being the leader. */
        void onLeadershipLost();

        /** Called with the entries that this member appends as the leader, before it sends them. */
        void onLeaderAppend(List<Entry> entries);

        /** Returns how long a deposed leader may renew leases after an election, at most. */
        long revocationDelayNanos();

        /** Posts {@link RaftEvent.Signal#CAMPAIGN_EARLY} after the delay for a rank. */
        void scheduleEarlyCampaign(int rank);

        /** Called after membership changes were applied. */
        void onMembershipChanged();

        /** Returns the error for a proposal with this deadline that has timed out. */
        EtcdError timeoutError(long deadline);

        /** Called with the error that terminated the loop. */
        void onFailure(Throwable cause);
    }

    /**
     * An immutable view of the Raft state for other threads.
     *
     * @param leader the ID of the leader, or 0 if none is known
     * @param isLeader whether this member is the leader
     */
    public record View(long leader, boolean isLeader, long term, long commit, ConfState conf) {}

    public View view() {
        return view;
    }

    /** Returns the monotonic time at which this member last saw a new leader. */
    public OptionalLong leaderChangedAt() {
        return leaderChangedAt;
    }

    /**
     * Returns whether this member has recently heard from its leader or, as the leader, from a
     * peer. Thread-safe.
     */
    public boolean hadLeaderContactWithin(long nanos) {
        return leaderChangedAt.isPresent() && nanoTime.getAsLong() - leaderContactAt < nanos;
    }

    /** Posts an event. Thread-safe. */
    public void post(RaftEvent event) {
        mailbox.post(event);
    }

    /** Posts a tick, unless the previous one is still queued. Thread-safe. */
    public void tick() {
        if (tickPosted.compareAndSet(false, true)) {
            mailbox.post(RaftEvent.Signal.TICK);
        }
    }

    /** Fast-forwards the election timer if no leader is known. Thread-safe. */
    public void advanceTicks(int ticks) {
        mailbox.post(new RaftEvent.AdvanceTicks(ticks));
    }

    @Override
    public boolean hasWork() {
        return !mailbox.isEmpty();
    }

    /**
     * Returns false while a snapshot is being installed. The installation blocks on the log, and
     * the log's own thread also submits work, so such an iteration must not run inline.
     */
    @Override
    public boolean canRunInline() {
        return snapshotApplier.isIdle();
    }

    @Override
    public void setWakeup(Runnable waker) {
        mailbox.setWakeup(waker);
    }

    @Override
    public boolean runOnce() {
        try {
            mailbox.drainTo(events);
            for (RaftEvent event = events.poll(); event != null; event = events.poll()) {
                handle(event);
            }
            advanceRaft();
            peers.flush();
            // The write queue now accounts for the entries that Raft has accepted.
            memory.logBuffer().release(steppedBytes);
            steppedBytes = 0;
            if (!stopping) {
                return true;
            }
            // The log may still predate an installed snapshot, which the next start must be able to
            // detect.
            if (!snapshotApplier.ownsLog()) {
                storage.saveCommit();
            }
        } catch (Throwable t) {
            callbacks.onFailure(t);
        }
        failPendingRequests();
        return false;
    }

    /**
     * Fails the remaining requests. The member is already marked as stopped, so threads that post
     * later fail their own requests.
     */
    private void failPendingRequests() {
        mailbox.drainTo(events);
        for (RaftEvent event : events) {
            if (event instanceof RaftEvent.Read(ReadIndexQueue.Waiter waiter)) {
                reads.add(waiter);
            } else if (event instanceof RaftEvent.GetStatus(var future)) {
                future.completeExceptionally(EtcdError.STOPPED.exception());
            } else if (event instanceof RaftEvent.TransferLeader(PendingLeaderTransfer transfer)) {
                transfers.add(transfer);
            } else if (event instanceof RaftEvent.SnapshotReceived(ReceivedSnapshot snapshot)) {
                snapshot.fail(EtcdError.STOPPED.exception());
            }
        }
        snapshotApplier.close();
        snapshots.close();
        transfers.forEach(PendingLeaderTransfer::abort);
        reads.close();
    }

    private void handle(RaftEvent event) throws ProposalDroppedException {
        switch (event) {
            case RaftEvent.Propose(PendingProposal proposal) -> {
                waitingProposals.add(proposal);
                pacer.addLocal(proposal.data().length);
            }
            case RaftEvent.Read(ReadIndexQueue.Waiter waiter) -> reads.add(waiter);
            case RaftEvent.Step step -> {
                steppedBytes += step.heapBytes();
                step.messages().forEach(this::stepPeerMessage);
                memory.controlMessages().release(step.controlBytes());
            }
            case RaftEvent.SnapshotReceived(ReceivedSnapshot snapshot) ->
                    onSnapshotReceived(snapshot);
            case RaftEvent.SnapshotInstalled(LogPosition position) -> onSnapshotInstalled(position);
            case RaftEvent.SnapshotSent(long to, boolean received) -> {
                if (--snapshotsInFlight == 0) snapshots.onAllSent();
                raft.reportSnapshot(to, received);
            }
            case RaftEvent.Unreachable(long peer) -> raft.reportUnreachable(peer);
            case RaftEvent.PeerDown(long peer) ->
                    raft.reportDown(peer).ifPresent(callbacks::scheduleEarlyCampaign);
            case RaftEvent.Signal.CAMPAIGN_EARLY -> raft.campaignEarly();
            case RaftEvent.TransferLeader(PendingLeaderTransfer transfer) ->
                    startLeaderTransfer(transfer);
            case RaftEvent.AdvanceTicks(int ticks) -> handleAdvanceTicks(ticks);
            case RaftEvent.GetStatus(var future) -> future.complete(raft.status());
            case RaftEvent.EntriesApplied appliedEvent -> onEntriesApplied(appliedEvent);
            // Do not compact while a snapshot is being sent, because its receiver needs the
            // following entries, or while one is being installed, because the state store is then
            // ahead of the log.
            case RaftEvent.Checkpointed(LogPosition position) -> {
                if (snapshotsInFlight == 0 && !snapshotApplier.ownsLog()) {
                    compactor.compact(storage, position, writes.isDiskFull());
                }
            }
            case RaftEvent.Signal.TICK -> handleTick();
            // These only wake the loop; every iteration checks the writes and the proposals.
            case RaftEvent.Signal.WRITE_COMPLETED, RaftEvent.Signal.PROPOSALS_DUE -> {}
            case RaftEvent.Signal.STOP -> stopping = true;
        }
    }

    private void stepPeerMessage(Message message) {
        if (view.isLeader || message.from() == view.leader) leaderContactAt = nanoTime.getAsLong();
        if (writes.backlog() >= MAX_WRITE_BACKLOG && mayWaitForLog(message)) return;
        if (message.type() == MessageType.HEARTBEAT_RESP) {
            stallDetector.onHeartbeatResponse(raft, message.from(), message.index());
        }
        if (message.type() == MessageType.PROP && view.isLeader) pacer.addForwarded(message);
        else stepOrBuffer(message);
    }

    private void stepOrBuffer(Message message) {
        if (!step(message)) forwardedProposals.add(message);
    }

    /** Returns whether a message may cause a log write, or a response that must follow one. */
    private boolean mayWaitForLog(Message message) {
        return message.term() != 0 && message.term() != view.term
                || message.type() == MessageType.VOTE
                || message.type() == MessageType.PRE_VOTE
                || RaftEvent.Step.writesLog(message);
    }

    /** Steps a message into Raft. Returns false if it is a proposal that Raft dropped. */
    private boolean step(Message message) {
        // On a full disk, entries would accumulate in memory. The leader resends them later, and
        // its heartbeats are still processed.
        if (RaftEvent.Step.writesLog(message) && writes.isDiskFull()) {
            return true;
        }
        try {
            raft.step(message);
            return true;
        } catch (ProposalDroppedException e) {
            return false;
        }
    }

    private void handleTick() {
        tickPosted.set(false);
        if (!peers.awaitsFormerPeers()) raft.tick();
        campaignIfSoleVoter();
        long now = nanoTime.getAsLong();
        proposals.expire(now, callbacks::timeoutError);
        proposals.expireTermsBefore(applied.term());
        waitingProposals.addAll(retries.tick(applied.term()));
        waitingProposals.removeIf(proposal -> !proposals.isPending(proposal));
        forwardedProposals.tick();
        // Retry here too, because a failed leadership transfer ends without the leader change that
        // normally triggers a retry.
        if (view.isLeader) {
            forwardedProposals.retry(this::step);
        }
        snapshots.tick();
        reads.tick(raft, now);
        transfers.removeIf(transfer -> transfer.failIfExpired(now));
        proposalsPaused = false;
        pacer.stopWaiting();
        writes.tick();
        if (writes.isEmpty()) stallDetector.onLogProgress();
        stallDetector.tick(raft, now, !snapshotApplier.isIdle());
        snapshotApplier.tick().ifPresent(this::onSnapshotInstalled);
    }

    /**
     * Fast-forwards the election timer. Stops as soon as a leader is known, because the timer then
     * measures the time since that leader's last message.
     */
    private void handleAdvanceTicks(int ticks) {
        for (int i = 0; i < ticks && view.leader == 0 && !peers.awaitsFormerPeers(); i++) {
            raft.tick();
        }
    }

    private void onEntriesApplied(RaftEvent.EntriesApplied appliedEvent)
            throws ProposalDroppedException {
        // Raft adopts a snapshot's configuration immediately. Changes up to the snapshot index are
        // part of that configuration and must not be applied again.
        if (appliedEvent.position().index() > snapshotApplier.lastAcceptedIndex()) {
            appliedEvent.changes().forEach(this::applyConfChange);
        }
        if (!appliedEvent.changes().isEmpty()) {
            callbacks.onMembershipChanged();
        }
        for (Message response : appliedEvent.responses()) {
            raft.step(response);
        }
        setApplied(appliedEvent.position());
        storage.applied(applied.index());
        // A restart must not fall back to the previous configuration: its majority may include a
        // member that has just been removed and is about to exit.
        if (!appliedEvent.changes().isEmpty() && !snapshotApplier.ownsLog()) {
            storage.saveCommit();
        }
        reads.onApplied(applied.index());
        campaignIfSoleVoter();
        // Once a leader has applied an entry of its own term, it has applied all earlier entries.
        if (view.isLeader && leaderReadyTerm != view.term && applied.term() == view.term) {
            leaderReadyTerm = view.term;
            callbacks.onLeaderReady(view.term);
        }
    }

    private void setApplied(LogPosition position) {
        if (position.term() > applied.term()) {
            proposals.takeLost(position.term()).reversed().forEach(waitingProposals::addFirst);
        }
        applied = position;
    }

    private void applyConfChange(ConfChange change) {
        ConfState conf = raft.applyConfChange(change);
        view = new View(view.leader, view.isLeader, view.term, view.commit, conf);
    }

    /**
     * Skips the election timeout if this member is the only voter and has applied the committed
     * configuration.
     */
    private void campaignIfSoleVoter() {
        boolean soleVoter = view.conf.voters().equals(List.of(memberId));
        if (mayCampaign
                && soleVoter
                && applied.index() >= initialCommit
                && !peers.awaitsFormerPeers()) {
            mayCampaign = false;
            raft.campaign();
        }
    }

    private void startLeaderTransfer(PendingLeaderTransfer transfer) {
        if (!transfer.completeIfLeader(view.leader)) {
            transfers.add(transfer);
            raft.transferLeader(transfer.target());
        }
    }

    private void advanceRaft() throws ProposalDroppedException {
        boolean writesCompleted;
        do {
            startRound();
            startRead();
            while (raft.hasReady()) {
                handleReady(raft.ready());
            }
            writesCompleted = finishWrites();
            // A follower's proposals share the socket write of its acknowledgment.
            if (writesCompleted && !view.isLeader) pacer.stopWaiting();
            // A confirmed ReadIndex round lets the reads that arrived meanwhile start the next one.
        } while (writesCompleted || reads.canStart() || mayResendRead());
    }

    private void startRead() {
        if (reads.canStart()) {
            readIndexNeedsResend = !canReachLeader();
            reads.start(raft);
        } else if (mayResendRead()) {
            readIndexNeedsResend = false;
            reads.resend(raft);
        }
    }

    private boolean mayResendRead() {
        return readIndexNeedsResend && canReachLeader();
    }

    /**
     * Tests whether a request sent now can reach the leader. The two directions between members
     * connect independently, so a follower can know a leader to which it has no connection yet. The
     * transport would drop a proposal, and its caller would wait for the request timeout.
     */
    private boolean canReachLeader() {
        return view.isLeader || view.leader != 0 && peers.isConnected(view.leader);
    }

    /** Passes the waiting proposals, local and forwarded, to Raft if they are due. */
    private void startRound() {
        // Local proposals must not wait for a log that others could keep busy forever: on a
        // follower the leader's appends, and on the leader the proposals that are forwarded.
        boolean waitsForLog =
                view.isLeader
                        && writes.hasPendingEntries()
                        && (writes.isDiskFull() || !pacer.hasForwarded());
        boolean hasLocal =
                !waitingProposals.isEmpty() && !waitsForLog && !proposalsPaused && canReachLeader();
        if (!hasLocal && !pacer.hasForwarded()) return;
        long lastIndex = raft.lastIndex();
        if (!pacer.isDue(raft.commitIndex(), lastIndex)) return;
        for (Message proposal : pacer.startRound(lastIndex)) stepOrBuffer(proposal);
        if (hasLocal) proposeLocal();
        if (view.isLeader && raft.lastIndex() == lastIndex) pacer.stopWaiting();
    }

    private void proposeLocal() {
        List<Entry> entries = new ArrayList<>(waitingProposals.size());
        List<PendingProposal> batch = new ArrayList<>(waitingProposals.size());
        long bytes = 0;
        long maxBytes = view.isLeader ? MAX_BATCH_BYTES : MAX_FORWARDED_BATCH_BYTES;
        while (!waitingProposals.isEmpty() && (bytes < maxBytes || batch.isEmpty())) {
            PendingProposal proposal = waitingProposals.poll();
            // Skip proposals that have already timed out.
            if (!proposals.isPending(proposal)) {
                continue;
            }
            if (proposal.term() != 0 && !raft.isLeaderOf(proposal.term())) {
                proposals.fail(proposal, EtcdError.NOT_LEADER);
            } else if (proposal.command() instanceof Command.LeaseRevoke && !mayRevokeLeases()) {
                retries.postpone(proposal);
            } else {
                batch.add(proposal);
                EntryType type =
                        MembershipChangeCodec.isMembershipChange(proposal.command())
                                ? EntryType.CONF_CHANGE
                                : EntryType.NORMAL;
                entries.add(new Entry(0, 0, type, proposal.data()));
                bytes += proposal.data().length;
            }
        }
        if (entries.isEmpty()) {
            return;
        }
        try {
            long term = raft.proposeInCurrentTerm(entries);
            batch.forEach(proposal -> retries.onSubmitted(proposal, term, !view.isLeader));
            timelines.onSubmitted(batch, !view.isLeader);
        } catch (ProposalDroppedException e) {
            // Nothing was appended, so retry at the next tick.
            batch.reversed().forEach(waitingProposals::addFirst);
            proposalsPaused = true;
        }
    }

    /** Returns whether the leaders of earlier terms have certainly stopped renewing leases. */
    private boolean mayRevokeLeases() {
        return raft.term() == leaderTerm && nanoTime.getAsLong() - revocationsAllowedAt >= 0;
    }

    /** Starts the revocation delay. A member that starts as the only voter deposes no leader. */
    private void onLeaderOfNewTerm() {
        boolean startsAlone = leaderTerm == 0 && view.conf.voters().equals(List.of(memberId));
        leaderTerm = view.term;
        leaderContactAt = nanoTime.getAsLong();
        revocationsAllowedAt =
                leaderContactAt + (startsAlone ? 0 : callbacks.revocationDelayNanos());
    }

    private void handleReady(Ready ready) {
        timelines.onReady(ready);
        if (ready.softState() != null) {
            onSoftStateChanged(ready.softState());
        }
        if (ready.hardState() != null) {
            HardState hardState = ready.hardState();
            view =
                    new View(
                            view.leader,
                            view.isLeader,
                            hardState.term(),
                            hardState.commit(),
                            view.conf);
        }
        if (view.leader != 0 && view.term != leaderTerm) onLeaderOfNewTerm();
        if (view.isLeader) callbacks.onLeaderAppend(ready.entries());
        for (var read : ready.readStates()) {
            reads.confirm(read, callbacks.appliedIndex(), nanoTime.getAsLong());
        }
        List<Message> requests = voteRequests(ready);
        for (Message message : AppendCoalescer.coalesce(ready.messages())) {
            if (message.to() == RawNode.APPEND_THREAD) {
                write(requests.isEmpty() ? message : withVoteRequests(message, requests));
            } else if (message.type() == MessageType.VOTE) {
                continue;
            } else if (message.to() == RawNode.APPLY_THREAD) {
                callbacks.apply(message.entries(), message.responses());
            } else if (message.type() == MessageType.SNAP) {
                snapshotsInFlight++;
                peers.sendSnapshot(
                        message, snapshots.removeView(message.requireSnapshot().index()));
            } else {
                if (message.type() == MessageType.HEARTBEAT) {
                    heartbeatDetector.onHeartbeatSent(message.to(), nanoTime.getAsLong());
                }
                peers.send(message);
            }
        }
    }

    /**
     * Returns the vote requests, which must be delayed until the new term and the candidate's own
     * vote are durable. Raft releases them immediately, but a candidate that wins, crashes and
     * loses its term could be elected again in that term with a different log (Raft paper, section
     * 5.2).
     */
    private static List<Message> voteRequests(Ready ready) {
        List<Message> requests = List.of();
        for (Message message : ready.messages()) {
            if (message.type() == MessageType.VOTE) {
                requests = requests.isEmpty() ? new ArrayList<>() : requests;
                requests.add(message);
            }
        }
        boolean persisted =
                requests.isEmpty()
                        || ready.messages().stream()
                                .anyMatch(message -> message.to() == RawNode.APPEND_THREAD);
        if (!persisted) {
            throw new IllegalStateException(
                    "Ready has vote requests but does not persist the term");
        }
        return requests;
    }

    private static Message withVoteRequests(Message write, List<Message> requests) {
        List<Message> responses = new ArrayList<>(write.responses());
        responses.addAll(requests);
        return write.withResponses(responses);
    }

    private void onSoftStateChanged(SoftState softState) {
        boolean isLeader = softState.role() == RaftRole.LEADER;
        if (softState.leader() != 0 && softState.leader() != view.leader) {
            metrics.leaderChanges.increment();
            heartbeatDetector.reset();
            proposalsPaused = false;
            readIndexNeedsResend = true;
            forwardedProposals.retry(this::step);
            transfers.removeIf(transfer -> transfer.completeIfLeader(softState.leader()));
            leaderChangedAt = OptionalLong.of(nanoTime.getAsLong());
        }
        if (view.isLeader && !isLeader) {
            callbacks.onLeadershipLost();
        }
        metrics.hasLeader.set(softState.leader() == 0 ? 0 : 1);
        metrics.isLeader.set(isLeader ? 1 : 0);
        view = new View(softState.leader(), isLeader, view.term, view.commit, view.conf);
    }

    private void onSnapshotReceived(ReceivedSnapshot snapshot) throws ProposalDroppedException {
        if (snapshotApplier.offer(snapshot)) {
            raft.step(snapshot.message());
            while (raft.hasReady()) {
                handleReady(raft.ready());
            }
            snapshotApplier.discardIfIgnored();
        }
    }

    private void onSnapshotInstalled(LogPosition position) {
        proposals.onSnapshotInstalled(position.term());
        if (!snapshotApplier.resetLog(position)) {
            return;
        }
        setApplied(position);
        view = new View(view.leader, view.isLeader, view.term, view.commit, raft.status().conf());
        reads.onApplied(position.index());
        callbacks.onMembershipChanged();
        snapshotApplier.finish().forEach(this::write);
    }

    private void write(Message message) {
        if (snapshotApplier.ownsLog()) {
            snapshotApplier.defer(message);
        } else if (message.snapshot() != null) {
            snapshotApplier.accept(message);
        } else {
            writes.add(message);
        }
    }

    /** Delivers the responses of durable writes, in order. Returns false if there were none. */
    private boolean finishWrites() throws ProposalDroppedException {
        boolean anyCompleted = false;
        for (List<Message> responses = writes.pollCompleted();
                responses != null;
                responses = writes.pollCompleted()) {
            for (Message response : responses) {
                timelines.onWriteResponse(response);
                if (response.to() == memberId) raft.step(response);
                else peers.send(response);
            }
            anyCompleted = true;
        }
        if (anyCompleted) stallDetector.onLogProgress();
        snapshotApplier.onWritesCompleted();
        return anyCompleted;
    }

    /** Signals the loop to stop. */
    public void stop() {
        LOG.log(INFO, "stopping raft", LogFields.of("local-member-id", Long.toHexString(memberId)));
        mailbox.post(RaftEvent.Signal.STOP);
    }
}
