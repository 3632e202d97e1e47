package io.quorate.engine.service.v3.service;

import static io.quorate.api.proto.Compare.CompareTarget.VALUE;
import static io.quorate.engine.service.v3.TestRequests.ALL_KEYS;
import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.delete;
import static io.quorate.engine.service.v3.TestRequests.exists;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.op;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.service.v3.TestRequests.txnOf;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.engine.service.v3.V3Server;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.stream.Stream;

/** Tests transactions through a gRPC client. */
class KvTxnTest {
    private static final Status.Code INVALID_ARGUMENT = Status.Code.INVALID_ARGUMENT;
    private static final String TOO_MANY_OPS = "etcdserver: too many operations in txn request";
    private static final String DUPLICATE_KEY = "etcdserver: duplicate key given in txn request";
    private static final String KEY_NOT_PROVIDED = "etcdserver: key is not provided";

    @AutoClose private final V3Server server = new V3Server();

    @Test
    @Tag("TX-01")
    @Tag("TX-16")
    @Tag("TX-17")
    @Tag("TX-19")
    @Tag("TX-23")
    @Tag("SE-29")
    void responsesAreInOrderAndShareOneRevision() {
        server.kv.put(put("gone", "x"));
        TxnRequest nestedTxn = txnOf(op(put("c", "3")));
        TxnResponse txn =
                server.kv.txn(
                        txnOf(op(put("a", "1")), op(get("a")), op(delete("gone")), op(nestedTxn)));

        assertTrue(txn.getSucceeded());
        assertEquals(3, txn.getHeader().getRevision());
        assertEquals(server.node.cluster().memberId(), txn.getHeader().getMemberId());
        ResponseHeader revisionOnlyHeader = ResponseHeader.newBuilder().setRevision(3).build();
        ResponseOp put = txn.getResponses(0);
        assertEquals(revisionOnlyHeader, put.getResponsePut().getHeader());
        ResponseOp range = txn.getResponses(1);
        assertEquals(revisionOnlyHeader, range.getResponseRange().getHeader());
        assertEquals(bytes("1"), range.getResponseRange().getKvs(0).getValue());
        ResponseOp delete = txn.getResponses(2);
        assertEquals(revisionOnlyHeader, delete.getResponseDeleteRange().getHeader());
        assertEquals(1, delete.getResponseDeleteRange().getDeleted());
        TxnResponse nestedResponse = txn.getResponses(3).getResponseTxn();
        assertTrue(nestedResponse.hasHeader());
        assertEquals(ResponseHeader.getDefaultInstance(), nestedResponse.getHeader());
        assertEquals(
                revisionOnlyHeader, nestedResponse.getResponses(0).getResponsePut().getHeader());
        assertEquals(4, txn.getResponsesCount());
    }

    @Test
    @Tag("TX-09")
    @Tag("TX-10")
    @Tag("TX-12")
    @Tag("TX-14")
    void allCompareTargetsAndResultsAreEvaluated() {
        server.kv.put(put("k", "v"));
        Compare.Builder compare = Compare.newBuilder().setKey(bytes("k"));
        assertTrue(
                compareSucceeds(
                        compare.setTarget(Compare.CompareTarget.VALUE).setValue(bytes("v"))));
        assertFalse(compareSucceeds(compare.setResult(Compare.CompareResult.NOT_EQUAL)));
        assertTrue(
                compareSucceeds(
                        compare.setResult(Compare.CompareResult.LESS).setValue(bytes("w"))));
        assertTrue(
                compareSucceeds(
                        compare.setResult(Compare.CompareResult.GREATER).setValue(bytes("u"))));
        compare.setResult(Compare.CompareResult.EQUAL);
        assertTrue(
                compareSucceeds(
                        compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(2)));
        assertTrue(compareSucceeds(compare.setTarget(Compare.CompareTarget.MOD).setModRevision(2)));
        assertTrue(compareSucceeds(compare.setTarget(Compare.CompareTarget.VERSION).setVersion(1)));
        assertTrue(compareSucceeds(compare.setTarget(Compare.CompareTarget.LEASE).setLease(0)));
        // Another field of the oneof is set, so the version operand reads as 0.
        assertFalse(compareSucceeds(compare.setTarget(Compare.CompareTarget.VERSION)));
        server.kv.put(put("l", "v"));
        compare.setKey(ALL_KEYS).setRangeEnd(ALL_KEYS).setVersion(1);
        assertTrue(compareSucceeds(compare));
        server.kv.put(put("l", "v"));
        assertFalse(compareSucceeds(compare));
    }

    private boolean compareSucceeds(Compare.Builder compare) {
        return server.kv.txn(TxnRequest.newBuilder().addCompare(compare).build()).getSucceeded();
    }

    @Test
    void unknownCompareEnumIsRejected() {
        TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(op(put("k", "v")));
        txn.addCompareBuilder().setKey(bytes("k")).setResultValue(9);
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserverpb.Compare.result 9 is not known to this server; use a value that its"
                        + " API defines",
                () -> server.kv.txn(txn.build()));
        txn.getCompareBuilder(0).clearResult().setTargetValue(8);
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserverpb.Compare.target 8 is not known to this server; use a value that its"
                        + " API defines",
                () -> server.kv.txn(txn.build()));
        assertEquals(0, server.kv.range(get("k")).getCount());
    }

    @Test
    @Tag("TX-02")
    @Tag("TX-03")
    @Tag("TX-04")
    @Tag("SE-43")
    @Tag("ER-05")
    void operationLimitAppliesPerBranchAndToNestedTxns() {
        TxnRequest maxSizeTxn =
                TxnRequest.newBuilder()
                        .addAllSuccess(Collections.nCopies(128, op(get("k"))))
                        .addAllFailure(Collections.nCopies(128, op(get("k"))))
                        .addAllCompare(Collections.nCopies(128, exists("k")))
                        .build();
        assertEquals(128, server.kv.txn(maxSizeTxn).getResponsesCount());
        assertRejected(
                INVALID_ARGUMENT,
                TOO_MANY_OPS,
                () -> server.kv.txn(maxSizeTxn.toBuilder().addCompare(exists("k")).build()));
        assertRejected(
                INVALID_ARGUMENT,
                TOO_MANY_OPS,
                () -> server.kv.txn(maxSizeTxn.toBuilder().addFailure(op(get("k"))).build()));
        RequestOp[] nestedOps = Collections.nCopies(127, op(get("k"))).toArray(RequestOp[]::new);
        assertTrue(server.kv.txn(txnOf(op(txnOf(nestedOps)))).getSucceeded());
        assertRejected(
                INVALID_ARGUMENT,
                TOO_MANY_OPS,
                () -> server.kv.txn(txnOf(op(txnOf(nestedOps)), op(get("k")))));
    }

    @Test
    @Tag("TX-05")
    @Tag("TX-06")
    @Tag("TX-24")
    @Tag("ER-06")
    void duplicateWritesOnOneExecutionPathAreRejected() {
        assertRejected(
                INVALID_ARGUMENT,
                DUPLICATE_KEY,
                () -> server.kv.txn(txnOf(op(put("k", "1")), op(put("k", "2")))));
        assertRejected(
                INVALID_ARGUMENT,
                DUPLICATE_KEY,
                () -> server.kv.txn(txnOf(op(put("k", "1")), op(delete("k")))));
        assertRejected(
                INVALID_ARGUMENT,
                DUPLICATE_KEY,
                () -> server.kv.txn(txnOf(op(put("k", "1")), op(txnOf(op(put("k", "2")))))));
        TxnRequest onePutPerBranch =
                TxnRequest.newBuilder()
                        .addSuccess(op(put("k", "1")))
                        .addFailure(op(put("k", "2")))
                        .build();
        assertTrue(server.kv.txn(onePutPerBranch).getSucceeded());
    }

    @Test
    @Tag("KV-02")
    @Tag("KV-03")
    @Tag("TX-08")
    @Tag("TX-13")
    @Tag("TX-20")
    @Tag("TX-21")
    void invalidOperationRejectsWholeTxn() {
        RequestOp validOp = op(put("good", "v"));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.txn(txnOf(validOp, op(put("", "v")))));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.txn(txnOf(validOp, op(get("")))));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.txn(txnOf(validOp, op(delete("")))));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () ->
                        server.kv.txn(
                                TxnRequest.newBuilder()
                                        .addSuccess(validOp)
                                        .addCompare(exists(""))
                                        .build()));
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserver: key not found",
                () -> server.kv.txn(txnOf(validOp, RequestOp.getDefaultInstance())));
        RangeRequest.Builder range = get("k").toBuilder();
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserver: invalid sort option",
                () -> server.kv.txn(txnOf(validOp, op(range.setSortOrderValue(7).build()))));
        assertRejected(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: mvcc: required revision is a future revision",
                () ->
                        server.kv.txn(
                                txnOf(
                                        validOp,
                                        op(range.clearSortOrder().setRevision(99).build()))));
        assertRejected(
                Status.Code.NOT_FOUND,
                "etcdserver: requested lease not found",
                () ->
                        server.kv.txn(
                                txnOf(validOp, op(put("k", "v").toBuilder().setLease(1).build()))));
        assertEquals(1, server.kv.range(get("good")).getHeader().getRevision());
    }

    @Test
    @Tag("TX-18")
    @Tag("TX-22")
    @Tag("TX-25")
    void readOnlyTxnBypassesRaftLog() {
        server.kv.put(put("k", "v"));
        long appliedIndex = server.node.cluster().appliedIndex();
        RangeRequest serializableRange = get("k").toBuilder().setSerializable(true).build();

        TxnResponse read = server.kv.txn(txnOf(op(get("k")), op(get("none"))));
        TxnResponse serializableRead = server.kv.txn(txnOf(op(serializableRange)));
        TxnResponse emptyTxnResponse = server.kv.txn(TxnRequest.getDefaultInstance());

        assertEquals(2, read.getHeader().getRevision());
        assertEquals(1, read.getResponses(0).getResponseRange().getCount());
        assertEquals(1, serializableRead.getResponses(0).getResponseRange().getCount());
        assertTrue(emptyTxnResponse.getSucceeded());
        assertEquals(0, emptyTxnResponse.getResponsesCount());
        assertEquals(appliedIndex, server.node.cluster().appliedIndex());
        // A nested transaction counts as a write, regardless of its content.
        server.kv.txn(txnOf(op(txnOf(op(get("k"))))));
        assertEquals(appliedIndex + 1, server.node.cluster().appliedIndex());
    }

    @Test
    @Tag("TX-27")
    void kubernetesStyleUpdateTakesOneRoundTrip() {
        long createRevision = server.kv.put(put("pod", "1")).getHeader().getRevision();
        TxnRequest update =
                TxnRequest.newBuilder()
                        .addCompare(
                                Compare.newBuilder()
                                        .setKey(bytes("pod"))
                                        .setTarget(Compare.CompareTarget.MOD)
                                        .setModRevision(createRevision))
                        .addSuccess(op(put("pod", "2")))
                        .addFailure(op(get("pod")))
                        .build();

        TxnResponse first = server.kv.txn(update);
        TxnResponse second = server.kv.txn(update);

        assertTrue(first.getSucceeded());
        assertEquals(createRevision + 1, first.getHeader().getRevision());
        assertFalse(second.getSucceeded());
        assertEquals(createRevision + 1, second.getHeader().getRevision());
        assertEquals(bytes("2"), second.getResponses(0).getResponseRange().getKvs(0).getValue());
    }

    /** The store has 20 values of 1 MB, and 20,000 small keys that may have been deleted. */
    @Test
    @Tag("ci")
    void txnThatScansTooMuchIsRejectedBeforeItIsProposed() {
        for (int i = 0; i < 20; i++) server.kv.put(put("big" + i, "v".repeat(1_000_000)));
        for (int batch = 0; batch < 160; batch++) {
            TxnRequest.Builder puts = TxnRequest.newBuilder();
            for (int i = 0; i < 125; i++) puts.addSuccess(op(put("k" + batch + "/" + i, "v")));
            server.kv.txn(puts.build());
        }
        // The last kind deletes the small keys.
        assertAll(
                Stream.of("value range", "one value", "version", "filter", "past", "delete")
                        .map(kind -> () -> assertAll(kind, () -> assertScanIsLimited(kind))));
    }

    private void assertScanIsLimited(String kind) {
        var deleteSmallKeys = delete("k").toBuilder().setRangeEnd(bytes("l")).build();
        RangeRequest.Builder read = get("k").toBuilder().setRangeEnd(bytes("l"));
        Compare.Builder compare =
                Compare.newBuilder().setKey(bytes("big0")).setResult(Compare.CompareResult.GREATER);
        TxnRequest.Builder scan = TxnRequest.newBuilder();
        switch (kind) {
            case "value range" -> scan.addCompare(compare.setTarget(VALUE).setRangeEnd(bytes("c")));
            case "one value" -> scan.addCompare(compare.setTarget(VALUE));
            case "version" -> scan.addCompare(compare.setRangeEnd(bytes("l")));
            case "delete" -> scan.addFailure(op(deleteSmallKeys));
            case "filter" -> scan.addSuccess(op(read.setMaxModRevision(1).build()));
            case "past" -> scan.addSuccess(op(read.setRevision(1).build()));
            default -> throw new IllegalArgumentException(kind);
        }
        long appliedIndex = server.node.cluster().appliedIndex();

        assertRejected(
                INVALID_ARGUMENT,
                "etcdserver: txn scans too much data; split it, or use fewer or narrower ranges",
                () -> server.kv.txn(repeat(scan.build(), 40)));

        assertEquals(appliedIndex, server.node.cluster().appliedIndex());
        assertTrue(server.kv.txn(repeat(scan.build(), 3)).getSucceeded());
        if (kind.equals("filter")) {
            TxnRequest plainRead = txnOf(op(read.clearMaxModRevision().setLimit(1).build()));
            assertTrue(server.kv.txn(repeat(plainRead, 40)).getSucceeded());
        } else if (kind.equals("delete")) {
            server.kv.deleteRange(deleteSmallKeys);
            assertTrue(server.kv.txn(repeat(scan.build(), 40)).getSucceeded(), "deleted keys");
        }
    }

    /** Returns a transaction with {@code count} nested ones, each with as many copies of a body. */
    private static TxnRequest repeat(TxnRequest body, int count) {
        TxnRequest.Builder nested = TxnRequest.newBuilder();
        for (int i = 0; i < count; i++) nested.mergeFrom(body);
        return TxnRequest.newBuilder()
                .addAllSuccess(Collections.nCopies(count, op(nested.build())))
                .build();
    }
}
