package io.quorate.engine.raft;

import static io.quorate.engine.raft.protocol.MessageType.APP;
import static io.quorate.engine.raft.protocol.MessageType.APP_RESP;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Tests when a follower commits before the leader does (ADR 46). Member 1 is the leader. */
class FollowerCommitTest {
    private static final byte[] READ_CONTEXT = {7};

    private static TestGroup start(TestGroup group, long... participants) {
        for (long id : participants) group.get(id).node.setFollowerCommit(true);
        group.elect(1);
        return group;
    }

    private static TestGroup start(int voters) {
        return start(new TestGroup(voters), LongStream.rangeClosed(1, voters).toArray());
    }

    /** Replicates a proposal, but lets no acknowledgement reach the leader. */
    private static void proposeUnacknowledged(TestGroup group) throws Exception {
        group.dropIf(message -> message.type() == APP_RESP);
        group.get(1).propose("x");
        group.stabilize();
        assertEquals(List.of(), group.get(1).applied);
    }

    @ParameterizedTest
    @CsvSource({"2, true", "3, true", "4, false", "5, false"})
    void followerCommitsOnlyIfItIsAQuorumWithTheLeader(int voters, boolean commits)
            throws Exception {
        var group = start(voters);
        proposeUnacknowledged(group);
        assertEquals(commits, group.get(2).applied.contains("x"));
    }

    @Test
    void learnerWaitsForTheLeader() throws Exception {
        var conf = new ConfState(List.of(1L, 2L), List.of(3L), List.of(), List.of(), false);
        var group = start(new TestGroup(conf, config -> config), 1, 2, 3);
        proposeUnacknowledged(group);
        assertEquals(List.of("x"), group.get(2).applied);
        assertEquals(List.of(), group.get(3).applied);
    }

    @Test
    void followerWaitsUntilTheEntryIsDurableOnBoth() throws Exception {
        var group = start(3);
        long commit = group.get(1).commit();
        group.get(1).propose("x");
        group.get(1).processReady();
        group.deliverAll();
        group.get(2).processReady();
        assertEquals(commit, group.get(2).commit(), "not announced yet");

        group.network.clear();
        group.get(1).processReady();
        group.deliverAll();
        assertEquals(commit + 1, group.get(2).commit());
        assertEquals(commit, group.get(3).commit(), "not written yet");
        group.get(3).processReady();
        assertEquals(commit + 1, group.get(3).commit());
    }

    @Test
    void readIndexCoversWhatAFollowerHasCommitted() throws Exception {
        var group = start(3);
        proposeUnacknowledged(group);
        for (long id = 1; id <= 3; id++) {
            group.get(id).node.readIndex(READ_CONTEXT);
            group.stabilize();
            assertEquals(group.get(2).commit(), group.get(id).reads.getFirst().index());
        }
    }

    @Test
    void nothingIsAnnouncedUntilAChangeOfVotersIsApplied() throws Exception {
        var group = start(3);
        long commit = group.get(1).commit();
        group.get(1).node.proposeConfChange(TestGroup.parseChange("r3"));
        proposeUnacknowledged(group);
        assertEquals(commit, group.get(2).commit());

        group.heal();
        group.get(1).tick(1);
        group.stabilize();
        group.dropIf(message -> message.type() == APP_RESP);
        group.get(1).propose("y");
        group.stabilize();
        assertEquals(List.of("x", "y"), group.get(2).applied);
    }

    @Test
    void announcementCommitsNoEntryOfAnotherTerm() {
        var group = start(3);
        var follower = group.get(2);
        long term = follower.term();
        long commit = follower.commit();
        var previous = new EntryId(term, commit);
        var stale = new Entry(term, commit + 1, EntryType.NORMAL, new byte[0]);
        group.deliver(MessageFactory.append(2, 1, term, previous, List.of(stale), commit));
        follower.processReady();

        Message probe = MessageFactory.append(2, 3, term + 1, previous, List.of(), commit);
        group.deliver(probe.withAnnouncedIndex(commit + 1));
        assertEquals(commit, follower.commit());
    }

    @Test
    void announcementEndsWithItsTerm() {
        var group = start(3);
        var follower = group.get(2);
        long term = follower.term();
        long commit = follower.commit();
        var previous = new EntryId(term, commit);
        Message probe = MessageFactory.append(2, 1, term, previous, List.of(), commit);
        group.deliver(probe.withAnnouncedIndex(commit + 1));

        var entry = new Entry(term + 1, commit + 1, EntryType.NORMAL, new byte[0]);
        group.deliver(MessageFactory.append(2, 3, term + 1, previous, List.of(entry), commit));
        follower.processReady();
        assertEquals(commit, follower.commit());
    }

    @Test
    void announcementReplacesTheCommitNotice() throws Exception {
        var group = start(3);
        List<MessageType> types = new ArrayList<>();
        group.dropIf(message -> !types.add(message.type()));
        group.get(1).propose("x");
        group.stabilize();
        assertEquals(List.of(APP, APP, APP, APP, APP_RESP, APP_RESP), types);
    }

    @Test
    void memberOfAnEarlierBuildGetsTheCommitIndexWithoutAHeartbeat() throws Exception {
        var group = start(new TestGroup(3), 1, 2);
        group.get(1).propose("x");
        group.stabilize();
        assertEquals(List.of("x"), group.get(3).applied);

        group.get(2).restart();
        group.get(1).propose("y");
        group.stabilize();
        group.get(1).propose("z");
        group.stabilize();
        assertTrue(group.get(2).applied.contains("z"));
    }

    @Test
    void leaderOfAnEarlierBuildAnnouncesNothing() throws Exception {
        var group = start(new TestGroup(3), 2, 3);
        proposeUnacknowledged(group);
        assertEquals(List.of(), group.get(2).applied);
    }
}
