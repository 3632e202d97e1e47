package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/** Tests a member that is a quorum by itself (ADR 48). 1 leads, 2 votes, and 3 is a learner. */
class ActingAloneTest {
    private final TestGroup group =
            new TestGroup(
                    new ConfState(List.of(1L, 2L), List.of(3L), List.of(), List.of(), false),
                    config -> config);

    ActingAloneTest() {
        group.elect(1);
    }

    private void cutAllLinks() {
        group.dropIf(_ -> true);
    }

    @Test
    void leaderCompletesThePendingWritesAndReads() throws Exception {
        cutAllLinks();
        var leader = group.get(1);
        leader.propose("x");
        leader.node.readIndex(new byte[] {7});
        group.stabilize();
        assertEquals(List.of(), leader.applied);
        assertEquals(List.of(), leader.reads);

        leader.node.setAlone(true);
        group.stabilize();
        assertEquals(List.of("x"), leader.applied);
        assertEquals(1, leader.reads.size());

        leader.node.setAlone(false);
        leader.propose("y");
        group.stabilize();
        assertEquals(List.of("x"), leader.applied);
    }

    @Test
    void entryIsCommittedOnlyWhenItIsDurable() throws Exception {
        cutAllLinks();
        var leader = group.get(1);
        leader.node.setAlone(true);
        long commit = leader.commit();
        leader.propose("x");
        assertEquals(commit, leader.commit());
        group.stabilize();
        assertEquals(commit + 1, leader.commit());
    }

    @Test
    void followerElectsItselfInALaterTerm() {
        cutAllLinks();
        var follower = group.get(2);
        long term = follower.term();
        follower.node.setAlone(true);
        assertFalse(follower.node.isLeaderOf(term + 1), "its vote is not durable yet");
        group.stabilize();
        assertTrue(follower.node.isLeaderOf(term + 1));
    }

    @Test
    void messageFromALeaderEndsIt() {
        group.get(1).node.setAlone(true);
        group.get(1).node.transferLeader(2);
        group.stabilize();
        assertEquals(2, group.get(1).node.status().softState().leader());
        assertFalse(group.get(1).node.isAlone());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4})
    void needsExactlyTwoVoters(int voters) {
        var other = new TestGroup(voters);
        other.elect(1);
        other.get(1).node.setAlone(true);
        assertFalse(other.get(1).node.isAlone());
    }

    @Test
    void learnerAndStalledVoterCannot() {
        assertFalse(group.get(3).node.canActAlone());
        assertTrue(group.get(2).node.canActAlone());
        group.get(2).node.setStalled(true);
        assertFalse(group.get(2).node.canActAlone());
    }

    @ParameterizedTest
    @CsvSource({
        "v3, false, false",
        "v4, false, false",
        "r3, false, false",
        "r2, true, false",
        "r1, false, true",
        "l4, true, true",
        "l2, false, false",
        "v3 r2, false, false"
    })
    void pendingChangeDecidesWhoCan(String change, boolean leaderCan, boolean followerCan)
            throws Exception {
        group.dropIf(message -> message.type() == MessageType.APP_RESP);
        group.get(1).node.proposeConfChange(TestGroup.parseChange(change));
        group.stabilize();
        assertEquals(leaderCan, group.get(1).node.canActAlone());
        assertEquals(followerCan, group.get(2).node.canActAlone());
    }

    @ParameterizedTest
    @ValueSource(strings = {"v3", "v4", "r1", "r3"})
    void changeThatNeedsBothIsDropped(String change) throws Exception {
        cutAllLinks();
        var leader = group.get(1);
        ConfState conf = leader.node.status().conf();
        leader.node.setAlone(true);
        leader.node.proposeConfChange(TestGroup.parseChange(change));
        leader.propose("x");
        group.stabilize();
        assertEquals(conf, leader.node.status().conf());
        assertEquals(List.of("x"), leader.applied);
    }

    @Test
    void removalOfThePeerEndsIt() throws Exception {
        cutAllLinks();
        var leader = group.get(1);
        leader.node.setAlone(true);
        leader.node.proposeConfChange(TestGroup.parseChange("r2"));
        group.stabilize();
        assertEquals(List.of(1L), leader.node.status().conf().voters());
        assertFalse(leader.node.isAlone());
    }
}
