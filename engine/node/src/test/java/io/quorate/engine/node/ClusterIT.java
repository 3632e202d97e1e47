package io.quorate.engine.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

@Timeout(120)
@Tag("ci")
final class ClusterIT {
    @Test
    @Tag("CS-01")
    @Tag("SE-20")
    @Tag("SE-32")
    void everyMemberServesReadsAndWrites() {
        try (TestCluster cluster = TestCluster.of(3)) {
            int i = 0;
            for (Replica writer : cluster.replicas.values()) {
                TestMember.await(writer.put("key", "value" + i));
                for (Replica reader : cluster.replicas.values()) {
                    assertEquals("value" + i, reader.get("key"));
                }
                i++;
            }
            assertEquals(3, cluster.leader().node.state().membership().members().size());
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("RA-04")
    @Tag("RA-03")
    @Tag("SE-22")
    @Tag("SE-20")
    @Tag("T12")
    @Tag("SD-38")
    void partitionedLeaderServesNeitherReadsNorWrites() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica oldLeader = cluster.leader();
            TestMember.await(oldLeader.put("key", "before"));
            cluster.network.isolate(oldLeader.id());
            CompletableFuture<Result> lostWrite = oldLeader.put("lost", "x");
            CompletableFuture<Void> staleRead = oldLeader.node.kv().readBarrier();
            Replica newLeader = cluster.leaderOtherThan(oldLeader);
            TestMember.await(newLeader.put("key", "after"));
            assertFalse(staleRead.isDone() && !staleRead.isCompletedExceptionally());
            assertFalse(lostWrite.isDone() && !lostWrite.isCompletedExceptionally());
            // Without a quorum, the old leader steps down by itself.
            Wait.until(() -> oldLeader.node.cluster().leader() == 0);
            long revision = newLeader.revision();
            cluster.network.rejoin(oldLeader.id());
            assertEquals("after", oldLeader.get("key"));
            // Both requests are retried with the new leader.
            TestMember.await(staleRead);
            TestMember.await(lostWrite);
            assertEquals(revision + 1, oldLeader.revision());
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("SE-20")
    @Tag("SE-21")
    void lostReadIndexRequestIsRetried() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            TestMember.await(leader.put("key", "before"));
            cluster.network.isolate(isolatedFollower.id());
            CompletableFuture<Void> read = isolatedFollower.node.kv().readBarrier();
            TestMember.await(leader.put("key", "after"));
            Wait.until(() -> isolatedFollower.node.cluster().leader() == 0);
            assertFalse(read.isDone());
            cluster.network.rejoin(isolatedFollower.id());
            TestMember.await(read);
            assertEquals("after", isolatedFollower.getLocally("key"));
        }
    }

    @Test
    void voteRequestsWaitUntilTermIsDurable() {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            cluster.start("a", TestCluster.memoryProvider(), null);
            cluster.start("b", TestCluster.memoryProvider(), null);
            SimulatedLog candidateLog = new SimulatedLog();
            Replica candidate =
                    cluster.start(
                            "c",
                            candidateLog,
                            TestCluster.openState(TestCluster.memoryProvider(), null));
            cluster.awaitReady();
            Wait.until(() -> candidate.node.state().membership().clusterVersion().isPresent());
            Replica leader = cluster.leader();
            if (leader == candidate) {
                Replica other = cluster.followers().getFirst();
                TestMember.await(leader.node.cluster().moveLeader(other.id()));
                leader = cluster.leaderOtherThan(candidate);
            }
            assertTrue(cluster.hashesMatch());
            // Without ticks no member campaigns. The put below ensures that the leader knows that
            // all followers are up to date.
            cluster.stopTicks();
            TestMember.await(leader.put("key", "value"));
            assertTrue(cluster.hashesMatch());
            long term = leader.node.cluster().term();
            candidateLog.stall();
            var unused = leader.node.cluster().moveLeader(candidate.id());
            Wait.until(() -> candidate.node.cluster().term() == term + 1);
            // Completes after the Raft loop iteration in which the member became a candidate.
            TestMember.await(candidate.node.raftStatus());
            for (Replica other : cluster.replicas.values()) {
                if (other != candidate) {
                    cluster.network.awaitDelivery(other.id());
                    TestMember.await(other.node.raftStatus());
                    assertEquals(
                            term,
                            other.node.cluster().term(),
                            "a vote request was sent before the term was durable");
                }
            }
            candidateLog.release();
            Wait.until(() -> candidate.node.cluster().leader() == candidate.id());
            assertEquals(term + 1, candidate.node.cluster().term());
        }
    }

    @Test
    void readQueuedDuringRoundStartsNextRoundImmediately() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica follower = cluster.followers().getFirst();
            TestMember.await(follower.put("key", "value"));
            assertTrue(cluster.hashesMatch());
            CountDownLatch deliveryLatch = new CountDownLatch(1);
            cluster.network.holdMessages(follower.id(), deliveryLatch);
            // Stop the ticks, so that a tick cannot be what starts the second round.
            cluster.stopTicks();
            CompletableFuture<Void> first = follower.node.kv().readBarrier();
            // Completes in the iteration that starts the first round, or later.
            TestMember.await(follower.node.raftStatus());
            CompletableFuture<Void> second = follower.node.kv().readBarrier();
            assertFalse(first.isDone());
            deliveryLatch.countDown();
            TestMember.await(first);
            TestMember.await(second);
        }
    }

    @Test
    @Tag("RA-02")
    void partitionedFollowerCatchesUpWithoutDisruptingLeader() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            long term = leader.node.cluster().term();
            cluster.network.isolate(isolatedFollower.id());
            List<CompletableFuture<Result>> writes = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                writes.add(leader.put("key" + i, "value"));
            }
            writes.forEach(TestMember::await);
            // Once it knows no leader, the isolated follower has campaigned.
            Wait.until(() -> isolatedFollower.node.cluster().leader() == 0);
            cluster.network.rejoin(isolatedFollower.id());
            assertEquals("value", isolatedFollower.get("key199"));
            // With pre-vote, a rejoining member does not depose the leader.
            assertEquals(term, leader.node.cluster().term());
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("SE-25")
    void writesResumeWhenQuorumReturns() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            List<Replica> others = cluster.followers();
            others.forEach(other -> cluster.network.isolate(other.id()));
            Wait.until(() -> leader.node.cluster().leader() == 0);
            CompletableFuture<Result> pendingWrite = leader.put("key", "value");
            CompletableFuture<Void> pendingRead = leader.node.kv().readBarrier();
            others.forEach(other -> cluster.network.rejoin(other.id()));
            TestMember.await(pendingWrite);
            TestMember.await(pendingRead);
            assertEquals("value", others.getFirst().get("key"));
        }
    }

    @Test
    @Tag("RA-09")
    void minorityMemberServesOnlySerializableReads() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica isolatedFollower = cluster.followers().getFirst();
            TestMember.await(cluster.leader().put("key", "value"));
            assertEquals("value", isolatedFollower.get("key"));
            cluster.network.isolate(isolatedFollower.id());
            Wait.until(() -> isolatedFollower.node.cluster().leader() == 0);
            CompletableFuture<Void> read = isolatedFollower.node.kv().readBarrier();
            CompletableFuture<Result> write = isolatedFollower.put("key", "other");
            assertEquals("value", isolatedFollower.getLocally("key"));
            assertEquals(EtcdError.TIMEOUT, TestMember.errorOf(read));
            TestMember.errorOf(write);
            assertEquals("value", isolatedFollower.getLocally("key"));
        }
    }

    @Test
    @Tag("RA-05")
    void replicationIsLimitedTo1MibPerMessageAnd512InFlight() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            Replica laggingFollower = cluster.followers().getFirst();
            cluster.network.blackhole(laggingFollower.id());
            // Wait for each put, so that each is sent in its own message.
            for (int i = 0; i < 600; i++) {
                TestMember.await(leader.put("key" + i, "value"));
            }
            var progress =
                    TestMember.await(leader.node.raftStatus()).progress().get(laggingFollower.id());
            assertEquals(512, progress.inflight());
            assertTrue(progress.inflightFull());
            String largeValue = "x".repeat(100 << 10);
            for (int i = 0; i < 40; i++) {
                TestMember.await(leader.put("large" + i, largeValue));
            }
            cluster.network.removeBlackhole(laggingFollower.id());
            assertEquals(largeValue, laggingFollower.get("large39"));
            int largestMessageBytes = cluster.network.maxMessageBytesTo(laggingFollower.id());
            assertTrue(
                    largestMessageBytes > 900 << 10 && largestMessageBytes <= (1 << 20) + 1000,
                    largestMessageBytes + " bytes");
        }
    }

    @Test
    @Tag("SE-25")
    void writesWithoutAMajorityTimeOut() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica leader = cluster.leader();
            cluster.followers().forEach(other -> cluster.network.isolate(other.id()));
            CompletableFuture<Result> write = leader.put("key", "value");
            assertTrue(
                    List.of(EtcdError.TIMEOUT, EtcdError.TIMEOUT_CONNECTION_LOST)
                            .contains(TestMember.errorOf(write)));
        }
    }

    @Test
    @Tag("RA-07")
    @Tag("MA-18")
    @Tag("ER-45")
    void moveLeaderTransfersToRequestedMember() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica oldLeader = cluster.leader();
            Replica transferee = cluster.followers().getLast();
            assertEquals(
                    EtcdError.NOT_LEADER,
                    TestMember.errorOf(transferee.node.cluster().moveLeader(oldLeader.id())));
            assertEquals(
                    EtcdError.BAD_LEADER_TRANSFEREE,
                    TestMember.errorOf(oldLeader.node.cluster().moveLeader(7)));
            TestMember.await(oldLeader.node.cluster().moveLeader(transferee.id()));
            assertEquals(transferee.id(), cluster.leader().id());
            TestMember.await(oldLeader.put("key", "value"));
        }
    }

    @Test
    @Tag("MA-18")
    @Tag("ER-65")
    void moveLeaderToUnreachableMemberTimesOut() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica transferee = cluster.followers().getLast();
            cluster.network.isolate(transferee.id());
            CompletableFuture<Void> transfer =
                    cluster.leader().node.cluster().moveLeader(transferee.id());
            cluster.advanceClock(TestMember.CONFIG.requestTimeout());
            assertEquals(EtcdError.TIMEOUT_LEADER_TRANSFER, TestMember.errorOf(transfer));
        }
    }

    @Test
    @Tag("EX-14")
    @Tag("RA-07")
    void leaderTransfersLeadershipOnShutdown() {
        try (TestCluster cluster = TestCluster.of(3)) {
            Replica oldLeader = cluster.leader();
            long term = oldLeader.node.cluster().term();
            // Without ticks, no election timeout can expire.
            cluster.stopTicks();
            oldLeader.close();
            Replica newLeader = cluster.leader();
            // The old leader has stopped only after hearing from its successor.
            assertEquals(newLeader.id(), oldLeader.node.cluster().leader());
            assertEquals(term + 1, newLeader.node.cluster().term());
            TestMember.await(newLeader.put("key", "value"));
        }
    }

    /**
     * Raft allows one membership change at a time. A concurrent second change becomes an empty
     * entry and its caller times out, as in etcd.
     */
    @Test
    @Tag("T16")
    void concurrentMembershipChangeIsDroppedAndTimesOut() {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            Map<String, SimulatedLog> logs = new TreeMap<>();
            for (String name : List.of("a", "b", "c")) {
                logs.put(name, new SimulatedLog());
                cluster.start(
                        name,
                        logs.get(name),
                        TestCluster.openState(TestCluster.memoryProvider(), null));
            }
            cluster.awaitReady();
            Replica leader = cluster.leader();
            List<Replica> followers = cluster.followers();
            // Nothing commits, but the followers still respond to heartbeats.
            followers.forEach(follower -> logs.get(follower.name).stall());
            CompletableFuture<Result> first =
                    leader.node.cluster().reconfigure(addLearnerCommand(7));
            Wait.until(() -> leader.log.lastIndex() > leader.node.cluster().committedIndex());
            CompletableFuture<Result> second =
                    leader.node.cluster().reconfigure(addLearnerCommand(8));
            Wait.until(() -> leader.log.lastIndex() > leader.node.cluster().committedIndex() + 1);
            assertFalse(first.isDone() || second.isDone());
            followers.forEach(follower -> logs.get(follower.name).release());
            TestMember.await(first);
            assertEquals(EtcdError.TIMEOUT, TestMember.errorOf(second));
            for (Replica replica : cluster.replicas.values()) {
                TestMember.await(replica.node.kv().readBarrier());
                assertEquals(
                        List.of(7L),
                        replica.node.state().membership().members().stream()
                                .map(Member::id)
                                .filter(id -> id == 7 || id == 8)
                                .toList());
            }
            TestMember.await(leader.node.cluster().reconfigure(new Command.MemberRemove(7)));
            TestMember.await(leader.node.cluster().reconfigure(addLearnerCommand(8)));
            assertTrue(cluster.hashesMatch());
        }
    }

    private static Command addLearnerCommand(long id) {
        List<String> urls = List.of("http://nobody:" + id);
        return new Command.MemberAdd(new Member(id, "", urls, List.of(), true));
    }

    @Test
    @Tag("T31")
    void outOfMemoryDuringApplyStopsOnlyThatMember() {
        try (TestCluster cluster = TestCluster.unstarted(3)) {
            Map<String, SimulatedStore> stores = new TreeMap<>();
            for (String name : List.of("a", "b", "c")) {
                stores.put(name, new SimulatedStore());
                cluster.start(
                        name,
                        TestCluster.openLog(TestCluster.memoryProvider(), null),
                        stores.get(name));
            }
            cluster.awaitReady();
            Replica leader = cluster.leader();
            TestMember.await(leader.put("key", "before"));
            SimulatedStore store = stores.get(leader.name);
            long appliedIndex = store.applied().index();
            store.exhaustMemory();
            CompletableFuture<Result> pendingWrite = leader.put("key", "during");
            assertInstanceOf(OutOfMemoryError.class, TestMember.await(leader.failure));
            assertEquals(EtcdError.STOPPED, TestMember.errorOf(pendingWrite));
            assertEquals(EtcdError.STOPPED, TestMember.errorOf(leader.put("key", "more")));
            assertEquals(EtcdError.STOPPED, TestMember.errorOf(leader.node.kv().readBarrier()));
            // No later entry reached the failed member's state store.
            assertEquals(1, store.outOfMemoryCommits());
            assertEquals(appliedIndex, store.applied().index());
            leader.close();
            Replica newLeader = cluster.leader();
            TestMember.await(newLeader.put("key", "after"));
            assertEquals("after", newLeader.get("key"));
            assertEquals(1, store.outOfMemoryCommits());
            assertTrue(cluster.hashesMatch());
        }
    }
}
