package io.quorate.engine.state.model;

import static io.quorate.engine.state.Requests.get;
import static io.quorate.engine.state.Requests.op;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.range;
import static io.quorate.engine.state.Requests.text;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.FakeStateStore;
import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.spi.storage.LogPosition;
import io.quorate.spi.storage.StateStore.Durability;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Reads at current and past revisions while one thread writes, commits and compacts. Each write
 * either sets ten keys to the same value or deletes them all, in one transaction. A reader that
 * sees different values, or only some of the keys, has seen a partial transaction.
 */
class ConcurrentReadTest {
    private static final int WRITES = Integer.getInteger("quorate.state.txns", 6000);
    private static final int KEY_COUNT = 10;
    private static final int READERS = 3;

    private final FakeStateStore store = new FakeStateStore();

    /** Caching is disabled, so that readers always use the store. */
    private final StateWriter state = StateWriter.open(store, new StateOptions(0, 0));

    private volatile boolean finished;

    @Test
    @Tag("KV-23")
    void readersNeverSeePartialTransaction() throws Exception {
        try (ExecutorService executor = Executors.newFixedThreadPool(READERS + 1)) {
            List<Future<?>> readers = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                Random random = new Random(i);
                readers.add(executor.submit((Callable<Void>) () -> readUntilFinished(random)));
            }
            Future<?> writer = executor.submit((Callable<Void>) () -> runWriter(new Random(99)));
            try {
                writer.get(2, TimeUnit.MINUTES);
            } finally {
                finished = true;
            }
            for (Future<?> reader : readers) reader.get(1, TimeUnit.MINUTES);
        }
        assertEquals(0, store.openViews());
    }

    private Void runWriter(Random random) {
        for (int i = 1; i <= WRITES; i++) {
            LogPosition position = new LogPosition(i, 1);
            if (random.nextInt(5) == 0) state.apply(Requests.delete("k", "l"), position);
            else state.apply(putAll("" + i), position);
            if (random.nextInt(4) == 0) state.commit(Durability.LAZY).join();
            if (state.kv().isCompactionPending()) state.compactStep(1 + random.nextInt(8));
            else if (random.nextInt(10) == 0) compact(new LogPosition(i, 1), random);
        }
        return null;
    }

    private void compact(LogPosition position, Random random) {
        long compactRevision = state.revision() - random.nextInt(8);
        if (compactRevision > state.kv().compactRevision()) {
            state.apply(Requests.compact(compactRevision), position);
        }
    }

    private static Command.Txn putAll(String value) {
        List<Command.Op> puts = new ArrayList<>();
        for (int i = 0; i < KEY_COUNT; i++) puts.add(put("k" + i, value));
        return txn(List.of(), puts, List.of());
    }

    private Void readUntilFinished(Random random) {
        long lastRevision = 0;
        while (!finished) {
            long currentRevision = state.revision();
            assertTrue(currentRevision >= lastRevision, "the revision decreased");
            lastRevision = currentRevision;
            long requestedRevision =
                    random.nextBoolean() ? 0 : Math.max(1, currentRevision - random.nextInt(10));
            try {
                switch (random.nextInt(5)) {
                    case 0 -> assertTxnReadsOneRevision(requestedRevision);
                    case 1 -> assertCountsAreAtomic(requestedRevision);
                    case 2 -> assertHashIsStable(requestedRevision);
                    default -> assertRangeIsAtomic(requestedRevision, currentRevision);
                }
            } catch (EtcdException e) {
                assertEquals(EtcdError.COMPACTED, e.error());
                assertTrue(requestedRevision > 0, "a read at the current revision was rejected");
                assertTrue(
                        requestedRevision < state.kv().compactRevision(),
                        "a revision that is not compacted was rejected");
            }
        }
        return null;
    }

    private void assertRangeIsAtomic(long requestedRevision, long minRevision) {
        RangeResult result =
                state.kv().range(range("k", "l").atRevision(requestedRevision).build());
        assertTrue(result.revision() >= minRevision);
        assertAtomic(result, requestedRevision > 0 ? requestedRevision : result.revision());
    }

    private static void assertAtomic(RangeResult result, long revision) {
        assertEquals(result.kvs().size(), result.count());
        if (result.kvs().isEmpty()) return;
        assertEquals(KEY_COUNT, result.kvs().size());
        KeyValue first = result.kvs().getFirst();
        assertTrue(first.modRevision() <= revision);
        for (KeyValue kv : result.kvs()) {
            assertEquals(text(first.value()), text(kv.value()));
            assertEquals(first.modRevision(), kv.modRevision());
            assertEquals(first.version(), kv.version());
        }
    }

    /** Verifies that both ranges of a transaction see the same revision. */
    private void assertTxnReadsOneRevision(long requestedRevision) {
        Command.Op rangeOp = op(range("k", "l").atRevision(requestedRevision).build());
        Command.Op getOp = op(get("k3").atRevision(requestedRevision).build());
        Result.Txn result = state.kv().txn(txn(List.of(), List.of(rangeOp, getOp), List.of()));
        RangeResult first = ((Result.RangeOpResult) result.results().get(0)).range();
        RangeResult second = ((Result.RangeOpResult) result.results().get(1)).range();
        assertAtomic(first, requestedRevision > 0 ? requestedRevision : first.revision());
        assertEquals(first.revision(), second.revision());
        assertEquals(first.kvs().isEmpty(), second.kvs().isEmpty());
        if (!first.kvs().isEmpty()) {
            assertEquals(first.kvs().get(3).modRevision(), second.kvs().getFirst().modRevision());
        }
    }

    private void assertCountsAreAtomic(long requestedRevision) {
        long count =
                state.kv()
                        .range(range("k", "l").atRevision(requestedRevision).countOnly().build())
                        .count();
        assertTrue(count == 0 || count == KEY_COUNT, "counted " + count);
        long limitedCount =
                state.kv()
                        .range(
                                new Requests.QueryBuilder()
                                        .key("k")
                                        .end("l")
                                        .atRevision(requestedRevision)
                                        .limit(3)
                                        .build())
                        .count();
        assertTrue(limitedCount == 0 || limitedCount == KEY_COUNT, "counted " + limitedCount);
    }

    /** Verifies that the same hash revision and compact revision give the same hash. */
    private void assertHashIsStable(long requestedRevision) {
        KvHash first = state.kv().hashKv(requestedRevision);
        if (requestedRevision == 0) return;
        KvHash second = state.kv().hashKv(requestedRevision);
        if (first.compactRevision() == second.compactRevision()) {
            assertEquals(first.hash(), second.hash());
        }
    }
}
