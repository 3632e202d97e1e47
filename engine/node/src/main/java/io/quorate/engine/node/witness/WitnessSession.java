package io.quorate.engine.node.witness;

import static io.quorate.engine.node.witness.WitnessRecord.State.ABSENT;
import static io.quorate.engine.node.witness.WitnessRecord.State.ENROLLED;
import static io.quorate.engine.node.witness.WitnessRecord.State.ENROLLING;
import static io.quorate.engine.node.witness.WitnessRecord.State.FREE;
import static io.quorate.engine.node.witness.WitnessRecord.State.HELD;

import static java.util.Objects.requireNonNullElse;

import io.quorate.engine.node.membership.WitnessClient;
import io.quorate.engine.node.witness.WitnessStatus.State;
import io.quorate.engine.raft.ProposalDroppedException;
import io.quorate.engine.raft.RawNode;
import io.quorate.engine.raft.protocol.EntryId;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/**
 * One process's part in the witness protocol for one configuration (ADR 48). The record is a lock
 * without expiry, whose holder is a quorum by itself. Every write is conditional on the version
 * that its decision was based on. Not thread-safe.
 *
 * <pre>
 * record             condition                                               write
 * -----------------  ------------------------------------------------------  ---------
 * absent             the configuration is durable                            enrolling
 * enrolling, by peer the same                                                enrolled
 * enrolled, or held  this member leads, and an entry that it appended after  free
 * by this member     reading the record is durable on both
 * held by this one   this member follows its peer                            free
 * free, or held      the peer does not keep up, no change of the             held
 * by this member     configuration is pending, and the log has the position
 * free, outdated     as for enrolled                                         free
 * held, outdated     this member acts alone                                  held
 * </pre>
 *
 * <p>A process acts alone only if it has sent no release since a confirmed claim, and on a timeline
 * that it has forked since (ADR 50). A read is not enough, because an earlier release that timed
 * out may still take effect. It enrolls and frees only while the peer is on its timeline.
 *
 * <p>A copy of a member finds the same record (ADR 51). A process that may be a copy claims
 * nothing, and one that finds the writes of a copy does not report that it is protected.
 */
final class WitnessSession {
    /** A call that takes longer than this many election timeouts is reported as a failure. */
    private static final int OVERDUE_TIMEOUTS = 2;

    /** The same for the first call, which may include the test of the store. */
    private static final int FIRST_OVERDUE_TIMEOUTS = 10;

    /**
     * The election timeouts between updates of the position within a term. A store may keep each.
     */
    private static final int REFRESH_TIMEOUTS = 900;

    /** The election timeouts for which the write of a copy stays in place, for the peer to read. */
    private static final int FOREIGN_WRITE_TIMEOUTS = 3;

    /** The election timeouts without such a write after which the copy counts as stopped. */
    private static final int COPY_TIMEOUTS = 15;

    private static final String CLAIM_OVERWRITTEN =
            "the store has overwritten a confirmed claim, so it is not atomic, has gone back in time, or is shared with a copy of this cluster; stop any copy and restart this member, or set --witness-url to a new location, on a store that passes the TCK";

    final VoterPair pair;
    final PeerMonitor peer;

    private final long memberId;
    private final int electionTicks;
    private final WitnessClient client;
    private final TimelineGate timelines;
    private final DiskProbe disk;
    private final WitnessController.Host host;
    private final RandomGenerator random;

    /** Null if it must be read before the next write. */
    private @Nullable WitnessRecord record;

    /** Whether a claim of this process has succeeded, and it has sent no release since. */
    private boolean claimed;

    /** The timeline that this process has forked for its claim, if it has yet. */
    private OptionalLong claimedTimeline = OptionalLong.empty();

    private boolean claimOverwritten;

    /** Whether this process has had a leader, or its peer URL in the member list. */
    private boolean isOriginal;

    /** The last record that was read or written. Unlike {@link #record}, it survives a failure. */
    private WitnessRecord lastRecord = WitnessRecord.ABSENT;

    private OptionalLong foreignWriteTick = OptionalLong.empty();

    /** The saves of the timeline that are too old to show that the disk has room for a fork. */
    private long staleSaveCount;

    private long ticks;
    private long lastWriteTick;

    private @Nullable Barrier barrier;
    private @Nullable Call call;
    private int ticksSinceCall;
    private int overdueTimeouts = FIRST_OVERDUE_TIMEOUTS;
    private boolean peerKeptUp = true;
    private String error = "";

    /** An entry that the leader has appended in order to free a version of the record. */
    private record Barrier(WitnessRecord record, long term, long index) {}

    /** A call to the store. Its result is empty if the condition of a write did not hold. */
    private record Call(CompletableFuture<Optional<WitnessRecord>> result, boolean isClaim) {}

    WitnessSession(
            long memberId,
            VoterPair pair,
            int electionTicks,
            WitnessClient client,
            TimelineGate timelines,
            WitnessController.Host host,
            RandomGenerator random) {
        this.memberId = memberId;
        this.pair = pair;
        this.peer = new PeerMonitor(pair.peerId(), electionTicks);
        this.electionTicks = electionTicks;
        this.client = client;
        this.timelines = timelines;
        this.staleSaveCount = timelines.saveCount();
        this.disk = new DiskProbe(timelines::probeDisk, electionTicks);
        this.host = host;
        this.random = random;
    }

    void tick(RawNode raft) {
        peer.tick(raft.status());
        // After a restart, the commit index shows whether the peer has forked from an older copy.
        var _ = host.saveCommit();
        disk.tick();
        ticks++;
        ticksSinceCall = Math.min(ticksSinceCall + 1, overdueTimeouts * electionTicks);
    }

    /** Takes the next step. Returns the status, unless it depends on a call in progress. */
    Optional<WitnessStatus> update(RawNode raft) {
        if (call != null && call.result.isDone()) finish(call);
        detectCopies(raft);
        updateQuorum(raft);
        if (call == null) startCall(raft);
        if (call != null && ticksSinceCall >= overdueTimeouts * electionTicks) {
            error = "the store does not respond";
        }
        boolean undecided =
                error.isEmpty()
                        && (record == null
                                || ((call != null || timelines.isSaving()) && !peer.keepsUp()));
        return undecided && !raft.isAlone() ? Optional.empty() : Optional.of(status(raft));
    }

    /** Returns whether this member may hold the record, and is about to free it. */
    boolean isReleasing() {
        return peer.isResponding()
                && error.isEmpty()
                && (record == null || record.is(HELD, memberId));
    }

    private void finish(Call finished) {
        call = null;
        ticksSinceCall = 0;
        overdueTimeouts = OVERDUE_TIMEOUTS;
        if (finished.result.isCompletedExceptionally()) {
            Throwable cause = finished.result.exceptionNow();
            error = requireNonNullElse(cause.getMessage(), cause.toString());
            record = null;
            return;
        }
        error = "";
        record = finished.result.resultNow().orElse(null);
        if (record == null) return;
        // Only a faulty store undoes a claim. An unmounted share has no record, and is harmless.
        if (claimed && (record.state() == FREE || record.is(HELD, pair.peerId()))) {
            claimOverwritten = true;
            giveUpClaim();
        }
        if (finished.isClaim) claimed = true;
    }

    /**
     * This member has every committed entry while the record is free or its own. If a new version
     * names another entry, it is from another history. The first version may follow a rollback.
     */
    private void detectCopies(RawNode raft) {
        isOriginal =
                isOriginal
                        || !timelines.isListedElsewhere()
                        || raft.status().softState().leader() != 0;
        WitnessRecord known = record;
        if (known == null) return;
        if (lastRecord.state() != ABSENT
                && !known.position().equals(lastRecord.position())
                && (known.state() == FREE || known.is(HELD, memberId))
                && !raft.hasEntry(known.position())) {
            foreignWriteTick = OptionalLong.of(ticks);
        }
        lastRecord = known;
    }

    private boolean sawForeignWriteWithin(int timeouts) {
        return foreignWriteTick.isPresent()
                && ticks - foreignWriteTick.getAsLong() < (long) timeouts * electionTicks;
    }

    private void giveUpClaim() {
        claimed = false;
        claimedTimeline = OptionalLong.empty();
    }

    /** Acts alone only while that is needed, so that writes reach both disks whenever they can. */
    private void updateQuorum(RawNode raft) {
        if (claimedTimeline.orElse(timelines.id()) != timelines.id()) giveUpClaim();
        if (claimed && claimedTimeline.isEmpty() && !peer.keepsUp() && raft.canActAlone()) {
            timelines.fork(raft);
            claimedTimeline = OptionalLong.of(timelines.id());
        }
        raft.setAlone(claimedTimeline.isPresent() && timelines.isSaved() && !peer.keepsUp());
        if (raft.isAlone()) barrier = null;
    }

    private void startCall(RawNode raft) {
        boolean peerJustFailed = peerKeptUp && !peer.keepsUp();
        peerKeptUp = peer.keepsUp();
        if (peerKeptUp || claimed) staleSaveCount = timelines.saveCount();
        WitnessRecord known = record;
        if (known != null) {
            Optional<WitnessRecord.State> next = nextState(raft, known);
            if (next.isPresent()) {
                write(raft, known, next.get());
                return;
            }
        }
        int pauseTicks =
                known != null ? electionTicks : error.isEmpty() ? 1 : electionTicks / 4 + 1;
        if (ticksSinceCall >= pauseTicks || (peerJustFailed && !timelines.isSaving())) read();
    }

    /** Implements the table of this class. */
    private Optional<WitnessRecord.State> nextState(RawNode raft, WitnessRecord known) {
        boolean isHolder = known.is(HELD, memberId);
        if (raft.isAlone()) {
            return Optional.of(HELD).filter(_ -> isHolder && isOutdated(raft, known));
        }
        if (!peer.keepsUp()) {
            if (!isOriginal || claimOverwritten) return Optional.empty();
            boolean mayClaim = !claimed && (isHolder || known.state() == FREE);
            return Optional.of(HELD)
                    .filter(_ -> mayClaim && raft.hasEntry(known.position()))
                    .filter(_ -> raft.canActAlone() && canFork());
        }
        if (!timelines.isShared()) return Optional.empty();
        if (sawForeignWriteWithin(FOREIGN_WRITE_TIMEOUTS)) return Optional.empty();
        if (known.state() == ABSENT || known.is(ENROLLING, pair.peerId())) {
            // Raft must have applied the configuration too, or its commit index would not be saved.
            return Optional.of(known.state() == ABSENT ? ENROLLING : ENROLLED)
                    .filter(_ -> raft.canActAlone());
        }
        // Once both members have been rolled back, the position is beyond their logs.
        boolean needsRefresh =
                known.state() == FREE
                        && (isOutdated(raft, known) || !raft.hasEntry(known.position()));
        if (!isHolder && known.state() != ENROLLED && !needsRefresh) return Optional.empty();
        long leader = raft.status().softState().leader();
        boolean mayFree =
                leader == memberId
                        ? hasPassedBarrier(raft, known)
                        : isHolder && leader == pair.peerId();
        return Optional.of(FREE).filter(_ -> mayFree);
    }

    /**
     * Returns whether the timeline can be saved, and starts to find that out. A preallocated log
     * hides a full disk.
     */
    private boolean canFork() {
        if (!timelines.isTracked() || timelines.saveCount() > staleSaveCount) return true;
        timelines.rewrite();
        return false;
    }

    private boolean isOutdated(RawNode raft, WitnessRecord known) {
        EntryId position = nextPosition(raft, known);
        boolean isDue = ticks - lastWriteTick >= (long) REFRESH_TIMEOUTS * electionTicks;
        return position.term() != known.position().term()
                || (isDue && !position.equals(known.position()));
    }

    /** Returns the latest entry of this member that is known to be committed. */
    private EntryId nextPosition(RawNode raft, WitnessRecord known) {
        // The commit index may be lower after a restart. A follower that lacks the entry may yet
        // get it.
        boolean isVoid = raft.isLeaderOf(raft.term()) && !raft.hasEntry(known.position());
        return isVoid || raft.commitIndex() > known.position().index()
                ? raft.committedEntry()
                : known.position();
    }

    /**
     * Returns whether the peer has every committed entry, and starts to find that out. An earlier
     * acknowledgment would not do: a later leader may have committed entries since.
     */
    private boolean hasPassedBarrier(RawNode raft, WitnessRecord known) {
        if (barrier != null && barrier.record.equals(known) && raft.isLeaderOf(barrier.term)) {
            return raft.commitIndex() >= barrier.index;
        }
        try {
            raft.propose(new byte[0]);
            barrier = new Barrier(known, raft.term(), raft.lastIndex());
        } catch (ProposalDroppedException duringTransfer) {
            barrier = null;
        }
        return false;
    }

    private void read() {
        start(
                client.read(pair.recordName())
                        .thenApply(stored ->
                                Optional.of(
                                        stored.map(WitnessRecord::parse)
                                                .orElse(WitnessRecord.ABSENT))),
                false);
    }

    private void write(RawNode raft, WitnessRecord known, WitnessRecord.State next) {
        Optional<CompletableFuture<Void>> precondition =
                next == ENROLLING || next == ENROLLED
                        ? host.saveCommit()
                        : Optional.of(CompletableFuture.completedFuture(null));
        if (precondition.isEmpty()) return;
        boolean isClaim = next == HELD && !claimed;
        if (next != HELD) giveUpClaim();
        lastWriteTick = ticks;
        EntryId position = nextPosition(raft, known);
        String value = WitnessRecord.format(next, memberId, position, random.nextLong());
        start(
                precondition
                        .get()
                        .thenCompose(_ ->
                                client.compareAndSet(pair.recordName(), known.version(), value))
                        .thenApply(written ->
                                written.map(version ->
                                        new WitnessRecord(next, memberId, position, version))),
                isClaim);
    }

    private void start(CompletableFuture<Optional<WitnessRecord>> result, boolean isClaim) {
        call = new Call(result, isClaim);
        ticksSinceCall = 0;
        result.whenComplete((_, _) -> host.requestUpdate());
    }

    private WitnessStatus status(RawNode raft) {
        if (raft.isAlone()) {
            return status(
                    State.ALONE,
                    "member %x is down, cut off or behind, so new writes are on one disk; start or replace it");
        }
        State degraded = peer.keepsUp() ? State.UNPROTECTED : State.WAITING;
        if (record == null || !fault().isEmpty()) {
            return status(
                    degraded,
                    "the witness cannot be used, so this member cannot continue without member %x");
        }
        if (sawForeignWriteWithin(COPY_TIMEOUTS)) {
            return status(
                    degraded,
                    "a copy of this cluster writes to the same witness, so this member cannot continue without member %x; stop the copy, or give it another --witness-url");
        }
        if (!isOriginal) {
            return status(
                    degraded,
                    "the member list has another peer URL for this member, so it may be a copy; if it is the original, start member %x, or set --initial-advertise-peer-urls to the listed URL");
        }
        if (peer.keepsUp() && (raft.isStalled() || disk.failure().isPresent())) {
            return status(
                    degraded,
                    "this member is stalled or out of space, so it cannot continue without member %x; check its disk and its memory limit"
                            + disk.failure().map(" (%s)"::formatted).orElse(""));
        }
        boolean hasPosition = raft.hasEntry(record.position());
        if (peer.keepsUp()) {
            if (record.state() == FREE && hasPosition && timelines.isShared()) {
                return status(State.PROTECTED, "this member and member %x have all writes");
            }
            return switch (record.state()) {
                case ABSENT, ENROLLING ->
                        status(
                                degraded,
                                "member %x has not enrolled yet; if this lasts, check that both members have the same --witness-url, and that its location is shared");
                case ENROLLED, FREE, HELD ->
                        status(degraded, "this member and member %x are not in sync yet");
            };
        }
        boolean isClaimable = record.state() == FREE || record.is(HELD, memberId);
        if (isClaimable && !hasPosition) {
            return status(
                    degraded,
                    "the data directory is an older copy, which lacks committed writes; start member %x. Only if it can never run again, see \"A member is waiting\" in docs/operations/two-hosts.md");
        }
        return status(
                degraded,
                isClaimable
                        ? "this member is stalled or out of space, or a membership change or a snapshot is pending; start member %x"
                        : "member %x may have writes that this member lacks; start it, or restore the link. Only if it can never run again, see \"A member is waiting\" in docs/operations/two-hosts.md");
    }

    /** Returns a status whose description has the peer's ID in place of {@code %x}. */
    private WitnessStatus status(State state, String description) {
        return new WitnessStatus(
                state, description.replace("%x", Long.toHexString(pair.peerId())), fault());
    }

    private String fault() {
        return claimOverwritten ? CLAIM_OVERWRITTEN : error;
    }
}
