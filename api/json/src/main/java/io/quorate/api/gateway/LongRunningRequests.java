package io.quorate.api.gateway;

import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.lock.LockRequest;

/**
 * Identifies the unary requests that may run for a long time before they respond. They need their
 * own thread, so that the connection's reader can detect a disconnect and release the connection at
 * once.
 */
final class LongRunningRequests {
    private LongRunningRequests() {}

    /** Returns whether a request waits for another client, or may scan more than it returns. */
    static boolean includes(Object request) {
        return switch (request) {
            case LockRequest _, CampaignRequest _ -> true;
            case RangeRequest range -> !range.getRangeEnd().isEmpty() && sortsOrFilters(range);
            case TxnRequest txn -> readsRanges(txn);
            default -> false;
        };
    }

    private static boolean sortsOrFilters(RangeRequest range) {
        return range.getSortTarget() != RangeRequest.SortTarget.KEY
                || range.getMinModRevision() != 0
                || range.getMaxModRevision() != 0
                || range.getMinCreateRevision() != 0
                || range.getMaxCreateRevision() != 0;
    }

    /** A transaction measures all its ranges before it responds, even if they are not sorted. */
    private static boolean readsRanges(TxnRequest txn) {
        return txn.getCompareList().stream().anyMatch(compare -> !compare.getRangeEnd().isEmpty())
                || txn.getSuccessList().stream().anyMatch(LongRunningRequests::readsRanges)
                || txn.getFailureList().stream().anyMatch(LongRunningRequests::readsRanges);
    }

    private static boolean readsRanges(RequestOp op) {
        return op.hasRequestTxn()
                ? readsRanges(op.getRequestTxn())
                : !op.getRequestRange().getRangeEnd().isEmpty();
    }
}
