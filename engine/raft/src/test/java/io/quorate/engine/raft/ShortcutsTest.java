package io.quorate.engine.raft;

import static io.quorate.engine.raft.MessageType.APP;
import static io.quorate.engine.raft.MessageType.APP_RESP;
import static io.quorate.engine.raft.MessageType.HEARTBEAT;
import static io.quorate.engine.raft.MessageType.READ_INDEX;
import static io.quorate.engine.raft.MessageType.READ_INDEX_RESP;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/** The messages that are spared, and where they must not be (ADR 28). */
class ShortcutsTest {
    private static final byte[] READ = {7};

    private static List<MessageType> settle(Group group) {
        List<MessageType> sent = new ArrayList<>();
        group.lose(message -> !sent.add(message.type()));
        group.settle();
        return sent;
    }

    @Test
    void entriesAreAnsweredAndTheirCommitIsNot() throws Exception {
        var group = new Group(3);
        group.elect(1).propose("x");
        assertEquals(List.of(APP, APP, APP_RESP, APP_RESP, APP, APP), settle(group));
        assertEquals(List.of("x"), group.get(3).applied);
    }

    @Test
    void aMemberThatMissedTheEntriesRejectsTheirCommitAndGetsThem() throws Exception {
        var group = new Group(3);
        group.elect(1).propose("x");
        group.get(1).work();
        group.network.removeIf(message -> message.to() == 3);
        group.settle();
        assertEquals(List.of("x"), group.get(3).applied);
    }

    @Test
    void aLostAnswerIsAskedForAfterTheNextHeartbeat() throws Exception {
        var group = new Group(3);
        var leader = group.elect(1);
        group.lose(message -> message.from() == 3);
        leader.propose("x");
        group.settle();
        group.heal();
        leader.tick(1);
        group.settle();
        assertEquals(leader.commit(), leader.progress(3).match());
    }

    @Test
    @Tag("RA-04")
    void aFollowerOfThreeReadsInOneRoundTrip() {
        var group = new Group(3);
        var leader = group.elect(1);
        group.get(2).node.readIndex(READ);
        assertEquals(List.of(READ_INDEX, READ_INDEX_RESP), settle(group));
        assertEquals(leader.commit(), group.get(2).reads.getFirst().index());
    }

    @Test
    @Tag("RA-04")
    void twoOfFourOrFiveConfirmNothing() {
        assertWaitsForOthers(new Group(4), "", 2);
        assertWaitsForOthers(new Group(5), "", 2);
    }

    @Test
    @Tag("RA-04")
    void aLearnerConfirmsNothing() {
        assertWaitsForOthers(new Group(4), "l4", 4);
    }

    private static void assertWaitsForOthers(Group group, String change, long reader) {
        var leader = group.elect(1);
        if (!change.isEmpty()) leader.node.applyConfChange(Group.change(change));
        group.isolate(1, reader);
        group.get(reader).node.readIndex(READ);
        group.settle();
        assertEquals(List.of(), group.get(reader).reads);
        group.heal();
        leader.tick(1);
        group.settle();
        assertEquals(1, group.get(reader).reads.size());
    }

    @Test
    @Tag("RA-04")
    void aRequestOfAnotherTermOrOfNoneWaitsForHeartbeats() {
        var group = new Group(3);
        long term = group.elect(1).term();
        group.lose(message -> message.type() == HEARTBEAT);
        var context = List.of(new Entry(0, 0, EntryType.NORMAL, READ));
        for (long followed : new long[] {0, term - 1, term + 1}) {
            group.deliver(Messages.readIndex(1, 2, followed, context));
        }
        // Nor does a member that passes a request on vouch for its sender.
        group.deliver(Messages.readIndex(3, 2, term + 1, context));
        group.settle();
        assertEquals(List.of(), group.get(2).reads);
    }
}
