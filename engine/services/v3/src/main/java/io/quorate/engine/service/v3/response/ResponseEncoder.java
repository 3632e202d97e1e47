package io.quorate.engine.service.v3.response;

import static java.util.Objects.requireNonNull;

import io.grpc.Status;
import io.quorate.api.common.FairYield;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnResponse;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.DeferredRange;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.mvcc.PinnedReader;
import io.quorate.engine.state.mvcc.RangeScan;
import io.quorate.engine.state.schema.KeyValueCodec;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/**
 * Encodes one result. Key-values that it contains are copied. Deferred ones are only measured, in
 * the key index, because protobuf puts the length of a message before its content. Not thread-safe.
 */
final class ResponseEncoder {
    private final @Nullable PinnedReader reader;
    private final RangePager pager;
    private final boolean applied;
    private final FairYield fairYield = new FairYield();
    private final List<Integer> rangeSizes = new ArrayList<>();

    /**
     * Creates an encoder.
     *
     * @param reader null if the result has no deferred ranges
     * @param applied whether the result is that of a write
     */
    ResponseEncoder(@Nullable PinnedReader reader, RangePager pager, boolean applied) {
        this.reader = reader;
        this.pager = pager;
        this.applied = applied;
    }

    /** Encodes a range. Without a header, {@code more} and {@code count} are omitted too. */
    Encoding range(RangeResult result, @Nullable ResponseHeader header) {
        Encoding encoding = new Encoding();
        if (header != null) encoding.add(RangeResponse.newBuilder().setHeader(header).build());
        RangeScan scan = scan(result.deferred());
        rangeSizes.add(scan == null ? result.kvs().size() : scan.size());
        add(encoding, RangeResponse.KVS_FIELD_NUMBER, result.kvs(), scan);
        if (header == null) return encoding;
        return encoding.add(
                RangeResponse.newBuilder()
                        .setMore(scan == null ? result.more() : scan.more())
                        .setCount(result.count())
                        .build());
    }

    /** Encodes the response to a range, a put, a deletion or a transaction. */
    Encoding result(Result.OpResult result, ResponseHeader header) {
        Encoding encoding = new Encoding();
        return switch (result) {
            case Result.RangeOpResult(var range) -> range(range, header);
            case Result.Put(var _, var previous, var deferred) ->
                    add(
                            encoding.add(PutResponse.newBuilder().setHeader(header).build()),
                            PutResponse.PREV_KV_FIELD_NUMBER,
                            previous == null ? List.of() : List.of(previous),
                            scan(deferred));
            case Result.DeleteRange(var _, long count, var previous, var deferred) -> {
                var fields = DeleteRangeResponse.newBuilder().setHeader(header).setDeleted(count);
                encoding.add(fields.build());
                yield add(
                        encoding,
                        DeleteRangeResponse.PREV_KVS_FIELD_NUMBER,
                        previous,
                        scan(deferred));
            }
            case Result.Txn(var _, boolean succeeded, var ops) -> {
                var fields = TxnResponse.newBuilder().setHeader(header).setSucceeded(succeeded);
                encoding.add(fields.build());
                for (Result.OpResult op : ops) {
                    encoding.addMessage(TxnResponse.RESPONSES_FIELD_NUMBER, op(op));
                }
                yield encoding;
            }
        };
    }

    /**
     * Encodes one operation of a transaction. As in etcd, its header has only the revision, which
     * is 0 for a nested transaction.
     */
    private Encoding op(Result.OpResult op) {
        int fieldNumber =
                switch (op) {
                    case Result.RangeOpResult _ -> ResponseOp.RESPONSE_RANGE_FIELD_NUMBER;
                    case Result.Put _ -> ResponseOp.RESPONSE_PUT_FIELD_NUMBER;
                    case Result.DeleteRange _ -> ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER;
                    case Result.Txn _ -> ResponseOp.RESPONSE_TXN_FIELD_NUMBER;
                };
        var header = ResponseHeader.newBuilder().setRevision(op.revision()).build();
        return new Encoding().addMessage(fieldNumber, result(op, header));
    }

    /** Measures a deferred range, if there is one. */
    @Nullable RangeScan scan(@Nullable DeferredRange range) {
        if (range == null) return null;
        // A transaction may have many ranges that are each too short to yield.
        fairYield.onResponseProgress(0);
        RangeScan scan = RangeScan.of(requireNonNull(reader), range);
        // Locks and elections sort for one key, and must not depend on the limit.
        if (scan.size() > 1 && scan.sortBytes() > pager.maxSortBytes()) {
            throw tooLarge(
                    "sorted range needs %d bytes, which exceeds this member's limit of %d"
                            .formatted(scan.sortBytes(), pager.maxSortBytes()),
                    "use a limit or a narrower range, or sort by key");
        }
        return scan;
    }

    /** Appends loaded and deferred key-values as a repeated field, and returns the encoding. */
    Encoding add(Encoding encoding, int fieldNumber, List<KeyValue> kvs, @Nullable RangeScan scan) {
        for (KeyValue kv : kvs) encoding.addField(fieldNumber, KeyValueCodec.encode(kv));
        return scan == null ? encoding : encoding.add(pager.field(fieldNumber, scan));
    }

    /** Returns the response for a complete encoding. It takes over the pin. */
    StreamedResponse finish(long revision, Encoding encoding) {
        if (encoding.size() > StreamedResponse.MAX_BYTES) {
            throw tooLarge(
                    "response of " + encoding.size() + " bytes exceeds protobuf's 2 GiB limit",
                    "use a limit or RangeStream");
        }
        return StreamedResponse.of(revision, encoding, this::releasePin);
    }

    /** Returns the counts of the result that has been encoded. */
    ResponseCounts counts(Result.OpResult result) {
        return switch (result) {
            case Result.RangeOpResult(var range) ->
                    new ResponseCounts(0, range.count(), rangeSizes);
            case Result.Put _ -> new ResponseCounts(1, 0, rangeSizes);
            case Result.DeleteRange delete ->
                    new ResponseCounts(0, delete.deletedCount(), rangeSizes);
            case Result.Txn txn -> new ResponseCounts(txn.results().size(), 0, rangeSizes);
        };
    }

    void releasePin() {
        if (reader != null) reader.close();
    }

    private RuntimeException tooLarge(String problem, String advice) {
        // RESOURCE_EXHAUSTED would suggest that a write was not applied.
        Status status =
                applied
                        ? Status.OUT_OF_RANGE.withDescription(
                                "etcdserver: request was applied, but its " + problem)
                        : Status.RESOURCE_EXHAUSTED.withDescription(
                                "etcdserver: " + problem + "; " + advice);
        return status.asRuntimeException();
    }
}
