package io.quorate.engine.state;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.ZeroCopyBytes;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Concise factory methods for requests in tests. */
public final class Requests {
    public static final byte[] EMPTY = new byte[0];
    public static final byte[] UNBOUNDED_RANGE_END = {0};

    private Requests() {}

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    public static Command.Put put(String key, String value) {
        return new Command.Put(bytes(key), bytes(value), 0);
    }

    public static Command.DeleteRange delete(String key) {
        return new Command.DeleteRange(bytes(key), EMPTY);
    }

    public static Command.DeleteRange delete(String key, String end) {
        return new Command.DeleteRange(bytes(key), bytes(end));
    }

    public static Command.Compact compact(long revision) {
        return new Command.Compact(revision, false);
    }

    public static Command.Txn txn(
            List<Compare> compares, List<Command.Op> success, List<Command.Op> failure) {
        return new Command.Txn(compares, success, failure);
    }

    public static Command.Op op(RangeQuery query) {
        return new Command.RangeOp(query);
    }

    public static Compare compare(
            String key, CompareTarget target, CompareResult relation, long numericValue) {
        return compare(bytes(key), EMPTY, target, relation, numericValue, EMPTY);
    }

    /** Returns a compare with the one of the two operands that its target uses. */
    public static Compare compare(
            byte[] key,
            byte[] rangeEnd,
            CompareTarget target,
            CompareResult relation,
            long numericValue,
            byte[] value) {
        var compare =
                Compare.newBuilder()
                        .setKey(ZeroCopyBytes.of(key))
                        .setRangeEnd(ZeroCopyBytes.of(rangeEnd))
                        .setTarget(target)
                        .setResult(relation);
        switch (target) {
            case VERSION -> compare.setVersion(numericValue);
            case CREATE -> compare.setCreateRevision(numericValue);
            case MOD -> compare.setModRevision(numericValue);
            case LEASE -> compare.setLease(numericValue);
            case VALUE, UNRECOGNIZED -> compare.setValue(ZeroCopyBytes.of(value));
        }
        return compare.build();
    }

    public static Compare compareValue(String key, CompareResult relation, String value) {
        return Compare.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setTarget(CompareTarget.VALUE)
                .setResult(relation)
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    public static QueryBuilder get(String key) {
        return new QueryBuilder().key(key);
    }

    public static QueryBuilder range(String key, String end) {
        return new QueryBuilder().key(key).end(end);
    }

    public static QueryBuilder all() {
        return range("\0", "\0");
    }

    /** A builder for {@link RangeQuery}. */
    public static final class QueryBuilder {
        private byte[] key = EMPTY;
        private byte[] end = EMPTY;
        private long limit;
        private long revision;
        private SortOrder order = SortOrder.NONE;
        private SortTarget target = SortTarget.KEY;
        private boolean keysOnly;
        private boolean countOnly;
        private final long[] revisionBounds = new long[4];

        public QueryBuilder key(String text) {
            key = bytes(text);
            return this;
        }

        public QueryBuilder end(String text) {
            end = bytes(text);
            return this;
        }

        public QueryBuilder limit(long maxKeys) {
            limit = maxKeys;
            return this;
        }

        public QueryBuilder atRevision(long requestedRevision) {
            revision = requestedRevision;
            return this;
        }

        public QueryBuilder sort(SortTarget sortTarget, SortOrder sortOrder) {
            target = sortTarget;
            order = sortOrder;
            return this;
        }

        public QueryBuilder keysOnly() {
            keysOnly = true;
            return this;
        }

        public QueryBuilder countOnly() {
            countOnly = true;
            return this;
        }

        public QueryBuilder modRevisionBetween(long min, long max) {
            revisionBounds[0] = min;
            revisionBounds[1] = max;
            return this;
        }

        public QueryBuilder createRevisionBetween(long min, long max) {
            revisionBounds[2] = min;
            revisionBounds[3] = max;
            return this;
        }

        public RangeQuery build() {
            return new RangeQuery(
                    RangeRequest.newBuilder()
                            .setKey(ZeroCopyBytes.of(key))
                            .setRangeEnd(ZeroCopyBytes.of(end))
                            .setLimit(limit)
                            .setRevision(revision)
                            .setSortOrder(order)
                            .setSortTarget(target)
                            .setKeysOnly(keysOnly)
                            .setCountOnly(countOnly)
                            .setMinModRevision(revisionBounds[0])
                            .setMaxModRevision(revisionBounds[1])
                            .setMinCreateRevision(revisionBounds[2])
                            .setMaxCreateRevision(revisionBounds[3])
                            .build());
        }
    }
}
