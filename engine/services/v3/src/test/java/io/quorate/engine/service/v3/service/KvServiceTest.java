package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.ALL_KEYS;
import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.delete;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.settings.MemberSettings.MAX_REQUEST_BYTES;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.settings.Configuration;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/** Tests Range, Put, DeleteRange and Compact through a gRPC client. */
class KvServiceTest {
    private static final Status.Code INVALID_ARGUMENT = Status.Code.INVALID_ARGUMENT;
    private static final Status.Code OUT_OF_RANGE = Status.Code.OUT_OF_RANGE;
    private static final String KEY_NOT_PROVIDED = "etcdserver: key is not provided";
    private static final String INVALID_SORT_OPTION = "etcdserver: invalid sort option";
    private static final String COMPACTED =
            "etcdserver: mvcc: required revision has been compacted";
    private static final String FUTURE_REVISION =
            "etcdserver: mvcc: required revision is a future revision";

    @AutoClose private final V3Server server = new V3Server();

    @Test
    @Tag("ME-21")
    void rangeRequestsAreCounted() {
        server.kv.range(get("k"));
        server.kv.range(get("k"));

        assertTrue(server.metricsText().contains("\netcd_mvcc_range_total 2\n"));
    }

    @Test
    void comparesPreviousValuesAndChunksCountAsRanges() {
        var compare = Compare.newBuilder().setKey(bytes("k"));
        server.kv.txn(
                TxnRequest.newBuilder()
                        .addCompare(compare)
                        .addSuccess(RequestOp.newBuilder().setRequestRange(get("k")))
                        .build());
        server.kv.txn(
                TxnRequest.newBuilder()
                        .addCompare(compare)
                        .addFailure(RequestOp.newBuilder().setRequestPut(put("k", "v")))
                        .build());
        assertTrue(server.metricsText().contains("\netcd_mvcc_txn_total 1\n"));
        server.kv.put(put("k", "v").toBuilder().setPrevKv(true).build());
        server.kv.rangeStream(get("k")).forEachRemaining(_ -> {});

        assertTrue(server.metricsText().contains("\netcd_mvcc_range_total 5\n"));
    }

    @Test
    void keysOfARevokedLeaseCountAsDeletes() {
        var leases = LeaseGrpc.newBlockingStub(server.channel);
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
        server.kv.put(put("a", "v").toBuilder().setLease(7).build());
        server.kv.put(put("b", "v").toBuilder().setLease(7).build());
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build());

        assertTrue(server.metricsText().contains("\netcd_mvcc_delete_total 2\n"));
    }

    @Test
    @Tag("SE-09")
    @Tag("SE-27")
    @Tag("SE-28")
    void responseHeaderHasMemberTermAndRevision() {
        PutResponse put = server.kv.put(put("k", "v"));
        RangeResponse range = server.kv.range(get("k"));

        ResponseHeader header = put.getHeader();
        assertEquals(server.node.cluster().clusterId(), header.getClusterId());
        assertEquals(server.node.cluster().memberId(), header.getMemberId());
        assertEquals(server.node.cluster().term(), header.getRaftTerm());
        assertNotEquals(0, header.getRaftTerm());
        assertEquals(2, header.getRevision());
        assertEquals(header, range.getHeader());
        assertEquals(
                List.of(
                        KeyValue.newBuilder()
                                .setKey(bytes("k"))
                                .setValue(bytes("v"))
                                .setCreateRevision(2)
                                .setModRevision(2)
                                .setVersion(1)
                                .build()),
                range.getKvsList());
        assertEquals(1, range.getCount());
        assertFalse(range.getMore());
    }

    @Test
    void serializableReadMatchesLinearizableRead() {
        server.kv.put(put("k", "v"));
        assertEquals(
                server.kv.range(get("k")),
                server.kv.range(get("k").toBuilder().setSerializable(true).build()));
    }

    @Test
    @Tag("KV-02")
    @Tag("ER-01")
    void requestWithoutKeyIsRejected() {
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.range(RangeRequest.getDefaultInstance()));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.put(PutRequest.getDefaultInstance()));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.deleteRange(DeleteRangeRequest.getDefaultInstance()));
        assertRejected(
                INVALID_ARGUMENT,
                KEY_NOT_PROVIDED,
                () -> server.kv.rangeStream(RangeRequest.getDefaultInstance()).next());
    }

    @Test
    @Tag("KV-03")
    @Tag("ER-08")
    void unknownSortOptionsAreRejected() {
        RangeRequest.Builder range = get("k").toBuilder();
        assertRejected(
                INVALID_ARGUMENT,
                INVALID_SORT_OPTION,
                () -> server.kv.range(range.setSortOrderValue(3).build()));
        range.clearSortOrder();
        assertRejected(
                INVALID_ARGUMENT,
                INVALID_SORT_OPTION,
                () -> server.kv.range(range.setSortTargetValue(-1).build()));
    }

    @Test
    @Tag("KV-09")
    @Tag("KV-10")
    @Tag("KV-11")
    @Tag("KV-12")
    @Tag("KV-13")
    @Tag("KV-14")
    @Tag("KV-16")
    @Tag("KV-20")
    void allRangeOptionsAreApplied() {
        server.kv.put(put("a", "3"));
        server.kv.put(put("b", "2"));
        server.kv.put(put("c", "1"));
        server.kv.put(put("a", "4"));

        RangeResponse limitedResponse = server.kv.range(getAll().toBuilder().setLimit(2).build());
        assertEquals("ab", joinKeys(limitedResponse));
        assertTrue(limitedResponse.getMore());
        assertEquals(3, limitedResponse.getCount());
        RangeRequest.Builder sortedRequest =
                getAll().toBuilder().setSortTarget(RangeRequest.SortTarget.VALUE);
        assertEquals("cba", joinKeys(server.kv.range(sortedRequest.build())));
        sortedRequest
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .setSortOrder(RangeRequest.SortOrder.DESCEND);
        assertEquals("acb", joinKeys(server.kv.range(sortedRequest.build())));
        assertEquals(
                "ac", joinKeys(server.kv.range(getAll().toBuilder().setMinModRevision(4).build())));
        assertEquals(
                "bc", joinKeys(server.kv.range(getAll().toBuilder().setMaxModRevision(4).build())));
        assertEquals(
                "bc",
                joinKeys(server.kv.range(getAll().toBuilder().setMinCreateRevision(3).build())));
        assertEquals(
                "ab",
                joinKeys(server.kv.range(getAll().toBuilder().setMaxCreateRevision(3).build())));
        RangeResponse historicalRead = server.kv.range(get("a").toBuilder().setRevision(2).build());
        assertEquals(bytes("3"), historicalRead.getKvs(0).getValue());
        assertEquals(5, historicalRead.getHeader().getRevision());
        RangeResponse keysOnly = server.kv.range(getAll().toBuilder().setKeysOnly(true).build());
        assertEquals("abc", joinKeys(keysOnly));
        assertEquals(ByteString.EMPTY, keysOnly.getKvs(0).getValue());
        RangeResponse count = server.kv.range(getAll().toBuilder().setCountOnly(true).build());
        assertEquals(0, count.getKvsCount());
        assertEquals(3, count.getCount());
    }

    @Test
    @Tag("KV-18")
    @Tag("KV-19")
    @Tag("KV-40")
    @Tag("KV-42")
    @Tag("KV-44")
    @Tag("ER-09")
    @Tag("ER-10")
    void compactedAndFutureRevisionsAreRejected() {
        server.kv.put(put("k", "1"));
        server.kv.put(put("k", "2"));
        server.kv.put(put("k", "3"));
        CompactionRequest.Builder compact =
                CompactionRequest.newBuilder().setRevision(3).setPhysical(true);

        assertEquals(4, server.kv.compact(compact.build()).getHeader().getRevision());

        RangeRequest.Builder read = get("k").toBuilder();
        assertRejected(OUT_OF_RANGE, COMPACTED, () -> server.kv.range(read.setRevision(2).build()));
        assertEquals(bytes("2"), server.kv.range(read.setRevision(3).build()).getKvs(0).getValue());
        assertRejected(
                OUT_OF_RANGE, FUTURE_REVISION, () -> server.kv.range(read.setRevision(5).build()));
        assertRejected(OUT_OF_RANGE, COMPACTED, () -> server.kv.compact(compact.build()));
        assertRejected(
                OUT_OF_RANGE,
                FUTURE_REVISION,
                () -> server.kv.compact(compact.setRevision(9).build()));
    }

    @Test
    @Tag("KV-43")
    void firstCompactionAcceptsRevisionZero() {
        CompactionRequest revisionZero = CompactionRequest.getDefaultInstance();
        assertEquals(1, server.kv.compact(revisionZero).getHeader().getRevision());
        assertRejected(OUT_OF_RANGE, COMPACTED, () -> server.kv.compact(revisionZero));
    }

    @Test
    @Tag("KV-33")
    @Tag("KV-34")
    @Tag("KV-35")
    @Tag("ER-02")
    @Tag("ER-03")
    @Tag("ER-04")
    @Tag("ER-12")
    void putWithConflictingOptionsIsRejected() {
        PutRequest.Builder put = put("k", "v").toBuilder();
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserver: value is provided",
                () -> server.kv.put(put.setIgnoreValue(true).build()));
        put.clearValue();
        assertRejected(
                INVALID_ARGUMENT, "etcdserver: key not found", () -> server.kv.put(put.build()));
        put.clear().mergeFrom(put("k", "v"));
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserver: lease is provided",
                () -> server.kv.put(put.setLease(7).setIgnoreLease(true).build()));
        assertRejected(
                INVALID_ARGUMENT,
                "etcdserver: key not found",
                () -> server.kv.put(put.clearLease().build()));
        assertRejected(
                Status.Code.NOT_FOUND,
                "etcdserver: requested lease not found",
                () -> server.kv.put(put.setLease(7).clearIgnoreLease().build()));
        assertEquals(1, server.kv.range(getAll()).getHeader().getRevision());
    }

    @Test
    @Tag("KV-32")
    @Tag("KV-33")
    @Tag("KV-37")
    void putReturnsPreviousKeyValue() {
        PutRequest.Builder put = put("k", "1").toBuilder().setPrevKv(true);
        assertFalse(server.kv.put(put.build()).hasPrevKv());
        put.clearValue().setIgnoreValue(true);
        assertEquals(bytes("1"), server.kv.put(put.build()).getPrevKv().getValue());
        KeyValue keyValue = server.kv.range(get("k")).getKvs(0);
        assertEquals(bytes("1"), keyValue.getValue());
        assertEquals(2, keyValue.getVersion());
        assertFalse(server.kv.put(put("k", "2")).hasPrevKv());
    }

    @Test
    @Tag("KV-38")
    @Tag("KV-39")
    void deleteRangeReturnsCountAndPreviousKeyValues() {
        server.kv.put(put("a", "1"));
        server.kv.put(put("b", "2"));
        DeleteRangeRequest deleteAll =
                DeleteRangeRequest.newBuilder()
                        .setKey(ALL_KEYS)
                        .setRangeEnd(ALL_KEYS)
                        .setPrevKv(true)
                        .build();

        DeleteRangeResponse first = server.kv.deleteRange(deleteAll);
        DeleteRangeResponse second = server.kv.deleteRange(deleteAll);

        assertEquals(2, first.getDeleted());
        assertEquals("ab", joinKeys(first.getPrevKvsList()));
        assertEquals(4, first.getHeader().getRevision());
        assertEquals(0, second.getDeleted());
        assertEquals(4, second.getHeader().getRevision());
        assertEquals(0, server.kv.deleteRange(delete("a")).getPrevKvsCount());
    }

    @Test
    @Tag("SE-15")
    @Tag("SE-16")
    void keysAndValuesAreBinarySafe() {
        ByteString binary = ByteString.copyFrom(new byte[] {0, (byte) 0xff, (byte) 0xc0, 10});
        server.kv.put(PutRequest.newBuilder().setKey(binary).setValue(binary).build());
        KeyValue kv = server.kv.range(RangeRequest.newBuilder().setKey(binary).build()).getKvs(0);
        assertEquals(binary, kv.getKey());
        assertEquals(binary, kv.getValue());
    }

    @Test
    @Tag("SE-40")
    @Tag("ER-25")
    void oversizedRequestIsRejectedWithoutEffect() {
        ByteString largeValue =
                ByteString.copyFrom(new byte[Configuration.DEFAULT.get(MAX_REQUEST_BYTES)]);
        PutRequest put = PutRequest.newBuilder().setKey(bytes("k")).setValue(largeValue).build();
        assertRejected(
                INVALID_ARGUMENT, "etcdserver: request is too large", () -> server.kv.put(put));
        assertEquals(0, server.kv.range(get("k")).getCount());
    }

    @Test
    @Tag("ER-48")
    void stoppedMemberReturnsUnavailable() {
        server.node.close();
        assertRejected(
                Status.Code.UNAVAILABLE,
                "etcdserver: server stopped",
                () -> server.kv.put(put("k", "v")));
        assertRejected(
                Status.Code.UNAVAILABLE,
                "etcdserver: server stopped",
                () -> server.kv.range(get("k")));
    }

    /** Bypasses the network, so that the call is certain to be cancelled before the read starts. */
    @Test
    @Tag("KV-24")
    @Tag("ER-62")
    void cancelledReadIsNotExecuted() throws Exception {
        server.kv.put(put("k", "v"));
        Context.CancellableContext callContext = Context.current().withCancellation();
        callContext.cancel(null);

        Status cancelled = callContext.call(() -> rangeInProcess(get("k")));
        assertEquals(Status.Code.CANCELLED, cancelled.getCode());
        assertEquals("etcdserver: request canceled", cancelled.getDescription());
        assertEquals(Status.Code.OK, rangeInProcess(get("k")).getCode());
    }

    @SuppressWarnings("unchecked") // the types of the Range method
    private Status rangeInProcess(RangeRequest request) {
        var range =
                (ServerMethodDefinition<RangeRequest, Object>)
                        server.services
                                .getFirst()
                                .getMethod(KVGrpc.getRangeMethod().getFullMethodName());
        var call = new RecordingCall(range.getMethodDescriptor());
        ServerCall.Listener<RangeRequest> listener =
                range.getServerCallHandler().startCall(call, new Metadata());
        listener.onMessage(request);
        listener.onHalfClose();
        return call.status;
    }

    /** Records the final status and never reports cancellation itself. */
    private static final class RecordingCall extends ServerCall<RangeRequest, Object> {
        private final MethodDescriptor<RangeRequest, Object> method;
        private Status status;

        RecordingCall(MethodDescriptor<RangeRequest, Object> method) {
            this.method = method;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            this.status = status;
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(Object message) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<RangeRequest, Object> getMethodDescriptor() {
            return method;
        }
    }

    private static String joinKeys(RangeResponse range) {
        return joinKeys(range.getKvsList());
    }

    private static String joinKeys(List<KeyValue> kvs) {
        StringBuilder keys = new StringBuilder();
        kvs.forEach(kv -> keys.append(kv.getKey().toStringUtf8()));
        return keys.toString();
    }
}
