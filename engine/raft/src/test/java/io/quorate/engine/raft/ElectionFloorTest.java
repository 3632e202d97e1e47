package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.MessageFactory;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests a member that may have been rolled back. */
class ElectionFloorTest {
    private final TestGroup group = new TestGroup(3);

    private RaftRole campaign(long id) {
        group.get(id).node.campaign();
        group.stabilize();
        return group.get(id).role();
    }

    @Test
    void memberNeitherVotesNorCampaignsBelowTheLastEntryOfTheFloor() {
        group.isolate(1);
        group.get(2).node.setElectionFloor(new ElectionFloor(1, new EntryId(1, 2)));
        assertEquals(RaftRole.FOLLOWER, campaign(2));
        assertNotEquals(RaftRole.LEADER, campaign(3));
        group.get(2).node.setElectionFloor(null);
        assertEquals(RaftRole.LEADER, campaign(3));
    }

    @Test
    void memberDoesNotVoteInATermInWhichItMayHaveVoted() {
        group.isolate(1);
        group.get(2).node.setElectionFloor(new ElectionFloor(2, new EntryId(1, 1)));
        assertNotEquals(RaftRole.LEADER, campaign(3));
        assertEquals(RaftRole.LEADER, campaign(3));
        assertEquals(3, group.get(3).term());
    }

    @Test
    void heartbeatDoesNotCommitAnEntryThatTheLeaderHasOverwritten() throws Exception {
        campaign(2);
        group.isolate(2);
        TestGroup.Member member = group.get(2);
        member.propose("overwritten");
        group.stabilize();
        // The member has acknowledged entry 3 of term 3, and has then been rolled back.
        member.node.setElectionFloor(new ElectionFloor(3, new EntryId(3, 3)));
        member.node.step(MessageFactory.heartbeat(2, 1, 3, 3, new byte[0]));
        assertEquals(2, member.commit());
        var append = MessageFactory.append(2, 1, 3, new EntryId(3, 3), List.of(), 3);
        assertThrows(LostEntriesException.class, () -> member.node.step(append));
    }
}
