package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;

/** Tests elections that start because the leader, member 1 in term 2, is reported to be down. */
class EarlyElectionTest {
    private TestGroup group = start(3, true);

    @Test
    void simultaneousCampaignsDoNotSplitTheVote() {
        for (int voters = 3; voters <= 7; voters++) {
            group = start(voters, true);
            group.isolate(1);
            for (int id = voters; id >= 2; id--) {
                assertEquals(OptionalInt.of(id - 2), reportAndCampaign(id));
            }
            group.stabilize();
            assertLeader(2, 3);
        }
    }

    @Test
    void splitVoteIsResolvedWithoutATimeout() {
        group = start(5, true);
        List<Message> delayed = new ArrayList<>();
        // Members 2 and 3 miss each other's pre-vote, and their vote requests are held back.
        group.dropIf(message ->
                message.to() == 1
                        || (message.type() == MessageType.PRE_VOTE && message.to() <= 3)
                        || (message.type() == MessageType.VOTE && delayed.add(message)));
        group.get(4).node.reportDown(1);
        group.get(5).node.reportDown(1);
        reportAndCampaign(2);
        reportAndCampaign(3);
        group.stabilize();
        group.isolate(1);
        // Member 4 hears from member 2 first, and member 5 from member 3.
        delayed.sort(Comparator.comparing(message -> message.to() != message.from() + 2));
        delayed.forEach(group::deliver);
        group.stabilize();
        assertLeader(2, 4);
    }

    @Test
    void longerLogPrecedesBetterRank() throws Exception {
        group.isolate(2);
        group.get(1).propose("only on 1 and 3");
        group.stabilize();
        group.isolate(1);
        group.get(3).node.reportDown(1);
        reportAndCampaign(2);
        group.stabilize();
        assertLeader(3, 3);
    }

    @Test
    void electionStartsWhenTheLastNeededReportArrives() {
        for (long first = 2; first <= 3; first++) {
            group = start(3, true);
            group.isolate(1);
            reportAndCampaign(first);
            group.stabilize();
            assertEquals(2, group.get(first).term());
            reportAndCampaign(5 - first);
            group.stabilize();
            assertLeader(2, 3);
        }
    }

    @Test
    void lostRequestsAreRepeatedAtTheNextTick() {
        group.dropIf(message -> true);
        group.get(3).node.reportDown(1);
        reportAndCampaign(2);
        group.stabilize();
        group.isolate(1);
        group.get(2).tick(1);
        group.stabilize();
        assertLeader(2, 3);
    }

    @Test
    void falseReportsToAMinorityDoNotDeposeTheLeader() {
        group = start(5, true);
        reportAndCampaign(2);
        reportAndCampaign(3);
        group.stabilize();
        group.get(1).tick(1);
        group.stabilize();
        assertLeader(1, 2);
        assertEquals(1, group.get(2).leader());
        assertEquals(1, group.get(3).leader());
    }

    @Test
    void heartbeatCancelsTheReport() {
        group.get(3).node.reportDown(1);
        group.get(1).tick(1);
        group.stabilize();
        group.get(3).node.campaignEarly();
        reportAndCampaign(2);
        group.stabilize();
        assertLeader(1, 2);
        assertEquals(RaftRole.FOLLOWER, group.get(3).role());
    }

    @Test
    void restartedLeaderVotes() {
        for (int voters = 2; voters <= 3; voters++) {
            group = start(voters, true);
            group.get(1).restart();
            reportAndCampaign(2);
            group.stabilize();
            assertLeader(2, 3);
        }
    }

    @Test
    void precedenceEndsWithTheLeaseOfTheOldLeader() {
        group.dropIf(message ->
                message.from() == 1
                        || message.type() == MessageType.PRE_VOTE && message.from() == 2);
        reportAndCampaign(2);
        group.get(2).tick(TestGroup.ELECTION_TICKS);
        group.get(3).node.campaign();
        group.stabilize();
        assertLeader(3, 3);
    }

    @Test
    void learnerForgetsTheLeaderButDoesNotCampaign() {
        var conf = new ConfState(List.of(1L, 3L, 4L), List.of(2L), List.of(), List.of(), false);
        group = new TestGroup(conf, config -> TestGroup.withOptions(config, true, true, true));
        group.elect(1);
        group.isolate(1);
        assertEquals(OptionalInt.empty(), reportAndCampaign(2));
        assertEquals(0, group.get(2).leader());
        assertEquals(RaftRole.FOLLOWER, group.get(2).role());
        assertEquals(OptionalInt.of(0), reportAndCampaign(3));
        reportAndCampaign(4);
        group.stabilize();
        assertLeader(3, 3);
    }

    @Test
    void reportIsIgnoredWithoutPreVoteOrAboutAFollower() {
        assertEquals(OptionalInt.empty(), group.get(2).node.reportDown(3));
        assertEquals(OptionalInt.empty(), group.get(1).node.reportDown(1));
        group = start(3, false);
        assertEquals(OptionalInt.empty(), reportAndCampaign(2));
        assertEquals(1, group.get(2).leader());
    }

    @Test
    void proposalIsNotAppendedInALaterTerm() throws Exception {
        var entry = new Entry(0, 0, EntryType.NORMAL, "late".getBytes(StandardCharsets.UTF_8));
        assertEquals(2, group.get(3).node.proposeInCurrentTerm(List.of(entry)));
        group.get(3).processReady();
        Message delayedProposal = group.network.removeFirst();
        for (long leader : List.of(2L, 1L)) {
            group.get(3 - leader).node.transferLeader(leader);
            group.stabilize();
            assertEquals(RaftRole.LEADER, group.get(leader).role());
            group.deliver(delayedProposal);
            group.stabilize();
            assertTrue(group.get(leader).applied.isEmpty());
        }
    }

    private static TestGroup start(int voters, boolean preVote) {
        var group =
                new TestGroup(voters, config -> TestGroup.withOptions(config, true, preVote, true));
        group.elect(1);
        return group;
    }

    private OptionalInt reportAndCampaign(long id) {
        OptionalInt rank = group.get(id).node.reportDown(1);
        group.get(id).node.campaignEarly();
        return rank;
    }

    private void assertLeader(long id, long term) {
        assertEquals(RaftRole.LEADER, group.get(id).role());
        assertEquals(term, group.get(id).term());
    }
}
