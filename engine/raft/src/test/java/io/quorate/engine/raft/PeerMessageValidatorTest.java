package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;
import io.quorate.engine.raft.tracker.Progress;

import org.junit.jupiter.api.Test;

import java.util.List;

/**
 * Tests each validation rule. The messages are otherwise harmless, in most cases because their term
 * is stale.
 */
class PeerMessageValidatorTest {
    private static final byte[] NO_DATA = {};
    private static final ConfState VOTERS = ConfState.ofVoters(List.of(1L, 2L));

    private static void assertRejected(String reason, Message message, boolean hasSnapshotBody) {
        var e =
                assertThrows(
                        IllegalArgumentException.class,
                        () -> PeerMessageValidator.validate(message, hasSnapshotBody));
        assertTrue(e.getMessage().contains(reason), e.getMessage());
    }

    private static Message append(long entryTerm, long entryIndex) {
        var entry = new Entry(entryTerm, entryIndex, EntryType.NORMAL, NO_DATA);
        return MessageFactory.append(1, 2, 1, new EntryId(1, 1), List.of(entry), 1);
    }

    private static Message snapshot(long term, ConfState conf) {
        return MessageFactory.snapshot(1, 2, 1, new Snapshot(1, term, conf, NO_DATA));
    }

    @Test
    void rejectsLocalTypesAndReservedSenders() {
        assertRejected("local", MessageFactory.withoutPayload(MessageType.BEAT, 1, 2, 1), false);
        for (long from : new long[] {0, 1, RawNode.APPEND_THREAD, RawNode.APPLY_THREAD}) {
            assertRejected(
                    "sender",
                    MessageFactory.withoutPayload(MessageType.VOTE_RESP, 1, from, 1),
                    false);
        }
    }

    @Test
    void rejectsMissingTermAndNumbersOutOfRange() {
        assertRejected(
                "no term",
                MessageFactory.withoutPayload(MessageType.HEARTBEAT_RESP, 1, 2, 0),
                false);
        assertRejected("out of range", MessageFactory.appendAccepted(1, 2, 1, -1), false);
        assertRejected(
                "out of range", MessageFactory.appendAccepted(1, 2, 1, Long.MAX_VALUE), false);
    }

    @Test
    void rejectsWrongNumberOfEntries() {
        assertRejected("entries", MessageFactory.withoutPayload(MessageType.PROP, 1, 2, 1), false);
        assertRejected(
                "entry", MessageFactory.withoutPayload(MessageType.READ_INDEX, 1, 2, 1), false);
    }

    @Test
    void rejectsEntriesThatDoNotContinueTheLog() {
        PeerMessageValidator.validate(append(1, 2), false);
        assertRejected("consecutive", append(1, 3), false);
        assertRejected("out of order", append(0, 2), false);
        assertRejected("out of order", append(2, 2), false);
    }

    @Test
    void rejectsInconsistentSnapshots() {
        PeerMessageValidator.validate(snapshot(1, VOTERS), true);
        assertRejected("no snapshot body", snapshot(1, VOTERS), false);
        assertRejected("has a snapshot body", append(1, 2), true);
        assertRejected("out of range", snapshot(2, VOTERS), true);
        assertRejected("membership", snapshot(1, ConfState.ofVoters(List.of(1L, 1L))), true);
    }

    @Test
    void acceptsForwardedRequestsThatReturnToTheirSender() {
        List<Entry> singleEntry = List.of(new Entry(0, 0, EntryType.NORMAL, NO_DATA));
        PeerMessageValidator.validate(MessageFactory.propose(1, 1, singleEntry), false);
        PeerMessageValidator.validate(MessageFactory.readIndex(1, 1, 0, singleEntry), false);
        PeerMessageValidator.validate(
                MessageFactory.withoutPayload(MessageType.TRANSFER_LEADER, 1, 1, 1), false);
    }

    @Test
    void leaderIgnoresResponseBeyondItsLog() throws Exception {
        TestGroup.Member leader = new TestGroup(3).elect(1);
        leader.node.step(MessageFactory.appendRejected(1, 2, leader.term(), 9, new EntryId(1, 1)));
        assertEquals(Progress.State.REPLICATE, leader.progress(2).state());
    }

    /** Protobuf treats a known field with another wire type as unknown; our codec rejects it. */
    @Test
    void leaderReplacesUndecodableConfChangeWithEmptyEntry() throws Exception {
        var group = new TestGroup(3);
        TestGroup.Member leader = group.elect(1);
        byte[] data = {1 << 3 | 2, 0};
        leader.node.propose(List.of(new Entry(0, 0, EntryType.CONF_CHANGE_V2, data)));
        group.stabilize();
        Entry lastEntry = leader.storage.entries(3, 4, RaftLogView.NO_LIMIT).getFirst();
        assertEquals(EntryType.NORMAL, lastEntry.type());
    }

    @Test
    void rejectsPayloadsThatTheTypeDoesNotUse() {
        List<Entry> large = List.of(new Entry(0, 0, EntryType.NORMAL, new byte[257]));
        assertRejected("oversized", MessageFactory.heartbeat(1, 2, 1, 0, new byte[257]), false);
        assertRejected("oversized", MessageFactory.readIndex(1, 2, 1, large), false);
        assertRejected(
                "has entries",
                MessageFactory.heartbeat(1, 2, 1, 0, NO_DATA).withEntries(large),
                false);
    }

    @Test
    void commitIndexBeyondTheLogStopsAFollowerOnlyIfItPersists() throws Exception {
        var group = new TestGroup(3);
        long term = group.elect(1).term();
        TestGroup.Member follower = group.get(2);
        long commit = follower.commit();
        Message invalid = MessageFactory.heartbeat(2, 1, term, commit + 1, NO_DATA);
        for (int tick = 0; tick < 3 * TestGroup.ELECTION_TICKS; tick++) {
            follower.tick(1);
            for (int i = 0; i < 3 * TestGroup.ELECTION_TICKS; i++) follower.node.step(invalid);
            follower.node.step(MessageFactory.heartbeat(2, 1, term, commit, NO_DATA));
        }
        assertEquals(commit, follower.commit());

        // The leader also repeats appends, which the follower rejects.
        Message append =
                MessageFactory.append(2, 1, term, new EntryId(term, commit + 1), List.of(), 0);
        for (int tick = 0; tick < TestGroup.ELECTION_TICKS; tick++) {
            follower.node.step(invalid);
            follower.tick(1);
            follower.node.step(append);
        }
        var e = assertThrows(IllegalStateException.class, () -> follower.node.step(invalid));
        assertTrue(
                e.getMessage().contains("lacks entries that it had acknowledged"), e::getMessage);
    }

    @Test
    void leaderLimitsPendingReadsFromTheNetwork() throws Exception {
        var group = new TestGroup(3);
        TestGroup.Member leader = group.elect(1);
        List<Entry> context = List.of(new Entry(0, 0, EntryType.NORMAL, NO_DATA));
        for (int i = 0; i < Leader.MAX_PENDING_READS + 10; i++) {
            leader.node.step(MessageFactory.readIndex(1, 2, 0, context));
        }
        group.stabilize();
        assertEquals(Leader.MAX_PENDING_READS, group.get(2).reads.size());
    }
}
