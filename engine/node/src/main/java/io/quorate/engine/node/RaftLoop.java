package io.quorate.engine.node;

import static java.lang.System.Logger.Level.INFO;

import io.quorate.api.text.LogFields;
import io.quorate.engine.node.loops.Mailbox;
import io.quorate.engine.node.members.MembershipChange;
import io.quorate.engine.raft.ConfChange;
import io.quorate.engine.raft.ConfState;
import io.quorate.engine.raft.Entry;
import io.quorate.engine.raft.EntryType;
import io.quorate.engine.raft.HardState;
import io.quorate.engine.raft.Message;
import io.quorate.engine.raft.MessageType;
import io.quorate.engine.raft.ProposalDroppedException;
import io.quorate.engine.raft.RaftStatus;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.Ready;
import io.quorate.engine.raft.Role;
import io.quorate.engine.raft.SoftState;
import io.quorate.engine.state.EtcdError;
import io.quorate.spi.storage.Applied;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * The raft loop; "the raft thread" is the thread that takes its turn. It alone touches the {@link
 * RawNode} and writes to the log, and it waits for nothing but its mailbox: a write to the log
 * comes back as an event when it is durable, and so does an apply. One turn:
 *
 * <pre>
 * take all events -> step them into raft
 *                 -> propose what waits, if no write of entries is under way
 *                 -> take raft's Ready: entries and hard state to the log as one unit,
 *                                       committed entries to the apply thread,
 *                                       messages to the peers
 * </pre>
 *
 * While one write of entries is under way no further proposal is made: those that come meanwhile
 * become the next unit, together. That is the group commit; all else goes on during the write.
 */
final class RaftLoop implements Loop {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.node");

    /** Payload of one unit, beyond a first entry of any size. */
    private static final long UNIT_BYTES_MAX = 8 << 20;

    private final Mailbox<Event> mailbox;
    private final Deque<Event> events = new ArrayDeque<>();
    private final AtomicBoolean tickPosted = new AtomicBoolean();
    private final long memberId;
    private final RawNode raft;
    private final RaftLogStorage storage;
    private final ReadIndexQueue reads;
    private final PendingProposals proposals;
    private final NodeMetrics metrics;
    private final PeerSender peers;
    private final HeartbeatPace pace;
    private final LongSupplier nanoTime;
    private final Seams seams;
    private final LogCutter cutter;
    private final Deque<PendingProposal> waiting = new ArrayDeque<>();
    private final List<LeaderTransfer> transfers = new ArrayList<>();
    private final HeldProposals forwarded;
    private final ProposalRetries retries;
    private final LogWrites writes;
    private final long startCommit;
    private final OutgoingSnapshots snapshots;
    private final SnapshotSwap swap;
    private int snapshotsOut;
    private boolean proposalsHeld;
    // Whether the read-index round in flight was started while no leader was reachable.
    private boolean readUnsent;
    private boolean mayCampaign = true;
    private long termLed;
    private boolean stopping;
    // Of those that this member has known in its life, 0 before the first.
    private long lastLeader;
    private volatile OptionalLong leaderElected = OptionalLong.empty();
    private Applied applied;
    private volatile View view;

    /**
     * @param mailbox where events come from
     * @param raft new, with nothing taken from it
     * @param conf membership that raft starts with
     * @param applied position of the state
     * @param disk hears when it is full for the log
     * @param cutter of the log behind checkpoints
     */
    RaftLoop(
            Mailbox<Event> mailbox,
            long memberId,
            RawNode raft,
            ConfState conf,
            Applied applied,
            RaftLogStorage storage,
            DiskSpace disk,
            LogCutter cutter,
            ReadIndexQueue reads,
            PendingProposals proposals,
            HeldProposals forwarded,
            ProposalRetries retries,
            NodeMetrics metrics,
            OutgoingSnapshots snapshots,
            PeerSender peers,
            HeartbeatPace pace,
            LongSupplier nanoTime,
            Seams seams) {
        this.mailbox = mailbox;
        this.memberId = memberId;
        this.raft = raft;
        this.applied = applied;
        this.storage = storage;
        this.writes = new LogWrites(storage, disk, () -> mailbox.post(Event.Signal.WRITTEN));
        this.swap = new SnapshotSwap(storage, disk, writes, seams::install);
        this.cutter = cutter;
        this.reads = reads;
        this.proposals = proposals;
        this.forwarded = forwarded;
        this.retries = retries;
        this.metrics = metrics;
        this.snapshots = snapshots;
        this.peers = peers;
        this.pace = pace;
        this.nanoTime = nanoTime;
        this.seams = seams;
        HardState start = raft.status().hardState();
        this.startCommit = start.commit();
        this.view = new View(0, false, start.term(), start.commit(), conf);
        campaignIfAlone();
    }

    /** What the raft thread calls outside of itself. */
    interface Seams {
        /** Committed entries, durable here. */
        void apply(List<Entry> entries, List<Message> responses);

        /** Index up to which the state is seen, which may be further than raft has heard. */
        long applied();

        /** A snapshot to put in the place of the state, after all entries given to apply. */
        void install(ArrivedSnapshot snapshot);

        /** This member leads, and has applied all that earlier leaders committed. */
        void leading(long term);

        /** This member led, and does not any more. */
        void following();

        /** Membership changes were applied. */
        void membersChanged();

        /** Why a proposal with this deadline may have got no answer. */
        EtcdError timeout(long deadline);

        /** The loop ended by this error. */
        void failed(Throwable cause);
    }

    /**
     * What other threads see of raft.
     *
     * @param leader 0 for none
     * @param leading whether this member is it
     */
    record View(long leader, boolean leading, long term, long commit, ConfState conf) {}

    View view() {
        return view;
    }

    /** When this member last heard of another leader than before, by the monotonic clock. */
    OptionalLong leaderElected() {
        return leaderElected;
    }

    /** Any thread. */
    void post(Event event) {
        mailbox.post(event);
    }

    /** Any thread. Ticks that come while the loop has not taken the last one are dropped. */
    void tick() {
        if (tickPosted.compareAndSet(false, true)) {
            mailbox.post(Event.Signal.TICK);
        }
    }

    /** Any thread. Makes so many ticks pass at once, if no leader is known. */
    void advance(int ticks) {
        mailbox.post(new Event.Advance(ticks));
    }

    @Override
    public boolean hasWork() {
        return !mailbox.isEmpty();
    }

    /** To put a snapshot in place is to wait for the log, whose own thread brings work too. */
    @Override
    public boolean mayTurnAnywhere() {
        return swap.isIdle();
    }

    @Override
    public void onWork(Runnable waker) {
        mailbox.onPost(waker);
    }

    @Override
    public boolean turn() {
        try {
            mailbox.poll(events);
            for (Event event = events.poll(); event != null; event = events.poll()) {
                handle(event);
            }
            work();
            peers.flush();
            if (!stopping) {
                return true;
            }
            // The log may still be as it was before a snapshot, which the next start looks at.
            if (!swap.hasTheLog()) {
                storage.saveCommit();
            }
        } catch (Throwable t) {
            seams.failed(t);
        }
        failReads();
        return false;
    }

    /**
     * The member counts as stopped by now, so that a thread that posts a read later sees that
     * itself.
     */
    private void failReads() {
        mailbox.poll(events);
        for (Event event : events) {
            if (event instanceof Event.Read(ReadIndexQueue.Waiter waiter)) {
                reads.add(waiter);
            } else if (event instanceof Event.Inspect(var answer)) {
                answer.completeExceptionally(EtcdError.STOPPED.exception());
            } else if (event instanceof Event.Transfer(LeaderTransfer transfer)) {
                transfers.add(transfer);
            } else if (event instanceof Event.Arrived(ArrivedSnapshot snapshot)) {
                snapshot.fail(EtcdError.STOPPED.exception());
            }
        }
        swap.close();
        snapshots.close();
        transfers.forEach(LeaderTransfer::stop);
        reads.close();
    }

    private void handle(Event event) throws ProposalDroppedException {
        switch (event) {
            case Event.Propose(PendingProposal proposal) -> waiting.add(proposal);
            case Event.Read(ReadIndexQueue.Waiter waiter) -> reads.add(waiter);
            case Event.Step(List<Message> messages) -> messages.forEach(this::stepPeer);
            case Event.Arrived(ArrivedSnapshot snapshot) -> arrived(snapshot);
            case Event.Installed(Applied at) -> installed(at);
            case Event.SnapshotSent(long to, boolean received) -> {
                snapshotsOut--;
                raft.reportSnapshot(to, received);
            }
            case Event.Unreachable(long peer) -> raft.reportUnreachable(peer);
            case Event.Transfer(LeaderTransfer transfer) -> transfer(transfer);
            case Event.Advance(int ticks) -> advanceNow(ticks);
            case Event.Inspect(var answer) -> answer.complete(raft.status());
            case Event.EntriesApplied report -> entriesApplied(report);
            // A member that gets a snapshot goes on with the entries behind it. While one is put in
            // place here, the state is ahead of the log.
            case Event.Checkpointed(Applied at) -> {
                if (snapshotsOut == 0 && !swap.hasTheLog()) {
                    cutter.cut(storage, at, writes.areRefused());
                }
            }
            case Event.Signal.TICK -> tickNow();
            // Looked for after each event anyway; the signal only wakes the loop.
            case Event.Signal.WRITTEN -> {}
            case Event.Signal.STOP -> stopping = true;
        }
    }

    private void stepPeer(Message message) {
        if (!step(message)) {
            forwarded.add(message);
        }
    }

    /** False for a proposal that raft has dropped. */
    private boolean step(Message message) {
        // Entries would pile up in the heap. The leader finds out what is missing when there is
        // space; its heartbeats keep it known.
        boolean bringsEntries =
                message.type() == MessageType.PROP || message.type() == MessageType.APP;
        if (bringsEntries && writes.areRefused()) {
            return true;
        }
        try {
            raft.step(message);
            return true;
        } catch (ProposalDroppedException e) {
            return false;
        }
    }

    private void tickNow() {
        tickPosted.set(false);
        raft.tick();
        long now = nanoTime.getAsLong();
        proposals.expire(now, seams::timeout);
        proposals.expireTermsBefore(applied.term());
        waiting.addAll(retries.tick(applied.term()));
        waiting.removeIf(proposal -> !proposals.isWaitedFor(proposal));
        forwarded.tick();
        // A transfer that fails ends without a change of leader.
        if (view.leading) {
            forwarded.offerTo(this::step);
        }
        snapshots.tick();
        reads.tick(raft, now);
        transfers.removeIf(transfer -> transfer.isLate(now));
        proposalsHeld = false;
        writes.tick();
        if (writes.areRefused() && view.leading) {
            letAnotherLead();
        }
        swap.tick().ifPresent(this::installed);
    }

    /**
     * A leader whose disk is full applies nothing any more, while the others may well go on: then
     * one of them is to lead. Without a majority of others nothing can be written anyway, and a
     * leader that stays confirms reads. A member without the last entry may have a full disk too:
     * then its vote would wait for space, and nobody would be elected.
     */
    private void letAnotherLead() {
        RaftStatus status = raft.status();
        List<Long> heirs =
                status.progress().entrySet().stream()
                        .filter(member -> member.getKey() != memberId)
                        .filter(member ->
                                member.getValue().recentActive() && !member.getValue().learner())
                        .filter(member -> member.getValue().match() >= writes.lastIndex())
                        .sorted(Comparator.comparing(member -> member.getValue().match()))
                        .map(Map.Entry::getKey)
                        .toList();
        boolean majority = heirs.size() > status.conf().voters().size() / 2;
        if (majority && status.leadTransferee() == 0) {
            raft.transferLeader(heirs.getLast());
        }
    }

    /** Stops as soon as a leader is known: its silence is counted from then on. */
    private void advanceNow(int ticks) {
        for (int i = 0; i < ticks && view.leader == 0; i++) {
            raft.tick();
        }
    }

    private void entriesApplied(Event.EntriesApplied report) throws ProposalDroppedException {
        // Raft takes the membership of a snapshot at once; what was on its way then is in it.
        if (report.at().index() > swap.index()) {
            report.changes().forEach(this::changeConf);
        }
        if (!report.changes().isEmpty()) {
            seams.membersChanged();
        }
        for (Message response : report.responses()) {
            raft.step(response);
        }
        applied = report.at();
        storage.applied(applied.index());
        // A restart must not fall back to the previous configuration: its majority may include a
        // member that has just been removed and is about to exit.
        if (!report.changes().isEmpty() && !swap.hasTheLog()) {
            storage.saveCommit();
        }
        reads.applied(applied.index());
        campaignIfAlone();
        // The first entry of its own term tells a leader that it has all earlier ones.
        if (view.leading && termLed != view.term && applied.term() == view.term) {
            termLed = view.term;
            seams.leading(view.term);
        }
    }

    private void changeConf(ConfChange change) {
        ConfState conf = raft.applyConfChange(change);
        view = new View(view.leader, view.leading, view.term, view.commit, conf);
    }

    /** Nobody else can be elected, so there is nothing to wait for once the membership is known. */
    private void campaignIfAlone() {
        boolean alone = view.conf.voters().equals(List.of(memberId));
        if (mayCampaign && alone && applied.index() >= startCommit) {
            mayCampaign = false;
            raft.campaign();
        }
    }

    private void transfer(LeaderTransfer transfer) {
        if (!transfer.succeeded(view.leader)) {
            transfers.add(transfer);
            raft.transferLeader(transfer.target());
        }
    }

    private void work() throws ProposalDroppedException {
        boolean again;
        do {
            propose();
            startRead();
            while (raft.hasReady()) {
                act(raft.ready());
            }
            again = finishWrites();
            // A round that was just confirmed leaves the place to reads that came meanwhile.
        } while (again || reads.mayStart() || mayResendRead());
    }

    private void startRead() {
        if (reads.mayStart()) {
            readUnsent = !canReachLeader();
            reads.start(raft);
        } else if (mayResendRead()) {
            readUnsent = false;
            reads.resend(raft);
        }
    }

    private boolean mayResendRead() {
        return readUnsent && canReachLeader();
    }

    /**
     * Tests whether a request sent now can reach the leader. The two directions between members
     * connect independently, so a follower can know a leader to which it has no connection yet. The
     * transport would drop a proposal, and its caller would wait for the request timeout.
     */
    private boolean canReachLeader() {
        return view.leading || view.leader != 0 && peers.isConnected(view.leader);
    }

    private void propose() {
        // The leader elsewhere needs no space here.
        boolean writing = writes.haveEntries() && (view.leading || !writes.areRefused());
        if (waiting.isEmpty() || writing || proposalsHeld || !canReachLeader()) {
            return;
        }
        List<Entry> entries = new ArrayList<>(waiting.size());
        List<PendingProposal> taken = new ArrayList<>(waiting.size());
        long bytes = 0;
        while (!waiting.isEmpty() && (bytes < UNIT_BYTES_MAX || taken.isEmpty())) {
            PendingProposal proposal = waiting.poll();
            // One that timed out while it waited is better not made at all.
            if (!proposals.isWaitedFor(proposal)) {
                continue;
            }
            if (proposal.term() != 0 && !raft.leads(proposal.term())) {
                proposals.fail(proposal, EtcdError.NOT_LEADER);
            } else {
                taken.add(proposal);
                EntryType type =
                        MembershipChange.isOne(proposal.command())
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
            raft.propose(entries);
        } catch (ProposalDroppedException e) {
            // Nothing of it is in the log; it is tried again at the next tick.
            taken.reversed().forEach(waiting::addFirst);
            proposalsHeld = true;
            return;
        }
        for (PendingProposal proposal : taken) {
            if (proposal.idempotent()) retries.submitted(proposal, view.term, !view.leading);
        }
    }

    private void act(Ready ready) {
        if (ready.softState() != null) {
            leaderChanged(ready.softState());
        }
        if (ready.hardState() != null) {
            HardState hard = ready.hardState();
            view = new View(view.leader, view.leading, hard.term(), hard.commit(), view.conf);
        }
        for (var read : ready.readStates()) {
            reads.confirm(read, seams.applied(), nanoTime.getAsLong());
        }
        List<Message> requests = voteRequests(ready);
        for (Message message : ready.messages()) {
            if (message.to() == RawNode.APPEND_THREAD) {
                write(requests.isEmpty() ? message : thenSend(message, requests));
            } else if (message.type() == MessageType.VOTE) {
                continue;
            } else if (message.to() == RawNode.APPLY_THREAD) {
                seams.apply(message.entries(), message.responses());
            } else if (message.type() == MessageType.SNAP) {
                snapshotsOut++;
                peers.sendSnapshot(message, snapshots.view(message.snapshot().index()));
            } else {
                if (message.type() == MessageType.HEARTBEAT) {
                    pace.sent(message.to(), nanoTime.getAsLong());
                }
                peers.send(message);
            }
        }
    }

    /**
     * Requests for votes leave when the term and the own vote that come with them are durable. Raft
     * lets them go at once; but a candidate that others elect meanwhile, and that crashes and
     * forgets its term, could be elected in that term once more, with another log (§5.2).
     */
    private static List<Message> voteRequests(Ready ready) {
        List<Message> requests = List.of();
        for (Message message : ready.messages()) {
            if (message.type() == MessageType.VOTE) {
                requests = requests.isEmpty() ? new ArrayList<>() : requests;
                requests.add(message);
            }
        }
        boolean kept =
                requests.isEmpty()
                        || ready.messages().stream()
                                .anyMatch(message -> message.to() == RawNode.APPEND_THREAD);
        if (!kept) {
            throw new IllegalStateException("raft asks for votes in a term that it does not keep");
        }
        return requests;
    }

    private static Message thenSend(Message write, List<Message> requests) {
        List<Message> responses = new ArrayList<>(write.responses());
        responses.addAll(requests);
        return write.withResponses(responses);
    }

    private void leaderChanged(SoftState soft) {
        boolean leading = soft.role() == Role.LEADER;
        if (soft.leader() != 0 && soft.leader() != view.leader) {
            metrics.leaderChanges.increment();
            pace.reset();
            proposalsHeld = false;
            if (lastLeader != 0 && lastLeader != soft.leader()) {
                reads.leaderChanged();
            }
            lastLeader = soft.leader();
            forwarded.offerTo(this::step);
            transfers.removeIf(transfer -> transfer.succeeded(soft.leader()));
            leaderElected = OptionalLong.of(nanoTime.getAsLong());
        }
        if (view.leading && !leading) {
            seams.following();
        }
        metrics.hasLeader.set(soft.leader() == 0 ? 0 : 1);
        metrics.isLeader.set(leading ? 1 : 0);
        view = new View(soft.leader(), leading, view.term, view.commit, view.conf);
    }

    private void arrived(ArrivedSnapshot snapshot) throws ProposalDroppedException {
        if (swap.offer(snapshot)) {
            raft.step(snapshot.message());
            while (raft.hasReady()) {
                act(raft.ready());
            }
            swap.decided();
        }
    }

    private void installed(Applied at) {
        if (!swap.reset(at)) {
            return;
        }
        applied = at;
        view = new View(view.leader, view.leading, view.term, view.commit, raft.status().conf());
        reads.applied(at.index());
        seams.membersChanged();
        swap.end().forEach(this::write);
    }

    private void write(Message message) {
        if (swap.hasTheLog()) {
            swap.hold(message);
        } else if (message.snapshot() != null) {
            swap.take(message);
        } else {
            writes.add(message);
        }
    }

    /** Answers raft for the writes that are durable, in order; false when there were none. */
    private boolean finishWrites() throws ProposalDroppedException {
        boolean any = false;
        for (List<Message> responses = writes.next();
                responses != null;
                responses = writes.next()) {
            for (Message response : responses) {
                if (response.to() == memberId) {
                    raft.step(response);
                } else {
                    peers.send(response);
                }
            }
            any = true;
        }
        swap.written();
        return any;
    }

    /** Ends the loop; what is durable stays so. */
    void stop() {
        LOG.log(INFO, "stopping raft", LogFields.of("local-member-id", Long.toHexString(memberId)));
        mailbox.post(Event.Signal.STOP);
    }

    /** Cuts the log behind a checkpoint. */
    record LogCutter(long catchUpEntries, long logBytesMax) {
        /**
         * Lets go of the entries before the durable state (I4), but for those that slow followers
         * may still want. A log beyond its bound, or on a full disk, keeps none for them.
         */
        private void cut(RaftLogStorage storage, Applied durable, boolean diskFull) {
            boolean tooLarge = diskFull || storage.sizeOnDisk() > logBytesMax;
            long kept = tooLarge ? 0 : catchUpEntries;
            long index = durable.index() - kept;
            if (index >= storage.firstIndex()) {
                storage.saveCommit();
                storage.compact(index);
            }
        }
    }
}
