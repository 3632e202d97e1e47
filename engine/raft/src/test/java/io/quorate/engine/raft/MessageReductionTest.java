package io.quorate.engine.raft;

import static io.quorate.engine.raft.protocol.MessageType.APP;
import static io.quorate.engine.raft.protocol.MessageType.APP_RESP;
import static io.quorate.engine.raft.protocol.MessageType.HEARTBEAT;
import static io.quorate.engine.raft.protocol.MessageType.READ_INDEX;
import static io.quorate.engine.raft.protocol.MessageType.READ_INDEX_RESP;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/**
 * Tests which messages {@code reduceMessages} omits, and the cases in which they must still be sent
 * (ADR 28).
 */
class MessageReductionTest {
    private static final byte[] READ_CONTEXT = {7};

    private static List<MessageType> stabilizeAndRecordMessageTypes(TestGroup group) {
        List<MessageType> sentTypes = new ArrayList<>();
        group.dropIf(message -> !sentTypes.add(message.type()));
        group.stabilize();
        return sentTypes;
    }

    @Test
    void commitNoticeGetsNoResponse() throws Exception {
        var group = new TestGroup(3);
        group.elect(1).propose("x");
        assertEquals(
                List.of(APP, APP, APP_RESP, APP_RESP, APP, APP),
                stabilizeAndRecordMessageTypes(group));
        assertEquals(List.of("x"), group.get(3).applied);
    }

    @Test
    void rejectedCommitNoticeTriggersResend() throws Exception {
        var group = new TestGroup(3);
        group.elect(1).propose("x");
        group.get(1).processReady();
        group.network.removeIf(message -> message.to() == 3);
        group.stabilize();
        assertEquals(List.of("x"), group.get(3).applied);
    }

    @Test
    void repeatedProbesCarryNoEntries() throws Exception {
        var group = new TestGroup(3);
        var leader = group.elect(1);
        leader.node.reportUnreachable(3);
        List<Integer> probeSizes = new ArrayList<>();
        group.dropIf(message ->
                message.to() == 3
                        && message.type() == APP
                        && probeSizes.add(message.entries().size()));
        leader.propose("x");
        for (int i = 0; i < 3; i++) {
            group.stabilize();
            leader.tick(1);
        }
        assertEquals(List.of(1, 0, 0), probeSizes);
        group.heal();
        group.stabilize();
        assertEquals(List.of("x"), group.get(3).applied);
    }

    @Test
    void readsCheckForLostAppendsOncePerHeartbeatInterval() throws Exception {
        var group = new TestGroup(2);
        var leader = group.elect(1);
        leader.propose("x");
        leader.processReady();
        group.network.clear();
        List<MessageType> appends = new ArrayList<>();
        group.dropIf(message -> message.type() == APP && appends.add(APP));
        for (int interval = 1; interval <= 3; interval++) {
            for (int read = 0; read < 5; read++) {
                leader.node.readIndex(READ_CONTEXT);
                group.stabilize();
            }
            assertEquals(interval, appends.size());
            leader.node.readIndex(READ_CONTEXT);
            leader.tick(1);
        }
    }

    @Test
    void lostAppendResponseIsRecoveredAfterHeartbeat() throws Exception {
        var group = new TestGroup(3);
        var leader = group.elect(1);
        group.dropIf(message -> message.from() == 3);
        leader.propose("x");
        group.stabilize();
        group.heal();
        leader.tick(1);
        group.stabilize();
        assertEquals(leader.commit(), leader.progress(3).match());
    }

    @Test
    @Tag("RA-04")
    void followerReadTakesOneRoundTripWithThreeVoters() {
        var group = new TestGroup(3);
        var leader = group.elect(1);
        group.get(2).node.readIndex(READ_CONTEXT);
        assertEquals(List.of(READ_INDEX, READ_INDEX_RESP), stabilizeAndRecordMessageTypes(group));
        assertEquals(leader.commit(), group.get(2).reads.getFirst().index());
    }

    @Test
    @Tag("RA-04")
    void followerReadNeedsHeartbeatsWithFourOrFiveVoters() {
        assertReadNeedsHeartbeats(new TestGroup(4), "", 2);
        assertReadNeedsHeartbeats(new TestGroup(5), "", 2);
    }

    @Test
    @Tag("RA-04")
    void learnerReadNeedsHeartbeats() {
        assertReadNeedsHeartbeats(new TestGroup(4), "l4", 4);
    }

    private static void assertReadNeedsHeartbeats(TestGroup group, String change, long readerId) {
        var leader = group.elect(1);
        if (!change.isEmpty()) leader.node.applyConfChange(TestGroup.parseChange(change));
        group.isolate(1, readerId);
        group.get(readerId).node.readIndex(READ_CONTEXT);
        group.stabilize();
        assertEquals(List.of(), group.get(readerId).reads);
        group.heal();
        leader.tick(1);
        group.stabilize();
        assertEquals(1, group.get(readerId).reads.size());
    }

    @Test
    @Tag("RA-04")
    void readWithWrongOrMissingTermNeedsHeartbeats() {
        var group = new TestGroup(3);
        long term = group.elect(1).term();
        group.dropIf(message -> message.type() == HEARTBEAT);
        var context = List.of(new Entry(0, 0, EntryType.NORMAL, READ_CONTEXT));
        for (long senderTerm : new long[] {0, term - 1, term + 1}) {
            group.deliver(MessageFactory.readIndex(1, 2, senderTerm, context));
        }
        // A member that relays a request must not attach its own term.
        group.deliver(MessageFactory.readIndex(3, 2, term + 1, context));
        group.stabilize();
        assertEquals(List.of(), group.get(2).reads);
    }
}
