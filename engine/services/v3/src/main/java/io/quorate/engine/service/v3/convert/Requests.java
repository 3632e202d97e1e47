package io.quorate.engine.service.v3.convert;

import com.google.protobuf.Message;

import io.grpc.Status;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;

import java.util.ArrayList;
import java.util.List;

/**
 * Converts protobuf requests to commands and queries. Only enum values that a command cannot
 * represent are rejected here; {@link io.quorate.engine.state.command.RequestValidator} does all
 * other validation.
 */
public final class Requests {
    private static final Command.Op EMPTY_OP = new Command.EmptyOp();

    private Requests() {}

    /**
     * Converts a range request.
     *
     * @throws io.quorate.engine.state.model.EtcdException if the sort order or target is unknown
     */
    public static RangeQuery range(RangeRequest request) {
        return new RangeQuery(
                ZeroCopyBytes.of(request.getKey()),
                ZeroCopyBytes.of(request.getRangeEnd()),
                request.getLimit(),
                request.getRevision(),
                RangeQuery.Order.of(request.getSortOrderValue()),
                RangeQuery.SortTarget.of(request.getSortTargetValue()),
                request.getKeysOnly(),
                request.getCountOnly(),
                request.getMinModRevision(),
                request.getMaxModRevision(),
                request.getMinCreateRevision(),
                request.getMaxCreateRevision());
    }

    public static Command.Put put(PutRequest request) {
        return new Command.Put(
                ZeroCopyBytes.of(request.getKey()),
                ZeroCopyBytes.of(request.getValue()),
                request.getLease(),
                request.getPrevKv(),
                request.getIgnoreValue(),
                request.getIgnoreLease());
    }

    public static Command.DeleteRange deleteRange(DeleteRangeRequest request) {
        return new Command.DeleteRange(
                ZeroCopyBytes.of(request.getKey()),
                ZeroCopyBytes.of(request.getRangeEnd()),
                request.getPrevKv());
    }

    public static Command.Compact compact(CompactionRequest request) {
        return new Command.Compact(request.getRevision(), request.getPhysical());
    }

    /**
     * Converts a transaction.
     *
     * @throws io.quorate.engine.state.model.EtcdException if a sort order or target is unknown
     */
    public static Command.Txn txn(TxnRequest request) {
        List<Command.Compare> compares = new ArrayList<>(request.getCompareCount());
        for (io.quorate.api.proto.Compare compare : request.getCompareList()) {
            compares.add(compare(compare));
        }
        return new Command.Txn(
                compares, ops(request.getSuccessList()), ops(request.getFailureList()));
    }

    /**
     * Returns whether every operation is a serializable range, so that the transaction can use
     * local state.
     */
    public static boolean isSerializable(TxnRequest request) {
        return request.getSuccessList().stream().allMatch(Requests::isSerializable)
                && request.getFailureList().stream().allMatch(Requests::isSerializable);
    }

    private static boolean isSerializable(RequestOp op) {
        return op.getRequestRange().getSerializable();
    }

    private static List<Command.Op> ops(List<RequestOp> requests) {
        List<Command.Op> ops = new ArrayList<>(requests.size());
        for (RequestOp request : requests) {
            ops.add(op(request));
        }
        return ops;
    }

    private static Command.Op op(RequestOp request) {
        return switch (request.getRequestCase()) {
            case REQUEST_RANGE -> new Command.RangeOp(range(request.getRequestRange()));
            case REQUEST_PUT -> new Command.PutOp(put(request.getRequestPut()));
            case REQUEST_DELETE_RANGE ->
                    new Command.DeleteRangeOp(deleteRange(request.getRequestDeleteRange()));
            case REQUEST_TXN -> new Command.TxnOp(txn(request.getRequestTxn()));
            case REQUEST_NOT_SET -> EMPTY_OP;
        };
    }

    private static Command.Compare compare(io.quorate.api.proto.Compare compare) {
        return new Command.Compare(
                ZeroCopyBytes.of(compare.getKey()),
                ZeroCopyBytes.of(compare.getRangeEnd()),
                target(compare),
                compareResult(compare),
                numericOperand(compare),
                ZeroCopyBytes.of(compare.getValue()));
    }

    /** Returns the numeric operand. An unset {@code oneof} field reads as 0, which matches etcd. */
    private static long numericOperand(io.quorate.api.proto.Compare compare) {
        return switch (compare.getTarget()) {
            case VERSION -> compare.getVersion();
            case CREATE -> compare.getCreateRevision();
            case MOD -> compare.getModRevision();
            case LEASE -> compare.getLease();
            case VALUE, UNRECOGNIZED -> 0;
        };
    }

    private static Command.Target target(io.quorate.api.proto.Compare compare) {
        return switch (compare.getTarget()) {
            case VERSION -> Command.Target.VERSION;
            case CREATE -> Command.Target.CREATE;
            case MOD -> Command.Target.MOD;
            case VALUE -> Command.Target.VALUE;
            case LEASE -> Command.Target.LEASE;
            case UNRECOGNIZED ->
                    throw unknownEnumValue("target", compare.getTargetValue(), compare);
        };
    }

    private static Command.CompareResult compareResult(io.quorate.api.proto.Compare compare) {
        return switch (compare.getResult()) {
            case EQUAL -> Command.CompareResult.EQUAL;
            case GREATER -> Command.CompareResult.GREATER;
            case LESS -> Command.CompareResult.LESS;
            case NOT_EQUAL -> Command.CompareResult.NOT_EQUAL;
            case UNRECOGNIZED ->
                    throw unknownEnumValue("result", compare.getResultValue(), compare);
        };
    }

    /**
     * Returns the error for an unknown enum value in a compare. etcd treats such a compare as true,
     * which turns a newer client's conditional write into an unconditional one, so this server
     * rejects the request instead.
     */
    private static RuntimeException unknownEnumValue(String field, int number, Message message) {
        return Status.INVALID_ARGUMENT
                .withDescription(
                        message.getDescriptorForType().getFullName()
                                + "."
                                + field
                                + " "
                                + number
                                + " is not known to this server; use a value that its API defines")
                .asRuntimeException();
    }
}
