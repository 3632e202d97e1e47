package io.quorate.engine.node.automation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.node.automation.PeerStatus.Running;
import io.quorate.engine.node.automation.PeerStatus.Waiting;
import io.quorate.engine.node.membership.ExistingCluster;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.discovery.DesiredMembership;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tests the order of the changes. A member that continues alone can neither promote nor remove a
 * learner, so it must first remove a voter that is gone.
 */
class ReconcilerTest {
    private static final String A = "http://a:1";
    private static final String B = "http://b:1";
    private static final String C = "http://c:1";

    /** The member at C leads. */
    private ExistingCluster cluster = cluster(learner(1, A), voter(2, B), voter(3, C));

    @Test
    void learnerIsPromotedWhileAVoterIsMerelySilent() {
        assertEquals("promoting learner 1 at " + A, plan(List.of(A, B, C), running(1, A)));
    }

    @Test
    void voterThatHasLostItsDataIsRemovedBeforeALearnerIsPromoted() {
        assertEquals(
                "removing member 2 at " + B + ": it has lost its data",
                plan(List.of(A, B, C), running(1, A), pending(B)));
    }

    @Test
    void voterThatHasLostItsDataIsRemovedBeforeSuchALearner() {
        assertEquals(
                "removing member 2 at " + B + ": it has lost its data",
                plan(List.of(A, B, C), pending(A), pending(B)));

        cluster = cluster(learner(1, A), voter(3, C));
        assertEquals(
                "removing member 1 at " + A + ": it has lost its data",
                plan(List.of(A, B, C), pending(A), pending(B)));
    }

    @Test
    void silentSurplusVoterIsRemovedBeforeASurplusLearner() {
        assertEquals("removing member 2 at " + B + ": it is not desired", plan(List.of(C)));
    }

    /** The size was lowered after the member had started there. */
    @Test
    void memberThatRunsAtASurplusUrlFreesItsRegisteredOne() {
        cluster = cluster(voter(2, B), voter(3, A));

        assertEquals(
                "moving member 3 at " + A + " to " + C,
                plan(List.of(A, B), pending(A), running(2, B)));
    }

    private String plan(List<String> desiredUrls, PeerStatus... others) {
        var desired = new DesiredMembership(desiredUrls, desiredUrls.size(), Optional.empty());
        Map<String, PeerStatus> byUrl =
                Stream.of(others).collect(Collectors.toMap(PeerStatus::peerUrl, status -> status));
        Running leader = running(3, C, desired.size());
        return new Reconciler.Round(desired, leader, Peers.of(byUrl, leader), 1)
                .plan()
                .progress()
                .description();
    }

    private Running running(long id, String url) {
        return running(id, url, 3);
    }

    private Running running(long id, String url, int desiredSize) {
        return new Running(
                url,
                id,
                cluster,
                url.equals(C),
                1,
                desiredSize,
                Optional.empty(),
                false,
                true,
                new PeerStatus.LogState(1, new EntryId(1, 1), false),
                Optional.empty());
    }

    private static Waiting pending(String url) {
        return new Waiting(
                new PendingMember("new", url, 1), true, 0, Optional.empty(), Optional.empty());
    }

    private static ExistingCluster cluster(Member... members) {
        return new ExistingCluster(1, List.of(members));
    }

    private static Member voter(long id, String url) {
        return new Member(id, "m" + id, List.of(url), List.of(), false);
    }

    private static Member learner(long id, String url) {
        return new Member(id, "m" + id, List.of(url), List.of(), true);
    }
}
