package io.quorate.engine.service.v3.response;

import static java.util.Objects.requireNonNull;

import io.quorate.api.common.FairYield;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnResponse;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.PinnedReader;
import io.quorate.engine.state.mvcc.RangeScan;

import org.jspecify.annotations.Nullable;

/**
 * The counterpart of {@link Responses} for results with deferred ranges. It measures the ranges in
 * the key index, because protobuf puts the length of a message before its content.
 */
record ResponseEncoder(PinnedReader reader, RangeBuffers buffers, FairYield fairYield) {
    /** Encodes a range. Without a header, {@code more} and {@code count} are omitted too. */
    Encoding range(RangeResult result, @Nullable ResponseHeader header) {
        RangeScan scan = scan(result.deferred());
        if (header == null) return add(new Encoding(), RangeResponse.KVS_FIELD_NUMBER, scan);
        Encoding encoding =
                new Encoding().add(RangeResponse.newBuilder().setHeader(header).build());
        return add(encoding, RangeResponse.KVS_FIELD_NUMBER, scan)
                .add(
                        RangeResponse.newBuilder()
                                .setMore(scan.more())
                                .setCount(result.count())
                                .build());
    }

    /** Encodes the result of a put, a deletion or a transaction. */
    Encoding result(Result result, ResponseHeader header) {
        return switch (result) {
            case Result.Put put ->
                    add(
                            new Encoding().add(PutResponse.newBuilder().setHeader(header).build()),
                            PutResponse.PREV_KV_FIELD_NUMBER,
                            scan(put.deferred()));
            case Result.DeleteRange delete -> {
                var fields =
                        DeleteRangeResponse.newBuilder()
                                .setHeader(header)
                                .setDeleted(delete.deletedCount());
                yield add(
                        new Encoding().add(fields.build()),
                        DeleteRangeResponse.PREV_KVS_FIELD_NUMBER,
                        scan(delete.deferred()));
            }
            case Result.Txn txn -> {
                var fields =
                        TxnResponse.newBuilder().setHeader(header).setSucceeded(txn.succeeded());
                Encoding encoding = new Encoding().add(fields.build());
                for (Result.OpResult op : txn.results()) {
                    encoding.addMessage(TxnResponse.RESPONSES_FIELD_NUMBER, op(op));
                }
                yield encoding;
            }
            default -> throw new IllegalArgumentException("no deferred ranges in " + result);
        };
    }

    private Encoding op(Result.OpResult op) {
        Encoding encoding = new Encoding();
        if (op.deferredRevision() == DeferredRange.NONE) return encoding.add(Responses.op(op));
        return switch (op) {
            case Result.RangeOpResult(var range) ->
                    encoding.addMessage(
                            ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
                            range(range, Responses.revisionOnlyHeader(range.revision())));
            case Result.Put put ->
                    encoding.addMessage(
                            ResponseOp.RESPONSE_PUT_FIELD_NUMBER,
                            result(put, Responses.revisionOnlyHeader(put.revision())));
            case Result.DeleteRange delete ->
                    encoding.addMessage(
                            ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER,
                            result(delete, Responses.revisionOnlyHeader(delete.revision())));
            case Result.Txn txn ->
                    encoding.addMessage(
                            ResponseOp.RESPONSE_TXN_FIELD_NUMBER,
                            result(txn, ResponseHeader.getDefaultInstance()));
        };
    }

    RangeScan scan(@Nullable DeferredRange range) {
        // A transaction may have many ranges that are each too short to yield.
        fairYield.onResponseProgress(0);
        return RangeScan.of(reader, requireNonNull(range));
    }

    /** Appends a range to an encoding as a repeated field, and returns the encoding. */
    Encoding add(Encoding encoding, int fieldNumber, RangeScan scan) {
        try (RangeBuffers.Cursor cursor = buffers.open(scan)) {
            return encoding.addRange(fieldNumber, scan, cursor.encodedBytes());
        }
    }
}
