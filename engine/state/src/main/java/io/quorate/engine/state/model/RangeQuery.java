package io.quorate.engine.state.model;

import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;

import java.util.function.UnaryOperator;

/**
 * A read of a key or a range of keys. Immutable; the arrays that it returns must not be modified.
 *
 * <p>The range end is empty for a single key, one zero byte for all keys from the key onward, and
 * otherwise the exclusive upper bound. An unknown sort order or target, which only a log entry can
 * have, stands for the default.
 */
public record RangeQuery(RangeRequest request) {
    /** Drops unknown fields, because a streamed response retains its query. */
    public RangeQuery {
        request = UnknownFields.discard(request);
    }

    /** Returns a query for the current version of one key. */
    public static RangeQuery single(byte[] key) {
        return range(key, new byte[0]);
    }

    /** Returns a query for the current versions of a range, in key order. */
    public static RangeQuery range(byte[] key, byte[] rangeEnd) {
        return new RangeQuery(
                RangeRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(key))
                        .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                        .build());
    }

    /** Returns this query with other options. */
    public RangeQuery with(UnaryOperator<RangeRequest.Builder> change) {
        return new RangeQuery(change.apply(request.toBuilder()).build());
    }

    /** Returns this query without values. */
    public RangeQuery withKeysOnly() {
        return with(query -> query.setKeysOnly(true));
    }

    public byte[] key() {
        return ZeroCopyBytes.of(request.getKey());
    }

    public byte[] rangeEnd() {
        return ZeroCopyBytes.of(request.getRangeEnd());
    }

    /** Returns the maximum number of keys to return; 0 or less for no limit. */
    public long limit() {
        return request.getLimit();
    }

    /** Returns the revision to read at; 0 or less for the current revision. */
    public long revision() {
        return request.getRevision();
    }

    public boolean keysOnly() {
        return request.getKeysOnly();
    }

    public boolean countOnly() {
        return request.getCountOnly();
    }

    /** Returns whether the order is descending. No order means ascending. */
    public boolean isDescending() {
        return request.getSortOrder() == SortOrder.DESCEND;
    }

    /** Returns whether the result is in ascending key order. */
    public boolean hasDefaultOrder() {
        return !needsSort() && !isDescending();
    }

    /** Returns whether the index is scanned backward. */
    public boolean hasDescendingKeyOrder() {
        return !needsSort() && isDescending();
    }

    /** Returns whether the result is in an order that the index does not provide. */
    public boolean needsSort() {
        SortTarget target = request.getSortTarget();
        return target != SortTarget.KEY && target != SortTarget.UNRECOGNIZED;
    }

    /** Returns whether a key passes the revision filters. A bound of 0 is no bound. */
    public boolean passesFilters(long createRevision, long modRevision) {
        return isWithinBounds(modRevision, request.getMinModRevision(), request.getMaxModRevision())
                && isWithinBounds(
                        createRevision,
                        request.getMinCreateRevision(),
                        request.getMaxCreateRevision());
    }

    private static boolean isWithinBounds(long revision, long min, long max) {
        return (max == 0 || revision <= max) && (min == 0 || revision >= min);
    }

    public boolean hasRevisionFilters() {
        return request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
    }
}
