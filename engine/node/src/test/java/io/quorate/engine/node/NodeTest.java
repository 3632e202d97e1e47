package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.node.testing.TestMember.text;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare;
import io.quorate.engine.node.config.ServerVersion;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.spi.storage.StorageException;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Tests a single member on simulated storage. */
class NodeTest {
    private final SimulatedLog log = new SimulatedLog();
    private final SimulatedStore store = new SimulatedStore();
    private final TestMember member = new TestMember(log, store);

    @AfterEach
    void stop() {
        store.release();
        log.release();
        member.close();
    }

    @Test
    @Tag("CS-05")
    @Tag("ID-04")
    @Tag("DG-01")
    void newMemberElectsItselfPublishesAndSetsClusterVersion() {
        member.awaitReady();
        // The cluster version was proposed before this write, so it is applied afterwards.
        await(member.put("k", "v"));
        NodeStatus status = member.node.maintenance().status();
        assertEquals("8e9e05c52164694d", Long.toHexString(status.memberId()));
        assertEquals("cdf818194e3a8c32", Long.toHexString(status.clusterId()));
        assertEquals(status.memberId(), status.leader());
        assertEquals(2, status.term());
        assertEquals(status.appliedIndex(), status.committedIndex());
        assertEquals("3.7.0", status.clusterVersion());
        assertEquals(
                List.of(
                        new Member(
                                status.memberId(),
                                "default",
                                List.of("http://localhost:2380"),
                                List.of("http://localhost:2379"),
                                false)),
                status.members());
        assertFalse(status.learner());
    }

    @Test
    void acknowledgedWriteIsVisibleLocally() {
        member.awaitReady();
        var result = assertInstanceOf(Result.Put.class, await(member.put("k", "v")));
        assertEquals(2, result.revision());
        assertEquals("v", text(member.getLocally("k").value()));
        await(member.put("k", "w"));
        assertEquals("w", text(member.get("k").value()));
        assertEquals(2, member.get("k").version());
    }

    @Test
    void onlyMembershipChangesNotifyRaftBeforeCompleting() {
        member.awaitReady();
        assertEquals(1, raftAppliedLag(TestMember.putCommand("k", "v")));
        List<String> urls = List.of("http://localhost:2380");
        assertEquals(
                0,
                raftAppliedLag(new Command.MemberUpdate(member.node.cluster().memberId(), urls)));
    }

    /**
     * Returns the number of applied entries that have not been reported to Raft when the proposal
     * completes.
     */
    private long raftAppliedLag(Command command) {
        log.stall();
        // Evaluated on the thread that completes the proposal.
        CompletableFuture<Long> lag =
                member.node
                        .kv()
                        .propose(command)
                        .thenApply(done ->
                                member.node.cluster().appliedIndex()
                                        - member.node.raftStatus().join().applied());
        log.release();
        return await(lag);
    }

    @Test
    void rejectedCommandFailsWithoutEffect() {
        member.awaitReady();
        assertEquals(
                EtcdError.FUTURE_REVISION,
                errorOf(member.node.kv().propose(new Command.Compact(100, false))));
        assertEquals(1, member.node.state().revision());
        await(member.put("k", "v"));
    }

    @Test
    @Tag("KV-41")
    void physicalCompactionCompletesAfterRecordsAreDeleted() {
        member.awaitReady();
        for (int i = 0; i < 2_500; i++) {
            member.put("k", "v" + i);
        }
        long revision = await(member.put("k", "last")).revision();
        await(member.node.kv().propose(new Command.Compact(revision, true)));
        assertTrue(member.node.state().kv().whenCompacted(revision).isDone());
        assertEquals(revision, member.node.state().kv().compactRevision());
        assertEquals("last", text(member.get("k").value()));
    }

    @Test
    void entryIsNotAppliedUntilDurableWhileReadsContinue() {
        member.awaitReady();
        await(member.put("k", "old"));
        log.stall();
        CompletableFuture<Result> write = member.put("k", "new");
        // After two ReadIndex rounds the Raft loop has certainly processed the proposal.
        assertEquals("old", text(member.get("k").value()));
        assertEquals("old", text(member.get("k").value()));
        assertTrue(log.lastIndex() > log.durableIndex());
        assertTrue(member.node.cluster().appliedIndex() <= log.durableIndex());
        assertFalse(write.isDone());
        log.release();
        await(write);
        assertEquals("new", text(member.get("k").value()));
    }

    @Test
    void proposalsDuringFsyncFormOneBatch() {
        member.awaitReady();
        await(member.put("first", ""));
        log.stall();
        List<CompletableFuture<Result>> writes = new ArrayList<>();
        writes.add(member.put("a", ""));
        awaitRaftIteration();
        int batchesBefore = log.batchSizes().size();
        for (int i = 0; i < 500; i++) {
            writes.add(member.put("b" + i, ""));
        }
        awaitRaftIteration();
        assertEquals(batchesBefore, log.batchSizes().size());
        log.release();
        writes.forEach(TestMember::await);
        List<Integer> batches = log.batchSizes();
        assertEquals(List.of(500), batches.subList(batchesBefore, batches.size()));
    }

    /**
     * Waits until the Raft loop has processed the earlier proposals. The first read may complete in
     * the same iteration, before the log has the batch; the second cannot.
     */
    private void awaitRaftIteration() {
        await(member.node.kv().readBarrier());
        await(member.node.kv().readBarrier());
    }

    @Test
    @Tag("SE-40")
    void oversizedRequestIsNotProposed() {
        member.awaitReady();
        await(member.put("settled", ""));
        long lastIndex = log.lastIndex();
        String value = "x".repeat(TestMember.CONFIG.get(MAX_REQUEST_BYTES));
        assertEquals(EtcdError.REQUEST_TOO_LARGE, errorOf(member.put("k", value)));
        await(member.node.kv().readBarrier());
        assertEquals(lastIndex, log.lastIndex());
        await(member.put("k", value.substring(100)));
    }

    @Test
    @Tag("SE-26")
    @Tag("ER-26")
    void applyBacklogRejectsProposals() {
        member.awaitReady();
        await(member.put("k", "v"));
        store.stall();
        List<CompletableFuture<Result>> writes = new ArrayList<>();
        CompletableFuture<Result> rejectedWrite = null;
        while (rejectedWrite == null) {
            CompletableFuture<Result> write = member.put("k", "v");
            if (write.isCompletedExceptionally()) {
                rejectedWrite = write;
            } else {
                writes.add(write);
                Thread.onSpinWait();
            }
        }
        assertEquals(EtcdError.TOO_MANY_REQUESTS, errorOf(rejectedWrite));
        assertTrue(writes.size() > 5000, writes.size() + " proposals were accepted");
        store.release();
        writes.forEach(TestMember::await);
        await(member.put("k", "v"));
    }

    @Test
    @Tag("SE-23")
    @Tag("SE-33")
    @Tag("ER-49")
    void timedOutWriteMayStillBeAppliedOnce() {
        member.awaitReady();
        // The member is ready just before its start-up proposals complete; they must not time out.
        await(member.put("before", ""));
        log.stall();
        CompletableFuture<Result> write = member.put("k", "v");
        await(member.node.kv().readBarrier());
        CompletableFuture<Result> queuedWrite = member.put("never", "proposed");
        await(member.node.kv().readBarrier());
        member.advanceClock(Duration.ofMillis(6900));
        await(member.node.kv().readBarrier());
        assertFalse(write.isDone());
        member.advanceClock(Duration.ofMillis(101));
        assertEquals(EtcdError.TIMEOUT, errorOf(write));
        assertEquals(EtcdError.TIMEOUT, errorOf(queuedWrite));
        log.release();
        await(member.put("after", ""));
        assertEquals(1, member.get("k").version());
        assertNull(member.get("never"), "a proposal that timed out in the queue must be dropped");
        assertTrue(
                member.metricsText().contains("etcd_server_proposals_failed_total 2\n"),
                member::metricsText);
    }

    @Test
    @Tag("SE-23")
    @Tag("SE-20")
    @Tag("ME-05")
    @Tag("ME-04")
    void readTimesOutWhileApplyIsBlocked() {
        member.awaitReady();
        await(member.put("k", "v"));
        store.stall();
        CompletableFuture<Result> write = member.put("k", "w");
        // Reads wait for the write only once it is committed.
        Wait.until(() ->
                member.node.cluster().committedIndex() != member.node.cluster().appliedIndex());
        CompletableFuture<Void> read = member.node.kv().readBarrier();
        member.awaitRaftLoop();
        assertFalse(read.isDone());
        assertTrue(member.metricsText().contains("etcd_server_proposals_pending 1\n"));
        member.advanceClock(Duration.ofSeconds(8));
        assertEquals(EtcdError.TIMEOUT, errorOf(read));
        // As in etcd, waiting for the apply loop is not a fault of the read index.
        assertTrue(member.metricsText().contains("etcd_server_slow_read_indexes_total 0\n"));
        assertTrue(member.metricsText().contains("etcd_server_read_indexes_failed_total 0\n"));
        store.release();
        assertEquals(EtcdError.TIMEOUT, errorOf(write));
        assertEquals("w", text(member.get("k").value()));
        assertTrue(member.metricsText().contains("etcd_server_proposals_failed_total 1\n"));
    }

    @Test
    void readsObservePrecedingWrites() {
        member.awaitReady();
        for (int i = 0; i < 200; i++) {
            CompletableFuture<Result> write = member.put("k", "v" + i);
            List<CompletableFuture<Void>> reads = new ArrayList<>();
            await(write);
            for (int n = 0; n < 10; n++) {
                reads.add(member.node.kv().readBarrier());
            }
            reads.forEach(TestMember::await);
            assertEquals("v" + i, text(member.getLocally("k").value()));
        }
    }

    @Test
    @Tag("EX-11")
    void logFailureStopsMember() {
        member.awaitReady();
        await(member.put("k", "v"));
        log.failSyncs();
        CompletableFuture<Result> write = member.put("k", "w");
        assertInstanceOf(StorageException.FatalException.class, await(member.failure));
        assertEquals(EtcdError.STOPPED, errorOf(write));
        assertEquals(EtcdError.STOPPED, errorOf(member.put("k", "x")));
        assertEquals(EtcdError.STOPPED, errorOf(member.node.kv().readBarrier()));
        assertEquals("v", text(member.getLocally("k").value()), "local reads must still work");
    }

    @Test
    @Tag("EX-11")
    void stateFailureStopsMember() {
        member.awaitReady();
        await(member.put("k", "v"));
        store.failCommitsWith(
                new StorageException.FatalException("the simulated disk failed", null));
        CompletableFuture<Result> write = member.put("k", "w");
        assertInstanceOf(StorageException.FatalException.class, await(member.failure));
        assertEquals(EtcdError.STOPPED, errorOf(write));
        assertEquals(EtcdError.STOPPED, errorOf(member.node.kv().readBarrier()));
    }

    @Test
    void externalFailureStopsMemberAndIsReportedOnce() {
        member.awaitReady();
        var corruption = new StorageException.CorruptionException("corrupt block", null);
        member.node.fail(corruption);
        member.node.fail(new AssertionError("only the first failure is reported"));
        assertEquals(corruption, await(member.failure));
        assertEquals(EtcdError.STOPPED, errorOf(member.put("k", "v")));
    }

    @Test
    void closeFailsPendingRequestsAndClosesStorage() {
        member.awaitReady();
        log.stall();
        CompletableFuture<Result> write = member.put("k", "v");
        member.close();
        member.close();
        assertEquals(EtcdError.STOPPED, errorOf(write));
        assertEquals(EtcdError.STOPPED, errorOf(member.put("k", "v")));
        assertEquals(EtcdError.STOPPED, errorOf(member.node.kv().readBarrier()));
        assertTrue(log.isClosed());
        assertTrue(store.isClosed());
        assertFalse(member.failure.isDone());
    }

    @Test
    void closeFlushesState() {
        member.awaitReady();
        await(member.put("k", "v"));
        long appliedIndex = member.node.cluster().appliedIndex();
        assertTrue(store.durableApplied().index() < appliedIndex);
        member.close();
        assertEquals(appliedIndex, store.durableApplied().index());
    }

    @Test
    @Tag("ME-01")
    @Tag("ME-02")
    @Tag("ME-03")
    @Tag("ME-04")
    @Tag("ME-12")
    @Tag("ME-17")
    @Tag("ME-21")
    @Tag("ME-09")
    void metricsUseEtcdNames() {
        member.awaitReady();
        await(member.put("k", "value"));
        await(
                member.node
                        .kv()
                        .propose(
                                new Command.Txn(
                                        List.of(),
                                        List.of(
                                                TestMember.putCommand("a", ""),
                                                TestMember.putCommand("b", "")),
                                        List.of())));
        long index = member.node.cluster().appliedIndex();
        for (String line :
                List.of(
                        "etcd_server_has_leader 1",
                        "etcd_server_is_leader 1",
                        "etcd_server_is_learner 0",
                        "etcd_server_leader_changes_seen_total 1",
                        "etcd_server_proposals_committed_total " + index,
                        "etcd_server_proposals_applied_total " + index,
                        "etcd_server_proposals_pending 0",
                        "etcd_server_proposals_failed_total 0",
                        "etcd_server_id{server_id=\"8e9e05c52164694d\"} 1",
                        "etcd_server_version{server_version=\"" + ServerVersion.ETCD + "\"} 1",
                        "etcd_cluster_version{cluster_version=\"3.7\"} 1",
                        "etcd_mvcc_put_total 3",
                        "etcd_mvcc_txn_total 1",
                        "etcd_mvcc_delete_total 0",
                        "etcd_debugging_mvcc_current_revision 3",
                        "etcd_debugging_mvcc_compact_revision -1",
                        "etcd_debugging_mvcc_total_put_size_in_bytes 8",
                        "etcd_server_apply_duration_seconds_count"
                                + "{op=\"Put\",success=\"true\",version=\"v3\"} 1")) {
            assertTrue(member.metricsText().contains("\n" + line + "\n"), () -> line);
        }
    }

    /** Only the proposing member has the full result. */
    @Test
    void allMembersCountTheOperationsOfNestedTransactions() {
        Command.Op put = TestMember.putCommand("a", "");
        var failing =
                List.of(
                        Compare.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k"))
                                .setVersion(9)
                                .build());
        var inner = new Command.Txn(failing, List.of(), List.of(put));
        var first = new Command.Txn(List.of(), List.of(inner), List.of());
        var second = new Command.Txn(List.of(), List.of(TestMember.putCommand("b", "")), List.of());
        try (var cluster = TestCluster.of(3)) {
            await(
                    cluster.leader()
                            .node
                            .kv()
                            .propose(
                                    new Command.Txn(List.of(), List.of(first, second), List.of())));
            assertTrue(cluster.hashesMatch());
            for (var member : List.of(cluster.leader(), cluster.followers().getFirst())) {
                assertEquals(2, member.metric("etcd_mvcc_put_total"));
                assertEquals(1, member.metric("etcd_mvcc_range_total"));
            }
        }
    }

    @Test
    void soleVoterIsReadyWithoutTicksAndStaysLeader() {
        assertNotNull(member.awaitReady().node.state());
        for (int i = 0; i < 100; i++) {
            member.tick();
        }
        await(member.put("k", "v"));
        assertEquals(2, member.node.cluster().term(), "the only voter must remain leader");
    }
}
