package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Ops;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.ResponseOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The part of etcd's data model that locks use. It keeps every revision. */
final class SimulatedStore {
    private final List<NavigableMap<ByteString, KeyValue>> revisions = new ArrayList<>();
    private final Set<Long> everOldest = new HashSet<>();

    SimulatedStore() {
        for (int i = 0; i < 2; i++) {
            revisions.add(new TreeMap<>(ByteString.unsignedLexicographicalComparator()));
        }
    }

    long revision() {
        return revisions.size() - 1;
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setClusterId(1).setRevision(revision).build();
    }

    Collection<KeyValue> keys() {
        return revisions.getLast().values();
    }

    boolean exists(long createRevision) {
        return keys().stream().anyMatch(kv -> kv.getCreateRevision() == createRevision);
    }

    boolean wasEverOldest(long createRevision) {
        return everOldest.contains(createRevision);
    }

    List<ByteString> deletedAt(long revision) {
        var after = revisions.get((int) revision);
        return revisions.get((int) revision - 1).keySet().stream()
                .filter(key -> !after.containsKey(key))
                .toList();
    }

    /** Evaluates the comparisons of a transaction, as a member that lags would. */
    TxnResponse compareAt(long revision, TxnRequest txn) {
        boolean holds =
                txn.getCompareList().stream()
                        .allMatch(compare -> holds(compare, revisions.get((int) revision)));
        return TxnResponse.newBuilder().setHeader(header(revision)).setSucceeded(holds).build();
    }

    TxnResponse apply(TxnRequest txn, Consumer<KeyValue> onDeletion) {
        var response = compareAt(revision(), txn).toBuilder();
        var keys = new TreeMap<>(revisions.getLast());
        for (RequestOp op : response.getSucceeded() ? txn.getSuccessList() : txn.getFailureList()) {
            var result = ResponseOp.newBuilder();
            if (op.hasRequestPut()) {
                put(op.getRequestPut(), keys);
            } else if (op.hasRequestRange()) {
                result.setResponseRange(read(op.getRequestRange(), keys));
            } else {
                Optional.ofNullable(keys.remove(op.getRequestDeleteRange().getKey()))
                        .ifPresent(onDeletion);
            }
            response.addResponses(result);
        }
        if (!keys.equals(revisions.getLast())) {
            revisions.add(keys);
            keys.values().stream()
                    .map(KeyValue::getCreateRevision)
                    .min(Comparator.naturalOrder())
                    .ifPresent(everOldest::add);
        }
        return response.setHeader(header(revision())).build();
    }

    private void put(PutRequest put, NavigableMap<ByteString, KeyValue> keys) {
        long next = revision() + 1;
        var created = KeyValue.newBuilder().setKey(put.getKey()).setCreateRevision(next).build();
        keys.put(
                put.getKey(),
                keys.getOrDefault(put.getKey(), created).toBuilder()
                        .setModRevision(next)
                        .setLease(put.getLease())
                        .build());
    }

    private RangeResponse read(RangeRequest range, NavigableMap<ByteString, KeyValue> keys) {
        long max = range.getMaxCreateRevision();
        int limit = range.getLimit() == 0 ? Integer.MAX_VALUE : (int) range.getLimit();
        List<KeyValue> found =
                select(range.getKey(), range.getRangeEnd(), keys).stream()
                        .filter(kv -> max == 0 || kv.getCreateRevision() <= max)
                        .toList();
        return RangeResponse.newBuilder()
                .addAllKvs(found.subList(0, Math.min(found.size(), limit)))
                .setMore(found.size() > limit)
                .build();
    }

    private static boolean holds(Compare compare, NavigableMap<ByteString, KeyValue> keys) {
        Collection<KeyValue> found = select(compare.getKey(), compare.getRangeEnd(), keys);
        return (found.isEmpty() ? List.of(KeyValue.getDefaultInstance()) : found)
                .stream()
                        .allMatch(kv ->
                                compare.getTarget() == Compare.CompareTarget.CREATE
                                        ? kv.getCreateRevision() == compare.getCreateRevision()
                                        : kv.getModRevision() == compare.getModRevision());
    }

    private static Collection<KeyValue> select(
            ByteString key, ByteString end, NavigableMap<ByteString, KeyValue> keys) {
        return keys.subMap(key, end.isEmpty() ? Ops.keyAfter(key) : end).values();
    }
}
