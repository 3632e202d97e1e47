package io.quorate.engine.node.witness;

import static io.quorate.engine.node.codec.Envelope.NO_TIMELINE;

import static java.lang.System.Logger.Level.ERROR;
import static java.lang.System.Logger.Level.WARNING;
import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.ByteString;

import io.quorate.api.common.LogFields;
import io.quorate.engine.node.codec.Envelope;
import io.quorate.engine.node.codec.RaftMessage;
import io.quorate.engine.node.codec.TimelineNotice;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.membership.IdentityGate;
import io.quorate.engine.node.membership.IdentityStore;
import io.quorate.engine.node.raft.WitnessHooks;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.state.StateReader;
import io.quorate.spi.storage.StorageException;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Keeps two voters apart whose histories differ, which a witness cannot prevent if a disk goes back
 * in time or its store is faulty (ADR 50).
 *
 * <p>Every message carries the ID of its sender's {@link Timeline}, and reaches Raft only on the
 * same one. Otherwise the members send each other their timelines in a {@link TimelineNotice}:
 *
 * <pre>
 * the peer's timeline                                   action
 * ----------------------------------------------------  --------------------------
 * is this member's, or an ancestor                      none
 * is a descendant, whose fork covers this member's log  adopt it
 * is anything else, or has diverged                     diverged, until the peer
 *                                                       is removed
 * </pre>
 *
 * <p>A member that has a timeline keeps the gate if its witness is turned off. The methods that
 * take a {@link RawNode} are confined to the Raft thread; the others are thread-safe.
 */
public final class TimelineGate implements WitnessHooks {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.node");

    /** The ID of a timeline that is not durable yet, or has diverged. It matches none. */
    private static final long UNUSABLE = -1;

    private final boolean hasWitness;
    private final IdentityStore store;
    private final IdentityGate identities;
    private final StateReader state;
    private final NodeRuntime runtime;
    private final Runnable requestUpdate;

    // Written by the Raft thread.
    private volatile Timeline current;
    private volatile long otherVoterId;

    // Written by the transport's threads.
    private final AtomicReference<@Nullable Timeline> received = new AtomicReference<>();
    private final AtomicBoolean noticeDue = new AtomicBoolean();
    private volatile Contact lastContact = new Contact(0, UNUSABLE);

    /** The term of this process's last fork, until the peer has adopted it. */
    private volatile long unsharedForkTerm = Long.MAX_VALUE;

    private final AtomicBoolean saving = new AtomicBoolean();
    private volatile Timeline saved;
    private volatile @Nullable StorageException saveFailure;
    private volatile boolean failureHadNoEffect;
    private final AtomicLong saveCount = new AtomicLong();

    /** The timeline in a peer's last message. */
    private record Contact(long peerId, long timelineId) {}

    /**
     * Loads the timeline.
     *
     * @param requestUpdate makes the Raft thread call {@link #updateTimeline} soon
     * @throws StorageException if the timeline cannot be read
     */
    public TimelineGate(
            ClusterEnvironment cluster,
            IdentityGate identities,
            StateReader state,
            NodeRuntime runtime,
            Runnable requestUpdate) {
        this.hasWitness = cluster.witness().isPresent();
        this.store = cluster.timelineStore();
        this.identities = identities;
        this.state = state;
        this.runtime = runtime;
        this.requestUpdate = requestUpdate;
        this.saved = load(store);
        this.current = saved;
        if (current.diverged()) logDivergence("found before this start");
    }

    /** Returns the {@link Envelope#timelineId} of a message to a member. */
    public long idFor(long memberId) {
        Timeline own = current;
        if (memberId != own.peerId()) return hasWitness ? Timeline.ROOT_ID : NO_TIMELINE;
        return own.diverged() || own.id() != saved.id() ? UNUSABLE : own.id();
    }

    /**
     * Returns whether an incoming message or snapshot may be processed. A notice always may.
     *
     * @param from the member ID of the connection
     */
    public boolean admit(long from, Envelope envelope) {
        if (!isInUse()) return true;

        long id = envelope.timelineId();
        Timeline own = current;
        boolean fromPeer = from == own.peerId();
        if (fromPeer || from == otherVoterId) lastContact = new Contact(from, id);
        boolean matches =
                id == NO_TIMELINE
                        || (id != UNUSABLE && id == (fromPeer ? idFor(from) : Timeline.ROOT_ID));
        if (fromPeer && matches) unsharedForkTerm = Long.MAX_VALUE;
        if (fromPeer && !matches) noticeDue.set(true);

        if (envelope.message() instanceof TimelineNotice) return true;
        Message message = envelope.message() instanceof RaftMessage raft ? raft.message() : null;
        if (!fromPeer && message != null && revealsLaterConfiguration(message)) {
            receive(own.asDiverged());
            return false;
        }
        if (hasDiverged() || (fromPeer && own.diverged())) return false;
        // A forwarded proposal says nothing about its sender's log, and is not sent again.
        return matches || (message != null && message.type() == MessageType.PROP);
    }

    /**
     * Passes a peer's timeline to the Raft thread.
     *
     * @param from the member ID of the connection
     * @throws IllegalArgumentException if the timeline is malformed
     */
    public void onNotice(long from, TimelineNotice notice) {
        if (!isInUse()) return;
        receive(Timeline.decode(notice.timeline().asReadOnlyByteBuffer()).withPeer(from));
    }

    /** Only the voters of a change that this member has forgotten can elect a third member. */
    private boolean revealsLaterConfiguration(Message message) {
        MessageType type = message.type();
        return message.term() > unsharedForkTerm
                && (type == MessageType.HEARTBEAT
                        || type == MessageType.APP
                        || type == MessageType.SNAP)
                && voterPair().filter(pair -> pair.peerId() == current.peerId()).isPresent();
    }

    private void receive(Timeline other) {
        if (received.getAndSet(other) == null) requestUpdate.run();
    }

    /** Returns the notice to send at this tick, if any. It never has an unsaved fork. */
    public Optional<TimelineNotice> pollNotice() {
        Timeline own = current.diverged() ? current : saved;
        boolean awaitsPeer = own.generation() > 0 && own.peerId() == otherVoterId && !isShared();
        if (!(noticeDue.getAndSet(false) || awaitsPeer) || own.peerId() == 0) {
            return Optional.empty();
        }
        return Optional.of(new TimelineNotice(own.peerId(), identities.memberId(), own.encode()));
    }

    @Override
    public void updateTimeline(RawNode raft) {
        if (isInUse()) {
            otherVoterId = voterPair().map(VoterPair::peerId).orElse(0L);
            if (unsharedForkTerm != Long.MAX_VALUE && !saving.get()) undoUnsavedFork();
            startOrEndTracking();
            Timeline other = received.getAndSet(null);
            if (other != null && !current.diverged()) compare(raft, other);
        }
        save();
    }

    /** Discards an unsaved fork. It was never sent, and would block the peer's messages. */
    private void undoUnsavedFork() {
        if (saveFailure != null && failureHadNoEffect && !current.diverged()) {
            current = saved;
        }
    }

    private void startOrEndTracking() {
        long peerId = current.peerId();
        if (peerId == 0) {
            if (peerIsOn(Timeline.ROOT_ID)) current = Timeline.root(otherVoterId);
        } else if (state.membership().isRemoved(peerId)
                // After a rollback to etcd, the peer follows any timeline without recording it.
                || (lastContact.equals(new Contact(peerId, NO_TIMELINE)) && !current.diverged())) {
            current = Timeline.NONE;
            unsharedForkTerm = Long.MAX_VALUE;
        }
    }

    /** Implements the table of this class. */
    private void compare(RawNode raft, Timeline other) {
        Timeline own = current;
        if (own.peerId() == 0) {
            current = other;
        } else if (own.peerId() != other.peerId()) {
            return;
        }
        if (other.diverged()) {
            diverge("another member has a history that this one does not continue");
        } else if (current.includes(other)) {
            return;
        } else if (!other.includes(own)) {
            diverge("each member has continued without the other");
        } else if (other.forkFrom(own).covers(raft.committedEntry(), raft.lastEntry())) {
            current = other;
        } else {
            diverge(
                    "the peer has continued alone from index %d, without entries of this member, whose log ends at %d"
                            .formatted(other.forkFrom(own).lastEntry().index(), raft.lastIndex()));
        }
    }

    private void diverge(String cause) {
        current = current.asDiverged();
        noticeDue.set(true);
        logDivergence(cause);
    }

    private void logDivergence(String cause) {
        LOG.log(
                ERROR,
                "the members have diverged",
                LogFields.of(
                        "local-member-id", Long.toHexString(identities.memberId()),
                        "remote-peer-id", Long.toHexString(current.peerId()),
                        "cause", cause,
                        "hint", WitnessReporter.DIVERGED.description()));
    }

    /**
     * Starts a new timeline if the peer keeps one. This member must not act on it until it {@link
     * #isSaved}.
     */
    void fork(RawNode raft) {
        if (!isTracked()) return;
        long id = runtime.random().nextLong(Timeline.ROOT_ID + 1, Long.MAX_VALUE);
        current = current.fork(new Timeline.Fork(id, raft.term(), raft.lastEntry()));
        unsharedForkTerm = raft.term();
        save();
    }

    /** Starts to write the timeline if it has changed. The next update retries a failure. */
    private void save() {
        if (!isSaved()) rewrite();
    }

    /** Starts to write the timeline, unless a write is in progress. Called by the Raft thread. */
    void rewrite() {
        if (!saving.compareAndSet(false, true)) return;
        Timeline next = current;
        runtime.workers().executeLong("timeline", () -> write(next));
    }

    private void write(Timeline next) {
        try {
            store.write(next.encode());
            saved = next;
            saveFailure = null;
            saveCount.incrementAndGet();
        } catch (StorageException e) {
            if (saveFailure == null) {
                LOG.log(
                        WARNING,
                        "failed to save the timeline; retrying",
                        LogFields.of("error", requireNonNullElse(e.getCause(), e).toString()));
            }
            failureHadNoEffect = storeHas(saved);
            saveFailure = e;
        } finally {
            saving.set(false);
        }
        if (saveFailure == null) requestUpdate.run();
    }

    private boolean storeHas(Timeline timeline) {
        try {
            return load(store).equals(timeline);
        } catch (StorageException e) {
            return false;
        }
    }

    private static Timeline load(IdentityStore store) {
        ByteString stored = store.read();
        return stored.isEmpty() ? Timeline.NONE : Timeline.decode(stored.asReadOnlyByteBuffer());
    }

    /** Starts to test whether a fork could be saved; see {@link IdentityStore#probe}. */
    CompletableFuture<Void> probeDisk() {
        return store.probe();
    }

    /** Returns the applied configuration, if a witness applies to it. */
    Optional<VoterPair> voterPair() {
        return VoterPair.find(state, identities.memberId(), identities::directoryOf);
    }

    /** See {@link IdentityGate#isListedElsewhere}. */
    boolean isListedElsewhere() {
        return identities.isListedElsewhere();
    }

    long id() {
        return current.id();
    }

    boolean isSaved() {
        return saved.equals(current);
    }

    /** Returns whether a write is in progress, and the previous one has succeeded. */
    boolean isSaving() {
        return saving.get() && saveFailure == null;
    }

    /** Returns the number of writes that have succeeded. */
    long saveCount() {
        return saveCount.get();
    }

    /** Returns whether the other voter is known to keep a timeline. */
    boolean isTracked() {
        return otherVoterId != 0 && current.peerId() == otherVoterId;
    }

    /** Returns whether the other voter was last seen on this member's timeline, or keeps none. */
    boolean isShared() {
        return isSaved() && peerIsOn(isTracked() ? id() : NO_TIMELINE);
    }

    /** Returns whether this member has diverged from the only other voter. */
    boolean hasDiverged() {
        return current.diverged() && isTracked();
    }

    private boolean peerIsOn(long timelineId) {
        return lastContact.equals(new Contact(otherVoterId, timelineId));
    }

    /** Returns whether this member has a witness or a timeline. Once false, it stays false. */
    public boolean isInUse() {
        return hasWitness || current.peerId() != 0;
    }
}
