package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.errorOf;
import static io.quorate.engine.node.testing.TestMember.text;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.backend.file.FileStorageProvider;
import io.quorate.backend.xodus.XodusStorageProvider;
import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.storage.DiskSpaceMonitor;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.FileIo;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.StorageProvider;
import io.quorate.spi.storage.tck.SimulatedDisk;
import io.quorate.spi.storage.tck.TestStorageEnv;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Tests that a full disk affects only its member, which recovers when there is space again. */
@Tag("ci")
class FullDiskIT {
    private static final Path DIRECTORY = Path.of("/simulated/data");

    static List<StorageProvider> backends() {
        return List.of(new FileStorageProvider(), new XodusStorageProvider());
    }

    private static void fillDisk(SimulatedDisk disk) {
        disk.injectFaults((operation, path) -> {
            if (operation.allocates() || operation == SimulatedDisk.Operation.OVERWRITE) {
                throw new FileIo.DiskFullException("no space (simulated)", null);
            }
        });
    }

    private static void freeSpace(SimulatedDisk disk) {
        disk.injectFaults((operation, path) -> {});
    }

    private static TestMember start(
            NodeConfig config,
            StorageProvider backend,
            SimulatedDisk logDisk,
            SimulatedDisk stateDisk) {
        return new TestMember(
                config,
                backend.openLog(TestStorageEnv.forDirectory(DIRECTORY).withFileIo(logDisk)),
                backend.openState(TestStorageEnv.forDirectory(DIRECTORY).withFileIo(stateDisk)));
    }

    private static void tickUntil(TestMember member, BooleanSupplier condition) {
        Wait.until(() -> {
            member.tick();
            return condition.getAsBoolean();
        });
    }

    private static Alarm noSpaceAlarm(Node node) {
        return new Alarm(node.cluster().memberId(), Alarm.NOSPACE);
    }

    private static void awaitRecovery(TestMember member) {
        tickUntil(member, () -> member.node.maintenance().alarms().isEmpty());
    }

    /** Returns true if a write succeeds, and false if it is rejected for lack of space. */
    private static boolean isAccepted(CompletableFuture<Result> write) {
        if (await(write.handle((result, error) -> error == null))) return true;
        assertEquals(EtcdError.NO_SPACE, errorOf(write));
        return false;
    }

    @ParameterizedTest
    @Tag("EX-11")
    @MethodSource("backends")
    @Tag("T22")
    void failedLogWriteIsRetriedWhenSpaceReturns(StorageProvider backend) {
        SimulatedDisk logDisk = new SimulatedDisk();
        SimulatedDisk stateDisk = new SimulatedDisk();
        try (TestMember member =
                start(TestMember.CONFIG, backend, logDisk, stateDisk).awaitReady()) {
            await(member.put("k", "v"));
            fillDisk(logDisk);
            CompletableFuture<Result> blockedWrite = member.put("k", "w");
            tickUntil(member, () -> !member.node.maintenance().alarms().isEmpty());
            assertEquals(List.of(noSpaceAlarm(member.node)), member.node.maintenance().alarms());
            assertEquals(List.of(), member.node.state().alarms(), "the alarm is local");
            assertEquals(EtcdError.NO_SPACE, errorOf(member.put("x", "y")));
            for (int i = 0; i < 3 * DiskSpaceMonitor.RETRY_TICKS; i++) {
                member.tick();
                assertEquals("v", text(member.get("k").value()));
            }
            assertFalse(
                    blockedWrite.isDone(), "a write must not be acknowledged before it is durable");

            freeSpace(logDisk);
            tickUntil(member, blockedWrite::isDone);
            await(blockedWrite);
            awaitRecovery(member);
            await(member.put("x", "y"));
            assertFalse(member.failure.isDone());
        }
        Random random = new Random(1);
        try (TestMember restarted =
                start(TestMember.CONFIG, backend, logDisk.crash(random), stateDisk.crash(random))) {
            restarted.awaitReady();
            assertEquals("w", text(restarted.get("k").value()));
            assertEquals("y", text(restarted.get("x").value()));
            assertEquals(4, restarted.node.state().revision(), "three puts, each applied once");
        }
    }

    @ParameterizedTest
    @MethodSource("backends")
    @Tag("T22")
    void fullStateDiskLosesNoAcknowledgedWrite(StorageProvider backend) {
        SimulatedDisk logDisk = new SimulatedDisk();
        SimulatedDisk stateDisk = new SimulatedDisk();
        NodeConfig config = TestMember.configWithSnapshotCount(1, 1);
        int writeCount = 0;
        try (TestMember member = start(config, backend, logDisk, stateDisk).awaitReady()) {
            fillDisk(stateDisk);
            // A background flush finds the disk full, so any of these writes may be the last.
            while (isAccepted(member.put("k" + writeCount, "v" + writeCount))) {
                writeCount++;
            }
            tickUntil(member, () -> !member.node.maintenance().alarms().isEmpty());
            assertEquals(EtcdError.NO_SPACE, errorOf(member.put("x", "y")));
            assertEquals(writeCount, member.getAll().count());

            freeSpace(stateDisk);
            awaitRecovery(member);
            await(member.put("k" + writeCount, "v" + writeCount));
            writeCount++;
            assertFalse(member.failure.isDone());
        }
        Random random = new Random(1);
        try (TestMember restarted =
                start(config, backend, logDisk.crash(random), stateDisk.crash(random))) {
            assertEquals(writeCount, restarted.awaitReady().getAll().count());
            assertEquals(writeCount + 1, restarted.node.state().revision());
        }
    }

    @Test
    void uncommittedStateStaysReadableAndIsCommittedLater() {
        SimulatedLog log = new SimulatedLog();
        SimulatedStore store = new SimulatedStore();
        try (TestMember member = new TestMember(log, store).awaitReady()) {
            await(member.put("k", "v"));
            store.failCommitsWith(
                    new StorageException.NoSpaceException("the simulated disk is full", null));
            await(member.put("k", "w"));
            assertEquals(
                    "w", text(member.get("k").value()), "the write is in the log and in memory");
            Wait.until(() -> !member.node.maintenance().alarms().isEmpty());
            assertEquals(EtcdError.NO_SPACE, errorOf(member.put("x", "y")));
            long committedIndex = store.applied().index();

            store.failCommitsWith(null);
            awaitRecovery(member);
            assertTrue(store.applied().index() > committedIndex);
            await(member.put("x", "y"));
        }
        SimulatedStore.SurvivingStorage survivors = store.copyAfterCrash(log, new Random(1));
        try (TestMember restarted =
                new TestMember(survivors.log(), survivors.store()).awaitReady()) {
            assertEquals("w", text(restarted.get("k").value()));
            assertEquals(4, restarted.node.state().revision());
        }
    }

    @Test
    void shutsDownGracefullyOnFullDisk() {
        SimulatedLog log = new SimulatedLog();
        SimulatedStore store = new SimulatedStore();
        TestMember member = new TestMember(log, store).awaitReady();
        await(member.put("k", "v"));
        store.failCommitsWith(
                new StorageException.NoSpaceException("the simulated disk is full", null));
        log.fillDisk();
        CompletableFuture<Result> blockedWrite = member.put("k", "w");
        Wait.until(() -> !member.node.maintenance().alarms().isEmpty());
        member.close();
        assertEquals(EtcdError.STOPPED, errorOf(blockedWrite));
        assertFalse(member.failure.isDone());
    }

    @Test
    @Tag("T22")
    void snapshotIsResentAfterFullDisk() {
        try (TestCluster cluster = TestCluster.unstarted(3, 40)) {
            SimulatedStore state = new SimulatedStore();
            cluster.start("a", TestCluster.memoryProvider(), null);
            cluster.start("b", TestCluster.memoryProvider(), null);
            Replica laggingReplica =
                    cluster.start(
                            "c", TestCluster.openLog(TestCluster.memoryProvider(), null), state);
            cluster.awaitReady();
            Replica leader = ensureLeaderOtherThan(cluster, laggingReplica);
            await(leader.put("k", "old"));
            Wait.until(() -> "old".equals(laggingReplica.getLocally("k")));
            isolateUntilLogCompacted(cluster, leader, laggingReplica);
            state.failInstalls();
            cluster.network.rejoin(laggingReplica.id());
            Wait.until(laggingReplica.node.kv()::isRefusingClients);
            assertEquals(EtcdError.REFUSED, errorOf(laggingReplica.put("x", "y")));
            await(leader.put("x", "y"));
            assertEquals(
                    "old", laggingReplica.getLocally("k"), "the old state store must be intact");

            state.release();
            Wait.until(() -> "new".equals(laggingReplica.getLocally("k")));
            awaitRecovery(laggingReplica);
            await(leader.put("k", "newer"));
            assertTrue(cluster.hashesMatch());
            assertFalse(laggingReplica.failure.isDone());
        }
    }

    @Test
    void leaderWithFullDiskTransfersLeadership() {
        try (TestCluster cluster = clusterWithSimulatedLogs()) {
            Replica fullReplica = cluster.leader();
            await(fullReplica.put("k", "v"));
            simulatedLogOf(fullReplica).fillDisk();
            CompletableFuture<Result> blockedWrite = fullReplica.put("k", "w");
            Replica leader = cluster.leaderOtherThan(fullReplica);
            assertNotEquals(fullReplica.id(), leader.id());
            assertEquals("w", leader.get("k"), "the other members formed a quorum for the write");
            assertEquals(EtcdError.OUT_OF_SPACE, errorOf(blockedWrite));
            assertEquals(EtcdError.REFUSED, errorOf(fullReplica.put("x", "y")));
            await(leader.put("x", "y"));

            simulatedLogOf(fullReplica).freeSpace();
            Wait.until(() ->
                    fullReplica.node.cluster().appliedIndex()
                            >= leader.node.cluster().appliedIndex());
            awaitRecovery(fullReplica);
            await(leader.put("x", "y"));
            assertTrue(cluster.hashesMatch());
            assertEquals("w", fullReplica.get("k"));
            assertFalse(fullReplica.failure.isDone());
        }
    }

    private static TestCluster clusterWithSimulatedLogs() {
        TestCluster cluster = TestCluster.unstarted(3);
        for (String name : List.of("a", "b", "c")) {
            StateStore state = TestCluster.openState(TestCluster.memoryProvider(), null);
            cluster.start(name, new SimulatedLog(), state);
        }
        cluster.awaitReady();
        return cluster;
    }

    private static SimulatedLog simulatedLogOf(Replica replica) {
        return (SimulatedLog) replica.log;
    }

    /** Proposes an entry that adds no data, so it is admitted on a full disk. */
    private static CompletableFuture<Result> proposeEmptyDelete(Replica replica) {
        byte[] key = TestMember.bytes("nothing");
        return replica.node.kv().propose(new Command.DeleteRange(key, new byte[0]));
    }

    private static void awaitRecovery(Replica replica) {
        Wait.until(() -> !replica.node.cluster().isOutOfSpace());
        assertEquals(List.of(), replica.node.state().alarms());
    }

    @Test
    void leaderStaysAndServesReadsWithTwoOfThreeDisksFull() {
        try (TestCluster cluster = clusterWithSimulatedLogs()) {
            Replica leader = cluster.leader();
            Replica fullReplica = cluster.followers().getFirst();
            Replica healthyMember = cluster.followers().getLast();
            await(leader.put("k", "v"));
            simulatedLogOf(fullReplica).fillDisk();
            await(proposeEmptyDelete(leader));
            Wait.until(fullReplica.node.cluster()::isOutOfSpace);
            cluster.awaitTicks(3);
            simulatedLogOf(leader).fillDisk();
            CompletableFuture<Result> blockedWrite = proposeEmptyDelete(leader);
            Wait.until(
                    () -> leader.node.maintenance().alarms().contains(noSpaceAlarm(leader.node)));

            cluster.awaitTicks(3 * TestMember.CONFIG.electionTicks());
            assertEquals(leader.id(), healthyMember.node.cluster().leader());
            assertEquals("v", leader.get("k"));
            assertEquals("v", healthyMember.get("k"));
            assertFalse(blockedWrite.isDone());

            simulatedLogOf(leader).freeSpace();
            await(blockedWrite);
            awaitRecovery(leader);
            simulatedLogOf(fullReplica).freeSpace();
            awaitRecovery(fullReplica);
            await(healthyMember.put("k", "w"));
            assertTrue(cluster.hashesMatch());
        }
    }

    @Test
    void followerWithFullDiskDropsEntriesAndCatchesUpLater() {
        int missedEntries = 1000;
        try (TestCluster cluster = clusterWithSimulatedLogs()) {
            Replica leader = cluster.leader();
            Replica fullReplica = cluster.followers().getFirst();
            simulatedLogOf(fullReplica).fillDisk();
            await(leader.put("k", "v"));
            Wait.until(() ->
                    fullReplica
                            .node
                            .maintenance()
                            .alarms()
                            .contains(noSpaceAlarm(fullReplica.node)));
            for (int i = 0; i < missedEntries; i++) {
                await(proposeEmptyDelete(leader));
            }
            int batchesBefore = simulatedLogOf(fullReplica).batchSizes().size();
            simulatedLogOf(fullReplica).freeSpace();
            Wait.until(() ->
                    fullReplica.node.cluster().appliedIndex()
                            >= leader.node.cluster().committedIndex());
            int newBatchCount = simulatedLogOf(fullReplica).batchSizes().size() - batchesBefore;
            assertTrue(
                    newBatchCount < missedEntries / 10,
                    "entries were queued individually, batches: " + newBatchCount);
            awaitRecovery(fullReplica);
            await(leader.put("k", "w"));
            assertTrue(cluster.hashesMatch());
            assertFalse(fullReplica.failure.isDone());
        }
    }

    @Test
    void earlierFlushCompletionDoesNotClearDiskFull() {
        SimulatedStore store = new SimulatedStore();
        NodeConfig config = TestMember.configWithSnapshotCount(1, 1);
        try (TestMember member = new TestMember(config, new SimulatedLog(), store).awaitReady()) {
            store.stallFlushes();
            Wait.until(() -> {
                await(member.put("k", "v"));
                return store.isFlushing();
            });
            store.failCommitsWith(
                    new StorageException.NoSpaceException("the simulated disk is full", null));
            await(member.put("k", "w"));
            tickUntil(member, () -> !member.node.maintenance().alarms().isEmpty());
            store.release();
            assertTrue(store.applied().index() < member.node.cluster().appliedIndex());

            store.failCommitsWith(null);
            tickUntil(
                    member, () -> store.applied().index() == member.node.cluster().appliedIndex());
            awaitRecovery(member);
            await(member.put("x", "y"));
        }
    }

    @Test
    void logResetAfterSnapshotIsRetriedOnFullDisk() {
        try (TestCluster cluster = TestCluster.unstarted(3, 40)) {
            SimulatedLog log = new SimulatedLog();
            cluster.start("a", TestCluster.memoryProvider(), null);
            cluster.start("b", TestCluster.memoryProvider(), null);
            Replica laggingReplica =
                    cluster.start(
                            "c", log, TestCluster.openState(TestCluster.memoryProvider(), null));
            cluster.awaitReady();
            Replica leader = ensureLeaderOtherThan(cluster, laggingReplica);
            await(leader.put("k", "old"));
            Wait.until(() -> "old".equals(laggingReplica.getLocally("k")));
            isolateUntilLogCompacted(cluster, leader, laggingReplica);
            log.fillDisk();
            cluster.network.rejoin(laggingReplica.id());
            Wait.until(() -> log.failedResets() > 0);
            // Each retry flushes the state store, which would normally trigger log compaction.
            cluster.awaitTicks(3 * DiskSpaceMonitor.RETRY_TICKS);
            assertFalse(laggingReplica.failure.isDone());
            assertTrue(log.failedResets() < 2 * 3, "the reset must be retried only periodically");

            log.freeSpace();
            Wait.until(() -> log.baseIndex() > 0 && "new".equals(laggingReplica.getLocally("k")));
            awaitRecovery(laggingReplica);
            await(leader.put("k", "newer"));
            assertTrue(cluster.hashesMatch());
            assertFalse(laggingReplica.failure.isDone());
        }
    }

    /**
     * The log has stale entries of an old leader at the snapshot index. The next start can detect
     * the interrupted snapshot installation only if those entries are not marked as committed.
     */
    @Test
    void restartsAfterStopBetweenSnapshotInstallAndLogReset() {
        int uncommittedEntries = 500;
        SimulatedLog log = new SimulatedLog();
        SimulatedStore state = new SimulatedStore();
        try (TestCluster cluster = TestCluster.unstarted(3, 40)) {
            Replica laggingReplica = cluster.start("a", log, state);
            cluster.start("b", TestCluster.memoryProvider(), null);
            cluster.start("c", TestCluster.memoryProvider(), null);
            cluster.awaitReady();
            if (cluster.leader() != laggingReplica) {
                await(cluster.leader().node.cluster().moveLeader(laggingReplica.id()));
                Wait.until(() -> cluster.leader() == laggingReplica);
            }
            // Without ticks, the stalled leader does not transfer leadership.
            cluster.stopTicks();
            state.stall();
            // The first put is being applied, the second is queued, and the snapshot will queue
            // behind it.
            for (int i = 0; i < 2; i++) {
                long committedIndex = laggingReplica.node.cluster().committedIndex();
                laggingReplica.put("k", "old");
                Wait.until(() -> laggingReplica.node.cluster().committedIndex() > committedIndex);
            }
            long lastIndex = log.lastIndex();
            cluster.network.isolate(laggingReplica.id());
            for (int i = 0; i < uncommittedEntries; i++) {
                laggingReplica.put("k", "lost");
            }
            Wait.until(() -> log.lastIndex() > lastIndex + uncommittedEntries / 2);
            cluster.resumeTicks();
            Replica leader = cluster.leaderOtherThan(laggingReplica);
            while (leader.log.baseIndex() <= lastIndex) {
                await(leader.put("k", "new"));
            }
            assertTrue(leader.log.lastIndex() < log.lastIndex());
            log.failResets();
            cluster.network.rejoin(laggingReplica.id());
            Wait.until(() -> cluster.network.snapshotCountTo(laggingReplica.id()) > 0);
            cluster.awaitTicks(TestMember.CONFIG.electionTicks());
            state.release();
            Wait.until(() -> log.failedResets() > 0);
            laggingReplica.close();

            SimulatedStore.SurvivingStorage survivors = state.copyAfterCrash(log, new Random(1));
            Replica restarted = cluster.start("a", survivors.log(), survivors.store());
            Wait.until(() -> "new".equals(restarted.getLocally("k")));
            assertTrue(cluster.hashesMatch());
        }
    }

    private static Replica ensureLeaderOtherThan(TestCluster cluster, Replica follower) {
        Replica leader = cluster.leader();
        if (leader == follower) {
            leader = cluster.replicas.get("a");
            await(follower.node.cluster().moveLeader(leader.id()));
        }
        return leader;
    }

    /** Partitions a follower until it needs a snapshot. */
    private static void isolateUntilLogCompacted(
            TestCluster cluster, Replica leader, Replica follower) {
        cluster.network.isolate(follower.id());
        for (long lastIndex = follower.log.lastIndex(); leader.log.baseIndex() <= lastIndex; ) {
            await(leader.put("k", "new"));
        }
    }
}
