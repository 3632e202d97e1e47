package io.quorate.engine.service.v3.service;

import io.grpc.Status;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.model.RangeQuery;

import java.util.List;

/**
 * Rejects a transaction with enum values that this server does not know. Only the requests of its
 * own clients are checked: the state machine must apply whatever etcd members accept.
 */
final class EnumValidator {
    private EnumValidator() {}

    static void check(Command.Txn txn) {
        for (Compare compare : txn.compares()) {
            if (compare.getTarget() == CompareTarget.UNRECOGNIZED) {
                throw unknownCompareValue("target", compare.getTargetValue());
            }
            if (compare.getResult() == CompareResult.UNRECOGNIZED) {
                throw unknownCompareValue("result", compare.getResultValue());
            }
        }
        check(txn.success());
        check(txn.failure());
    }

    private static void check(List<Command.Op> ops) {
        for (Command.Op op : ops) {
            if (op instanceof Command.RangeOp(RangeQuery query)) {
                RequestValidator.checkSortOptions(query);
            }
            if (op instanceof Command.Txn nested) check(nested);
        }
    }

    /**
     * Returns the error for an unknown enum value in a compare. etcd treats such a compare as true,
     * which turns a newer client's conditional write into an unconditional one, so this server
     * rejects the request instead.
     */
    private static RuntimeException unknownCompareValue(String field, int number) {
        return Status.INVALID_ARGUMENT
                .withDescription(
                        "%s.%s %d is not known to this server; use a value that its API defines"
                                .formatted(Compare.getDescriptor().getFullName(), field, number))
                .asRuntimeException();
    }
}
