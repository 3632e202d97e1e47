package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests membership changes in a running group (Raft §6, dissertation §4). */
class MembershipChangeTest {
    private static ConfState conf(List<Long> voters, List<Long> learners) {
        return new ConfState(voters, learners, List.of(), List.of(), false);
    }

    private static void proposeAndStabilize(TestGroup group, long leader, String steps)
            throws Exception {
        group.get(leader).node.proposeConfChange(TestGroup.parseChange(steps));
        stabilizeWithHeartbeats(group, leader);
    }

    private static void stabilizeWithHeartbeats(TestGroup group, long leader) {
        group.stabilize();
        for (int i = 0; i < 3; i++) {
            group.get(leader).tick(1);
            group.stabilize();
        }
    }

    @Test
    void learnerCatchesUpAndIsPromotedToVoter() throws Exception {
        var group = new TestGroup(1);
        group.elect(1);
        group.get(1).propose("before");
        group.stabilize();
        group.addEmptyMember(2);
        proposeAndStabilize(group, 1, "l2");
        assertEquals(conf(List.of(1L), List.of(2L)), group.get(2).status().conf());
        assertEquals(List.of("before"), group.get(2).applied);
        // A learner is not part of the quorum, so isolating it delays nothing.
        group.isolate(2);
        group.get(1).propose("alone");
        group.stabilize();
        assertEquals(List.of("before", "alone"), group.get(1).applied);
        group.heal();
        stabilizeWithHeartbeats(group, 1);

        proposeAndStabilize(group, 1, "v2");
        assertEquals(conf(List.of(1L, 2L), List.of()), group.get(2).status().conf());
        group.elect(2);
    }

    @Test
    void newVoterCountsOnceChangeIsApplied() throws Exception {
        var group = new TestGroup(1);
        group.elect(1);
        group.addEmptyMember(2);
        group.isolate(2);
        group.get(1).node.proposeConfChange(TestGroup.parseChange("v2"));
        group.stabilize();
        assertEquals(List.of(1L, 2L), group.get(1).status().conf().voters());
        long commitBefore = group.get(1).commit();
        group.get(1).propose("joint-write");
        group.stabilize();
        assertEquals(commitBefore, group.get(1).commit());
        group.heal();
        stabilizeWithHeartbeats(group, 1);
        assertEquals(List.of("joint-write"), group.get(2).applied);
    }

    @Test
    void secondPendingChangeIsIgnored() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(1);
        group.get(1).node.proposeConfChange(TestGroup.parseChange("r2"));
        group.get(1).node.proposeConfChange(TestGroup.parseChange("r3"));
        group.stabilize();
        assertTrue(group.get(1).hasLogged("ignoring conf change"));
        group.heal();
        stabilizeWithHeartbeats(group, 1);
        assertEquals(List.of(1L, 3L), group.get(1).status().conf().voters());
    }

    @Test
    void remainingVotersCommitAfterRemoval() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.dropIf(m -> m.to() == 3 || m.from() == 3);
        group.get(1).node.proposeConfChange(TestGroup.parseChange("r3"));
        group.stabilize();
        group.dropIf(m -> m.to() != 1 && m.to() != 2);
        group.get(1).propose("x");
        group.stabilize();
        assertEquals(List.of("x"), group.get(2).applied);
    }

    @Test
    void jointChangeReplacesTwoVotersAndAutoLeaves() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.addEmptyMember(4);
        group.addEmptyMember(5);
        proposeAndStabilize(group, 1, "v4 v5 r2 r3");
        stabilizeWithHeartbeats(group, 1);
        for (long id : List.of(1L, 4L, 5L)) {
            assertEquals(conf(List.of(1L, 4L, 5L), List.of()), group.get(id).status().conf());
        }
        assertTrue(group.get(1).hasLogged("initiating automatic transition out of joint"));
        group.elect(5);
    }

    @Test
    void autoLeaveResumesAfterFailedTransfer() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.get(1).node.proposeConfChange(TestGroup.parseChange("l2 l3"));
        group.dropIf(message -> message.type() == MessageType.TIMEOUT_NOW);
        group.get(1).processReady();
        group.deliverAll();
        group.get(1).node.transferLeader(2);
        group.stabilize();
        assertTrue(group.get(1).hasLogged("not initiating automatic transition"));
        assertFalse(group.get(1).status().conf().votersOutgoing().isEmpty());
        group.get(1).tick(TestGroup.ELECTION_TICKS);
        group.stabilize();
        assertEquals(conf(List.of(1L), List.of(2L, 3L)), group.get(1).status().conf());
    }

    @Test
    void explicitJointConfigNeedsBothMajoritiesUntilLeft() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.addEmptyMember(4);
        group.addEmptyMember(5);
        var explicitJointChange =
                TestGroup.parseChange(ConfChange.Transition.JOINT_EXPLICIT, "v4 v5 r2 r3");
        group.get(1).node.proposeConfChange(explicitJointChange);
        stabilizeWithHeartbeats(group, 1);
        assertEquals(List.of(1L, 2L, 3L), group.get(1).status().conf().votersOutgoing());
        group.isolate(2L, 3L);
        long commitBefore = group.get(1).commit();
        group.get(1).propose("x");
        group.stabilize();
        assertEquals(commitBefore, group.get(1).commit());
        group.heal();
        stabilizeWithHeartbeats(group, 1);
        assertEquals(List.of("x"), group.get(4).applied);

        proposeAndStabilize(group, 1, "");
        assertEquals(conf(List.of(1L, 4L, 5L), List.of()), group.get(4).status().conf());
    }

    @Test
    void jointConfigRejectsFurtherChanges() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        var explicitJointChange = TestGroup.parseChange(ConfChange.Transition.JOINT_EXPLICIT, "r3");
        group.get(1).node.proposeConfChange(explicitJointChange);
        group.stabilize();
        proposeAndStabilize(group, 1, "r2");
        assertTrue(group.get(1).hasLogged("must transition out of joint config first"));
        assertFalse(group.get(1).status().conf().votersOutgoing().isEmpty());
        proposeAndStabilize(group, 1, "");
        proposeAndStabilize(group, 1, "");
        assertTrue(group.get(1).hasLogged("not in joint state; refusing empty conf change"));
    }

    @Test
    void removedLeaderStepsDownIfConfigured() throws Exception {
        var group = new TestGroup(3, config -> TestGroup.withOptions(config, false, false, true));
        group.elect(1);
        proposeAndStabilize(group, 1, "r1");
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
        group.elect(2);
        assertEquals(List.of(2L, 3L), group.get(2).status().conf().voters());
    }

    @Test
    void removedLeaderWithoutStepDownDropsProposals() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        proposeAndStabilize(group, 1, "r1");
        assertEquals(RaftRole.LEADER, group.get(1).role());
        assertThrows(ProposalDroppedException.class, () -> group.get(1).propose("x"));
    }

    @Test
    void responsesFromRemovedMemberAreDropped() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        proposeAndStabilize(group, 1, "r3");
        group.deliver(MessageFactory.appendAccepted(1, 3, group.get(1).term(), 1));
        assertTrue(group.get(1).hasLogged("which is not a member"));
    }

    @Test
    void snapshotCarriesConfiguration() throws Exception {
        var group = new TestGroup(1);
        group.elect(1);
        group.get(1).propose("x");
        group.stabilize();
        group.get(1).compact();
        group.addEmptyMember(2);
        proposeAndStabilize(group, 1, "l2");
        assertEquals(List.of("x"), group.get(2).applied);
        assertEquals(conf(List.of(1L), List.of(2L)), group.get(2).status().conf());
    }

    @Test
    void doesNotCampaignWithUnappliedConfChange() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.get(1).node.proposeConfChange(TestGroup.parseChange("r3"));
        // Member 2 knows that the change is committed, and has not applied it.
        group.get(1).processReady();
        group.deliverAll();
        group.get(2).processReady();
        group.deliverAll();
        group.get(1).processReady();
        group.deliverAll();
        group.get(2).node.campaign();
        assertTrue(group.get(2).hasLogged("pending configuration changes to apply"));
        assertEquals(RaftRole.FOLLOWER, group.get(2).role());
    }

    @Test
    void rejectedChangeIsAppliedAsNoOp() throws Exception {
        var group = new TestGroup(2);
        group.elect(1);
        var change = ConfChange.single(9, ConfChange.Kind.REMOVE_NODE, 2, new byte[] {1});
        assertEquals(
                conf(List.of(1L, 2L), List.of()),
                group.get(1).node.applyConfChange(change.asNoOp()));
    }

    @Test
    void applyingInvalidChangeThrows() {
        var group = new TestGroup(1);
        group.elect(1);
        assertThrows(
                IllegalArgumentException.class,
                () -> group.get(1).node.applyConfChange(TestGroup.parseChange("r1")));
        assertEquals(List.of(1L), group.get(1).status().conf().voters());
    }
}
