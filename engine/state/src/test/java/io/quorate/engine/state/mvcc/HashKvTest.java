package io.quorate.engine.state.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.state.Requests;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.StateOptions;
import io.quorate.engine.state.StateWriter;
import io.quorate.engine.state.StoreHash;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Alarm;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.spi.storage.ReadView;
import io.quorate.spi.storage.StateStore;
import io.quorate.spi.toolkit.ForwardingStateStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.lang.ref.WeakReference;
import java.util.List;

/** Tests HashKV. The expected hashes are those that etcd 3.7.3 returned for the same commands. */
class HashKvTest {
    private final StateMachineFixture fixture = new StateMachineFixture();
    private Runnable onNextView = () -> {};

    @AfterEach
    void close() {
        fixture.close();
    }

    private void assertHash(
            long hash, long compactRevision, long hashRevision, long requestedRevision) {
        KvHash actual = fixture.state.kv().hashKv(requestedRevision);
        assertEquals(hash, Integer.toUnsignedLong(actual.hash()));
        assertEquals(compactRevision, actual.compactRevision());
        assertEquals(hashRevision, actual.hashRevision());
        assertEquals(fixture.state.revision(), actual.revision());
    }

    @Test
    @Tag("SE-14")
    @Tag("SE-10")
    void hashesMatchEtcd() {
        assertHash(1084519789L, -1, 1, 0);
        fixture.put("a", "1");
        fixture.put("b", "2");
        assertHash(1827592406L, -1, 3, 0);
        fixture.put("a", "3");
        fixture.delete("b");
        assertHash(1125682900L, -1, 5, 0);
        assertHash(1827592406L, -1, 3, 3);
        fixture.compact(5);
        assertHash(3184071396L, 5, 5, 0);
        fixture.finishCompaction();
        assertHash(3184071396L, 5, 5, 0);
        fixture.put("c", "1");
        fixture.put("c", "2");
        fixture.delete("c");
        fixture.compact(8);
        fixture.finishCompaction();
        assertHash(3184071396L, 8, 8, 0);
        fixture.put("d", "1");
        assertHash(1616693441L, 8, 9, 0);
        fixture.restart();
        assertHash(1616693441L, 8, 9, 0);
    }

    @Test
    @Tag("SE-67")
    @Tag("MA-12")
    void compactionHashIsCached() {
        fixture.put("a", "1");
        fixture.put("b", "2");
        fixture.put("a", "3");
        fixture.delete("b");
        fixture.compact(5);
        fixture.finishCompaction();
        assertHash(1125682900L, -1, 5, 5);
        assertHash(3184071396L, 5, 5, 0);
        fixture.put("c", "1");
        fixture.put("c", "2");
        fixture.delete("c");
        fixture.compact(8);
        fixture.finishCompaction();
        assertHash(1270076687L, 5, 8, 8);
        assertHash(3184071396L, 8, 8, 0);
        assertHash(1125682900L, -1, 5, 5);
        fixture.put("d", "1");
        fixture.apply(Requests.delete("a", "z"));
        fixture.put("e", "1");
        fixture.compact(10);
        fixture.finishCompaction();
        assertHash(3825190130L, 8, 10, 10);
        assertHash(2315740253L, 10, 11, 11);
        fixture.delete("e");
        fixture.compact(12);
        fixture.finishCompaction();
        assertHash(276972710L, 10, 12, 12);
        assertHash(1084519789L, 12, 12, 0);
        assertEquals(
                List.of(5L, 8L, 10L, 12L),
                fixture.state.kv().compactionHashes().stream().map(KvHash::hashRevision).toList());
    }

    @Test
    @Tag("MA-12")
    void negativeRevisionHashesNoRecords() {
        fixture.put("a", "1");
        fixture.compact(2);
        assertHash(1084519789L, 2, -5, -5);
    }

    @Test
    void onlyLastTenCompactionHashesAreKept() {
        for (int i = 0; i < 12; i++) {
            fixture.put("a", "1");
            fixture.compact(fixture.state.revision());
            fixture.finishCompaction();
        }
        assertEquals(
                List.of(4L, 5L, 6L, 7L, 8L, 9L, 10L, 11L, 12L, 13L),
                fixture.state.kv().compactionHashes().stream().map(KvHash::hashRevision).toList());
    }

    /**
     * The later compaction records no hash, because the records left by the unfinished one would
     * make this member's hash differ from its peers'.
     */
    @Test
    void compactionDuringUnfinishedCompactionHasNoHash() {
        for (int i = 0; i < 9; i++) fixture.put("a", "1");
        fixture.compact(5);
        fixture.commit();
        fixture.state.compactStep(1);
        fixture.compact(8);
        fixture.finishCompaction();
        assertEquals(
                List.of(5L),
                fixture.state.kv().compactionHashes().stream().map(KvHash::hashRevision).toList());

        fixture.compact(9);
        fixture.restart();
        fixture.finishCompaction();
        assertEquals(List.of(), fixture.state.kv().compactionHashes());
        fixture.compact(10);
        fixture.finishCompaction();
        assertEquals(
                List.of(10L),
                fixture.state.kv().compactionHashes().stream().map(KvHash::hashRevision).toList());
    }

    @Test
    void largeStoreIsHashedOnceACompactionHashHasBeenRequested() {
        reopenAsLargeStore();
        long revision = putAndCompact();
        fixture.state.kv().hashKv(0);
        assertEquals(List.of(), fixture.state.kv().compactionHashes());

        assertEquals(revision, fixture.state.kv().hashKv(revision).compactRevision(), "recomputed");

        assertEquals(
                revision, fixture.state.kv().hashKv(putAndCompact()).compactRevision(), "cached");
    }

    @Test
    @Tag("SE-67")
    void largeStoreIsHashedForTheCheckAndForEtcdPeers() {
        reopenAsLargeStore();
        fixture.state.requireCompactionHashes();
        putAndCompact();
        assertEquals(1, fixture.state.kv().compactionHashes().size());
        assertTrue(new CompactionHashPolicy().shouldHash(Long.MAX_VALUE, true));
    }

    private void reopenAsLargeStore() {
        fixture.commit();
        fixture.state.close();
        fixture.state =
                StateWriter.open(
                        new ForwardingStateStore(fixture.store) {
                            @Override
                            public long sizeInUse() {
                                return CompactionHashPolicy.SMALL_STORE_BYTES + 1;
                            }
                        });
    }

    private long putAndCompact() {
        long revision = fixture.put("a", "1").revision();
        fixture.compact(revision);
        fixture.finishCompaction();
        return revision;
    }

    @Test
    @Tag("MA-11")
    void storeHashCoversAlarmsButNotMemberLocalMeta() {
        fixture.put("a", "1");
        fixture.commit();
        StoreHash before = fixture.state.storage().hash();
        assertEquals(new StoreHash(before.hash(), 2), before);
        fixture.state.putMeta("term", new byte[] {1});
        fixture.commit();
        assertEquals(before, fixture.state.storage().hash());
        fixture.apply(new Command.RaiseAlarm(new Alarm(1, Alarm.NOSPACE)));
        fixture.commit();
        assertNotEquals(before, fixture.state.storage().hash());
    }

    @Test
    void rejectsCompactedOrFutureRevision() {
        fixture.put("a", "1");
        fixture.put("a", "2");
        fixture.compact(3);
        assertHashKvFails(EtcdError.COMPACTED, 2);
        assertHashKvFails(EtcdError.FUTURE_REVISION, 4);
    }

    @Test
    void scanRetainsNoOldIndexAndRestartsIfItsPinIsRevoked() {
        WeakReference<byte[]> longKey = reopenWithLongKey();
        onNextView =
                () -> {
                    fixture.apply(Requests.delete("k", "l"));
                    fixture.put("a", "2");
                    fixture.compact(fixture.state.revision());
                    fixture.state.revokeBlockingPins(false);
                    fixture.finishCompaction();
                    System.gc();
                    assertNull(longKey.get(), "the compacted key is still reachable");
                };

        KvHash hash = fixture.state.kv().hashKv(0);

        assertEquals(6, hash.compactRevision());
        assertEquals(fixture.state.kv().hashKv(0), hash);
    }

    @Test
    void scanIsNotAffectedByLaterWritesAndDelaysCompaction() {
        reopenWithLongKey();
        KvHash expected = fixture.state.kv().hashKv(0);
        onNextView =
                () -> {
                    fixture.apply(Requests.delete("a", "z"));
                    fixture.compact(fixture.state.revision());
                    fixture.commit();
                    assertTrue(fixture.state.isCompactionBlocked());
                };

        assertEquals(expected, fixture.state.kv().hashKv(0));
        assertEquals(5, fixture.state.kv().compactRevision());
        assertFalse(fixture.state.isCompactionBlocked());
    }

    /** Stores keys before and after a compaction, and returns one that only the index retains. */
    private WeakReference<byte[]> reopenWithLongKey() {
        StateStore store =
                new ForwardingStateStore(fixture.store) {
                    @Override
                    public ReadView view() {
                        ReadView view = super.view();
                        Runnable action = onNextView;
                        onNextView = () -> {};
                        action.run();
                        return view;
                    }
                };
        fixture.state.close();
        fixture.state = StateWriter.open(store, new StateOptions(0, 0));
        Command.Put put = Requests.put("k".repeat(1000), "");
        fixture.apply(put);
        fixture.put("a", "1");
        fixture.compact(3);
        fixture.finishCompaction();
        fixture.put("b", "1");
        fixture.commit();
        return new WeakReference<>(put.key());
    }

    private void assertHashKvFails(EtcdError error, long revision) {
        var exception =
                assertThrows(EtcdException.class, () -> fixture.state.kv().hashKv(revision));
        assertEquals(error, exception.error());
    }
}
