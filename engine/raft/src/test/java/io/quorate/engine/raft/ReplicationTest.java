package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.protocol.Entry;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.HardState;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.raft.protocol.MessageType;
import io.quorate.engine.raft.protocol.Snapshot;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.stream.IntStream;

/** Tests log replication (Raft §5.3, §5.4.2), snapshots (§7) and flow control. */
class ReplicationTest {
    private static TestGroup groupWithFlowControl(long maxMessageBytes, int maxInflight) {
        return new TestGroup(
                3,
                config ->
                        TestGroup.withOptions(
                                config,
                                maxMessageBytes,
                                maxInflight,
                                false,
                                false,
                                false,
                                RaftConfig.ReadMode.SAFE));
    }

    private static void proposeEntries(TestGroup.Member member, int count) throws Exception {
        for (int i = 0; i < count; i++) member.propose("p" + i);
    }

    private static List<String> payloads(int count) {
        return IntStream.range(0, count).mapToObj(i -> "p" + i).toList();
    }

    @Test
    void proposalsAreAppliedOnAllMembers() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.get(1).propose("a");
        group.get(2).propose("b");
        group.stabilize();
        for (long id = 1; id <= 3; id++) assertEquals(List.of("a", "b"), group.get(id).applied);
    }

    @Test
    void proposalsAreDroppedWithoutLeader() {
        var group = new TestGroup(3);
        assertThrows(ProposalDroppedException.class, () -> group.get(1).propose("x"));
        group.isolate(1);
        group.get(1).node.campaign();
        assertThrows(ProposalDroppedException.class, () -> group.get(1).propose("x"));
    }

    @Test
    void minorityCannotCommit() throws Exception {
        var group = new TestGroup(5);
        group.elect(1);
        long commitBefore = group.get(1).commit();
        group.isolate(1L, 2L);
        group.get(1).propose("x");
        group.stabilize();
        assertEquals(commitBefore, group.get(1).commit());
        assertEquals(commitBefore + 1, group.get(2).storage.lastIndex());
    }

    @Test
    void entriesOfOlderTermCommitOnlyWithEntryOfCurrentTerm() throws Exception {
        // Figure 8: an entry of term 2 is on a minority when its leader is replaced.
        var group = new TestGroup(5);
        group.elect(1);
        group.isolate(1, 2);
        group.get(1).propose("old");
        group.stabilize();
        long oldEntryIndex = group.get(1).storage.lastIndex();
        group.heal();
        // The old entry reaches a majority, but the first entry of the new term is dropped.
        group.dropIf(message -> message.entries().stream().anyMatch(e -> e.data().length == 0));
        var leader = group.elect(2);
        var oldEntries = leader.storage.entries(oldEntryIndex, oldEntryIndex + 1, 0);
        for (long id = 3; id <= 5; id++) {
            var previousEntry = new EntryId(oldEntries.getFirst().term(), oldEntryIndex - 1);
            group.deliver(
                    MessageFactory.append(
                            id, 2, leader.term(), previousEntry, oldEntries, oldEntryIndex - 1));
        }
        group.stabilize();
        assertEquals(oldEntryIndex, leader.progress(3).match());
        assertTrue(leader.commit() < oldEntryIndex);
        group.heal();
        for (int i = 0; i < 3; i++) {
            leader.tick(1);
            group.stabilize();
        }
        assertEquals(oldEntryIndex + 1, leader.commit());
        assertEquals(List.of("old"), group.get(5).applied);
    }

    @Test
    void divergentTailIsReplaced() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(1);
        proposeEntries(group.get(1), 20);
        group.stabilize();
        group.elect(2);
        group.get(2).propose("kept");
        group.stabilize();
        group.heal();
        group.get(2).tick(1);
        group.stabilize();
        assertEquals(List.of("kept"), group.get(1).applied);
        assertEquals(group.get(2).storage.lastIndex(), group.get(1).storage.lastIndex());
        assertTrue(group.get(1).hasLogged("found conflict at index"));
    }

    @Test
    void delayedAppendDoesNotTruncateNewerEntries() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(3);
        group.get(1).propose("a");
        group.stabilize();
        group.heal();
        group.get(1).tick(1);
        group.stabilize();
        long lastIndex = group.get(3).storage.lastIndex();
        // Redeliver an earlier append of the same term.
        long term = group.get(1).term();
        var delayedAppend =
                MessageFactory.append(
                        3, 1, term, new EntryId(term, lastIndex - 1), List.of(), lastIndex - 1);
        group.deliver(delayedAppend);
        group.stabilize();
        assertEquals(lastIndex, group.get(3).storage.lastIndex());
        assertEquals(List.of("a"), group.get(3).applied);
    }

    @Test
    void followerCommitsOnlyUpToKnownMatch() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(1);
        proposeEntries(group.get(1), 5);
        group.stabilize();
        long commonIndex = group.get(1).commit();
        group.elect(2);
        proposeEntries(group.get(2), 5);
        group.stabilize();
        // An append that ends where the logs diverge, from a leader with a higher commit index.
        var lastCommonEntry = new EntryId(2, commonIndex);
        long commit = group.get(2).commit();
        group.heal();
        group.deliver(
                MessageFactory.append(
                        1, 2, group.get(2).term(), lastCommonEntry, List.of(), commit));
        assertEquals(commonIndex, group.get(1).commit());
    }

    @Test
    void probeSkipsWholeTerms() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(1);
        proposeEntries(group.get(1), 200);
        group.stabilize();
        group.elect(2);
        proposeEntries(group.get(2), 200);
        group.stabilize();
        group.heal();
        group.get(1).logLines.clear();
        group.get(2).tick(1);
        group.stabilize();
        long rejections =
                group.get(1).logLines.stream()
                        .filter(line -> line.contains("rejected MsgApp"))
                        .count();
        assertTrue(rejections <= 3, rejections + " rejections");
        assertEquals(payloads(200), group.get(1).applied);
    }

    @Test
    void lostAppendIsResent() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.dropIf(message -> message.to() == 3 && !message.entries().isEmpty());
        group.get(1).propose("x");
        group.stabilize();
        group.heal();
        assertEquals(List.of(), group.get(3).applied);
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(List.of("x"), group.get(3).applied);
    }

    @Test
    void heartbeatCommitIsCappedAtMatchIndex() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(3);
        group.get(1).propose("x");
        group.stabilize();
        group.heal();
        long matchIndex = group.get(1).progress(3).match();
        group.get(1).tick(1);
        var heartbeat =
                group.get(1).processReady().messages().stream()
                        .filter(m -> m.type() == MessageType.HEARTBEAT && m.to() == 3)
                        .findFirst()
                        .orElseThrow();
        assertEquals(matchIndex, heartbeat.commit());
        assertTrue(matchIndex < group.get(1).commit());
    }

    @Test
    void logSurvivesRestart() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        proposeEntries(group.get(1), 3);
        group.stabilize();
        for (long id = 1; id <= 3; id++) group.get(id).restart();
        group.elect(2);
        group.get(2).propose("more");
        group.stabilize();
        assertEquals(List.of("p0", "p1", "p2", "more"), group.get(3).applied);
    }

    @Test
    void appliedIndexOverridesLowerStoredCommitIndex() throws Exception {
        var group = new TestGroup(1);
        group.elect(1);
        proposeEntries(group.get(1), 3);
        group.stabilize();
        var hardState = group.get(1).storage.hardState();
        group.get(1).storage.setHardState(new HardState(hardState.term(), hardState.vote(), 1));
        group.get(1).restart();
        assertEquals(hardState.commit(), group.get(1).commit());
        group.stabilize();
        assertEquals(payloads(3), group.get(1).applied);
    }

    @Test
    void rejectsLogThatLostItsTail() throws Exception {
        var storage = new MemoryLogStorage();
        storage.setHardState(new HardState(3, 1, 7));
        var group = new TestGroup(1);
        var config = group.get(1).node.raft.config;
        var inconsistentConfig =
                new RaftConfig.Builder(1).maxInflightMessages(1).build(storage, config.random());
        var thrown =
                assertThrows(IllegalStateException.class, () -> new RawNode(inconsistentConfig));
        assertTrue(thrown.getMessage().contains("do not match"));
    }

    // ---- flow control

    @Test
    @Tag("RA-05")
    void appendsRespectMessageSizeLimit() throws Exception {
        var group = groupWithFlowControl(64, 256);
        group.elect(1);
        group.isolate(3);
        proposeEntries(group.get(1), 50);
        group.stabilize();
        group.dropIf(message -> {
            assertTrue(Entry.encodedBytes(message.entries()) <= 64, message.toString());
            return false;
        });
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(payloads(50), group.get(3).applied);
    }

    @Test
    @Tag("RA-05")
    void inflightWindowLimitsUnacknowledgedAppends() throws Exception {
        var group = groupWithFlowControl(0, 4);
        group.elect(1);
        group.dropIf(message -> message.to() == 3);
        proposeEntries(group.get(1), 20);
        group.stabilize();
        var progress = group.get(1).status().progress().get(3L);
        assertEquals(4, progress.inflight());
        assertTrue(progress.inflightFull() && progress.paused());
        group.heal();
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(payloads(20), group.get(3).applied);
        assertEquals(0, group.get(1).status().progress().get(3L).inflight());
    }

    @Test
    void unreachableMemberIsProbed() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        assertEquals("StateReplicate", group.get(1).status().progress().get(3L).state());
        group.get(1).node.reportUnreachable(3);
        assertEquals("StateProbe", group.get(1).status().progress().get(3L).state());
        group.get(1).tick(1);
        group.stabilize();
        assertEquals("StateReplicate", group.get(1).status().progress().get(3L).state());
    }

    // ---- snapshots (Raft §7)

    /** Returns a group in which member 3 lacks entries that the leader has compacted. */
    private static TestGroup groupWithCompactedLeader() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        group.isolate(3);
        proposeEntries(group.get(1), 10);
        group.stabilize();
        group.get(1).compact();
        group.heal();
        return group;
    }

    @Test
    void laggingMemberReceivesSnapshot() throws Exception {
        var group = groupWithCompactedLeader();
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(payloads(10), group.get(3).applied);
        assertTrue(group.get(3).hasLogged("restored snapshot"));
        group.get(1).propose("after");
        group.stabilize();
        assertEquals(11, group.get(3).applied.size());
        assertEquals("StateReplicate", group.get(1).status().progress().get(3L).state());
    }

    @Test
    void pendingSnapshotIsRequestedAgain() throws Exception {
        var group = groupWithCompactedLeader();
        group.get(1).storage.setSnapshotPending(true);
        group.get(1).tick(1);
        group.stabilize();
        assertTrue(group.get(1).hasLogged("snapshot is temporarily unavailable"));
        group.get(1).storage.setSnapshotPending(false);
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(payloads(10), group.get(3).applied);
    }

    @Test
    void failedSnapshotIsResent() throws Exception {
        var group = groupWithCompactedLeader();
        group.dropIf(message -> message.type() == MessageType.SNAP);
        group.get(1).tick(1);
        group.stabilize();
        assertEquals("StateSnapshot", group.get(1).status().progress().get(3L).state());
        group.get(1).propose("meanwhile");
        group.stabilize();
        group.heal();
        group.get(1).node.reportSnapshot(3, false);
        group.get(1).tick(1);
        group.stabilize();
        assertEquals(11, group.get(3).applied.size());
    }

    @Test
    void snapshotCoveredByLogOnlyAdvancesCommit() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        // Member 3 receives the entries, but not the new commit index.
        group.dropIf(m -> m.to() == 3 && m.commit() > 2);
        proposeEntries(group.get(1), 2);
        group.stabilize();
        group.heal();
        var lastIndex = group.get(3).storage.lastIndex();
        var conf = group.get(1).status().conf();
        long term = group.get(1).term();
        group.deliver(
                MessageFactory.snapshot(
                        3, 1, term, new Snapshot(lastIndex, term, conf, new byte[0])));
        assertTrue(group.get(3).hasLogged("fast-forwarded commit to snapshot"));
        group.stabilize();
        assertEquals(lastIndex, group.get(3).commit());
        assertFalse(group.get(3).applied.isEmpty());
    }

    @Test
    void staleSnapshotIsIgnored() throws Exception {
        var group = new TestGroup(3);
        group.elect(1);
        proposeEntries(group.get(1), 2);
        group.stabilize();
        var conf = group.get(1).status().conf();
        var staleSnapshot = new Snapshot(1, 1, conf, new byte[0]);
        group.deliver(MessageFactory.snapshot(3, 1, group.get(1).term(), staleSnapshot));
        group.stabilize();
        assertEquals(payloads(2), group.get(3).applied);
    }
}
