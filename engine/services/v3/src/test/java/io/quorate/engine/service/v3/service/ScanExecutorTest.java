package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.bytes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import org.junit.jupiter.api.Test;

final class ScanExecutorTest {
    private static final RangeRequest PREFIX =
            RangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("b")).build();
    private static final RangeRequest FILTERED = PREFIX.toBuilder().setMinModRevision(2).build();
    private static final RangeRequest PAST = PREFIX.toBuilder().setRevision(2).build();
    private static final Compare VERSION = Compare.newBuilder().setKey(bytes("a")).build();

    private final ScanExecutor scans = new ScanExecutor(1);

    @Test
    void longScansLeaveTheCallingThread() {
        assertFalse(runsInline(FILTERED));
        assertFalse(runsInline(txn(FILTERED)));
        assertFalse(runsInline(txn(PAST)));
        assertFalse(runsInline(txn(VERSION.toBuilder().setTarget(Compare.CompareTarget.VALUE))));
        assertFalse(runsInline(txn(VERSION.toBuilder().setRangeEnd(bytes("b")))));
    }

    @Test
    void ordinaryReadsDoNotWaitForScans() {
        assertTrue(runsInline(PREFIX));
        assertTrue(runsInline(PAST));
        assertTrue(runsInline(txn(PREFIX).addCompare(VERSION)));
    }

    @Test
    void cancelledScanIsSkipped() {
        EtcdException failure =
                assertThrows(
                        EtcdException.class,
                        () -> scans.read(new RangeQuery(FILTERED), () -> true, () -> "read"));
        assertEquals(EtcdError.CANCELED, failure.error());
    }

    private boolean runsInline(RangeRequest request) {
        return scans.read(new RangeQuery(request), () -> false, Thread::currentThread)
                .equals(Thread.currentThread());
    }

    private boolean runsInline(TxnRequest.Builder request) {
        return scans.read(new Command.Txn(request.build()), () -> false, Thread::currentThread)
                .equals(Thread.currentThread());
    }

    private static TxnRequest.Builder txn(RangeRequest range) {
        return TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(range));
    }

    private static TxnRequest.Builder txn(Compare.Builder compare) {
        return TxnRequest.newBuilder().addCompare(compare);
    }
}
