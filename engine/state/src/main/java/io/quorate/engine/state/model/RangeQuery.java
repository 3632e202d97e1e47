package io.quorate.engine.state.model;

/**
 * A read of a key or a range of keys; the equivalent of etcd's {@code RangeRequest}.
 *
 * @param key the first key; never empty
 * @param rangeEnd empty for a single key, one zero byte for all keys from {@code key} onward, and
 *     otherwise the exclusive upper bound
 * @param limit the maximum number of keys to return; 0 or less for no limit
 * @param revision the revision to read at; 0 or less for the current revision
 * @param keysOnly whether to omit the values
 * @param countOnly whether to return only the count
 * @param minModRevision excludes keys with a lower mod revision; 0 for no bound. The other three
 *     revision filters work in the same way
 */
public record RangeQuery(
        byte[] key,
        byte[] rangeEnd,
        long limit,
        long revision,
        Order order,
        SortTarget sortTarget,
        boolean keysOnly,
        boolean countOnly,
        long minModRevision,
        long maxModRevision,
        long minCreateRevision,
        long maxCreateRevision) {
    private static final byte[] NO_RANGE_END = new byte[0];

    /** Returns a query for the current version of one key. */
    public static RangeQuery single(byte[] key) {
        return range(key, NO_RANGE_END);
    }

    /** Returns a query for the current versions of a range, in key order. */
    public static RangeQuery range(byte[] key, byte[] rangeEnd) {
        return new RangeQuery(
                key, rangeEnd, 0, 0, Order.NONE, SortTarget.KEY, false, false, 0, 0, 0, 0);
    }

    /** Returns this query without values. */
    public RangeQuery withKeysOnly() {
        return new RangeQuery(
                key,
                rangeEnd,
                limit,
                revision,
                order,
                sortTarget,
                true,
                countOnly,
                minModRevision,
                maxModRevision,
                minCreateRevision,
                maxCreateRevision);
    }

    /** Returns whether the result is in ascending key order. */
    public boolean hasDefaultOrder() {
        return sortTarget == SortTarget.KEY && order != Order.DESCEND;
    }

    /** Returns whether the index is scanned backward. */
    public boolean hasDescendingKeyOrder() {
        return sortTarget == SortTarget.KEY && order == Order.DESCEND;
    }

    /** Returns whether the result is in an order that the index does not provide. */
    public boolean needsSort() {
        return sortTarget != SortTarget.KEY;
    }

    /** Returns whether a key passes the revision filters. */
    public boolean passesFilters(long createRevision, long modRevision) {
        return isWithinBounds(modRevision, minModRevision, maxModRevision)
                && isWithinBounds(createRevision, minCreateRevision, maxCreateRevision);
    }

    private static boolean isWithinBounds(long revision, long min, long max) {
        return (max == 0 || revision <= max) && (min == 0 || revision >= min);
    }

    public boolean hasRevisionFilters() {
        return minModRevision != 0
                || maxModRevision != 0
                || minCreateRevision != 0
                || maxCreateRevision != 0;
    }

    /** The sort order, where NONE means ASCEND. The ordinals are the protobuf enum numbers. */
    public enum Order {
        NONE,
        ASCEND,
        DESCEND;

        private static final Order[] ALL = values();

        /**
         * Returns the order with a protobuf enum number.
         *
         * @throws EtcdException if the number is unknown
         */
        public static Order of(int number) {
            if (number < 0 || number >= ALL.length) throw EtcdError.INVALID_SORT_OPTION.exception();
            return ALL[number];
        }
    }

    /** The field to sort by. The ordinals are the protobuf enum numbers. */
    public enum SortTarget {
        KEY,
        VERSION,
        CREATE,
        MOD,
        VALUE;

        private static final SortTarget[] ALL = values();

        /**
         * Returns the target with a protobuf enum number.
         *
         * @throws EtcdException if the number is unknown
         */
        public static SortTarget of(int number) {
            if (number < 0 || number >= ALL.length) throw EtcdError.INVALID_SORT_OPTION.exception();
            return ALL[number];
        }
    }
}
