package io.quorate.engine.raft;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * One member of a Raft group, as a deterministic state machine. It takes ticks, messages and
 * proposals, and {@link #ready} returns the resulting work. It performs no I/O, reads no clock and
 * starts no thread. Not thread-safe.
 *
 * <p>There are two ways to drive it:
 *
 * <ul>
 *   <li><b>Synchronous.</b> While {@link #hasReady} is true: take a {@link Ready}; persist its hard
 *       state, entries and snapshot; send its messages and apply its committed entries; then call
 *       {@link #advance}.
 *   <li><b>Asynchronous storage writes.</b> Take a {@link Ready} at any time and send its messages.
 *       Those addressed to {@link #APPEND_THREAD} and {@link #APPLY_THREAD} must reach the local
 *       storage reliably and in order per target. When such a message has been persisted or
 *       applied, deliver its responses: to {@link #step} if they are addressed to this member, and
 *       otherwise over the network.
 * </ul>
 *
 * <p>With asynchronous writes, send VOTE messages only with the responses of the STORAGE_APPEND in
 * the same {@code Ready}. Otherwise a candidate that wins, crashes and loses its term could be
 * elected again in that term with a different log.
 *
 * <p>A snapshot in a STORAGE_APPEND replaces both the log and the state machine, and is done when
 * both are replaced. It may overtake an earlier STORAGE_APPLY; the apply thread then skips the
 * entries up to the snapshot index, but still responds.
 */
public final class RawNode {
    /** The target of STORAGE_APPEND messages: the local log writer. */
    public static final long APPEND_THREAD = Message.APPEND_THREAD;

    /** The target of STORAGE_APPLY messages: the local state machine. */
    public static final long APPLY_THREAD = Message.APPLY_THREAD;

    final Raft raft;
    private final boolean asyncStorageWrites;
    private SoftState lastSoftState;
    private HardState lastHardState;
    // With synchronous writes: the storage responses to step in advance().
    private final List<Message> stepsOnAdvance = new ArrayList<>();

    /**
     * Creates a follower from the content of {@code config.storage()}.
     *
     * @throws IllegalStateException if the log, hard state and configuration are inconsistent
     */
    public RawNode(RaftConfig config) {
        raft = new Raft(config);
        asyncStorageWrites = config.asyncStorageWrites();
        lastSoftState = raft.softState();
        lastHardState = raft.hardState();
    }

    /** Returns whether an ID denotes a local storage thread instead of a member. */
    public static boolean isLocalTarget(long id) {
        return id == APPEND_THREAD || id == APPLY_THREAD;
    }

    /**
     * Bootstraps a new group. For each initial member it appends a committed CONF_CHANGE entry in
     * term 1 and applies it, so that an election can follow immediately. The entries are also
     * returned for apply as usual.
     *
     * @param peers the initial members, identical and in the same order on each of them
     * @throws IllegalStateException if the log is not empty
     */
    public void bootstrap(List<BootstrapPeer> peers) {
        if (peers.isEmpty()) {
            throw new IllegalArgumentException("a group needs at least one initial member");
        }
        if (raft.log.lastIndex() != 0) {
            throw new IllegalStateException("cannot bootstrap a non-empty log");
        }
        raft.becomeFollower(1, Raft.NONE);
        lastHardState = HardState.EMPTY;
        var changes = new ArrayList<ConfChange>();
        var entries = new ArrayList<Entry>();
        for (var peer : peers) {
            var change = ConfChange.single(0, ConfChange.Kind.ADD_NODE, peer.id(), peer.context());
            changes.add(change);
            var data = ConfChangeCodec.encode(change);
            entries.add(new Entry(1, entries.size() + 1, EntryType.CONF_CHANGE, data));
        }
        raft.log.append(entries);
        raft.log.commitTo(entries.size());
        changes.forEach(raft::applyConfChange);
    }

    /** Advances the logical clock by one tick. */
    public void tick() {
        raft.tick();
    }

    /** Starts an election immediately. */
    public void campaign() {
        stepLocal(MessageFactory.withoutPayload(MessageType.HUP, Raft.NONE, raft.id, 0));
    }

    /**
     * Moves to the term of a floor, and from then on neither votes nor campaigns below it.
     *
     * @param floor null to lift the restriction
     */
    public void setElectionFloor(@Nullable ElectionFloor floor) {
        raft.floor = floor;
        if (floor != null && floor.term() > raft.term) raft.becomeFollower(floor.term(), Raft.NONE);
    }

    /**
     * Proposes an entry.
     *
     * @throws ProposalDroppedException if there is no leader or too many bytes are uncommitted
     */
    public void propose(byte[] data) throws ProposalDroppedException {
        propose(EntryType.NORMAL, data);
    }

    /**
     * Proposes consecutive entries. Their terms and indexes are ignored.
     *
     * @throws ProposalDroppedException as for {@link #propose(byte[])}; all entries are dropped
     */
    public void propose(List<Entry> entries) throws ProposalDroppedException {
        raft.step(MessageFactory.propose(Raft.NONE, raft.id, entries));
    }

    /**
     * Proposes entries like {@link #propose(List)}, but only to the leader of the current term.
     * Members in a later term ignore the proposal. If the committed log reaches a later term
     * without the entries, they will therefore never be committed and can be proposed again.
     *
     * @return the current term
     */
    public long proposeInCurrentTerm(List<Entry> entries) throws ProposalDroppedException {
        raft.step(MessageFactory.propose(Raft.NONE, raft.id, raft.term, entries));
        return raft.term;
    }

    /**
     * Proposes a configuration change. It is replaced with an empty entry if another change is
     * pending.
     */
    public void proposeConfChange(ConfChange change) throws ProposalDroppedException {
        propose(change.encoding(), ConfChangeCodec.encode(change));
    }

    private void propose(EntryType type, byte[] data) throws ProposalDroppedException {
        propose(List.of(new Entry(0, 0, type, data)));
    }

    /**
     * Applies a committed configuration change and returns the new configuration. Must be called
     * for each change that is returned for apply. If the application rejects the change, pass
     * {@link ConfChange#asNoOp}.
     *
     * @throws IllegalArgumentException if the change is invalid in the current configuration
     */
    public ConfState applyConfChange(ConfChange change) {
        return raft.applyConfChange(change);
    }

    /**
     * Processes a message from a peer or from the local storage. Messages from the network must
     * have passed {@link PeerMessageValidator#validate}. Local message types from the network, and
     * responses from unknown members, are logged and dropped.
     *
     * @throws ProposalDroppedException if the message is a proposal that is dropped; see {@link
     *     #propose(byte[])}
     */
    public void step(Message message) throws ProposalDroppedException {
        var type = message.type();
        boolean fromStorage = isLocalTarget(message.from());
        if (type.isLocal() && !fromStorage) {
            raft.logger.warn("%x ignored a %s message from the network", raft.id, type.wireName());
        } else if (isResponseFromUnknownPeer(message)) {
            raft.logger.debug(
                    "%x ignored a %s message from %x, which is not a member",
                    raft.id, type.wireName(), message.from());
        } else {
            raft.step(message);
        }
    }

    boolean isResponseFromUnknownPeer(Message message) {
        return message.type().isResponse()
                && !isLocalTarget(message.from())
                && raft.tracker.get(message.from()) == null;
    }

    private void stepLocal(Message message) {
        try {
            raft.step(message);
        } catch (ProposalDroppedException e) {
            throw new AssertionError("not a proposal: " + message.type(), e);
        }
    }

    /**
     * Requests a read index. The result appears in {@link Ready#readStates()} with the same
     * context. The request is dropped if there is no leader or the leader changes, so the caller
     * must retry after a timeout. With follower commit, the index may not be committed yet, and the
     * log of the next leader may end before it; the caller should then retry too.
     */
    public void readIndex(byte[] context) {
        var entries = List.of(new Entry(0, 0, EntryType.NORMAL, context));
        stepLocal(MessageFactory.readIndex(Raft.NONE, Raft.NONE, 0, entries));
    }

    /** Requests a leadership transfer to {@code transferee}. */
    public void transferLeader(long transferee) {
        stepLocal(
                MessageFactory.withoutPayload(
                        MessageType.TRANSFER_LEADER, Raft.NONE, transferee, 0));
    }

    /**
     * Makes a follower forget its leader, so that it grants votes without waiting for the leader
     * lease to expire. Has no effect on the leader or with lease-based reads.
     */
    public void forgetLeader() {
        stepLocal(
                MessageFactory.withoutPayload(MessageType.FORGET_LEADER, Raft.NONE, Raft.NONE, 0));
    }

    /**
     * Forgets the leader if it has been silent for an election timeout. A voter does that by
     * campaigning, which a learner never does.
     */
    public void forgetSilentLeader() {
        if (raft.electionElapsed >= raft.config.electionTicks()) forgetLeader();
    }

    /**
     * Reports that a member appears to be down. If it is the leader, this member forgets it and
     * takes part in an early election (ADR 36). A false report does not affect safety. Has no
     * effect without pre-vote or with lease-based reads.
     *
     * @return the rank of this member among the remaining voters, from 0, if an early election has
     *     started. The caller should call {@link #campaignEarly} after a delay that is proportional
     *     to the rank
     */
    public OptionalInt reportDown(long id) {
        if (!(raft.roleHandler instanceof Follower follower) || !follower.onMemberDown(id)) {
            return OptionalInt.empty();
        }
        int rank = raft.tracker.membership().voters().ids().without(id).toList().indexOf(raft.id);
        return rank < 0 ? OptionalInt.empty() : OptionalInt.of(rank);
    }

    /** Requests pre-votes if the early election that {@link #reportDown} started still needs it. */
    public void campaignEarly() {
        if (raft.earlyElection != null) raft.earlyElection.campaign();
    }

    /**
     * Sets whether this member's storage is stalled. If so, it does not campaign in an early
     * election and triples its election timeout, so that healthy members go first. It still
     * campaigns eventually, because no other member may have a log that is up to date.
     */
    public void setStalled(boolean stalled) {
        raft.stalled = stalled;
    }

    /** Returns what {@link #setStalled} has last set. */
    public boolean isStalled() {
        return raft.stalled;
    }

    /**
     * Sets whether this member takes part in follower commit (ADR 46); initially it does not. A
     * leader of at most three voters then announces its durable index, and a voter commits up to it
     * as soon as its own log is durable too. The leader's commit index may therefore trail writes
     * that a follower has applied; only {@link #readIndex} covers those.
     *
     * <p>May change at any time. Members with different settings interoperate.
     */
    public void setFollowerCommit(boolean enabled) {
        raft.followerCommit = enabled;
    }

    /**
     * Returns whether this member is one of two voters, may become the leader, is not stalled, and
     * has no unapplied configuration change in its log that it must not commit alone. It may commit
     * the removal of the other voter, the addition of a learner and updates. Reads the unapplied
     * entries.
     */
    public boolean canActAlone() {
        return raft.canActAlone();
    }

    /**
     * Sets whether this member's own vote, acknowledgment and read confirmation each make a quorum
     * (ADR 48). If so, it campaigns unless it leads, and replaces the configuration changes that it
     * must not commit alone with empty entries. Has no effect unless it {@link #canActAlone}, and
     * ends when it hears from a leader or the voters change.
     *
     * @param alone true only while this member has every committed entry, and the other voter
     *     cannot act alone
     */
    public void setAlone(boolean alone) {
        raft.setAlone(alone);
    }

    /** Returns whether this member acts alone; see {@link #setAlone}. */
    public boolean isAlone() {
        return raft.tracker.hasSoleQuorum();
    }

    /** Reports that a message to a member could not be delivered. */
    public void reportUnreachable(long id) {
        stepLocal(MessageFactory.withoutPayload(MessageType.UNREACHABLE, Raft.NONE, id, 0));
    }

    /** Reports whether a snapshot reached a member. */
    public void reportSnapshot(long id, boolean received) {
        stepLocal(MessageFactory.snapshotStatus(id, !received));
    }

    /** Returns whether {@link #ready} has work to return. */
    public boolean hasReady() {
        return !raft.messages.isEmpty()
                || !raft.messagesAfterAppend.isEmpty()
                || !raft.readStates.isEmpty()
                || raft.log.unstable().hasNextEntries()
                || raft.log.unstable().nextSnapshot() != null
                || raft.log.hasNextCommitted()
                || changedSoftState() != null
                || changedHardState() != null;
    }

    /**
     * Returns the pending work. With synchronous storage writes, the caller must then call {@link
     * #advance}.
     */
    public Ready ready() {
        if (!stepsOnAdvance.isEmpty()) {
            throw new IllegalStateException("ready() called again before advance()");
        }
        var log = raft.log;
        var softState = changedSoftState();
        var hardState = changedHardState();
        var entries = log.unstable().nextEntries();
        var snapshot = log.unstable().nextSnapshot();
        var committedEntries = log.nextCommitted();
        var messages = raft.messages;
        boolean mustSync =
                !entries.isEmpty()
                        || raft.term != lastHardState.term()
                        || raft.vote != lastHardState.vote();
        if (asyncStorageWrites) {
            addStorageMessages(messages, hardState, entries, snapshot, committedEntries);
        } else {
            routeResponses(messages, snapshot, committedEntries);
        }
        var ready =
                new Ready(
                        softState,
                        hardState,
                        unmodifiable(raft.readStates),
                        entries,
                        snapshot,
                        committedEntries,
                        unmodifiable(messages),
                        mustSync);
        accept(ready);
        return ready;
    }

    private @Nullable SoftState changedSoftState() {
        if (raft.leader == lastSoftState.leader() && raft.role() == lastSoftState.role()) {
            return null;
        }
        return raft.softState();
    }

    private @Nullable HardState changedHardState() {
        boolean unchanged =
                raft.term == lastHardState.term()
                        && raft.vote == lastHardState.vote()
                        && raft.log.committed() == lastHardState.commit();
        return unchanged ? null : raft.hardState();
    }

    private void accept(Ready ready) {
        if (ready.softState() != null) lastSoftState = ready.softState();
        if (ready.hardState() != null) lastHardState = ready.hardState();
        if (!raft.readStates.isEmpty()) raft.readStates = new ArrayList<>();
        if (!raft.messages.isEmpty()) raft.messages = new ArrayList<>();
        if (!raft.messagesAfterAppend.isEmpty()) raft.messagesAfterAppend = new ArrayList<>();
        raft.log.unstable().acceptInProgress();
        if (!ready.committedEntries().isEmpty()) {
            raft.log.acceptApplying(ready.committedEntries());
        }
    }

    private void addStorageMessages(
            List<Message> messages,
            @Nullable HardState hardState,
            List<Entry> entries,
            @Nullable Snapshot snapshot,
            List<Entry> committedEntries) {
        var responses = raft.messagesAfterAppend;
        boolean hasWrites = !entries.isEmpty() || hardState != null || snapshot != null;
        // Responses need a STORAGE_APPEND even without new data, because they may depend on a write
        // in flight.
        if (hasWrites || !responses.isEmpty()) {
            // The member's own acknowledgements precede the storage response. Processing them looks
            // up terms, which is cheaper while the entries are still unstable.
            if (needsStorageAppendResponse(snapshot)) {
                responses.add(storageAppendResponse(snapshot));
            }
            messages.add(
                    MessageFactory.storageAppend(
                            raft.id,
                            hardState == null ? HardState.EMPTY : hardState,
                            entries,
                            snapshot,
                            unmodifiable(responses)));
        }
        if (!committedEntries.isEmpty()) {
            var applyResponse = MessageFactory.storageApplyResponse(raft.id, committedEntries);
            messages.add(
                    MessageFactory.storageApply(raft.id, committedEntries, List.of(applyResponse)));
        }
    }

    /**
     * Adds the responses for peers to the messages, which are sent after the write, and keeps those
     * for this member until {@link #advance}.
     */
    private void routeResponses(
            List<Message> messages, @Nullable Snapshot snapshot, List<Entry> committedEntries) {
        for (var response : raft.messagesAfterAppend) {
            if (response.to() == raft.id) stepsOnAdvance.add(response);
            else messages.add(response);
        }
        if (needsStorageAppendResponse(snapshot)) {
            stepsOnAdvance.add(storageAppendResponse(snapshot));
        }
        if (!committedEntries.isEmpty()) {
            stepsOnAdvance.add(MessageFactory.storageApplyResponse(raft.id, committedEntries));
        }
    }

    /**
     * Wraps a list whose ownership passes to the caller. Empty lists are not replaced after a Ready
     * and remain in use, so they must not escape.
     */
    private static <T> List<T> unmodifiable(List<T> list) {
        return list.isEmpty() ? List.of() : Collections.unmodifiableList(list);
    }

    private boolean needsStorageAppendResponse(@Nullable Snapshot snapshot) {
        return raft.log.unstable().size() > 0 || snapshot != null;
    }

    /**
     * Returns the response that marks all currently unstable entries as stable. It is valid only in
     * the current term.
     *
     * <p>The term prevents an ABA problem: while a write is in flight, a second leader may replace
     * its entries and a third restore them, and the first write's completion must not count for the
     * pending third write.
     *
     * <p>The response covers all unstable entries, not only those of this Ready, because a response
     * that was ignored for its term is never repeated. Each new term writes the hard state, and
     * that write's response takes its place.
     */
    private Message storageAppendResponse(@Nullable Snapshot snapshot) {
        var last = raft.log.unstable().size() > 0 ? raft.log.lastEntryId() : new EntryId(0, 0);
        return MessageFactory.storageAppendResponse(raft.id, raft.term, last, snapshot);
    }

    /**
     * Reports that the last {@link Ready} has been handled: its hard state, entries and snapshot
     * are stable, and its committed entries are applied.
     *
     * @throws IllegalStateException if asynchronous storage writes are enabled
     */
    public void advance(Ready ready) {
        if (asyncStorageWrites) {
            throw new IllegalStateException("advance() must not be called with asyncStorageWrites");
        }
        var responses = List.copyOf(stepsOnAdvance);
        stepsOnAdvance.clear();
        responses.forEach(this::stepLocal);
    }

    /** Returns whether this member is the leader of the given term. */
    public boolean isLeaderOf(long term) {
        return raft.roleHandler instanceof Leader && raft.hardState().term() == term;
    }

    /** Returns the current term. */
    public long term() {
        return raft.term;
    }

    /** Returns the commit index, including changes that no {@link Ready} has reported yet. */
    public long commitIndex() {
        return raft.log.committed();
    }

    /** Returns the appended entries that no {@link Ready} has held yet. */
    public List<Entry> nextEntries() {
        return raft.log.unstable().nextEntries();
    }

    /** Returns the index of the last log entry, whether or not it is durable. */
    public long lastIndex() {
        return raft.log.lastIndex();
    }

    /** Returns the last log entry, whether or not it is durable. */
    public EntryId lastEntry() {
        return raft.log.lastEntryId();
    }

    /** Returns the entry at the {@link #commitIndex}. */
    public EntryId committedEntry() {
        return new EntryId(raft.log.termOrZero(commitIndex()), commitIndex());
    }

    /** Returns whether the log has an entry, or has been compacted beyond its index. */
    public boolean hasEntry(EntryId entry) {
        long term = raft.log.termOrZero(entry.index());
        return term == 0 ? entry.index() <= commitIndex() : term == entry.term();
    }

    /** Returns the current status. */
    public RaftStatus status() {
        boolean isLeader = raft.roleHandler instanceof Leader;
        return new RaftStatus(
                raft.id,
                raft.hardState(),
                raft.softState(),
                raft.log.applied(),
                raft.tracker.membership().toConfState(),
                isLeader ? progress() : Map.of(),
                raft.roleHandler instanceof Leader leader ? leader.transferee() : Raft.NONE);
    }

    private Map<Long, RaftStatus.ProgressStatus> progress() {
        var progressById = new LinkedHashMap<Long, RaftStatus.ProgressStatus>();
        for (var progress : raft.tracker.members()) {
            progressById.put(
                    progress.id,
                    new RaftStatus.ProgressStatus(
                            progress.match(),
                            progress.next(),
                            progress.state().toString(),
                            progress.isRecentlyActive(),
                            progress.isLearner(),
                            progress.isPaused(),
                            progress.pendingSnapshot(),
                            progress.inflights().count(),
                            progress.inflights().isFull()));
        }
        return Collections.unmodifiableMap(progressById);
    }
}
