package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.ConfState;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Random;

/** Tests a follower with asynchronous log and state machine storage across leader changes. */
class AsyncStorageTest {
    private final MemoryLogStorage storage = new MemoryLogStorage();
    private final RawNode node = newFollower();

    private RawNode newFollower() {
        var conf = ConfState.ofVoters(List.of(1L, 2L, 3L));
        storage.applySnapshot(new Snapshot(1, 1, conf, new byte[0]));
        storage.setHardState(new HardState(1, 0, 1));
        return new RawNode(
                new RaftConfig.Builder(3)
                        .applied(1)
                        .asyncStorageWrites(true)
                        .maxMessageBytes(1 << 20)
                        .maxCommittedBytesPerReady(1 << 20)
                        .build(storage, new Random(1)));
    }

    private Message nextMessage(MessageType type) {
        return node.ready().messages().stream()
                .filter(message -> message.type() == type)
                .findFirst()
                .orElseThrow();
    }

    private void store(Message append) throws Exception {
        storage.store(append);
        for (var response : append.responses()) {
            if (response.to() == 3) node.step(response);
        }
    }

    /** Returns the STORAGE_APPLY message of a change that adds learner 4. */
    private Message pendingConfChange() throws Exception {
        var change = TestGroup.parseChange("l4");
        var entry = new Entry(2, 2, change.encoding(), ConfChangeCodec.encode(change));
        node.step(MessageFactory.append(3, 1, 2, new EntryId(1, 1), List.of(entry), 2));
        store(nextMessage(MessageType.STORAGE_APPEND));
        return nextMessage(MessageType.STORAGE_APPLY);
    }

    private static Snapshot snapshotAt(long index, List<Long> learners) {
        var voters = List.of(1L, 2L, 3L);
        var conf = new ConfState(voters, learners, List.of(), List.of(), false);
        return new Snapshot(index, 2, conf, new byte[0]);
    }

    @Test
    void earlierConfChangeAppliesToPreSnapshotConfiguration() throws Exception {
        var applyMessage = pendingConfChange();
        node.step(MessageFactory.snapshot(3, 1, 2, snapshotAt(50, List.of())));
        var installMessage = nextMessage(MessageType.STORAGE_APPEND);

        // Learner 4 was added by entry 2 and removed before entry 50.
        var change = ConfChangeCodec.decode(applyMessage.entries().getFirst());
        assertEquals(List.of(4L), node.applyConfChange(change).learners());
        assertEquals(List.of(), node.status().conf().learners());
        node.step(applyMessage.responses().getFirst());
        assertEquals(2, node.status().applied());

        store(installMessage);
        assertEquals(50, node.status().applied());
        assertEquals(List.of(), node.status().conf().learners());
    }

    @Test
    void earlierApplyMayCompleteAfterSnapshotInstall() throws Exception {
        var applyMessage = pendingConfChange();
        node.step(MessageFactory.snapshot(3, 1, 2, snapshotAt(50, List.of(4L))));
        store(nextMessage(MessageType.STORAGE_APPEND));
        node.step(applyMessage.responses().getFirst());
        assertEquals(50, node.status().applied());
        assertEquals(List.of(4L), node.status().conf().learners());
    }

    @Test
    @Tag("T17")
    void secondSnapshotReplacesFirst() throws Exception {
        node.step(MessageFactory.snapshot(3, 1, 2, snapshotAt(50, List.of())));
        var firstWrite = nextMessage(MessageType.STORAGE_APPEND);
        node.step(MessageFactory.snapshot(3, 1, 2, snapshotAt(80, List.of(4L))));
        var secondWrite = nextMessage(MessageType.STORAGE_APPEND);
        store(firstWrite);
        assertEquals(50, node.status().applied());
        assertTrue(node.raft.log.unstable().snapshot() != null);
        store(secondWrite);
        assertEquals(80, node.status().applied());
        assertEquals(81, node.raft.log.firstIndex());
        assertEquals(List.of(4L), node.status().conf().learners());
    }

    @Test
    void doesNotCampaignWhileInstallingSnapshot() throws Exception {
        node.step(MessageFactory.snapshot(3, 1, 2, snapshotAt(50, List.of())));
        node.campaign();
        assertEquals(RaftRole.FOLLOWER, node.status().softState().role());
        store(nextMessage(MessageType.STORAGE_APPEND));
        node.campaign();
        assertEquals(RaftRole.CANDIDATE, node.status().softState().role());
    }

    /** The ABA problem: writes complete in order, but the leader changes in the meantime. */
    @Test
    void rewrittenEntryIsStableOnlyAfterLastWrite() throws Exception {
        var previous = new EntryId(1, 1);
        var originalEntries = List.of(new Entry(2, 2, EntryType.NORMAL, new byte[] {1}));
        var conflictingEntries = List.of(new Entry(3, 2, EntryType.NORMAL, new byte[] {2}));
        node.step(MessageFactory.append(3, 1, 2, previous, originalEntries, 1));
        var firstWrite = nextMessage(MessageType.STORAGE_APPEND);
        node.step(MessageFactory.append(3, 2, 3, previous, conflictingEntries, 1));
        var secondWrite = nextMessage(MessageType.STORAGE_APPEND);
        // The leader of term 2 is re-elected in term 4 and commits its original entry.
        node.step(MessageFactory.append(3, 1, 4, previous, originalEntries, 2));
        var thirdWrite = nextMessage(MessageType.STORAGE_APPEND);

        store(firstWrite);
        // The entry is the same, but the conflicting write is still pending.
        assertEquals(1, node.raft.log.unstable().size());
        store(secondWrite);
        assertEquals(1, node.raft.log.unstable().size());
        store(thirdWrite);
        assertEquals(0, node.raft.log.unstable().size());
        assertEquals(originalEntries, nextMessage(MessageType.STORAGE_APPLY).entries());
    }

    @Test
    void appendResponseWaitsForStorage() throws Exception {
        var entries = List.of(new Entry(2, 2, EntryType.NORMAL, new byte[] {1}));
        node.step(MessageFactory.append(3, 1, 2, new EntryId(1, 1), entries, 1));
        var messages = node.ready().messages();
        assertEquals(1, messages.size());
        var response = messages.getFirst().responses().getFirst();
        assertEquals(MessageType.APP_RESP, response.type());
        assertEquals(2, response.index());
    }

    @Test
    void voteResponseWaitsForStorage() throws Exception {
        var request =
                MessageFactory.voteRequest(
                        MessageType.VOTE, 3, 1, 2, new EntryId(1, 1), new byte[0]);
        node.step(request);
        var messages = node.ready().messages();
        assertEquals(1, messages.size());
        assertEquals(1, messages.getFirst().vote());
        assertEquals(MessageType.VOTE_RESP, messages.getFirst().responses().getFirst().type());
    }
}
