package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests linearizable reads with ReadIndex (dissertation §6.4). */
class ReadIndexTest {
    private static void requestReadIndex(TestGroup.Member member, String context) {
        member.node.readIndex(context.getBytes(UTF_8));
    }

    private static List<String> confirmedReadContexts(TestGroup.Member member) {
        return member.reads.stream().map(read -> new String(read.context(), UTF_8)).toList();
    }

    @Test
    @Tag("RA-04")
    void majorityConfirmsRead() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.get(1).propose("x");
        group.stabilize();
        group.isolate(3);
        requestReadIndex(group.get(1), "r");
        group.stabilize();
        assertEquals(List.of("r"), confirmedReadContexts(group.get(1)));
        assertEquals(group.get(1).commit(), group.get(1).reads.getFirst().index());
    }

    @Test
    @Tag("RA-04")
    void deposedLeaderConfirmsNoRead() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(1);
        group.elect(2);
        group.get(2).propose("newer");
        requestReadIndex(group.get(1), "stale");
        group.stabilize();
        assertEquals(List.of(), confirmedReadContexts(group.get(1)));
        group.heal();
        group.get(1).tick(1);
        group.get(2).tick(1);
        group.stabilize();
        assertEquals(RaftRole.FOLLOWER, group.get(1).role());
        assertEquals(List.of(), confirmedReadContexts(group.get(1)));
    }

    @Test
    @Tag("RA-04")
    @Tag("T12")
    void responseToOlderRoundDoesNotConfirmNewRead() {
        var group = new TestGroup(3);
        group.elect(1);
        requestReadIndex(group.get(1), "same");
        group.get(1).processReady();
        var firstRound = List.copyOf(group.network);
        group.network.clear();
        // Delay the responses of the first round.
        firstRound.forEach(group::deliver);
        group.get(2).processReady();
        group.get(3).processReady();
        var responses = List.copyOf(group.network);
        group.network.clear();
        requestReadIndex(group.get(1), "same");
        responses.forEach(group::deliver);
        group.get(1).processReady();
        assertEquals(List.of("same"), confirmedReadContexts(group.get(1)));
        group.stabilize();
        assertEquals(List.of("same", "same"), confirmedReadContexts(group.get(1)));
    }

    @Test
    void oneRoundConfirmsAllPendingReads() {
        var group = new TestGroup(3);
        group.elect(1);
        group.dropIf(message -> message.type() == MessageType.HEARTBEAT);
        for (var context : List.of("a", "b", "c")) requestReadIndex(group.get(1), context);
        group.stabilize();
        assertEquals(List.of(), confirmedReadContexts(group.get(1)));
        group.heal();
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(List.of("a", "b", "c"), confirmedReadContexts(group.get(1)));
    }

    @Test
    void followerForwardsReadToLeader() {
        var group = new TestGroup(3);
        group.elect(1);
        requestReadIndex(group.get(3), "f");
        group.stabilize();
        assertEquals(List.of("f"), confirmedReadContexts(group.get(3)));
        assertEquals(group.get(1).commit(), group.get(3).reads.getFirst().index());
        assertEquals(List.of(), confirmedReadContexts(group.get(1)));
    }

    @Test
    void readWithoutLeaderIsDropped() {
        var group = new TestGroup(3);
        requestReadIndex(group.get(3), "f");
        group.stabilize();
        group.elect(1);
        assertEquals(List.of(), confirmedReadContexts(group.get(3)));
    }

    @Test
    void newLeaderDefersReadsUntilCommitInItsTerm() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.get(1).propose("x");
        group.stabilize();
        long acknowledgedIndex = group.get(1).commit();
        // Member 2 becomes leader, but its first entry is not replicated.
        group.dropIf(m -> m.type() == MessageType.APP || m.type() == MessageType.HEARTBEAT);
        group.elect(2);
        requestReadIndex(group.get(2), "early");
        group.stabilize();
        assertEquals(List.of(), confirmedReadContexts(group.get(2)));
        group.heal();
        group.get(2).tick(1);
        group.stabilize();
        assertEquals(List.of("early"), confirmedReadContexts(group.get(2)));
        assertTrue(group.get(2).reads.getFirst().index() > acknowledgedIndex);
    }

    @Test
    void leaseBasedReadNeedsNoHeartbeat() {
        var group =
                new TestGroup(
                        3,
                        config ->
                                TestGroup.withOptions(
                                        config,
                                        config.maxMessageBytes(),
                                        256,
                                        true,
                                        false,
                                        false,
                                        RaftConfig.ReadMode.LEASE_BASED));
        group.elect(1);
        requestReadIndex(group.get(1), "r");
        var ready = group.get(1).processReady();
        assertEquals(1, ready.readStates().size());
        assertEquals(List.of(), ready.messages());
    }

    @Test
    void pendingReadsCompleteWhenOneVoterRemains() throws Exception {
        var group = new TestGroup(2);
        group.elect(1);
        group.get(1).node.proposeConfChange(TestGroup.parseChange("r2"));
        group.dropIf(message -> message.type() == MessageType.HEARTBEAT);
        requestReadIndex(group.get(1), "r");
        group.stabilize();
        assertEquals(List.of(1L), group.get(1).status().conf().voters());
        assertEquals(List.of("r"), confirmedReadContexts(group.get(1)));
    }

    @Test
    void contextIsReturnedUnchanged() {
        var group = new TestGroup(1);
        group.elect(1);
        byte[] context = {0, -1, 7};
        group.get(1).node.readIndex(context);
        group.stabilize();
        assertArrayEquals(context, group.get(1).reads.getFirst().context());
    }
}
