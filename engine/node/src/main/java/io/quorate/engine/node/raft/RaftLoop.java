package io.quorate.engine.node.raft;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.runtime.EventLoop;
import io.quorate.engine.node.runtime.FlowLimits;
import io.quorate.engine.node.runtime.Mailbox;
import io.quorate.engine.node.snapshot.ReceivedSnapshot;
import io.quorate.engine.node.storage.LogWriteQueue;
import io.quorate.engine.raft.ProposalDroppedException;
import io.quorate.engine.raft.RaftRole;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.Ready;
import io.quorate.engine.raft.SoftState;
import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.LogPosition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The event loop that drives Raft. The "Raft thread" is the thread that runs the current iteration.
 * Only this loop accesses the {@link RawNode} and writes to the log. It does not wait for appends
 * or applies; their completions come back as events. One iteration:
 *
 * <pre>
 * drain the mailbox -> step the events into Raft
 *                   -> propose the waiting proposals, unless they should form a batch
 *                   -> handle Ready: entries and hard state to the log as one batch,
 *                                    committed entries to the apply loop,
 *                                    messages to the peers
 * </pre>
 *
 * Proposals that arrive while the log or the CPU is busy accumulate into the next batch; see {@link
 * ProposalPacer}. All other work continues in the meantime.
 *
 * <p>These modes change how a member takes part in Raft. They are independent, and a blank means no
 * change:
 *
 * <pre>
 * mode                 ticks  votes       campaigns    appends  quorum
 * -------------------  -----  ----------  -----------  -------  ---------------------------
 * suspended            none   none        none         ignored
 * election floor              (4)         (4)
 * awaits former peers  none               none
 * stalled                                 deferred              cannot begin to act alone
 * out of space                            deferred (1)          cannot begin to act alone
 * replication paused          (2)         deferred (1) ignored  cannot begin to act alone
 * read replica         (3)                none                  not part of it
 * alone                                   at once               itself
 * follower commit                                               counted by followers too
 *
 * (1) It also ignores a transfer of the leadership to it.
 * (2) A vote is sent once it is durable, which a full disk can prevent.
 * (3) It forgets a leader that has been silent for an election timeout.
 * (4) It votes only in a later term, and only for a log that reaches the floor, even its own.
 *
 * mode                 set by          thread      while
 * -------------------  --------------  ----------  ----------------------------------------
 * suspended            NodeComponents  starting    RollbackGuard first asks the peers
 * election floor       RollbackGuard   Raft        its disk may have been rolled back
 * awaits former peers  IdentityGate    any         peers of a lost directory may connect
 * stalled              StallDetector   Raft        its log or apply loop makes no progress
 * out of space         LocalSpace      any         it exceeds a local limit, or is full
 * replication paused   LocalSpace      any         its disk or memory is exhausted
 * read replica         NodeComponents  starting    it has --replica, and is not a voter
 * alone                WitnessSession  Raft        it holds the witness, and its peer lags
 * follower commit      RollbackFence   Raft        it trusts its leader, in native mode
 * </pre>
 *
 * <p>A message may also not reach this loop: {@code IdentityGate} drops it if its sender or
 * receiver has lost its data directory, and {@code TimelineGate} if their histories differ.
 */
public final class RaftLoop implements EventLoop {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    private final FlowLimits limits;
    private final Mailbox<RaftEvent> mailbox;
    private final InboundThrottle throttle;
    private final LongSupplier nanoTime;
    private final Deque<RaftEvent> events = new ArrayDeque<>();
    private final AtomicBoolean tickPosted = new AtomicBoolean();
    private final RawNode raft;
    private final LocalRaftState raftState;
    private final RollbackFence rollbackFence;
    private final LogWriter log;
    private final LogWriteQueue writes;
    private final SnapshotApplier snapshotApplier;
    private final ProposalQueue proposals;
    private final ReadIndexQueue reads;
    private final PeerOutbox peers;
    private final StallDetector stallDetector;
    private final WitnessHooks witness;
    private final Callbacks callbacks;
    private final List<PendingLeaderTransfer> transfers = new ArrayList<>();
    private final long initialCommit;

    // Whether the request of the read-index round in flight has not been sent to the current
    // leader.
    private boolean readIndexNeedsResend;
    private boolean mayCampaign = true;
    private long leaderReadyTerm;
    private boolean stopping;

    /**
     * The position that Raft knows to be applied, which may trail {@link LocalRaftState#applied}.
     */
    private LogPosition applied;

    /**
     * Creates the loop.
     *
     * @param inbox the source of events
     * @param raft a new node from which no Ready has been taken
     */
    public RaftLoop(
            RaftInbox inbox,
            RawNode raft,
            LocalRaftState raftState,
            LogWriter log,
            ProposalQueue proposals,
            ReadIndexQueue reads,
            PeerOutbox peers,
            ModeControllers modes,
            FlowLimits limits,
            Callbacks callbacks) {
        this.limits = limits;
        this.mailbox = inbox.mailbox;
        this.throttle = inbox.throttle;
        this.nanoTime = inbox.nanoTime;
        this.raft = raft;
        this.raftState = raftState;
        this.applied = raftState.applied();
        this.rollbackFence = modes.rollbackFence;
        this.log = log;
        this.writes = log.writes;
        this.snapshotApplier = log.snapshotApplier;
        this.proposals = proposals;
        this.reads = reads;
        this.peers = peers;
        this.stallDetector = modes.stallDetector;
        this.witness = modes.witness;
        this.callbacks = callbacks;
        HardState initialHardState = raft.status().hardState();
        this.initialCommit = initialHardState.commit();
        raftState.setHardState(initialHardState);
        campaignIfSoleVoter();
    }

    /** The components that this loop runs in order to set the modes in the table above. */
    public record ModeControllers(
            StallDetector stallDetector, WitnessHooks witness, RollbackFence rollbackFence) {}

    /** Callbacks that the Raft thread makes to other components. */
    public interface Callbacks {
        /** Applies committed entries that are durable locally. */
        void apply(List<Entry> entries, List<Message> responses);

        /** Called when this member is the leader and has applied all entries of earlier terms. */
        void onLeaderReady(long term);

        /** Called when this member stops being the leader. */
        void onLeadershipLost();

        /** Called at each tick of the leader, which sends heartbeats. */
        void onHeartbeat();

        /** Called with the entries that this member appends as the leader, before it sends them. */
        void onLeaderAppend(List<Entry> entries);

        /** Returns whether the cluster's protocol version rules out etcd members. */
        boolean isNativeProtocol();

        /** Posts {@link RaftEvent.Signal#CAMPAIGN_EARLY} after the delay for a rank. */
        void scheduleEarlyCampaign(int rank);

        /** Called after membership changes were applied. */
        void onMembershipChanged();

        /** Called with the error that terminated the loop. */
        void onFailure(Throwable cause);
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
            raftState.setAlone(raft.isAlone());
            peers.flush();
            throttle.onIterationEnd(writes.queuedBytes() + proposals.forwardedBytes());
            if (!stopping) {
                return true;
            }
            log.saveCommit();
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
        peers.close();
        transfers.forEach(PendingLeaderTransfer::abort);
        reads.failAll(EtcdError.STOPPED);
    }

    private void handle(RaftEvent event) throws ProposalDroppedException {
        switch (event) {
            case Proposal proposal -> proposals.addLocal(proposal);
            case RaftEvent.Read(ReadIndexQueue.Waiter waiter) -> {
                reads.add(waiter);
                if (raftState.isRefusingClients()) reads.failAll(EtcdError.REFUSED);
            }
            case RaftEvent.Step step -> {
                step.messages().forEach(this::stepPeerMessage);
                throttle.onStepped(step);
            }
            case RaftEvent.SnapshotReceived(ReceivedSnapshot snapshot) ->
                    onSnapshotReceived(snapshot);
            case RaftEvent.SnapshotInstalled(LogPosition position) -> onSnapshotInstalled(position);
            case RaftEvent.SnapshotSent(long to, boolean received) -> {
                peers.onSnapshotSent(to, received);
                raft.reportSnapshot(to, received);
            }
            case RaftEvent.Unreachable(long peer) -> raft.reportUnreachable(peer);
            case RaftEvent.PeerDown(long peer) -> {
                raft.reportDown(peer).ifPresent(callbacks::scheduleEarlyCampaign);
                withWitness(() -> witness.onMemberDown(raft, peer));
            }
            case RaftEvent.Signal.WITNESS_UPDATE -> withWitness(() -> witness.update(raft));
            case RaftEvent.Signal.CAMPAIGN_EARLY -> raft.campaignEarly();
            case RaftEvent.TransferLeader(PendingLeaderTransfer transfer) ->
                    startLeaderTransfer(transfer);
            case RaftEvent.Participate(var floor) -> {
                raft.setElectionFloor(floor.orElse(null));
                raftState.setSuspended(false);
                campaignIfSoleVoter();
            }
            case RaftEvent.AdvanceTicks(int ticks) -> handleAdvanceTicks(ticks);
            case RaftEvent.GetStatus(var future) -> future.complete(raft.status());
            case RaftEvent.EntriesApplied appliedEvent -> onEntriesApplied(appliedEvent);
            // Do not compact while a snapshot is being sent, because its receiver needs the
            // following entries. For a replica or a member that is out of space, that holds only up
            // to the log's size limit.
            case RaftEvent.Checkpointed(LogPosition position) -> {
                if (!peers.isSendingSnapshot()) log.compact(position);
                else if (!peers.isSendingSnapshotToVoter()) log.compactIfOversized(position);
            }
            case RaftEvent.Signal.TICK -> handleTick();
            // These only wake the loop; every iteration checks the writes and the proposals.
            case RaftEvent.Signal.WRITE_COMPLETED, RaftEvent.Signal.PROPOSALS_DUE -> {}
            case RaftEvent.Signal.STOP -> stopping = true;
        }
    }

    private void stepPeerMessage(Message message) {
        if (raftState.isSuspended()) return;
        if (raftState.isLeader() || message.from() == raftState.leader()) {
            raftState.onLeaderContact();
        }
        witness.onMessage(message);
        if (writes.backlog() >= limits.maxWriteBacklog() && mayWaitForLog(message)) return;
        // Even an empty append, because a response would make the leader send the entries again.
        if (message.type() == MessageType.APP && raftState.isReplicationPaused()) return;
        if (message.type() == MessageType.TIMEOUT_NOW && raftState.isOutOfSpace()) return;
        if (message.type() == MessageType.HEARTBEAT_RESP) {
            stallDetector.onHeartbeatResponse(raft, message.from(), message.index());
        }
        if (message.type() == MessageType.PROP && raftState.isLeader()) {
            proposals.addForwarded(message);
        } else if (!step(message)) proposals.addDropped(message);
    }

    /** Returns whether a message may cause a log write, or a response that must follow one. */
    private boolean mayWaitForLog(Message message) {
        return message.term() != 0 && message.term() != raftState.term()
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

    private boolean isWaiting() {
        return raftState.isSuspended() || peers.awaitsFormerPeers();
    }

    private void withWitness(Runnable action) {
        witness.updateTimeline(raft);
        if (!isWaiting()) action.run();
    }

    private void handleTick() {
        tickPosted.set(false);
        long now = nanoTime.getAsLong();
        // Ticks in quick succession follow a pause of this member, and are no sign of a peer's
        // silence.
        boolean measuresTime = stallDetector.isTickDue(now);
        if (measuresTime) withWitness(() -> witness.tick(raft));
        if (!isWaiting()) raft.tick();
        if (raftState.isReadReplica()) raft.forgetSilentLeader();
        campaignIfSoleVoter();
        proposals.tick(now, applied.term(), this::step);
        peers.tick(raft);
        if (raftState.isRefusingClients()) reads.failAll(EtcdError.REFUSED);
        reads.tick(raft);
        transfers.removeIf(transfer -> transfer.failIfExpired(now));
        writes.tick();
        if (writes.isEmpty()) stallDetector.onLogProgress();
        stallDetector.tick(raft, now, !snapshotApplier.isIdle());
        snapshotApplier.tick().ifPresent(this::onSnapshotInstalled);
        if (raftState.isLeader()) {
            callbacks.onHeartbeat();
            // A ReadIndex round that this requests shares the socket writes of the heartbeats.
            mailbox.drainTo(events);
        }
    }

    /**
     * Fast-forwards the election timer. Stops as soon as a leader is known, because the timer then
     * measures the time since that leader's last message.
     */
    private void handleAdvanceTicks(int ticks) {
        for (int i = 0; i < ticks && raftState.leader() == 0 && !isWaiting(); i++) {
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
        log.onApplied(applied.index());
        // A restart must not fall back to the previous configuration: its majority may include a
        // member that has just been removed and is about to exit.
        if (!appliedEvent.changes().isEmpty()) log.saveCommit();
        campaignIfSoleVoter();
        // Once a leader has applied an entry of its own term, it has applied all earlier entries.
        if (raftState.isLeader()
                && leaderReadyTerm != raftState.term()
                && applied.term() == raftState.term()) {
            leaderReadyTerm = raftState.term();
            callbacks.onLeaderReady(raftState.term());
        }
    }

    private void setApplied(LogPosition position) {
        reads.onApplied(position.index());
        if (position.term() > applied.term()) {
            proposals.onTermApplied(position.term());
            reads.onTermApplied();
        }
        applied = position;
    }

    private void applyConfChange(ConfChange change) {
        ConfState conf = raft.applyConfChange(change);
        raftState.setConf(conf);
    }

    /**
     * Skips the election timeout if this member is the only voter and has applied the committed
     * configuration.
     */
    private void campaignIfSoleVoter() {
        if (mayCampaign
                && raftState.isSoleVoter()
                && applied.index() >= initialCommit
                && !isWaiting()) {
            mayCampaign = false;
            raft.campaign();
        }
    }

    private void startLeaderTransfer(PendingLeaderTransfer transfer) {
        if (!transfer.completeIfLeader(raftState.leader())) {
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
            if (writesCompleted && !raftState.isLeader()) proposals.stopWaiting();
            // A confirmed ReadIndex round may let the reads that it has held up start the next one.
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
        return raftState.isLeader()
                || raftState.leader() != 0 && peers.isConnected(raftState.leader());
    }

    /** Passes the waiting proposals, local and forwarded, to Raft if they are due. */
    private void startRound() {
        // Local proposals must not wait for a log that others could keep busy forever: on a
        // follower the leader's appends, and on the leader the proposals that are forwarded.
        boolean logBusy = raftState.isLeader() && writes.hasPendingEntries();
        boolean waitsForLog = logBusy && (writes.isDiskFull() || !proposals.hasForwarded());
        proposals.startRound(raft, !waitsForLog && canReachLeader(), logBusy, this::step);
    }

    private void handleReady(Ready ready) {
        proposals.timelines().onReady(ready);
        if (ready.softState() != null) {
            onSoftStateChanged(ready.softState());
        }
        if (ready.hardState() != null) {
            raftState.setHardState(ready.hardState());
        }
        rollbackFence.onReady(raft, ready.entries(), callbacks.isNativeProtocol());
        if (raftState.leader() != 0) proposals.onLeaderKnown();
        if (raftState.isLeader()) callbacks.onLeaderAppend(ready.entries());
        for (var read : ready.readStates()) {
            reads.confirm(read, raftState.applied().index());
        }
        List<Message> requests = voteRequests(ready);
        for (Message message :
                AppendCoalescer.coalesce(ready.messages(), limits.maxMergedBytes())) {
            if (message.to() == RawNode.APPEND_THREAD) {
                log.write(requests.isEmpty() ? message : withVoteRequests(message, requests));
            } else if (message.type() == MessageType.VOTE) {
                continue;
            } else if (message.to() == RawNode.APPLY_THREAD) {
                callbacks.apply(message.entries(), message.responses());
            } else {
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
        RaftLoggerAdapter.logLeaderChange(
                raftState.memberId(), raftState.leader(), softState.leader(), raft.term());
        if (softState.leader() != 0 && softState.leader() != raftState.leader()) {
            peers.onLeaderChanged();
            readIndexNeedsResend = true;
            reads.onLeaderChanged();
            proposals.onLeaderChanged(this::step);
            transfers.removeIf(transfer -> transfer.completeIfLeader(softState.leader()));
        }
        if (raftState.isLeader() && !isLeader) {
            callbacks.onLeadershipLost();
        }
        raftState.setLeader(softState.leader(), isLeader);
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
        raftState.setConf(raft.status().conf());
        callbacks.onMembershipChanged();
        snapshotApplier.finish().forEach(log::write);
    }

    /** Delivers the responses of durable writes, in order. Returns false if there were none. */
    private boolean finishWrites() throws ProposalDroppedException {
        boolean anyCompleted = false;
        for (List<Message> responses = writes.pollCompleted();
                responses != null;
                responses = writes.pollCompleted()) {
            for (Message response : responses) {
                proposals.timelines().onWriteResponse(response);
                if (response.to() == raftState.memberId()) raft.step(response);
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
        mailbox.post(RaftEvent.Signal.STOP);
        LOG.log(
                INFO,
                "stopping raft",
                LogFields.of("local-member-id", Long.toHexString(raftState.memberId())));
    }
}
