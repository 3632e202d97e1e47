package io.quorate.engine.service.v3.convert;

import io.quorate.api.proto.CompactionResponse;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;

/** Converts state machine results to protobuf responses. They must have no deferred ranges. */
public final class Responses {
    private final Cluster cluster;

    public Responses(Cluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Returns a response header with the cluster ID, member ID, Raft term and the given revision.
     */
    public ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(cluster.clusterId())
                .setMemberId(cluster.memberId())
                .setRaftTerm(cluster.term())
                .setRevision(revision)
                .build();
    }

    public RangeResponse range(RangeResult result) {
        return range(result, header(result.revision()));
    }

    public PutResponse put(Result.Put result) {
        return put(result, header(result.revision()));
    }

    public DeleteRangeResponse deleteRange(Result.DeleteRange result) {
        return deleteRange(result, header(result.revision()));
    }

    public TxnResponse txn(Result.Txn result) {
        return txn(result, header(result.revision()));
    }

    public CompactionResponse compact(Result.Compact result) {
        return CompactionResponse.newBuilder().setHeader(header(result.revision())).build();
    }

    private static RangeResponse range(RangeResult result, ResponseHeader header) {
        RangeResponse.Builder response = RangeResponse.newBuilder();
        for (io.quorate.engine.state.model.KeyValue kv : result.kvs()) {
            response.addKvs(keyValue(kv));
        }
        return response.setHeader(header).setMore(result.more()).setCount(result.count()).build();
    }

    private static PutResponse put(Result.Put result, ResponseHeader header) {
        PutResponse.Builder response = PutResponse.newBuilder().setHeader(header);
        if (result.previous() != null) {
            response.setPrevKv(keyValue(result.previous()));
        }
        return response.build();
    }

    private static DeleteRangeResponse deleteRange(
            Result.DeleteRange result, ResponseHeader header) {
        DeleteRangeResponse.Builder response =
                DeleteRangeResponse.newBuilder()
                        .setHeader(header)
                        .setDeleted(result.deletedCount());
        for (io.quorate.engine.state.model.KeyValue kv : result.previous()) {
            response.addPrevKvs(keyValue(kv));
        }
        return response.build();
    }

    private static TxnResponse txn(Result.Txn result, ResponseHeader header) {
        TxnResponse.Builder response =
                TxnResponse.newBuilder().setHeader(header).setSucceeded(result.succeeded());
        for (Result.OpResult op : result.results()) {
            response.addResponses(op(op));
        }
        return response.build();
    }

    /**
     * Converts the result of one operation in a transaction. As in etcd, its header has only the
     * revision, and the header of a nested transaction is empty.
     */
    public static ResponseOp op(Result.OpResult result) {
        ResponseOp.Builder op = ResponseOp.newBuilder();
        return switch (result) {
            case Result.RangeOpResult(var range) ->
                    op.setResponseRange(range(range, revisionOnlyHeader(range.revision()))).build();
            case Result.Put put ->
                    op.setResponsePut(put(put, revisionOnlyHeader(put.revision()))).build();
            case Result.DeleteRange delete ->
                    op.setResponseDeleteRange(
                                    deleteRange(delete, revisionOnlyHeader(delete.revision())))
                            .build();
            case Result.Txn txn ->
                    op.setResponseTxn(txn(txn, ResponseHeader.getDefaultInstance())).build();
        };
    }

    public static ResponseHeader revisionOnlyHeader(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    public static KeyValue keyValue(io.quorate.engine.state.model.KeyValue kv) {
        return KeyValue.newBuilder()
                .setKey(ZeroCopyBytes.of(kv.key()))
                .setCreateRevision(kv.createRevision())
                .setModRevision(kv.modRevision())
                .setVersion(kv.version())
                .setValue(ZeroCopyBytes.of(kv.value()))
                .setLease(kv.lease())
                .build();
    }
}
