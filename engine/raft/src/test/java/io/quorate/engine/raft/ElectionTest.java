package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tests elections (Raft §5.1, §5.2, §5.4.1), leadership transfer (dissertation §3.10), check-quorum
 * (§6.2) and pre-vote (§9.6).
 */
class ElectionTest {
    private static TestGroup groupWithPreVote(int voters) {
        return new TestGroup(voters, config -> TestGroup.withOptions(config, true, true, false));
    }

    private static TestGroup groupWithCheckQuorum(int voters) {
        return new TestGroup(voters, config -> TestGroup.withOptions(config, true, false, false));
    }

    @Test
    void allMembersStartAsFollowers() {
        var group = new TestGroup(3);
        for (long id = 1; id <= 3; id++) assertEquals(RaftRole.FOLLOWER, group.get(id).role());
    }

    @Test
    void followerCampaignsAndWinsAfterElectionTimeout() {
        var group = new TestGroup(3);
        group.get(2).expireElectionTimeout();
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(2).role());
        assertEquals(2, group.get(1).leader());
        assertEquals(2, group.get(3).leader());
    }

    @Test
    @Tag("RA-01")
    void electionTimeoutIsRandomizedPerTerm() {
        var group = new TestGroup(1);
        Set<Integer> timeouts = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            group.get(1).node.raft.becomeFollower(i + 2, 0);
            timeouts.add(group.get(1).node.raft.randomizedElectionTicks);
        }
        for (int ticks : timeouts) assertTrue(ticks >= 10 && ticks < 20, "drawn: " + ticks);
        assertTrue(timeouts.size() > 5, "drawn: " + timeouts);
    }

    @Test
    @Tag("RA-01")
    void heartbeatsKeepFollowersFromCampaigning() {
        var group = new TestGroup(3);
        group.elect(1);
        for (int i = 0; i < 100; i++) {
            for (long id = 1; id <= 3; id++) group.get(id).tick(1);
            group.stabilize();
        }
        assertEquals(RaftRole.LEADER, group.get(1).role());
        assertEquals(2, group.get(1).term());
    }

    @Test
    void voteIsGrantedOncePerTerm() {
        var group = new TestGroup(3);
        group.isolate(3);
        group.get(1).node.campaign();
        group.get(2).node.campaign();
        group.stabilize();
        assertEquals(RaftRole.CANDIDATE, group.get(1).role());
        assertEquals(RaftRole.CANDIDATE, group.get(2).role());
        group.heal();
        // Member 3 votes for the first requester, and for no other in this term.
        var lastEntryId = new EntryId(1, 1);
        for (long id : List.of(2L, 1L, 2L)) {
            group.deliver(
                    MessageFactory.voteRequest(
                            MessageType.VOTE, 3, id, 2, lastEntryId, new byte[0]));
        }
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(2).role());
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
    }

    @Test
    void voteSurvivesRestart() {
        var group = new TestGroup(3);
        group.isolate(1);
        var lastEntryId = new EntryId(1, 1);
        group.deliver(
                MessageFactory.voteRequest(MessageType.VOTE, 3, 2, 2, lastEntryId, new byte[0]));
        group.get(3).processReady();
        group.get(3).restart();
        assertEquals(new HardState(2, 2, 1), group.get(3).status().hardState());
        group.heal();
        group.network.clear();
        group.deliver(
                MessageFactory.voteRequest(MessageType.VOTE, 3, 1, 2, lastEntryId, new byte[0]));
        var response = group.get(3).processReady().messages().getFirst();
        assertTrue(response.reject());
    }

    @Test
    void candidateWithStaleLogLoses() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(3);
        group.get(1).propose("x");
        group.stabilize();
        group.heal();
        group.get(3).node.campaign();
        group.stabilize();
        assertNotEquals(RaftRole.LEADER, group.get(3).role());
        group.elect(2);
        assertEquals(List.of("x"), group.get(2).applied);
    }

    @Test
    void upToDateCheckComparesTermBeforeIndex() {
        var group = new TestGroup(3);
        var log = group.get(1).node.raft.log;
        group.elect(1);
        long term = group.get(1).term();
        long index = log.lastIndex();
        assertTrue(log.isUpToDate(new EntryId(term, index)));
        assertTrue(log.isUpToDate(new EntryId(term, index + 1)));
        assertTrue(log.isUpToDate(new EntryId(term + 1, index - 1)));
        assertFalse(log.isUpToDate(new EntryId(term, index - 1)));
        assertFalse(log.isUpToDate(new EntryId(term - 1, index + 100)));
    }

    @Test
    void candidateStepsDownForLeaderOfSameTerm() {
        var group = new TestGroup(3);
        group.isolate(3);
        group.get(3).node.campaign();
        group.stabilize();
        group.elect(1);
        assertEquals(group.get(3).term(), group.get(1).term());
        group.heal();
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(RaftRole.FOLLOWER, group.get(3).role());
        assertEquals(1, group.get(3).leader());
    }

    @Test
    void higherTermDeposesLeader() {
        var group = new TestGroup(3);
        group.elect(1);
        group.elect(2);
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
        assertEquals(2, group.get(1).leader());
    }

    @Test
    void messagesOfLowerTermAreIgnored() {
        var group = new TestGroup(3);
        group.elect(1);
        group.elect(2);
        var staleAppend = MessageFactory.append(3, 1, 1, new EntryId(1, 1), List.of(), 1);
        group.deliver(staleAppend);
        assertTrue(group.get(3).hasLogged("ignored a MsgApp message with lower term from 1"));
        assertEquals(2, group.get(3).leader());
    }

    // ---- pre-vote (dissertation §9.6)

    @Test
    @Tag("RA-02")
    void isolatedPreCandidateKeepsItsTerm() {
        var group = groupWithPreVote(3);
        group.elect(1);
        group.isolate(3);
        for (int i = 0; i < 10; i++) {
            group.get(3).expireElectionTimeout();
            group.stabilize();
        }
        assertEquals(RaftRole.PRE_CANDIDATE, group.get(3).role());
        assertEquals(2, group.get(3).term());
        group.heal();
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(1).role());
        assertEquals(RaftRole.FOLLOWER, group.get(3).role());
    }

    @Test
    @Tag("RA-02")
    void preVoteChangesNeitherTermNorVote() {
        var group = groupWithPreVote(3);
        var lastEntryId = new EntryId(1, 1);
        group.deliver(
                MessageFactory.voteRequest(
                        MessageType.PRE_VOTE, 3, 2, 2, lastEntryId, new byte[0]));
        var ready = group.get(3).processReady();
        assertEquals(new HardState(1, 0, 1), group.get(3).status().hardState());
        assertEquals(2, ready.messages().getFirst().term());
        assertFalse(ready.messages().getFirst().reject());
    }

    @Test
    @Tag("RA-02")
    void winningPreVoteStartsElection() {
        var group = groupWithPreVote(3);
        group.elect(1);
        assertEquals(2, group.get(1).term());
        assertTrue(group.get(1).hasLogged("became pre-candidate at term 1"));
        assertTrue(group.get(1).hasLogged("became candidate at term 2"));
    }

    // ---- check-quorum (dissertation §6.2)

    @Test
    @Tag("RA-03")
    void leaderStepsDownWithoutActiveQuorum() {
        var group = groupWithCheckQuorum(3);
        group.elect(1);
        group.isolate(1);
        group.get(1).tick(2 * TestGroup.ELECTION_TICKS);
        group.stabilize();
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
        assertEquals(0, group.get(1).leader());
    }

    @Test
    void leaderKeepsLeadershipWithActiveQuorum() {
        var group = groupWithCheckQuorum(3);
        group.elect(1);
        group.isolate(3);
        for (int i = 0; i < 5 * TestGroup.ELECTION_TICKS; i++) {
            group.get(1).tick(1);
            group.stabilize();
        }
        assertEquals(RaftRole.LEADER, group.get(1).role());
    }

    @Test
    void followerIgnoresVoteRequestWithinLeaderLease() {
        var group = groupWithCheckQuorum(3);
        group.elect(1);
        group.get(3).node.campaign();
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(1).role());
        assertTrue(group.get(2).hasLogged("lease is not expired"));
        // The response to the next heartbeat carries the stuck member's higher term to the leader.
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
        assertEquals(group.get(3).term(), group.get(1).term());
    }

    @Test
    void forgetLeaderAllowsImmediateVote() {
        var group = groupWithCheckQuorum(3);
        group.elect(1);
        group.isolate(1);
        group.get(2).node.forgetLeader();
        group.get(3).node.forgetLeader();
        group.elect(3);
        assertEquals(3, group.get(2).leader());
    }

    // ---- leadership transfer (dissertation §3.10)

    @Test
    void transfersLeadershipToUpToDateMember() {
        var group = groupWithCheckQuorum(3);
        group.elect(1);
        group.get(1).node.transferLeader(2);
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(2).role());
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
    }

    @Test
    void followerForwardsTransferRequest() {
        var group = new TestGroup(3);
        group.elect(1);
        group.get(3).node.transferLeader(2);
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(2).role());
    }

    @Test
    void transferIsAbortedAfterElectionTimeout() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(2);
        group.get(1).node.transferLeader(2);
        group.stabilize();
        assertEquals(2, group.get(1).status().leadTransferee());
        assertThrows(ProposalDroppedException.class, () -> group.get(1).propose("x"));
        group.get(1).tick(TestGroup.ELECTION_TICKS);
        assertEquals(0, group.get(1).status().leadTransferee());
        group.get(1).propose("y");
        group.stabilize();
        assertEquals(List.of("y"), group.get(3).applied);
    }

    @Test
    @Tag("RC-06")
    void transferToLearnerIsIgnored() {
        var conf = new ConfState(List.of(1L), List.of(2L), List.of(), List.of(), false);
        var group = new TestGroup(conf, config -> config);
        group.elect(1);
        group.get(1).node.transferLeader(2);
        group.stabilize();
        assertEquals(RaftRole.LEADER, group.get(1).role());
        assertEquals(0, group.get(1).status().leadTransferee());
    }

    @Test
    void learnerVotesButNeverCampaigns() {
        var conf = new ConfState(List.of(1L), List.of(2L), List.of(), List.of(), false);
        var group = new TestGroup(conf, config -> config);
        group.get(2).expireElectionTimeout();
        group.get(2).node.campaign();
        assertEquals(RaftRole.FOLLOWER, group.get(2).role());
        var lastEntryId = new EntryId(1, 1);
        group.deliver(
                MessageFactory.voteRequest(MessageType.VOTE, 2, 1, 2, lastEntryId, new byte[0]));
        assertFalse(group.get(2).processReady().messages().getFirst().reject());
    }
}
