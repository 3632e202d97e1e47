package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.engine.raft.confchange.ConfChange;
import io.quorate.engine.raft.confchange.ConfChangeCodec;
import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryType;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.Message;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Tests a single voter with asynchronous storage writes, as used by a single-member server. */
class SingleVoterTest {
    private final MemoryLogStorage storage = new MemoryLogStorage();
    private final ArrayDeque<Message> pendingAppends = new ArrayDeque<>();
    private final ArrayDeque<Message> pendingApplies = new ArrayDeque<>();
    private final List<Entry> appliedEntries = new ArrayList<>();
    private final List<ReadState> readStates = new ArrayList<>();
    private RawNode node = newNode(0);

    private RawNode newNode(long appliedIndex) {
        return new RawNode(
                new RaftConfig.Builder(1)
                        .applied(appliedIndex)
                        .asyncStorageWrites(true)
                        .maxMessageBytes(1 << 20)
                        .maxCommittedBytesPerReady(1 << 20)
                        .maxUncommittedBytes(1 << 12)
                        .checkQuorum(true)
                        .preVote(true)
                        .build(storage, new Random(1)));
    }

    /** Takes a Ready and queues its append and apply messages. */
    private Ready takeReady() {
        var ready = node.ready();
        for (var message : ready.messages()) {
            if (message.to() == RawNode.APPEND_THREAD) pendingAppends.add(message);
            else if (message.to() == RawNode.APPLY_THREAD) pendingApplies.add(message);
            else throw new AssertionError("a single voter must not send to peers: " + message);
        }
        readStates.addAll(ready.readStates());
        return ready;
    }

    private void processNextAppend() throws Exception {
        var append = pendingAppends.poll();
        storage.store(append);
        for (var response : append.responses()) node.step(response);
    }

    private void processNextApply() throws Exception {
        var apply = pendingApplies.poll();
        for (var entry : apply.entries()) {
            if (entry.type() != EntryType.NORMAL) {
                node.applyConfChange(ConfChangeCodec.decode(entry));
            }
            appliedEntries.add(entry);
        }
        for (var response : apply.responses()) node.step(response);
    }

    private void runUntilIdle() throws Exception {
        while (node.hasReady() || !pendingAppends.isEmpty() || !pendingApplies.isEmpty()) {
            if (node.hasReady()) takeReady();
            if (!pendingAppends.isEmpty()) processNextAppend();
            if (!pendingApplies.isEmpty()) processNextApply();
        }
    }

    private void becomeLeader() throws Exception {
        node.bootstrap(List.of(new BootstrapPeer(1, "member one".getBytes(UTF_8))));
        node.campaign();
        runUntilIdle();
        // The unapplied configuration change blocked the first campaign.
        node.campaign();
        runUntilIdle();
        assertEquals(new SoftState(1, RaftRole.LEADER), node.status().softState());
    }

    private List<String> appliedPayloads() {
        return appliedEntries.stream()
                .filter(entry -> entry.type() == EntryType.NORMAL)
                .map(entry -> new String(entry.data(), UTF_8))
                .filter(text -> !text.isEmpty())
                .toList();
    }

    @Test
    void bootstrapReturnsInitialConfChangeForApply() throws Exception {
        node.bootstrap(List.of(new BootstrapPeer(1, "member one".getBytes(UTF_8))));
        assertEquals(List.of(1L), node.status().conf().voters());
        var ready = takeReady();
        assertEquals(new HardState(1, 0, 1), ready.hardState());
        assertEquals(1, ready.entries().size());
        // Committed, but not yet stable locally.
        assertTrue(ready.committedEntries().isEmpty());
        processNextAppend();
        takeReady();
        var change = ConfChangeCodec.decode(pendingApplies.peek().entries().getFirst());
        assertEquals(List.of(new ConfChange.Step(ConfChange.Kind.ADD_NODE, 1)), change.steps());
        assertArrayEquals("member one".getBytes(UTF_8), change.context());
        processNextApply();
        assertEquals(1, node.status().applied());
    }

    @Test
    void bootstrapNeedsAnEmptyLog() throws Exception {
        becomeLeader();
        assertThrows(
                IllegalStateException.class,
                () -> node.bootstrap(List.of(new BootstrapPeer(1, new byte[0]))));
    }

    @Test
    @Tag("DD-09")
    @Tag("T2")
    void proposalCommitsOnlyAfterLocalAppendIsStable() throws Exception {
        becomeLeader();
        long commitBefore = node.status().hardState().commit();
        node.propose("x".getBytes(UTF_8));
        var ready = takeReady();
        assertEquals(1, ready.entries().size());
        assertTrue(ready.mustSync());
        assertFalse(node.hasReady());
        assertEquals(commitBefore, node.status().hardState().commit());

        processNextAppend();
        assertEquals(commitBefore + 1, node.status().hardState().commit());
        takeReady();
        processNextApply();
        assertEquals(List.of("x"), appliedPayloads());
    }

    @Test
    void appendsPipelineAndCommitInOrder() throws Exception {
        becomeLeader();
        for (var text : List.of("a", "b", "c")) {
            node.propose(text.getBytes(UTF_8));
            takeReady();
        }
        assertEquals(3, pendingAppends.size());
        long commitBefore = node.status().hardState().commit();
        processNextAppend();
        assertEquals(commitBefore + 1, node.status().hardState().commit());
        runUntilIdle();
        assertEquals(List.of("a", "b", "c"), appliedPayloads());
    }

    @Test
    void becomesLeaderOnlyAfterVoteIsStable() throws Exception {
        node.bootstrap(List.of(new BootstrapPeer(1, new byte[0])));
        runUntilIdle();
        node.campaign();
        takeReady();
        processNextAppend();
        assertEquals(RaftRole.CANDIDATE, node.status().softState().role());
        var ready = takeReady();
        assertEquals(new HardState(2, 1, 1), ready.hardState());
        processNextAppend();
        assertEquals(RaftRole.LEADER, node.status().softState().role());
    }

    @Test
    void restartResumesFromAppliedIndex() throws Exception {
        becomeLeader();
        node.propose("a".getBytes(UTF_8));
        node.propose("b".getBytes(UTF_8));
        runUntilIdle();
        long lastAppliedIndex = appliedEntries.getLast().index();
        var conf = node.status().conf();
        storage.createSnapshot(lastAppliedIndex - 1, conf, new byte[0]);
        appliedEntries.clear();

        node = newNode(lastAppliedIndex - 1);
        runUntilIdle();
        assertEquals(List.of("b"), appliedPayloads());
        for (int i = 0; i < 20; i++) node.tick();
        runUntilIdle();
        assertEquals(RaftRole.LEADER, node.status().softState().role());
        assertEquals(3, node.status().hardState().term());
    }

    @Test
    void readAfterRestartWaitsForCommitInNewTerm() throws Exception {
        becomeLeader();
        node.propose("acknowledged".getBytes(UTF_8));
        runUntilIdle();
        long acknowledgedIndex = node.status().hardState().commit();
        storage.createSnapshot(1, node.status().conf(), new byte[0]);
        // The commit index is not synced, so a crash may lower it.
        var hardState = storage.hardState();
        storage.setHardState(new HardState(hardState.term(), hardState.vote(), 1));

        node = newNode(1);
        node.campaign();
        takeReady();
        processNextAppend();
        takeReady();
        processNextAppend();
        assertEquals(RaftRole.LEADER, node.status().softState().role());
        node.readIndex("early".getBytes(UTF_8));
        takeReady();
        assertTrue(readStates.isEmpty());

        runUntilIdle();
        assertEquals(1, readStates.size());
        assertArrayEquals("early".getBytes(UTF_8), readStates.getFirst().context());
        assertTrue(readStates.getFirst().index() > acknowledgedIndex);
    }

    @Test
    void singleVoterConfirmsReadsImmediately() throws Exception {
        becomeLeader();
        node.readIndex("r".getBytes(UTF_8));
        var ready = takeReady();
        assertEquals(1, ready.readStates().size());
        assertEquals(node.status().hardState().commit(), ready.readStates().getFirst().index());
        assertTrue(ready.messages().isEmpty());
    }

    @Test
    void campaignWaitsForConfChangesToBeApplied() throws Exception {
        node.bootstrap(List.of(new BootstrapPeer(1, new byte[0])));
        node.campaign();
        assertEquals(RaftRole.FOLLOWER, node.status().softState().role());
        runUntilIdle();
        node.campaign();
        assertNotNull(node.ready().softState());
    }

    @Test
    void readyIsNotModifiedByLaterCalls() throws Exception {
        becomeLeader();
        node.propose("a".getBytes(UTF_8));
        var firstReady = takeReady();
        node.propose("b".getBytes(UTF_8));
        node.readIndex("r".getBytes(UTF_8));
        takeReady();
        assertEquals(1, firstReady.entries().size());
        assertEquals(1, firstReady.messages().size());
        assertTrue(firstReady.readStates().isEmpty());
        assertEquals(2, pendingAppends.size());
        assertEquals(2, pendingAppends.peekFirst().responses().size());
    }

    @Test
    void uncommittedBytesAreLimited() throws Exception {
        becomeLeader();
        byte[] largePayload = new byte[1 << 11];
        node.propose(largePayload);
        node.propose(largePayload);
        assertThrows(ProposalDroppedException.class, () -> node.propose(new byte[1]));
        runUntilIdle();
        node.propose(new byte[1]);
    }

    @Test
    void advanceThrowsWithAsyncStorageWrites() throws Exception {
        becomeLeader();
        node.propose("a".getBytes(UTF_8));
        var ready = takeReady();
        assertThrows(IllegalStateException.class, () -> node.advance(ready));
    }
}
