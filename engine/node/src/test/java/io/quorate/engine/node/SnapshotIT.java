package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.settings.FeatureSettings.SNAPSHOT_CATCHUP_ENTRIES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.backend.xodus.XodusStorageProvider;
import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Member;
import io.quorate.engine.state.watch.WatchEvent;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.toolkit.ForwardingRaftLog;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tests members that lag so far behind that they need a snapshot. */
@Timeout(120)
@Tag("ci")
final class SnapshotIT {
    /** A low checkpoint interval, so that a follower soon needs a snapshot. */
    private static final long SNAPSHOT_COUNT = 40;

    @TempDir private Path directory;

    /** Like etcd, the leader retains 5,000 entries for slow followers. */
    @Test
    @Tag("RA-08")
    void followerWithinCatchUpEntriesNeedsNoSnapshot() {
        try (TestCluster cluster = TestCluster.withCatchUpEntries(3, SNAPSHOT_COUNT, 5000)) {
            assertEquals(5000, Configuration.DEFAULT.get(SNAPSHOT_CATCHUP_ENTRIES));
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            cluster.network.isolate(isolatedFollower.id());
            putKeys(leader, "key", 4500);
            cluster.network.rejoin(isolatedFollower.id());
            assertEquals("value", isolatedFollower.get("key4499"));
            assertEquals(0, cluster.network.snapshotCountTo(isolatedFollower.id()));
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            assertTrue(leader.log.lastIndex() - isolatedFollower.log.lastIndex() > 5000);
            cluster.network.rejoin(isolatedFollower.id());
            assertEquals("value", isolatedFollower.get("key299"));
            Wait.until(() -> cluster.network.snapshotCountTo(isolatedFollower.id()) > 0);
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("RA-08")
    void laggingFollowerReceivesSnapshotDuringWrites() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Integer> writer =
                    CompletableFuture.supplyAsync(() -> writeUntil(done, leader));
            cluster.network.rejoin(isolatedFollower.id());
            Wait.until(() -> isolatedFollower.log.baseIndex() > 0);
            done.set(true);
            int writeCount = writer.join();
            assertEquals("value", isolatedFollower.get("more" + (writeCount - 1)));
            assertEquals("value", isolatedFollower.get("key0"));
            assertTrue(cluster.network.snapshotCountTo(isolatedFollower.id()) > 0);
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("T17")
    void consecutiveSnapshotsReplaceStateDuringCompaction() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            for (int round = 1; round <= 2; round++) {
                isolateUntilLogCompacted(cluster, leader, isolatedFollower);
                // Both members are compacting while the snapshot is transferred.
                leader.node.kv().propose(new Command.Compact(leader.revision() - 10, false));
                long previousIndex = isolatedFollower.log.baseIndex();
                cluster.network.rejoin(isolatedFollower.id());
                leader.node.kv().propose(new Command.Compact(leader.revision() - 5, false));
                Wait.until(() -> isolatedFollower.log.baseIndex() > previousIndex);
                assertTrue(cluster.network.snapshotCountTo(isolatedFollower.id()) >= round);
            }
            assertEquals("value", isolatedFollower.get("key299"));
            assertTrue(cluster.hashesMatch());
        }
    }

    private static int writeUntil(AtomicBoolean done, Replica leader) {
        int writeCount = 0;
        while (!done.get() || writeCount == 0) {
            await(leader.put("more" + writeCount++, "value"));
        }
        return writeCount;
    }

    /** Partitions a member until the leader has compacted the entries that it needs. */
    private static void isolateUntilLogCompacted(
            TestCluster cluster, Replica leader, Replica isolatedFollower) {
        cluster.network.isolate(isolatedFollower.id());
        long previousIndex = isolatedFollower.log.lastIndex();
        putKeys(leader, "key", 300);
        int extraBatches = 0;
        while (leader.log.baseIndex() <= previousIndex) {
            putKeys(leader, "extra" + extraBatches++, 20);
        }
    }

    private static void putKeys(Replica replica, String prefix, int count) {
        List<CompletableFuture<Result>> writes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            writes.add(replica.put(prefix + i, "value"));
            if (i % 20 == 19) {
                // Wait, so that the writes form several batches.
                writes.forEach(TestMember::await);
            }
        }
        writes.forEach(TestMember::await);
    }

    @Test
    @Tag("T24")
    @Tag("T25")
    void snapshotsBetweenAllBackendsYieldSameHash() {
        List<StorageProvider> plugins =
                List.of(
                        new MemoryStorageProvider(),
                        new FileStorageProvider(),
                        new XodusStorageProvider());
        try (TestCluster cluster = TestCluster.unstarted(3, SNAPSHOT_COUNT)) {
            for (int i = 0; i < 3; i++) {
                StorageProvider plugin = plugins.get(i);
                cluster.start(
                        String.valueOf((char) ('a' + i)), plugin, directory.resolve(plugin.name()));
            }
            cluster.awaitReady();
            for (String sender : List.of("a", "b", "c")) {
                Replica leader = makeLeader(cluster, sender);
                await(leader.node.kv().propose(new Command.LeaseGrant(sender.charAt(0), 1000)));
                for (Replica follower : cluster.followers()) {
                    int snapshotsBefore = cluster.network.snapshotCountTo(follower.id());
                    isolateUntilLogCompacted(cluster, leader, follower);
                    await(
                            leader.node
                                    .kv()
                                    .propose(new Command.Compact(leader.revision() - 5, true)));
                    cluster.network.rejoin(follower.id());
                    assertTrue(cluster.hashesMatch());
                    assertTrue(cluster.network.snapshotCountTo(follower.id()) > snapshotsBefore);
                }
            }
            // The persistent backends have the same data after a restart.
            long hash = cluster.replicas.get("a").node.state().kv().hashKv(0).hash();
            for (int i = 1; i < 3; i++) {
                String name = String.valueOf((char) ('a' + i));
                cluster.replicas.get(name).close();
                StorageProvider plugin = plugins.get(i);
                Replica restartedReplica =
                        cluster.start(name, plugin, directory.resolve(plugin.name()));
                await(restartedReplica.node.ready());
                assertTrue(cluster.hashesMatch());
                assertEquals(hash, restartedReplica.node.state().kv().hashKv(0).hash());
                assertEquals(3, restartedReplica.node.leases().ids().size());
            }
        }
    }

    private static Replica makeLeader(TestCluster cluster, String name) {
        Replica target = cluster.replicas.get(name);
        Replica leader = cluster.leader();
        if (leader != target) {
            await(leader.node.cluster().moveLeader(target.id()));
        }
        Wait.until(() -> cluster.leader() == target);
        return target;
    }

    @Test
    void recoversFromCrashBetweenInstallAndLogReset() {
        var storageProvider = new FileStorageProvider();
        try (TestCluster cluster = TestCluster.unstarted(3, SNAPSHOT_COUNT)) {
            cluster.start("a", TestCluster.memoryProvider(), null);
            cluster.start("b", TestCluster.memoryProvider(), null);
            var log = new FailOnResetLog(TestCluster.openLog(storageProvider, directory));
            Replica crashingReplica =
                    cluster.start("c", log, TestCluster.openState(storageProvider, directory));
            cluster.awaitReady();
            Replica leader = makeLeader(cluster, "a");
            isolateUntilLogCompacted(cluster, leader, crashingReplica);
            cluster.network.rejoin(crashingReplica.id());
            assertInstanceOf(StorageException.FatalException.class, await(crashingReplica.failure));
            long lastIndexBeforeCrash = log.lastIndex();
            crashingReplica.close();
            Replica restartedReplica = cluster.start("c", storageProvider, directory);
            assertTrue(
                    restartedReplica.log.baseIndex() > lastIndexBeforeCrash,
                    "the log must have been reset to the snapshot");
            await(restartedReplica.node.ready());
            assertEquals("value", restartedReplica.get("key299"));
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    void interruptedSnapshotIsDiscardedAndResent() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            await(leader.put("old", "value"));
            assertEquals("value", isolatedFollower.get("old"));
            cluster.network.failSnapshots(isolatedFollower.id(), 2);
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            cluster.network.rejoin(isolatedFollower.id());
            Wait.until(() -> cluster.network.snapshotCountTo(isolatedFollower.id()) >= 2);
            assertEquals("value", isolatedFollower.getLocally("old"));
            Wait.until(() -> isolatedFollower.getLocally("key299") != null);
            assertEquals(3, cluster.network.snapshotCountTo(isolatedFollower.id()));
            assertFalse(isolatedFollower.failure.isDone());
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("T17")
    void logIsNotCompactedDuringSnapshotTransfer() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            CountDownLatch snapshotLatch = new CountDownLatch(1);
            cluster.network.holdSnapshots(isolatedFollower.id(), snapshotLatch);
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            cluster.network.rejoin(isolatedFollower.id());
            Wait.until(() -> cluster.network.snapshotCountTo(isolatedFollower.id()) == 1);
            long baseIndex = leader.log.baseIndex();
            putKeys(leader, "later", 300);
            assertEquals(baseIndex, leader.log.baseIndex());
            snapshotLatch.countDown();
            assertEquals("value", isolatedFollower.get("later299"));
            assertEquals(
                    1,
                    cluster.network.snapshotCountTo(isolatedFollower.id()),
                    "the follower must catch up from the log");
            int extraBatches = 0;
            while (leader.log.baseIndex() == baseIndex) {
                putKeys(leader, "extra" + extraBatches++, 20);
            }
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("ME-16")
    @Tag("ME-29")
    @Tag("ME-30")
    @Tag("ME-34")
    void senderAndReceiverUpdateSnapshotMetrics() {
        try (TestCluster cluster = TestCluster.unstarted(3, SNAPSHOT_COUNT)) {
            SimulatedStore state = new SimulatedStore();
            cluster.start("a", TestCluster.memoryProvider(), null);
            cluster.start("b", TestCluster.memoryProvider(), null);
            Replica isolatedFollower =
                    cluster.start(
                            "c", TestCluster.openLog(TestCluster.memoryProvider(), null), state);
            cluster.awaitReady();
            Replica leader = makeLeader(cluster, "a");
            String toLabel = "{To=\"" + Long.toHexString(isolatedFollower.id()) + "\"}";
            String fromLabel = "{From=\"" + Long.toHexString(leader.id()) + "\"}";
            cluster.network.failSnapshots(isolatedFollower.id(), 1);
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            state.stallInstalls();
            cluster.network.rejoin(isolatedFollower.id());
            Wait.until(() ->
                    isolatedFollower.metric("etcd_server_snapshot_apply_in_progress_total") == 1);
            assertEquals(1, leader.metric("etcd_network_snapshot_send_failures" + toLabel));
            assertEquals(
                    1,
                    isolatedFollower.metric("etcd_network_snapshot_receive_failures" + fromLabel));
            assertEquals(1, leader.metric("etcd_network_snapshot_send_inflights_total" + toLabel));
            assertEquals(
                    1,
                    isolatedFollower.metric(
                            "etcd_network_snapshot_receive_inflights_total" + fromLabel));
            assertEquals(
                    0, isolatedFollower.metric("etcd_snap_db_save_total_duration_seconds_count"));
            state.release();
            Wait.until(() -> leader.metric("etcd_network_snapshot_send_success" + toLabel) == 1);
            Wait.until(() ->
                    isolatedFollower.metric("etcd_network_snapshot_receive_success" + fromLabel)
                            == 1);
            assertEquals(0, leader.metric("etcd_network_snapshot_send_inflights_total" + toLabel));
            assertEquals(
                    0,
                    isolatedFollower.metric(
                            "etcd_network_snapshot_receive_inflights_total" + fromLabel));
            String durationSuffix = "_total_duration_seconds_count";
            // These metrics are updated one after another.
            Wait.until(() ->
                    leader.metric("etcd_network_snapshot_send" + durationSuffix + toLabel) == 1);
            Wait.until(() ->
                    isolatedFollower.metric(
                                    "etcd_network_snapshot_receive" + durationSuffix + fromLabel)
                            == 1);
            Wait.until(() ->
                    isolatedFollower.metric("etcd_snap_db_save_total_duration_seconds_count") == 1);
            Wait.until(() ->
                    isolatedFollower.metric("etcd_snap_db_fsync_duration_seconds_count") == 1);
            Wait.until(() ->
                    isolatedFollower.metric("etcd_server_snapshot_apply_in_progress_total") == 0);
            // The leader's own checkpoints.
            double checkpointCount =
                    leader.metric("etcd_debugging_snap_save_total_duration_seconds_count");
            assertTrue(checkpointCount > 0);
            assertTrue(leader.metric("etcd_snap_fsync_duration_seconds_count") >= checkpointCount);
            assertTrue(
                    leader.metric("etcd_debugging_snap_save_marshalling_duration_seconds_count")
                            >= checkpointCount);
        }
    }

    @Test
    void snapshotFromDeposedLeaderIsHarmless() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            Replica transferee = cluster.followers().getLast();
            CountDownLatch snapshotLatch = new CountDownLatch(1);
            cluster.network.holdSnapshots(isolatedFollower.id(), snapshotLatch);
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            cluster.network.rejoin(isolatedFollower.id());
            Wait.until(() -> cluster.network.snapshotCountTo(isolatedFollower.id()) == 1);
            await(leader.node.cluster().moveLeader(transferee.id()));
            putKeys(transferee, "later", 300);
            snapshotLatch.countDown();
            assertEquals("value", isolatedFollower.get("later299"));
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    void pendingConfChangeDoesNotOverrideSnapshotMembership() {
        try (TestCluster cluster = TestCluster.unstarted(3, SNAPSHOT_COUNT)) {
            SimulatedStore store = new SimulatedStore();
            cluster.start("a", TestCluster.memoryProvider(), null);
            cluster.start("b", TestCluster.memoryProvider(), null);
            Replica slowFollower = cluster.start("c", new SimulatedLog(), store);
            cluster.awaitReady();
            Replica leader = makeLeader(cluster, "a");
            assertTrue(cluster.hashesMatch());
            store.stall();
            Member learner = leader.addMember("http://member:200", true);
            // The slow follower knows that the change is committed, but cannot finish applying it.
            Wait.until(() ->
                    await(slowFollower.node.raftStatus()).hardState().commit()
                            >= leader.node.cluster().committedIndex());
            isolateUntilLogCompacted(cluster, leader, slowFollower);
            await(leader.node.cluster().reconfigure(new Command.MemberRemove(learner.id())));
            putKeys(leader, "later", 100);
            cluster.network.rejoin(slowFollower.id());
            Wait.until(() ->
                    await(slowFollower.node.raftStatus()).hardState().commit()
                            > leader.log.baseIndex());
            store.release();
            assertEquals("value", slowFollower.get("later99"));
            assertEquals(List.of(), await(slowFollower.node.raftStatus()).conf().learners());
            assertEquals(
                    await(leader.node.raftStatus()).conf().voters(),
                    await(slowFollower.node.raftStatus()).conf().voters());
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("T6")
    @Tag("WA-34")
    void followerWatchesMissNoEventsAcrossSnapshot() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            Semaphore notifications = new Semaphore(0);
            try (WatchStream stream =
                    isolatedFollower.node.state().watches().open(notifications::release)) {
                stream.create(1, WatchQuery.range(bytes("key"), bytes("kez"), 1));
                stream.create(2, WatchQuery.range(bytes("key"), bytes("kez"), 0));
                await(leader.put("key-first", "value"));
                isolateUntilLogCompacted(cluster, leader, isolatedFollower);
                cluster.network.rejoin(isolatedFollower.id());
                assertEquals("value", isolatedFollower.get("key299"));
                await(leader.put("key-last", "value"));
                for (long id = 1; id <= 2; id++) {
                    stream.requestProgress(id);
                }
                List<Long> expectedRevisions = sortedModRevisions(leader, "key", "kez");
                assertEquals(302, expectedRevisions.size());
                assertEquals(
                        List.of(expectedRevisions, expectedRevisions),
                        receivedRevisions(stream, notifications, expectedRevisions.getLast()));
            }
        }
    }

    @Test
    void watchIsCanceledWhenSnapshotIsCompactedPastIt() throws InterruptedException {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            await(leader.put("key", "value"));
            assertEquals("value", isolatedFollower.get("key"));
            Semaphore notifications = new Semaphore(0);
            try (WatchStream stream =
                    isolatedFollower.node.state().watches().open(notifications::release)) {
                stream.create(1, WatchQuery.key(bytes("key"), 0));
                isolateUntilLogCompacted(cluster, leader, isolatedFollower);
                long compactRevision = leader.revision();
                await(leader.node.kv().propose(new Command.Compact(compactRevision, true)));
                putKeys(leader, "later", 100);
                cluster.network.rejoin(isolatedFollower.id());
                WatchMessage lastMessage = null;
                while (!(lastMessage instanceof WatchMessage.Compacted)) {
                    lastMessage = stream.next();
                    if (lastMessage == null) {
                        notifications.acquire();
                    }
                }
                assertEquals(new WatchMessage.Compacted(1, compactRevision), lastMessage);
            }
        }
    }

    /** Returns the revisions that each of two watches delivers, up to {@code lastRevision}. */
    private static List<List<Long>> receivedRevisions(
            WatchStream stream, Semaphore notifications, long lastRevision) {
        List<List<Long>> revisionsByWatch = List.of(new ArrayList<>(), new ArrayList<>());
        while (revisionsByWatch.stream()
                .anyMatch(revisions -> revisions.isEmpty() || revisions.getLast() < lastRevision)) {
            WatchMessage message = stream.next();
            if (message == null) {
                notifications.acquireUninterruptibly();
            } else if (message instanceof WatchMessage.Events events) {
                var cursor = events.events();
                for (WatchEvent event; (event = cursor.peek()) != null; cursor.advance()) {
                    revisionsByWatch.get((int) events.watchId() - 1).add(event.revision());
                }
            }
        }
        return revisionsByWatch;
    }

    private static List<Long> sortedModRevisions(Replica replica, String from, String to) {
        return replica.range(from, to).stream().map(kv -> kv.modRevision()).sorted().toList();
    }

    @Test
    void leasesFromSnapshotExpireWhenReceiverBecomesLeader() {
        try (TestCluster cluster = TestCluster.of(3, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            Replica isolatedFollower = cluster.followers().getFirst();
            cluster.network.isolate(isolatedFollower.id());
            await(leader.node.kv().propose(new Command.LeaseGrant(77, 2)));
            await(leader.node.kv().propose(new Command.LeaseGrant(78, 1000)));
            await(leader.node.kv().propose(new Command.Put(bytes("short"), bytes("x"), 77)));
            await(leader.node.kv().propose(new Command.Put(bytes("long"), bytes("x"), 78)));
            isolateUntilLogCompacted(cluster, leader, isolatedFollower);
            cluster.network.rejoin(isolatedFollower.id());
            assertEquals("value", isolatedFollower.get("key299"));
            await(leader.node.cluster().moveLeader(isolatedFollower.id()));
            assertTrue(await(isolatedFollower.node.leases().timeToLive(78)).isPresent());
            Wait.until(() -> isolatedFollower.getLocally("short") == null);
            assertEquals("x", isolatedFollower.get("long"));
            assertEquals(List.of(78L), isolatedFollower.node.leases().ids());
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    @Tag("ME-15")
    void newLearnerReceivesSnapshotAndIsPromoted() {
        try (TestCluster cluster = TestCluster.of(1, SNAPSHOT_COUNT)) {
            Replica leader = cluster.leader();
            putKeys(leader, "key", 300);
            Member addedMember = leader.addMember("http://member:200", true);
            Replica joinedReplica =
                    cluster.join(
                            addedMember,
                            "z",
                            new FileStorageProvider(),
                            directory.resolve("joined"));
            await(joinedReplica.node.ready());
            assertEquals("value", joinedReplica.get("key299"));
            assertTrue(cluster.network.snapshotCountTo(joinedReplica.id()) > 0);
            await(leader.node.cluster().reconfigure(new Command.MemberPromote(addedMember.id())));
            Wait.until(() -> !joinedReplica.node.maintenance().status().learner());
            Wait.until(() -> leader.metric("etcd_server_learner_promote_successes") == 1);
            await(leader.node.cluster().moveLeader(joinedReplica.id()));
            await(joinedReplica.put("last", "value"));
            assertTrue(cluster.hashesMatch());
        }
    }

    /** A log that fails right after a snapshot has replaced the state store. */
    private static final class FailOnResetLog extends ForwardingRaftLog {
        private FailOnResetLog(RaftLog log) {
            super(log);
        }

        @Override
        public void reset(long index, long term) {
            throw new StorageException.FatalException("crash", null);
        }
    }
}
