package io.quorate.engine.node.automation;

import static io.quorate.engine.node.automation.Activity.STARTING;
import static io.quorate.engine.node.automation.Activity.WAITING_FOR_PEERS;

import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Participation;
import io.quorate.engine.node.automation.Activity.Progress;
import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.raft.ElectionFloor;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.state.model.Member;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Keeps a member whose volume may have been rolled back from undoing its votes and its
 * acknowledgments. Used from its start until it has caught up. Not thread-safe.
 *
 * <p>The member takes no part in Raft until all other voters have responded. Their highest term and
 * their most up-to-date log then are its {@link ElectionFloor}. ADR 45 has the safety argument.
 *
 * <p>Without them, a rollback cannot be told from a restart, which must not cost the cluster its
 * quorum. The member then relies on a leader, or after {@link #PATIENCE} on the peers that respond,
 * unless its volume is known to be a copy. A peer that is stalled for that long cannot be elected,
 * and likewise counts only with the entries that it has applied.
 */
final class RollbackGuard {
    static final Duration PATIENCE = Duration.ofSeconds(10);

    private static final EntryId NO_ENTRY = new EntryId(0, 0);

    private final Cluster cluster;
    private final Participation participation;
    private final LongSupplier nanoTime;

    private long confirmedAt;
    private long noneStalledAt;
    private @Nullable ElectionFloor floor;

    RollbackGuard(LocalMember member, LongSupplier nanoTime) {
        this.cluster = member.cluster();
        this.participation = member.participation();
        this.nanoTime = nanoTime;
        this.confirmedAt = nanoTime.getAsLong();
        this.noneStalledAt = confirmedAt;
    }

    /**
     * Sets or lowers the floor, and returns what the member waits for, if anything.
     *
     * @param desiredUrls empty if they are unknown
     */
    Optional<Progress> step(List<String> desiredUrls, Running own, Peers peers) {
        if (floor == null && cluster.appliedIndex() < cluster.committedIndex()) {
            confirmedAt = nanoTime.getAsLong();
            noneStalledAt = confirmedAt;
            return Optional.of(STARTING.because("replaying the log"));
        }
        List<Running> respondents =
                peers.running()
                        .filter(peer ->
                                peer.clusterId() == own.clusterId()
                                        && peer.memberId() != own.memberId())
                        .filter(peer -> !cluster.membership().isRemoved(peer.memberId()))
                        .toList();
        List<String> stalled =
                respondents.stream()
                        .filter(RollbackGuard::isStalled)
                        .map(Running::peerUrl)
                        .toList();
        if (stalled.isEmpty()) noneStalledAt = nanoTime.getAsLong();
        List<String> missing = findMissing(desiredUrls, own, respondents, peers);
        boolean isCopy = own.log().unconfirmedCopy();
        if (missing.isEmpty() || (!isCopy && respondents.stream().anyMatch(Running::leader))) {
            confirmedAt = nanoTime.getAsLong();
        } else if (isCopy || nanoTime.getAsLong() - confirmedAt < PATIENCE.toNanos()) {
            if (floor != null && cluster.leader() != 0) return Optional.empty();
            return Optional.of(
                    isCopy
                            ? WAITING_FOR_PEERS.because(
                                    "the data directory is a copy, and may lack acknowledged writes; start %s; if their data is lost, wait for the other voters to replace them; only if those are no majority, delete membership/anchor in this data directory to accept the loss"
                                            .formatted(missing))
                            : STARTING.because(
                                    "asking %s whether the data is current".formatted(missing)));
        }
        boolean overdue =
                !stalled.isEmpty() && nanoTime.getAsLong() - noneStalledAt >= PATIENCE.toNanos();
        EntryId required =
                overdue && !isCopy
                        ? requiredEntryDespiteStalls(own, respondents)
                        : requiredEntry(own, respondents);
        lowerFloor(required, respondents);
        if (!overdue || cluster.leader() != 0 || own.log().lastEntry().isAtLeast(required)) {
            return Optional.empty();
        }
        return Optional.of(
                WAITING_FOR_PEERS.because(
                        "this member may lack acknowledged writes, and the disk of %s is stalled or full; repair that disk"
                                .formatted(stalled)));
    }

    /** The first floor covers all that was forgotten, so it need not follow the peers upward. */
    private void lowerFloor(EntryId last, List<Running> respondents) {
        if (floor != null && last.isAtLeast(floor.lastEntry())) return;
        long term =
                floor != null
                        ? floor.term()
                        : respondents.stream().mapToLong(peer -> peer.log().term()).max().orElse(0);
        floor = new ElectionFloor(term, last);
        participation.participate(Optional.of(floor));
    }

    /**
     * Returns the last entry of the floor. It excludes the logs of learners, and those of waiting
     * copies if the other voters are a majority. Neither can be elected, so their logs could block
     * every election.
     */
    static EntryId requiredEntry(Running own, List<Running> respondents) {
        boolean withoutCopies = canElectWithoutWaitingCopies(own, respondents);
        return respondents.stream()
                .filter(peer ->
                        peer.member(peer.memberId())
                                .filter(member -> !member.learner())
                                .isPresent())
                .filter(peer -> !(withoutCopies && peer.log().unconfirmedCopy()))
                .map(peer -> peer.log().lastEntry())
                .reduce(NO_ENTRY, (a, b) -> a.isAtLeast(b) ? a : b);
    }

    /**
     * Returns the last entry of the floor as if the stalled peers had not responded, but at least
     * what they have applied. That is committed, so only a rollback leaves a majority without it.
     */
    private static EntryId requiredEntryDespiteStalls(Running own, List<Running> respondents) {
        List<Running> healthy = respondents.stream().filter(peer -> !isStalled(peer)).toList();
        return respondents.stream()
                .flatMap(peer -> peer.log().stalledAt().stream())
                .reduce(requiredEntry(own, healthy), (a, b) -> a.isAtLeast(b) ? a : b);
    }

    private static boolean isStalled(Running peer) {
        return peer.log().stalledAt().isPresent();
    }

    /** Tests whether copies wait for an absent voter, while the remaining voters are a majority. */
    private static boolean canElectWithoutWaitingCopies(Running own, List<Running> respondents) {
        List<Long> voterIds = voters(own, respondents).map(Member::id).toList();
        List<Running> present = Stream.concat(Stream.of(own), respondents.stream()).toList();
        if (present.stream().map(Running::memberId).toList().containsAll(voterIds)) return false;
        List<Long> remainingIds =
                present.stream()
                        .filter(peer -> !peer.log().unconfirmedCopy())
                        .map(Running::memberId)
                        .toList();
        return voterIds.stream().filter(remainingIds::contains).count() > voterIds.size() / 2;
    }

    private static Stream<Member> voters(Running own, List<Running> respondents) {
        return Peers.latest(own, respondents).cluster().members().stream()
                .filter(member -> !member.learner());
    }

    /** Returns the URLs of the peers that have yet to respond. */
    private static List<String> findMissing(
            List<String> desiredUrls, Running own, List<Running> respondents, Peers peers) {
        // The data may be from a time when this member was the only voter.
        List<String> silent = peers.silent(desiredUrls);
        if (respondents.isEmpty() && !silent.isEmpty()) return silent;
        return voters(own, respondents)
                .filter(voter -> voter.id() != own.memberId())
                .filter(voter ->
                        respondents.stream().noneMatch(peer -> peer.memberId() == voter.id()))
                // Waiting for a voter that has lost its data only helps to involve the operator.
                .filter(voter ->
                        own.log().unconfirmedCopy() || peers.waitingAt(voter.peerUrls()).isEmpty())
                .flatMap(voter -> voter.peerUrls().stream())
                .toList();
    }
}
