package io.quorate.engine.service.v3.service;

import com.google.protobuf.Message;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.service.policy.AuditTargets;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.ZeroCopyBytes;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Describes the keys of KV requests to the rate limits and the audit log. */
final class KvRequests {
    private static final int MAX_BYTES_PER_KEY = 1024 + 64;

    private KvRequests() {}

    /** Returns whether no branch of a transaction writes, at any level. */
    static boolean isReadOnly(TxnRequest txn) {
        return flattenOps(txn).allMatch(RequestOp::hasRequestRange);
    }

    /**
     * Returns whether a transaction releases a lock, or checks that keys such as locks' are
     * unchanged.
     */
    static boolean maintainsLocks(TxnRequest txn) {
        return releasesLock(txn) || onlyComparesRevisions(txn);
    }

    private static boolean onlyComparesRevisions(TxnRequest txn) {
        return txn.getSuccessCount() == 0
                && txn.getFailureCount() == 0
                && txn.getSerializedSize() <= (long) txn.getCompareCount() * MAX_BYTES_PER_KEY
                && txn.getCompareList().stream()
                        .allMatch(compare ->
                                compare.getTarget() == Compare.CompareTarget.MOD
                                        && compare.getRangeEnd().isEmpty());
    }

    private static boolean releasesLock(TxnRequest txn) {
        return txn.getSerializedSize() <= 2 * MAX_BYTES_PER_KEY
                && txn.getSuccessCount() == 1
                && txn.getFailureCount() == 0
                && txn.getSuccess(0).hasRequestDeleteRange()
                && new Command.Txn(txn).releasesLock();
    }

    /**
     * Returns whether a request has a key or a range start with a prefix. Compares do not count.
     */
    static boolean touchesPrefix(Message request, byte[] prefix) {
        return switch (request) {
            case RangeRequest range -> range.getKey().startsWith(ZeroCopyBytes.of(prefix));
            case PutRequest put -> put.getKey().startsWith(ZeroCopyBytes.of(prefix));
            case DeleteRangeRequest delete -> delete.getKey().startsWith(ZeroCopyBytes.of(prefix));
            case TxnRequest txn ->
                    flattenOps(txn).anyMatch(op -> touchesPrefix(unwrap(op), prefix));
            default -> false;
        };
    }

    /** Adds the keys and ranges of a request, and never its values. */
    static void addTargets(Message request, AuditTargets targets) {
        switch (request) {
            case RangeRequest range -> targets.addKeyRange(range.getKey(), range.getRangeEnd());
            case PutRequest put -> targets.addKey(put.getKey());
            case DeleteRangeRequest delete ->
                    targets.addKeyRange(delete.getKey(), delete.getRangeEnd());
            // Writes come first, because the number of targets is limited.
            case TxnRequest txn ->
                    flattenOps(txn)
                            .sorted(Comparator.comparing(RequestOp::hasRequestRange))
                            .forEach(op -> addTargets(unwrap(op), targets));
            default -> {}
        }
    }

    /** Returns the operations of both branches, including those of nested transactions. */
    private static Stream<RequestOp> flattenOps(TxnRequest txn) {
        return Stream.of(txn.getSuccessList(), txn.getFailureList())
                .flatMap(List::stream)
                .flatMap(op -> op.hasRequestTxn() ? flattenOps(op.getRequestTxn()) : Stream.of(op));
    }

    private static Message unwrap(RequestOp op) {
        return switch (op.getRequestCase()) {
            case REQUEST_RANGE -> op.getRequestRange();
            case REQUEST_PUT -> op.getRequestPut();
            case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange();
            case REQUEST_TXN -> op.getRequestTxn();
            case REQUEST_NOT_SET -> op;
        };
    }
}
