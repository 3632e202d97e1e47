package io.quorate.engine.node;

import static io.quorate.engine.node.TestMember.await;
import static io.quorate.engine.node.TestMember.bytes;
import static io.quorate.engine.node.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.StorageException;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Tests that backlogs stay within the Raft share of the memory budget. */
class BackpressureTest {

    /** Has room for 750 kB of writes in flight and 5 MB of waiting writes. */
    private static final long HEAP_BYTES = 100_000_000;

    private static final String VALUE = "v".repeat(300_000);

    private final MemoryBudget memory = MemoryBudget.ofHeap(HEAP_BYTES);
    private final SimulatedLog log = new SimulatedLog();

    private TestMember startMember() {
        return new TestMember(TestMember.CONFIG.with(memory), log, new SimulatedStore())
                .awaitReady();
    }

    private static List<CompletableFuture<Result>> putMany(TestMember member, int count) {
        return IntStream.range(0, count).mapToObj(i -> member.put("k" + i, VALUE)).toList();
    }

    @Test
    void writesWaitForMemoryAndAreRejectedWhenTooManyWait() {
        try (TestMember member = startMember()) {
            log.stall();
            List<CompletableFuture<Result>> writes = putMany(member, 18);
            assertEquals(2, member.node.pendingProposalCount());
            assertEquals(16, memory.raft().waiterCount());
            assertEquals(EtcdError.OVERLOADED, errorOf(member.put("rejected", VALUE)));

            log.release();

            writes.forEach(TestMember::await);
            assertEquals(18, member.getAll().count());
            assertEquals(1, memory.raft().rejectionCount());
            TestCluster.until(() -> memory.raft().usedBytes() == 0);
        }
    }

    @Test
    void writeThatWaitsTooLongIsRejectedAndNeverApplied() {
        try (TestMember member = startMember()) {
            log.stall();
            List<CompletableFuture<Result>> writes = putMany(member, 18);

            member.advanceClock(TestMember.CONFIG.requestTimeout());

            assertEquals(EtcdError.OVERLOADED, errorOf(writes.getLast()));
            log.release();
            await(member.put("after", "v"));
            assertNull(member.get("k17"));
        }
    }

    @Test
    void deleteIsProposedAheadOfWaitingWrites() {
        try (TestMember member = startMember()) {
            log.stall();
            List<CompletableFuture<Result>> writes = putMany(member, 18);
            var delete =
                    member.node.propose(new Command.DeleteRange(bytes("k"), bytes("l"), false));

            log.release();

            await(delete);
            writes.forEach(TestMember::await);
            assertEquals(16, member.getAll().count());
        }
    }

    @Test
    void waitingWritesFailWhenTheMemberStops() {
        List<CompletableFuture<Result>> writes;
        try (TestMember member = startMember()) {
            log.stall();
            writes = putMany(member, 18);
        }
        writes.forEach(write -> assertEquals(EtcdError.STOPPED, errorOf(write)));
    }

    @Test
    void readBarriersAreRejectedWhenTooManyArePending() {
        var store = new SimulatedStore();
        try (var member = new TestMember(TestMember.CONFIG.with(memory), log, store).awaitReady()) {
            store.stall();
            long committed = member.node.committedIndex();
            var write = member.put("k", "v");
            TestCluster.until(() -> member.node.committedIndex() > committed);
            List<CompletableFuture<Void>> reads = new ArrayList<>();
            for (int i = 0; i < 6000; i++) reads.add(member.node.readBarrier());
            assertFalse(reads.getFirst().isDone());
            assertEquals(EtcdError.OVERLOADED, errorOf(reads.getLast()));

            store.release();

            await(write);
            await(reads.getFirst());
            TestCluster.until(() -> memory.raft().usedBytes() == 0);
            await(member.node.readBarrier());
        }
    }

    @Test
    void largeDeleteWaitsForDiskSpaceAndSurvivesAShutdown() {
        var store = new SimulatedStore();
        SimulatedStore.SurvivingStorage storage;
        try (var member = new TestMember(log, store).awaitReady()) {
            for (int i = 0; i < 20; i++) await(member.put("k" + i + VALUE, ""));
            store.failCommitsWith(new StorageException.NoSpaceException("full", null));
            var delete =
                    member.node.propose(new Command.DeleteRange(bytes("k"), bytes("l"), false));
            TestCluster.until(() -> !member.node.alarms().isEmpty());
            assertEquals(20, member.node.state().keyCount());

            member.node.close();

            assertEquals(EtcdError.STOPPED, errorOf(delete));
            assertFalse(member.failure.isDone());
            storage = store.copyAfterCrash(log, new Random(1));
        }
        try (var member = new TestMember(storage.log(), storage.store()).awaitReady()) {
            assertEquals(0, member.getAll().count());
        }
    }

    @Test
    void followerWithStalledDiskDropsAppendsAndCatchesUpLater() {
        try (TestCluster cluster = TestCluster.unstarted(3, 10_000)) {
            cluster.memory = () -> MemoryBudget.ofHeap(100 * HEAP_BYTES);
            cluster.start("a", new SimulatedLog(), new SimulatedStore());
            cluster.start("b", new SimulatedLog(), new SimulatedStore());
            cluster.awaitReady();
            Replica leader = cluster.leader();
            cluster.memory = () -> memory;
            cluster.start("c", log, new SimulatedStore());
            cluster.awaitReady();
            await(leader.put("before", "v"));
            assertTrue(cluster.hashesMatch());
            log.stall();

            for (int i = 0; i < 50; i++) await(leader.put("k" + i, VALUE));

            MemoryPool pool = memory.raft();
            TestCluster.until(() -> pool.rejectionCount() > 0);
            assertTrue(pool.usedBytes() < 25L * VALUE.length(), pool.usedBytes() + " bytes");
            log.release();
            assertTrue(cluster.hashesMatch());
        }
    }
}
