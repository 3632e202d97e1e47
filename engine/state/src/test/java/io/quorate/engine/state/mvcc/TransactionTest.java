package io.quorate.engine.state.mvcc;

import static io.quorate.api.proto.Compare.CompareResult.EQUAL;
import static io.quorate.api.proto.Compare.CompareResult.GREATER;
import static io.quorate.api.proto.Compare.CompareResult.LESS;
import static io.quorate.api.proto.Compare.CompareResult.NOT_EQUAL;
import static io.quorate.api.proto.Compare.CompareTarget.CREATE;
import static io.quorate.api.proto.Compare.CompareTarget.LEASE;
import static io.quorate.api.proto.Compare.CompareTarget.MOD;
import static io.quorate.api.proto.Compare.CompareTarget.VALUE;
import static io.quorate.api.proto.Compare.CompareTarget.VERSION;
import static io.quorate.engine.state.Requests.EMPTY;
import static io.quorate.engine.state.Requests.all;
import static io.quorate.engine.state.Requests.bytes;
import static io.quorate.engine.state.Requests.compare;
import static io.quorate.engine.state.Requests.compareValue;
import static io.quorate.engine.state.Requests.delete;
import static io.quorate.engine.state.Requests.get;
import static io.quorate.engine.state.Requests.op;
import static io.quorate.engine.state.Requests.put;
import static io.quorate.engine.state.Requests.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.PutRequest;
import io.quorate.engine.state.DeepToString;
import io.quorate.engine.state.StateMachineFixture;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.schema.Keyspaces;
import io.quorate.engine.state.schema.RevisionKey;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;

/** Tests transactions: branch selection, visibility of their own writes, and atomicity. */
class TransactionTest {
    private static final List<Command.Op> NO_OPS = List.of();

    private final StateMachineFixture fixture = new StateMachineFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    private boolean comparesSucceed(Compare... compares) {
        return fixture.txn(txn(List.of(compares), NO_OPS, NO_OPS)).succeeded();
    }

    @Test
    @Tag("TX-09")
    @Tag("TX-10")
    void comparesSupportAllTargets() {
        fixture.put("a", "1");
        fixture.put("a", "5");
        assertTrue(comparesSucceed(compare("a", VERSION, EQUAL, 2)));
        assertTrue(comparesSucceed(compare("a", CREATE, LESS, 3)));
        assertTrue(comparesSucceed(compare("a", MOD, GREATER, 2)));
        assertTrue(comparesSucceed(compare("a", LEASE, EQUAL, 0)));
        assertTrue(comparesSucceed(compareValue("a", GREATER, "4")));
        assertTrue(comparesSucceed(compareValue("a", NOT_EQUAL, "")));
        assertFalse(comparesSucceed(compare("a", MOD, EQUAL, 2)));
        assertFalse(
                comparesSucceed(compare("a", VERSION, EQUAL, 2), compareValue("a", EQUAL, "1")));
    }

    @Test
    void unknownTargetsAndOperatorsAreEvaluatedAsInEtcd() {
        fixture.put("a", "1");
        for (String key : List.of("a", "missing")) {
            Compare unknownTarget =
                    compare(key, MOD, EQUAL, 9).toBuilder().setTargetValue(9).build();
            assertTrue(comparesSucceed(unknownTarget));
            assertFalse(comparesSucceed(unknownTarget.toBuilder().setResult(LESS).build()));
            assertTrue(
                    comparesSucceed(
                            compare(key, MOD, EQUAL, 9).toBuilder().setResultValue(9).build()));
            Compare value = compareValue(key, EQUAL, "2").toBuilder().setResultValue(9).build();
            assertEquals(key.equals("a"), comparesSucceed(value));
        }
    }

    @Test
    @Tag("TX-11")
    void missingKeyComparesAsZeroAndFailsValueCompares() {
        assertTrue(comparesSucceed(compare("a", VERSION, EQUAL, 0)));
        assertTrue(comparesSucceed(compare("a", CREATE, LESS, 1)));
        assertFalse(comparesSucceed(compare("a", MOD, GREATER, 0)));
        assertTrue(comparesSucceed(compare("a", LEASE, EQUAL, 0)));
        for (CompareResult relation : EnumSet.range(CompareResult.EQUAL, CompareResult.NOT_EQUAL)) {
            assertFalse(comparesSucceed(compareValue("a", relation, "")));
        }
    }

    @Test
    @Tag("TX-12")
    void rangeCompareMustHoldForAllKeys() {
        fixture.put("a", "1");
        fixture.put("b", "1");
        assertTrue(
                comparesSucceed(
                        Compare.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setRangeEnd(ByteString.copyFromUtf8("c"))
                                .setTarget(VERSION)
                                .setResult(EQUAL)
                                .setVersion(1)
                                .build()));
        assertFalse(
                comparesSucceed(
                        Compare.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setRangeEnd(ByteString.copyFromUtf8("c"))
                                .setTarget(MOD)
                                .setResult(LESS)
                                .setModRevision(3)
                                .build()));
        assertTrue(
                comparesSucceed(
                        Compare.newBuilder()
                                .setKey(ByteString.copyFromUtf8("x"))
                                .setRangeEnd(ByteString.copyFromUtf8("z"))
                                .setTarget(MOD)
                                .setResult(LESS)
                                .setModRevision(3)
                                .build()));
        assertFalse(
                comparesSucceed(
                        Compare.newBuilder()
                                .setKey(ByteString.copyFromUtf8("x"))
                                .setRangeEnd(ByteString.copyFromUtf8("z"))
                                .setTarget(VALUE)
                                .setResult(EQUAL)
                                .setValue(ZeroCopyBytes.of(EMPTY))
                                .build()));
    }

    @Test
    @Tag("TX-17")
    @Tag("TX-23")
    @Tag("SE-09")
    void allChangesShareOneRevision() {
        fixture.put("c", "1");
        Result.Txn result =
                fixture.txn(
                        txn(List.of(), List.of(put("a", "1"), delete("c"), put("b", "2")), NO_OPS));
        assertTrue(result.succeeded());
        assertEquals(3, result.revision());
        assertEquals(3, fixture.state.revision());
        assertInstanceOf(Result.Put.class, result.results().get(0));
        assertInstanceOf(Result.DeleteRange.class, result.results().get(1));
        assertInstanceOf(Result.Put.class, result.results().get(2));
        assertEquals("a=1 b=2", fixture.content(0));
        assertEquals("c=1", fixture.content(2));
    }

    @Test
    @Tag("TX-16")
    @Tag("TX-19")
    void rangeSeesEarlierWritesOfSameTxn() {
        Command.Txn innerTxn = txn(List.of(), List.of(put("b", "2"), op(all().build())), NO_OPS);
        Result.Txn result =
                fixture.txn(
                        txn(
                                List.of(),
                                List.of(
                                        op(all().build()),
                                        put("a", "1"),
                                        op(all().build()),
                                        innerTxn,
                                        op(all().countOnly().build())),
                                NO_OPS));
        RangeResult before = ((Result.RangeOpResult) result.results().get(0)).range();
        assertEquals(0, before.kvs().size());
        assertEquals(1, before.revision());
        RangeResult after = ((Result.RangeOpResult) result.results().get(2)).range();
        assertEquals(1, after.kvs().size());
        assertEquals(2, after.revision());
        Result.Txn nested = ((Result.Txn) result.results().get(3));
        assertEquals(0, nested.revision());
        assertEquals(2, ((Result.RangeOpResult) nested.results().get(1)).range().kvs().size());
        assertEquals(2, ((Result.RangeOpResult) result.results().get(4)).range().count());
    }

    @Test
    @Tag("TX-15")
    void nestedComparesUseStateBeforeOuterTxn() {
        Command.Txn innerTxn =
                txn(
                        List.of(compare("a", VERSION, EQUAL, 0)),
                        List.of(put("b", "a was missing")),
                        List.of(put("b", "a was there")));
        fixture.txn(txn(List.of(), List.of(put("a", "1"), innerTxn), NO_OPS));
        assertEquals("a=1 b=a was missing", fixture.content(0));
    }

    @Test
    @Tag("TX-20")
    void failedOperationAbortsWholeTxn() {
        fixture.put("a", "1");
        var ignoreValuePut =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("missing"))
                                .setIgnoreValue(true)
                                .build());
        var unknownLeasePut = new Command.Put(bytes("b"), EMPTY, 9);
        Command.Txn innerTxn = txn(List.of(), List.of(put("c", "1"), unknownLeasePut), NO_OPS);
        fixture.assertRejected(
                EtcdError.KEY_NOT_FOUND,
                txn(List.of(), List.of(put("a", "2"), ignoreValuePut), NO_OPS));
        fixture.assertRejected(
                EtcdError.LEASE_NOT_FOUND,
                txn(List.of(), List.of(put("a", "2"), innerTxn), NO_OPS));
        fixture.restart();
        assertEquals("a=1", fixture.content(0));
        assertEquals(1, fixture.store.recordCount(Keyspaces.KEY));
    }

    @Test
    @Tag("TX-21")
    @Tag("T11")
    void rangeAtInvalidRevisionAbortsWholeTxn() {
        for (int i = 0; i < 4; i++) fixture.put("a", "" + i);
        fixture.compact(4);
        Compare neverTrue = compare("a", VERSION, EQUAL, 99);
        for (long revision : new long[] {3, 6, -1}) {
            EtcdError error = revision > 5 ? EtcdError.FUTURE_REVISION : EtcdError.COMPACTED;
            List<Command.Op> ops =
                    List.of(put("b", "1"), op(get("a").atRevision(revision).build()));
            Command.Txn invalidTxn = txn(List.of(), ops, NO_OPS);
            fixture.assertRejected(error, invalidTxn);
            fixture.assertRejected(error, txn(List.of(neverTrue), NO_OPS, ops));
            fixture.assertRejected(
                    error, txn(List.of(), List.of(put("c", "1"), invalidTxn), NO_OPS));
        }
        assertEquals(5, fixture.state.revision());
        assertTrue(
                fixture.txn(txn(List.of(), List.of(op(get("a").atRevision(4).build())), NO_OPS))
                        .succeeded());
    }

    @Test
    @Tag("TX-25")
    void emptyTxnSucceedsWithoutNewRevision() {
        assertTrue(comparesSucceed());
        assertEquals(1, fixture.state.revision());
    }

    @Test
    @Tag("TX-18")
    @Tag("TX-22")
    void txnOfRangesIsServedAsRead() {
        fixture.put("a", "1");
        Command.Txn readOnlyTxn =
                txn(
                        List.of(compareValue("a", EQUAL, "2")),
                        NO_OPS,
                        List.of(op(get("a").build()), op(get("b").build())));
        assertTrue(RequestValidator.isReadOnly(readOnlyTxn));
        Result.Txn result = fixture.state.kv().txn(readOnlyTxn);
        assertFalse(result.succeeded());
        assertEquals(2, result.revision());
        assertEquals(2, result.results().size());
        assertEquals(DeepToString.of(result), DeepToString.of(fixture.txn(readOnlyTxn)));

        Command.Txn futureRevisionTxn =
                txn(List.of(), List.of(op(get("a").atRevision(9).build())), NO_OPS);
        assertThrows(EtcdException.class, () -> fixture.state.kv().txn(futureRevisionTxn));
        Command.Txn nested = txn(List.of(), List.of(readOnlyTxn), NO_OPS);
        assertFalse(RequestValidator.isReadOnly(nested));
        assertFalse(RequestValidator.isReadOnly(txn(List.of(), NO_OPS, List.of(delete("a")))));
        assertThrows(IllegalArgumentException.class, () -> fixture.state.kv().txn(nested));
    }

    @Test
    @Tag("TX-27")
    void kubernetesUpdateSucceedsOrReturnsCurrentValue() {
        fixture.put("pod", "1");
        assertTrue(compareAndUpdate(2, "2").succeeded());
        Result.Txn conflict = compareAndUpdate(2, "3");
        assertFalse(conflict.succeeded());
        RangeResult current = ((Result.RangeOpResult) conflict.results().getFirst()).range();
        assertEquals(3, current.kvs().getFirst().modRevision());
        assertEquals(3, conflict.revision());
    }

    private Result.Txn compareAndUpdate(long expectedModRevision, String value) {
        return fixture.txn(
                txn(
                        List.of(compare("pod", MOD, EQUAL, expectedModRevision)),
                        List.of(put("pod", value)),
                        List.of(op(get("pod").build()))));
    }

    @Test
    @Tag("TX-24")
    void allowsPutAfterUnboundedDelete() {
        // etcd's overlap check takes the range end "\0" literally, so etcd accepts this transaction
        // too.
        fixture.put("a", "1");
        fixture.put("b", "1");
        Command.DeleteRange deleteFromA = delete("a", "\0");
        fixture.txn(txn(List.of(), List.of(deleteFromA, put("a", "2")), NO_OPS));
        assertEquals("a=2", fixture.content(0));
        assertEquals("a=2", fixture.content(4));
        KeyValue recreatedKv = fixture.range(get("a")).kvs().getFirst();
        assertEquals(1, recreatedKv.version());
        assertEquals(4, recreatedKv.createRevision());
        var ignoreValuePut =
                new Command.Put(
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setIgnoreValue(true)
                                .build());
        fixture.assertRejected(
                EtcdError.KEY_NOT_FOUND,
                txn(List.of(), List.of(deleteFromA, ignoreValuePut), NO_OPS));
        fixture.compact(4);
        fixture.finishCompaction();
        fixture.restart();
        assertEquals("a=2", fixture.content(4));
    }

    @Test
    @Tag("TX-05")
    void allowsDeleteOfKeyPutByEarlierNestedTxn() {
        Command.Txn putTxn = txn(List.of(), List.of(put("a", "1")), NO_OPS);
        Command.Txn deleteTxn = txn(List.of(), List.of(delete("a")), NO_OPS);
        fixture.txn(txn(List.of(), List.of(putTxn, deleteTxn), NO_OPS));
        assertEquals("", fixture.content(2));
        assertEquals(2, fixture.state.revision());
        fixture.restart();
        assertEquals("", fixture.content(2));
        assertEquals("", fixture.content(1));
        assertEquals(List.of(0L, 1L), subRevisions());
    }

    /** Returns the sub revisions of all records, in order. */
    private List<Long> subRevisions() {
        try (var view = fixture.store.view();
                var cursor = view.cursor(Keyspaces.KEY, null, null, false)) {
            Long[] subRevisions = new Long[fixture.store.recordCount(Keyspaces.KEY)];
            for (int i = 0; cursor.next(); i++) {
                subRevisions[i] = RevisionKey.subRevision(cursor.key());
            }
            return Arrays.asList(subRevisions);
        }
    }
}
