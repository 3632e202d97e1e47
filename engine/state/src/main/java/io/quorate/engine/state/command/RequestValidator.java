package io.quorate.engine.state.command;

import com.google.protobuf.ByteString;

import io.quorate.api.common.InvalidValueException;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.RangeQuery;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Stateless validation of requests before they are proposed. The checks run in the same order as in
 * etcd, so a request with several mistakes gets the same error.
 */
public final class RequestValidator {
    /** The default of {@code --max-txn-ops}. */
    public static final int MAX_TXN_OPS = 128;

    /**
     * Limits the compares and operations of a transaction at all levels together, which etcd does
     * not. Every member must decode them, even one with much less memory than the proposer.
     */
    private static final int MAX_TOTAL_OPS = 1 << 16;

    private static final Comparator<byte[]> KEY_ORDER = Arrays::compareUnsigned;

    private static final Pattern VERSION_PATTERN =
            Pattern.compile("\\d{1,9}\\.\\d{1,9}\\.\\d{1,9}");

    private RequestValidator() {}

    /**
     * Parses the peer URLs of a membership change.
     *
     * @return the URLs as etcd stores them: trimmed, normalized and sorted
     * @throws InvalidValueException with etcd's message if the list is empty or a URL is invalid
     */
    public static List<String> parsePeerUrls(List<String> urls) {
        if (urls.isEmpty()) throw new InvalidValueException("no valid URLs given");
        return urls.stream().map(url -> MemberUrl.parse(url).text()).sorted().toList();
    }

    /**
     * Checks a cluster version or downgrade target, such as {@code 3.7.0}.
     *
     * @throws EtcdException MALFORMED_VERSION unless it is three numbers separated by dots
     */
    public static void checkVersion(String version) {
        if (!VERSION_PATTERN.matcher(version).matches()) {
            throw EtcdError.MALFORMED_VERSION.exception();
        }
    }

    /** Checks that a range query has a key. */
    public static void check(RangeQuery query) {
        requireKey(query.request().getKey());
    }

    /** Checks that the sort order and target of a client's query are known to this server. */
    public static void checkSortOptions(RangeQuery query) {
        if (query.request().getSortOrder() == SortOrder.UNRECOGNIZED
                || query.request().getSortTarget() == SortTarget.UNRECOGNIZED) {
            throw EtcdError.INVALID_SORT_OPTION.exception();
        }
    }

    /**
     * Checks a query for a range stream, which supports neither custom sort orders nor revision
     * filters.
     */
    public static void checkRangeStream(RangeQuery query) {
        check(query);
        if (!query.hasDefaultOrder()) throw EtcdError.STREAM_SORT.exception();
        if (query.hasRevisionFilters()) throw EtcdError.STREAM_FILTERS.exception();
    }

    /**
     * Checks that a put has a key, and does not combine a value with {@code ignoreValue} or a lease
     * with {@code ignoreLease}.
     */
    public static void check(Command.Put put) {
        requireKey(put.request().getKey());
        if (put.request().getIgnoreValue() && !put.request().getValue().isEmpty()) {
            throw EtcdError.VALUE_PROVIDED.exception();
        }
        if (put.request().getIgnoreLease() && put.request().getLease() != 0) {
            throw EtcdError.LEASE_PROVIDED.exception();
        }
    }

    /** Checks that a deletion has a key. */
    public static void check(Command.DeleteRange delete) {
        requireKey(delete.request().getKey());
    }

    /**
     * Checks a transaction and all nested transactions: their size, their operations, and that no
     * key is written twice.
     *
     * @param maxOps the maximum number of compares, and of operations in one branch; at least 1
     */
    public static void check(Command.Txn txn, int maxOps) {
        checkOps(txn, maxOps);
        // Whatever maxOps allows without nesting is accepted.
        if (totalOps(txn) > Math.max(MAX_TOTAL_OPS, 3L * maxOps)) {
            throw EtcdError.TOO_MANY_OPS.exception();
        }
        collectWrites(txn.success());
        collectWrites(txn.failure());
    }

    /**
     * Returns whether both branches contain only range operations, so that the transaction can be
     * served as a read without a proposal. A nested transaction always counts as a write.
     */
    public static boolean isReadOnly(Command.Txn txn) {
        return containsOnlyRangeOps(txn.success()) && containsOnlyRangeOps(txn.failure());
    }

    /** Returns whether every operation is a serializable range, so that local state suffices. */
    public static boolean isSerializable(Command.Txn txn) {
        return Stream.concat(txn.success().stream(), txn.failure().stream())
                .allMatch(op ->
                        op instanceof Command.RangeOp(var query)
                                && query.request().getSerializable());
    }

    private static boolean containsOnlyRangeOps(List<Command.Op> ops) {
        for (Command.Op op : ops) {
            if (!(op instanceof Command.RangeOp)) return false;
        }
        return true;
    }

    private static void requireKey(ByteString key) {
        if (key.isEmpty()) throw EtcdError.KEY_NOT_PROVIDED.exception();
    }

    /**
     * Checks the size and the operations of a transaction. The operation limit of a nested
     * transaction is its parent's limit minus the parent's size.
     */
    private static void checkOps(Command.Txn txn, int maxOps) {
        int branchSize = Math.max(txn.success().size(), txn.failure().size());
        int txnSize = Math.max(txn.compares().size(), branchSize);
        if (txnSize > maxOps) throw EtcdError.TOO_MANY_OPS.exception();
        for (Compare compare : txn.compares()) requireKey(compare.getKey());
        for (Command.Op op : txn.success()) checkOp(op, maxOps - txnSize);
        for (Command.Op op : txn.failure()) checkOp(op, maxOps - txnSize);
    }

    private static long totalOps(Command.Txn txn) {
        return txn.compares().size() + totalOps(txn.success()) + totalOps(txn.failure());
    }

    private static long totalOps(List<Command.Op> branch) {
        long count = branch.size();
        for (Command.Op op : branch) {
            if (op instanceof Command.Txn nested) count += totalOps(nested);
        }
        return count;
    }

    private static void checkOp(Command.Op op, int maxOps) {
        switch (op) {
            case Command.RangeOp(RangeQuery query) -> check(query);
            case Command.Put put -> check(put);
            case Command.DeleteRange delete -> check(delete);
            case Command.Txn txn -> checkOps(txn, maxOps);
            case Command.EmptyOp() -> throw EtcdError.KEY_NOT_FOUND.exception();
        }
    }

    /**
     * Collects the keys that a branch puts and the ranges that it deletes, including nested
     * transactions.
     *
     * @throws EtcdException if a key could be put twice, or both put and deleted
     */
    private static WriteSet collectWrites(List<Command.Op> branch) {
        WriteSet writes = new WriteSet();
        for (Command.Op op : branch) {
            if (op instanceof Command.DeleteRange delete) writes.delete(delete);
        }
        for (Command.Op op : branch) {
            if (op instanceof Command.Txn txn) addNestedWrites(writes, txn);
        }
        for (Command.Op op : branch) {
            if (op instanceof Command.Put put) writes.put(put.key());
        }
        return writes;
    }

    private static void addNestedWrites(WriteSet writes, Command.Txn txn) {
        WriteSet nested = collectWrites(txn.success());
        // Only one of the two branches runs, so both may put the same key.
        nested.merge(collectWrites(txn.failure()));
        if (writes.containsPutOf(nested)) throw EtcdError.DUPLICATE_KEY.exception();
        writes.merge(nested);
    }

    /**
     * The writes of a branch. Operations on two sets iterate over the smaller one, so the cost of
     * validation does not grow with the nesting depth.
     */
    private static final class WriteSet {
        private TreeSet<byte[]> puts = new TreeSet<>(KEY_ORDER);

        /** Disjoint ranges, from start key to exclusive end. */
        private TreeMap<byte[], byte[]> deletes = new TreeMap<>(KEY_ORDER);

        void put(byte[] key) {
            if (isDeleted(key) || !puts.add(key)) throw EtcdError.DUPLICATE_KEY.exception();
        }

        /** Returns whether this set puts or deletes a key that the other one puts. */
        boolean containsPutOf(WriteSet other) {
            if (other.puts.size() <= puts.size() + deletes.size()) {
                return other.puts.stream().anyMatch(key -> puts.contains(key) || isDeleted(key));
            }
            return puts.stream().anyMatch(other.puts::contains)
                    || deletes.entrySet().stream()
                            .anyMatch(range -> other.putsKeyIn(range.getKey(), range.getValue()));
        }

        private boolean putsKeyIn(byte[] from, byte[] to) {
            byte[] first = puts.ceiling(from);
            return first != null && KEY_ORDER.compare(first, to) < 0;
        }

        void delete(Command.DeleteRange delete) {
            byte[] end = delete.rangeEnd();
            if (end.length == 0) end = Arrays.copyOf(delete.key(), delete.key().length + 1);
            // A range end of "\0" normally means unbounded, but etcd's check takes it literally, so
            // the range is empty and overlaps nothing.
            delete(delete.key(), end);
        }

        /** Adds the writes of another set, which must not be used afterwards. */
        void merge(WriteSet other) {
            TreeSet<byte[]> addedPuts = other.puts;
            if (addedPuts.size() > puts.size()) {
                addedPuts = puts;
                puts = other.puts;
            }
            puts.addAll(addedPuts);

            TreeMap<byte[], byte[]> addedDeletes = other.deletes;
            if (addedDeletes.size() > deletes.size()) {
                addedDeletes = deletes;
                deletes = other.deletes;
            }
            addedDeletes.forEach(this::delete);
        }

        private void delete(byte[] from, byte[] to) {
            if (KEY_ORDER.compare(from, to) >= 0) return;
            byte[] start = from;
            byte[] end = to;
            Map.Entry<byte[], byte[]> precedingRange = deletes.floorEntry(start);
            if (precedingRange != null
                    && KEY_ORDER.compare(precedingRange.getValue(), start) >= 0) {
                start = precedingRange.getKey();
                end = max(end, precedingRange.getValue());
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
