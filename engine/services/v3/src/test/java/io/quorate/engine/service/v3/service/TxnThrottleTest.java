package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.delete;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.op;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.service.v3.TestRequests.txnOf;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Attributes;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.service.pipeline.Credentials;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Collections;
import java.util.function.Supplier;

/** A transaction is pending while its proposal runs, so the tests nest their proposals. */
final class TxnThrottleTest {
    @AutoClose private final V3Server server = new V3Server();
    private final TxnThrottle throttle =
            new TxnThrottle(
                    server.node.kv(),
                    server.node.maintenance().storage(),
                    new ScanExecutor(1),
                    Duration.ZERO);

    @BeforeEach
    void putLargeValue() {
        server.kv.put(put("k", "v".repeat(1 << 20)));
    }

    @Test
    void largeScanRunsAloneButDoesNotDelayOrdinaryTransactions() {
        assertEquals("done", propose(100, () -> propose(0, () -> "done")));
        assertOverloaded(() -> propose(100, () -> propose(100, () -> "done")));
        assertOverloaded(() -> propose(100, () -> propose(1, () -> "done")));
        assertEquals("done", propose(100, () -> "done"));
    }

    @Test
    void smallerScansShareTheLimit() {
        assertEquals("done", proposeSmall(20));
        assertOverloaded(() -> proposeSmall(21));
    }

    private String proposeSmall(int count) {
        return count == 0 ? "done" : propose(3, () -> proposeSmall(count - 1));
    }

    @Test
    void keysThatTheTransactionPutsAreCounted() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        var deleteAll = delete("new").toBuilder().setRangeEnd(bytes("\0")).build();
        for (int i = 0; i < 3000; i++) txn.addSuccess(op(put("new" + i, "")));
        for (int i = 0; i < 3000; i++) txn.addSuccess(op(deleteAll));
        EtcdException failure = assertThrows(EtcdException.class, () -> propose(txn.build()));
        assertEquals(EtcdError.TXN_SCANS_TOO_MUCH, failure.error());
    }

    @Test
    void emptyRangesAreThrottledBecauseOtherWritesMayFillThem() {
        Compare.Builder empty = Compare.newBuilder().setKey(bytes("x")).setRangeEnd(bytes("y"));
        assertOverloaded(() -> propose(100, () -> propose(comparing(1, empty))));
        Command.Txn someRanges = new Command.Txn(comparing(128, empty));
        assertEquals(
                "done",
                throttle.propose(
                        someRanges,
                        Caller.ANONYMOUS,
                        server.pipeline.beginInternal(),
                        () -> propose(1, () -> "done")));
        Command.Txn manyRanges = new Command.Txn(comparing(256, empty));
        assertOverloaded(() ->
                throttle.propose(
                        manyRanges,
                        Caller.ANONYMOUS,
                        server.pipeline.beginInternal(),
                        () -> propose(1, () -> "done")));
    }

    @Test
    void smallValuesCountAsLookupsInTheStore() {
        putSmallKeys("small/", 1000);
        Compare.Builder all =
                Compare.newBuilder().setKey(bytes("small/")).setRangeEnd(bytes("small0"));
        assertEquals("done", propose(comparing(300, all)));
        TxnRequest values = comparing(300, all.setTarget(Compare.CompareTarget.VALUE));
        EtcdException failure = assertThrows(EtcdException.class, () -> propose(values));
        assertEquals(EtcdError.TXN_SCANS_TOO_MUCH, failure.error());
    }

    @Test
    void putsThatKeepALargeValueAreThrottled() {
        PutRequest keep = put("k", "").toBuilder().setIgnoreValue(true).build();
        assertOverloaded(() -> propose(100, () -> propose(txnOf(op(keep)))));
        assertOverloaded(() -> propose(100, () -> propose(keep)));
        assertEquals("done", propose(100, () -> propose(put("k", "v"))));
    }

    private String propose(PutRequest put) {
        return throttle.propose(
                new Command.Put(put),
                Caller.ANONYMOUS,
                server.pipeline.beginInternal(),
                () -> "done");
    }

    private static TxnRequest comparing(int count, Compare.Builder compare) {
        return TxnRequest.newBuilder()
                .addAllCompare(Collections.nCopies(count, compare.build()))
                .build();
    }

    private void putSmallKeys(String prefix, int count) {
        for (int first = 0; first < count; first += 100) {
            TxnRequest.Builder puts = TxnRequest.newBuilder();
            for (int i = first; i < first + 100; i++) puts.addSuccess(op(put(prefix + i, "")));
            server.kv.txn(puts.build());
        }
    }

    /** etcd's Mutex reads the oldest key of its prefix. */
    @Test
    void lockIsNotThrottledByItsEarlierHolders() {
        putSmallKeys("lock/", 1000);
        server.kv.deleteRange(delete("lock/").toBuilder().setRangeEnd(bytes("lock0")).build());
        RangeRequest owner =
                get("lock/").toBuilder()
                        .setRangeEnd(bytes("lock0"))
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setSortOrder(RangeRequest.SortOrder.ASCEND)
                        .setLimit(1)
                        .build();
        TxnRequest lock = txnOf(op(put("lock/new", "")), op(owner));
        assertEquals("done", propose(100, () -> propose(lock)));
    }

    private String propose(TxnRequest txn) {
        return throttle.propose(
                new Command.Txn(txn),
                Caller.ANONYMOUS,
                server.pipeline.beginInternal(),
                () -> "done");
    }

    @Test
    void cancelledTransactionIsNotProposed() {
        Command.Txn txn = scanning(1);
        EtcdException failure =
                assertThrows(
                        EtcdException.class,
                        () ->
                                throttle.propose(
                                        txn,
                                        Caller.ANONYMOUS,
                                        server.pipeline.begin(
                                                Attributes.EMPTY,
                                                Credentials.NONE,
                                                () -> true,
                                                null),
                                        () -> "done"));
        assertEquals(EtcdError.CANCELED, failure.error());
    }

    private String propose(int mebibytes, Supplier<String> proposal) {
        return throttle.propose(
                scanning(mebibytes), Caller.ANONYMOUS, server.pipeline.beginInternal(), proposal);
    }

    private static Command.Txn scanning(int mebibytes) {
        Compare compare =
                Compare.newBuilder()
                        .setKey(bytes("k"))
                        .setTarget(Compare.CompareTarget.VALUE)
                        .build();
        return new Command.Txn(
                TxnRequest.newBuilder()
                        .addAllCompare(Collections.nCopies(mebibytes, compare))
                        .build());
    }

    private static void assertOverloaded(Runnable proposals) {
        assertEquals(
                EtcdError.OVERLOADED, assertThrows(EtcdException.class, proposals::run).error());
    }
}
