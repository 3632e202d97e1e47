package io.quorate.engine.state.mvcc;

import static io.quorate.engine.state.Requests.all;
import static io.quorate.engine.state.Requests.compact;
import static io.quorate.engine.state.Requests.get;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.MetaStore;
import io.quorate.engine.state.schema.RevisionKey;
import io.quorate.spi.storage.StateStore.Durability;
import io.quorate.spi.storage.StorageException;
import io.quorate.spi.storage.WriteBatch;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Tests which compactions are rejected, and which records a compaction deletes and keeps. */
class CompactorTest {
    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    private int recordCount() {
        return fixture.store.recordCount(Keyspaces.KEY);
    }

    @Test
    @Tag("KV-40")
    @Tag("KV-42")
    @Tag("KV-44")
    @Tag("ER-09")
    void rejectsCompactedOrFutureRevision() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        assertEquals(new Result.Compact(3), fixture.apply(compact(2)));
        assertEquals(2, fixture.state.kv().compactRevision());
        fixture.assertRejected(EtcdError.COMPACTED, compact(2));
        fixture.assertRejected(EtcdError.COMPACTED, compact(1));
        fixture.assertRejected(EtcdError.FUTURE_REVISION, compact(4));
    }

    @Test
    @Tag("KV-43")
    void revisionZeroCanBeCompactedOnce() {
        assertEquals(-1, fixture.state.kv().compactRevision());
        fixture.compact(0);
        fixture.assertRejected(EtcdError.COMPACTED, compact(0));
        fixture.finishCompaction();
        fixture.restart();
        assertEquals(0, fixture.state.kv().compactRevision());
        fixture.assertRejected(EtcdError.COMPACTED, compact(0));
    }

    @Test
    @Tag("KV-19")
    @Tag("SE-13")
    void compactRevisionStaysReadable() {
        for (int i = 1; i <= 3; i++) fixture.put("a", "" + i);
        fixture.compact(3);
        fixture.finishCompaction();
        assertEquals("a=2", fixture.content(3));
        fixture.assertRejected(EtcdError.COMPACTED, all().atRevision(2));
        fixture.assertRejected(EtcdError.COMPACTED, get("nothing").atRevision(1).countOnly());
        assertEquals(2, recordCount());
    }

    @Test
    @Tag("SE-10")
    @Tag("T9")
    void tombstoneAtCompactRevisionSurvivesUntilNextCompaction() {
        fixture.put("a", "1");
        fixture.delete("a");
        fixture.put("b", "1");
        fixture.compact(3);
        fixture.finishCompaction();
        assertEquals(2, recordCount());
        fixture.restart();
        assertEquals("", fixture.content(3));
        assertEquals("b=1", fixture.content(4));
        fixture.compact(4);
        fixture.finishCompaction();
        assertEquals(1, recordCount());
        assertEquals("b=1", fixture.content(4));
    }

    @Test
    @Tag("T9")
    void tombstonesAtCompactRevisionUseNeitherMemoryNorQuotaAfterCrashAtAnyStep() {
        long emptyMemoryBytes = fixture.state.storage().memoryBytes();
        for (int crashStep = 0; crashStep <= 21; crashStep++) {
            for (int i = 0; i < 5; i++) fixture.put(i + "k".repeat(100), "");
            fixture.apply(Requests.delete("0", "9"));
            fixture.compact(fixture.state.revision());
            fixture.commit();
            for (int step = 0; step < crashStep; step++) {
                fixture.state.compactStep(1);
                fixture.commit();
            }
            fixture.crash();
            fixture.finishCompaction();

            String message = "crash after step " + crashStep;
            assertEquals(5, recordCount(), message);
            assertEquals(emptyMemoryBytes, fixture.state.storage().memoryBytes(), message);
            // A tombstone has a revision key of 18 bytes and a record of 103 bytes.
            long exemptBytes = fixture.store.sizeInUse() - fixture.state.storage().quotaBytes();
            assertEquals(5 * (18 + 103), exemptBytes, message);
        }
    }

    @Test
    @Tag("SE-10")
    void recreatedKeyKeepsCreateRevisionAndVersion() {
        fixture.put("a", "1");
        fixture.delete("a");
        fixture.put("a", "2");
        fixture.put("a", "3");
        fixture.compact(4);
        fixture.finishCompaction();
        assertEquals(2, recordCount());
        fixture.restart();
        assertEquals("a=2", fixture.content(4));
        KeyValue kv = fixture.range(get("a")).kvs().getFirst();
        assertEquals(4, kv.createRevision());
        assertEquals(2, kv.version());
    }

    @Test
    @Tag("SE-11")
    @Tag("T8")
    void compactionResumesAfterCrashBetweenSteps() {
        for (int i = 0; i < 50; i++) fixture.put("k" + i % 10, "" + i);
        String content = fixture.content(0);
        fixture.compact(51);
        fixture.commit();
        for (int i = 0; i < 3; i++) {
            fixture.state.compactStep(5);
            fixture.commit();
            fixture.state.compactStep(5);
            fixture.crash();
            assertTrue(fixture.state.kv().isCompactionPending());
            assertEquals(51, fixture.state.revision());
            assertEquals(51, fixture.state.kv().compactRevision());
            assertEquals(content, fixture.content(0));
            fixture.assertRejected(EtcdError.COMPACTED, all().atRevision(50));
        }
        assertTrue(recordCount() > 10);
        fixture.finishCompaction();
        assertEquals(10, recordCount());
        fixture.restart();
        assertFalse(fixture.state.kv().isCompactionPending());
        assertEquals(51, fixture.state.kv().compactRevision());
    }

    @Test
    @Tag("T8")
    void recoveredRevisionIsAtLeastCompactRevision() {
        // The state that older etcd releases leave: the newest record was a tombstone, and the
        // compaction deleted it.
        WriteBatch batch = new WriteBatch();
        byte[] record = KeyValueCodec.encode(new byte[] {'a'}, 2, 2, 1, new byte[] {'1'}, 0);
        batch.put(Keyspaces.KEY, RevisionKey.of(2, 0, false), record);
        batch.put(
                Keyspaces.META, MetaStore.key("scheduledCompactRev"), RevisionKey.of(7, 0, false));
        fixture.store.commit(batch, fixture.nextPosition(), Durability.SYNC);
        fixture.crash();
        assertEquals(7, fixture.state.revision());
        assertEquals(7, fixture.state.kv().compactRevision());
        assertEquals(8, fixture.put("b", "1").revision());
        fixture.finishCompaction();
    }

    @Test
    @Tag("SE-11")
    void progressIsStoredInEtcdFormat() {
        fixture.put("a", "1");
        fixture.compact(2);
        byte[] encodedRevision = {0, 0, 0, 0, 0, 0, 0, 2, '_', 0, 0, 0, 0, 0, 0, 0, 0};
        assertArrayEquals(encodedRevision, fixture.state.meta("scheduledCompactRev"));
        fixture.finishCompaction();
        try (var view = fixture.store.view()) {
            assertArrayEquals(
                    encodedRevision,
                    view.get(Keyspaces.META, MetaStore.key("scheduledCompactRev")));
            assertArrayEquals(
                    encodedRevision, view.get(Keyspaces.META, MetaStore.key("finishedCompactRev")));
        }
    }

    @Test
    @Tag("KV-41")
    void futureCompletesOnlyAfterFinalCommit() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.compact(3);
        CompletableFuture<Void> compactionFuture = fixture.state.kv().whenCompacted(3);
        fixture.commit();
        assertFalse(compactionFuture.isDone());
        while (fixture.state.kv().isCompactionPending()) fixture.state.compactStep(1000);
        assertFalse(compactionFuture.isDone());
        fixture.commit();
        compactionFuture.join();
        assertTrue(fixture.state.kv().whenCompacted(2).isDone());
    }

    @Test
    @Tag("KV-41")
    @Tag("T22")
    void futureCompletesWhenCommitSucceedsAfterFullDisk() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.compact(3);
        fixture.commit();
        CompletableFuture<Void> compactionFuture = fixture.state.kv().whenCompacted(3);
        while (fixture.state.kv().isCompactionPending()) fixture.state.compactStep(1000);
        fixture.store.failSyncs(true);
        assertThrows(CompletionException.class, fixture::commit);
        assertFalse(compactionFuture.isDone());
        fixture.store.failSyncs(false);
        fixture.commit();
        assertTrue(compactionFuture.isDone());
    }

    @Test
    void overlappingCompactionRunsAfterCurrentOne() {
        for (int i = 0; i < 30; i++) fixture.put("k" + i % 10, "" + i);
        fixture.compact(10);
        fixture.state.compactStep(2);
        CompletableFuture<Void> firstCompaction = fixture.state.kv().whenCompacted(10);
        fixture.compact(20);
        fixture.compact(31);
        CompletableFuture<Void> lastCompaction = fixture.state.kv().whenCompacted(31);
        fixture.finishCompaction();
        firstCompaction.join();
        lastCompaction.join();
        assertEquals(10, recordCount());
    }

    @Test
    void futureFailsWhenStateMachineCloses() {
        fixture.put("a", "1");
        fixture.compact(2);
        CompletableFuture<Void> compactionFuture = fixture.state.kv().whenCompacted(2);
        fixture.state.close();
        var failure = assertThrows(CompletionException.class, compactionFuture::join);
        assertInstanceOf(StorageException.ClosedException.class, failure.getCause());
    }

    @Test
    void compactedHistoryRemainsUntilTheLastDeletionsAreCommitted() {
        fixture.put("a", "1");
        fixture.compact(fixture.put("a", "2").revision());
        assertTrue(fixture.state.kv().hasCompactedHistory());
        fixture.restart();
        while (fixture.state.kv().isCompactionPending()) fixture.state.compactStep(1000);
        assertTrue(fixture.state.kv().hasCompactedHistory());
        fixture.commit();
        assertFalse(fixture.state.kv().hasCompactedHistory());
    }

    @Test
    @Tag("SE-12")
    void stepHonorsRecordLimit() {
        for (int i = 0; i < 100; i++) fixture.put("a", "" + i);
        fixture.commit();
        fixture.compact(101);
        while (fixture.state.kv().isCompactionPending()) {
            int recordCountBefore = recordCount();
            fixture.state.compactStep(7);
            fixture.commit();
            assertTrue(recordCountBefore - recordCount() <= 7);
        }
        assertEquals(1, recordCount());
    }

    @Test
    void stepHonorsByteLimit() {
        String largeValue = "x".repeat(600 << 10);
        for (int i = 0; i < 10; i++) fixture.put("k" + i, largeValue);
        fixture.commit();
        fixture.compact(11);
        fixture.commit();
        int steps = 0;
        for (; fixture.state.kv().isCompactionPending(); steps++) {
            fixture.state.compactStep(1000);
            fixture.commit();
        }
        assertTrue(steps >= 5, "finished in only " + steps + " steps");
    }
}
