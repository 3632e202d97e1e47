package io.quorate.engine.state.command;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * What a server refuses before it proposes anything. Pure functions; the order of the checks is
 * etcd's, so that a request with two mistakes gets the same answer.
 */
public final class RequestValidator {
    /** Default of {@code --max-txn-ops} (TX-02). */
    public static final int MAX_TXN_OPS = 128;

    private static final Comparator<byte[]> KEY_ORDER = Arrays::compareUnsigned;

    private static final Pattern VERSION = Pattern.compile("\\d{1,9}\\.\\d{1,9}\\.\\d{1,9}");

    private RequestValidator() {}

    /**
     * Parses the peer URLs of a membership change.
     *
     * @return the URLs as etcd stores them: trimmed, normalized and sorted
     * @throws InvalidValueException with etcd's message if the list is empty or a URL is invalid
     */
    public static List<String> peerUrls(List<String> urls) {
        if (urls.isEmpty()) throw new InvalidValueException("no valid URLs given");
        return urls.stream().map(url -> MemberUrl.parse(url).text()).sorted().toList();
    }

    /**
     * Checks a cluster version or downgrade target, such as {@code 3.7.0}.
     *
     * @throws EtcdException MALFORMED_VERSION unless it is three numbers separated by dots
     */
    public static void checkVersion(String version) {
        if (!VERSION.matcher(version).matches()) throw EtcdError.MALFORMED_VERSION.exception();
    }

    /**
     * A range needs a key (KV-02). Its sort numbers are checked where they are read, see {@link
     * RangeQuery.Order#of}.
     */
    public static void check(RangeQuery query) {
        requireKey(query.key());
    }

    /** A stream comes in the order of keys and without filters (KV-29). */
    public static void checkStream(RangeQuery query) {
        check(query);
        if (!query.hasDefaultOrder()) throw EtcdError.STREAM_SORT.exception();
        if (query.hasRevisionFilters()) throw EtcdError.STREAM_FILTERS.exception();
    }

    /** A put needs a key, and no value or lease that it says to ignore (KV-02, KV-33, KV-34). */
    public static void check(Command.Put put) {
        requireKey(put.key());
        if (put.ignoreValue() && put.value().length != 0) {
            throw EtcdError.VALUE_PROVIDED.exception();
        }
        if (put.ignoreLease() && put.lease() != 0) throw EtcdError.LEASE_PROVIDED.exception();
    }

    /** A deletion needs a key (KV-02). */
    public static void check(Command.DeleteRange delete) {
        requireKey(delete.key());
    }

    /**
     * Checks a transaction with all that is nested in it (TX-02..TX-08, TX-13).
     *
     * @param maxOps most compares, and operations of one branch, 1 or more
     */
    public static void check(Command.Txn txn, int maxOps) {
        checkOps(txn, maxOps);
        collectWrites(txn.success());
        collectWrites(txn.failure());
    }

    /**
     * Whether both branches hold ranges only; it is then answered as a read, without a proposal. A
     * nested transaction counts as a write whatever it holds (TX-22).
     */
    public static boolean isReadOnly(Command.Txn txn) {
        return areRanges(txn.success()) && areRanges(txn.failure());
    }

    private static boolean areRanges(List<Command.Op> ops) {
        return ops.stream().allMatch(Command.RangeOp.class::isInstance);
    }

    private static void requireKey(byte[] key) {
        if (key.length == 0) throw EtcdError.KEY_NOT_PROVIDED.exception();
    }

    /** What a level uses up of the budget is not left for the transactions inside it (TX-03). */
    private static void checkOps(Command.Txn txn, int budget) {
        int branchSize = Math.max(txn.success().size(), txn.failure().size());
        int used = Math.max(txn.compares().size(), branchSize);
        if (used > budget) throw EtcdError.TOO_MANY_OPS.exception();
        for (Command.Compare compare : txn.compares()) requireKey(compare.key());
        for (Command.Op op : txn.success()) checkOp(op, budget - used);
        for (Command.Op op : txn.failure()) checkOp(op, budget - used);
    }

    private static void checkOp(Command.Op op, int budget) {
        switch (op) {
            case Command.RangeOp(RangeQuery query) -> check(query);
            case Command.PutOp(Command.Put put) -> check(put);
            case Command.DeleteRangeOp(Command.DeleteRange delete) -> check(delete);
            case Command.TxnOp(Command.Txn txn) -> checkOps(txn, budget);
            case Command.EmptyOp() -> throw EtcdError.KEY_NOT_FOUND.exception();
        }
    }

    /**
     * The keys put and the ranges deleted by a branch and all below it.
     *
     * @throws EtcdException when one key could be put twice, or put and deleted (TX-05, TX-24)
     */
    private static WriteSet collectWrites(List<Command.Op> branch) {
        WriteSet writes = new WriteSet();
        for (Command.Op op : branch) {
            if (op instanceof Command.DeleteRangeOp(var delete)) writes.delete(delete);
        }
        for (Command.Op op : branch) {
            if (op instanceof Command.TxnOp(var txn)) addNested(writes, txn);
        }
        for (Command.Op op : branch) {
            if (op instanceof Command.PutOp(var put)) writes.put(put.key(), Set.of());
        }
        return writes;
    }

    private static void addNested(WriteSet writes, Command.Txn txn) {
        WriteSet success = collectWrites(txn.success());
        WriteSet failure = collectWrites(txn.failure());
        for (byte[] key : success.puts) writes.put(key, Set.of());
        // Only one of the two branches runs, so both may put the same key (TX-06).
        for (byte[] key : failure.puts) writes.put(key, success.puts);
        writes.addDeletes(success);
        writes.addDeletes(failure);
    }

    private static final class WriteSet {
        final Set<byte[]> puts = new TreeSet<>(KEY_ORDER);

        /** Disjoint ranges, first key to first key after. */
        private final TreeMap<byte[], byte[]> deletes = new TreeMap<>(KEY_ORDER);

        void put(byte[] key, Set<byte[]> allowed) {
            boolean duplicate = puts.contains(key) && !allowed.contains(key);
            if (duplicate || isDeleted(key)) throw EtcdError.DUPLICATE_KEY.exception();
            puts.add(key);
        }

        void delete(Command.DeleteRange delete) {
            byte[] end = delete.rangeEnd();
            if (end.length == 0) end = Arrays.copyOf(delete.key(), delete.key().length + 1);
            // A range up to "\0", which means all keys from here on, is taken literally by etcd's
            // check: it is empty and overlaps with nothing.
            delete(delete.key(), end);
        }

        void addDeletes(WriteSet other) {
            other.deletes.forEach(this::delete);
        }

        private void delete(byte[] from, byte[] to) {
            if (KEY_ORDER.compare(from, to) >= 0) return;
            byte[] start = from;
            byte[] end = to;
            Map.Entry<byte[], byte[]> before = deletes.floorEntry(start);
            if (before != null && KEY_ORDER.compare(before.getValue(), start) >= 0) {
                start = before.getKey();
                end = max(end, before.getValue());
            }
            for (var next = deletes.higherEntry(start);
                    next != null && KEY_ORDER.compare(next.getKey(), end) <= 0;
                    next = deletes.higherEntry(start)) {
                end = max(end, next.getValue());
                deletes.remove(next.getKey());
            }
            deletes.put(start, end);
        }

        private boolean isDeleted(byte[] key) {
            Map.Entry<byte[], byte[]> range = deletes.floorEntry(key);
            return range != null && KEY_ORDER.compare(key, range.getValue()) < 0;
        }

        private static byte[] max(byte[] a, byte[] b) {
            return KEY_ORDER.compare(a, b) >= 0 ? a : b;
        }
    }
}
