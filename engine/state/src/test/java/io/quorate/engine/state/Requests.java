package io.quorate.engine.state;

import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;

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
        return new Command.Put(bytes(key), bytes(value), 0, false, false, false);
    }

    public static Command.DeleteRange delete(String key) {
        return new Command.DeleteRange(bytes(key), EMPTY, false);
    }

    public static Command.DeleteRange delete(String key, String end) {
        return new Command.DeleteRange(bytes(key), bytes(end), false);
    }

    public static Command.Compact compact(long revision) {
        return new Command.Compact(revision, false);
    }

    public static Command.Txn txn(
            List<Command.Compare> compares, List<Command.Op> success, List<Command.Op> failure) {
        return new Command.Txn(compares, success, failure);
    }

    public static Command.Op op(Command.Put put) {
        return new Command.PutOp(put);
    }

    public static Command.Op op(Command.DeleteRange delete) {
        return new Command.DeleteRangeOp(delete);
    }

    public static Command.Op op(RangeQuery query) {
        return new Command.RangeOp(query);
    }

    public static Command.Op op(Command.Txn txn) {
        return new Command.TxnOp(txn);
    }

    public static Command.Compare compare(
            String key, Command.Target target, Command.CompareResult relation, long numericValue) {
        return new Command.Compare(bytes(key), EMPTY, target, relation, numericValue, EMPTY);
    }

    public static Command.Compare compareValue(
            String key, Command.CompareResult relation, String value) {
        return new Command.Compare(
                bytes(key), EMPTY, Command.Target.VALUE, relation, 0, bytes(value));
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
        private RangeQuery.Order order = RangeQuery.Order.NONE;
        private RangeQuery.SortTarget target = RangeQuery.SortTarget.KEY;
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

        public QueryBuilder sort(RangeQuery.SortTarget sortTarget, RangeQuery.Order sortOrder) {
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
                    key,
                    end,
                    limit,
                    revision,
                    order,
                    target,
                    keysOnly,
                    countOnly,
                    revisionBounds[0],
                    revisionBounds[1],
                    revisionBounds[2],
                    revisionBounds[3]);
        }
    }
}
