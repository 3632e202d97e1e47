package io.quorate.engine.node;

import static io.quorate.engine.node.testing.TestMember.await;
import static io.quorate.engine.node.testing.TestMember.bytes;
import static io.quorate.engine.node.testing.TestMember.errorOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.engine.node.TestCluster.Replica;
import io.quorate.engine.node.codec.RaftMessageCodec;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.raft.protocol.EntryId;
import io.quorate.engine.raft.protocol.MessageFactory;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.spi.storage.StorageException;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Tests that backlogs stay within the Raft share of the memory budget. */
class BackpressureTest {

    /** Has room for 750 kB of writes in flight. */
    private static final long HEAP_BYTES = 100_000_000;

    private static final String VALUE = "v".repeat(300_000);

    private final MemoryBudget memory = MemoryBudget.ofHeap(HEAP_BYTES);
    private final SimulatedLog log = new SimulatedLog();

    private TestMember startMember() {
        var member =
                new TestMember(TestMember.CONFIG.with(memory), log, new SimulatedStore())
                        .awaitReady();
        // The member's own proposals, such as its cluster version, can still be pending.
        Wait.until(() -> member.node.maintenance().pendingProposalCount() == 0);
        return member;
    }

    private static List<CompletableFuture<Result>> putMany(TestMember member, int count) {
        return IntStream.range(0, count).mapToObj(i -> member.put("k" + i, VALUE)).toList();
    }

    @Test
    void writesWaitForRoomInTheWindow() {
        try (TestMember member = startMember()) {
            log.stall();
            List<CompletableFuture<Result>> writes = putMany(member, 18);
            assertEquals(2, member.node.maintenance().pendingProposalCount());
            assertEquals(16, memory.raft().waiterCount());

            log.release();

            writes.forEach(TestMember::await);
            assertEquals(18, member.getAll().count());
            assertEquals(0, memory.raft().rejectionCount());
            Wait.until(() -> memory.raft().usedBytes() == 0);
        }
    }

    @Test
    void writeThatWaitsTooLongIsRejectedAndNeverApplied() {
        try (TestMember member = startMember()) {
            log.stall();
            List<CompletableFuture<Result>> writes = putMany(member, 18);

            member.advanceClock(TestMember.CONFIG.requestTimeout());

            // The rejections run concurrently.
            for (var write : writes.subList(2, 18)) {
                assertEquals(EtcdError.OVERLOADED, errorOf(write));
            }
            assertEquals(16, memory.raft().rejectionCount());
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
            var delete = member.node.kv().propose(new Command.DeleteRange(bytes("k"), bytes("l")));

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
    void largeDeleteWaitsForDiskSpaceAndSurvivesAShutdown() {
        var store = new SimulatedStore();
        SimulatedStore.SurvivingStorage storage;
        try (var member = new TestMember(log, store).awaitReady()) {
            for (int i = 0; i < 20; i++) await(member.put("k" + i + VALUE, ""));
            store.failCommitsWith(new StorageException.NoSpaceException("full", null));
            var delete = member.node.kv().propose(new Command.DeleteRange(bytes("k"), bytes("l")));
            Wait.until(() -> !member.node.maintenance().alarms().isEmpty());
            assertEquals(20, member.node.state().kv().keyCount());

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
    void deleteThatWouldWaitForDiskSpaceIsRejected() {
        var store = new SimulatedStore();
        var config = TestMember.CONFIG.with(MemoryBudget.ofHeap(4 * HEAP_BYTES));
        try (var member = new TestMember(config, log, store).awaitReady()) {
            await(member.node.kv().propose(new Command.LeaseGrant(7, 3600)));
            for (int i = 0; i < 20; i++) {
                await(
                        member.node
                                .kv()
                                .propose(new Command.Put(bytes("k" + i + VALUE), new byte[0], 7)));
            }
            store.failCommitsWith(new StorageException.NoSpaceException("full", null));
            await(member.put("small", "v"));
            await(member.node.kv().propose(new Command.LeaseCheckpoint(List.of())));

            var delete = new Command.DeleteRange(bytes("k"), bytes("l"));
            var txn = new Command.Txn(List.of(), List.of(), List.of(delete));
            for (Command command : List.of(delete, txn, new Command.LeaseRevoke(7))) {
                assertEquals(EtcdError.NO_SPACE, errorOf(member.node.kv().propose(command)));
            }
            await(member.node.kv().propose(new Command.DeleteRange(bytes("small"), new byte[0])));
            assertEquals(20, member.getAll().count());

            store.failCommitsWith(null);
            Wait.until(() -> {
                member.tick();
                return !member.node.kv().propose(delete).isCompletedExceptionally();
            });
            Wait.until(() -> member.node.state().kv().keyCount() == 0);
        }
    }

    @Test
    void responsesDoNotAccumulateBehindAStalledDisk() {
        try (TestCluster cluster = TestCluster.unstarted(2, 10_000)) {
            Replica sender = cluster.start("a", new SimulatedLog(), new SimulatedStore());
            Replica receiver = cluster.start("b", log, new SimulatedStore());
            cluster.awaitReady();
            cluster.stopTicks();
            log.stall();
            long term = receiver.node.cluster().term();
            int count = 20_000;
            for (int i = 1; i <= count; i++) {
                var append =
                        MessageFactory.append(
                                receiver.id(),
                                sender.id(),
                                term + i,
                                new EntryId(0, 0),
                                List.of(),
                                0);
                cluster.network.inject(sender.id(), receiver.id(), RaftMessageCodec.encode(append));
                if (i % 100 > 0) continue;
                cluster.network.awaitDelivery(receiver.id());
                await(receiver.node.raftStatus());
            }
            long acceptedCount = await(receiver.node.raftStatus()).hardState().term() - term;
            cluster.network.isolate(receiver.id());
            log.release();
            assertTrue(acceptedCount > 1000 && acceptedCount < count, acceptedCount + " accepted");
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
            Wait.until(() -> pool.rejectionCount() > 0);
            assertTrue(pool.usedBytes() < 25L * VALUE.length(), pool.usedBytes() + " bytes");
            log.release();
            assertTrue(cluster.hashesMatch());
        }
    }
}
