package io.quorate.engine.state;

import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.LeaseCheckpoint;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.engine.state.command.AuthCommand;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.lease.Lease;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.mvcc.KvHash;
import io.quorate.engine.state.schema.KeyValueCodec;
import io.quorate.engine.state.schema.RevisionKey;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * A naive reference implementation of the state machine. It keeps all records in one list, which
 * every operation scans, and compacts immediately.
 */
final class ReferenceModel {
    private List<StoredRecord> records = new ArrayList<>();

    /** Indexed by lease ID. */
    private final TreeMap<Long, Lease> leases = new TreeMap<>();

    private final TreeMap<Long, KvHash> compactionHashes = new TreeMap<>();

    private long revision = 1;
    private long compactRevision = -1;
    private int subRevision;

    private record StoredRecord(
            byte[] key,
            long mainRevision,
            int subRevision,
            boolean tombstone,
            long createRevision,
            long version,
            byte[] value,
            long lease) {
        KeyValue kv() {
            return new KeyValue(key, createRevision, mainRevision, version, value, lease);
        }
    }

    long revision() {
        return revision;
    }

    long compactRevision() {
        return compactRevision;
    }

    int recordCount() {
        return records.size();
    }

    Result apply(Command command) {
        subRevision = 0;
        Result result =
                switch (command) {
                    case Command.Put put -> {
                        checkPut(put, List.of());
                        yield put(put);
                    }
                    case Command.DeleteRange delete -> delete(delete);
                    case Command.Txn txn -> txn(txn);
                    case Command.Compact compact -> compact(compact.request().getRevision());
                    case Command.LeaseGrant grant -> grant(grant);
                    case Command.LeaseRevoke revoke -> revoke(revoke.request().getID());
                    case Command.LeaseCheckpoint checkpoint -> checkpoint(checkpoint);
                    case Command.MemberAdd ignored -> throw new AssertionError();
                    case Command.MemberRemove ignored -> throw new AssertionError();
                    case Command.MemberUpdate ignored -> throw new AssertionError();
                    case Command.MemberPromote ignored -> throw new AssertionError();
                    case Command.MemberAttributes ignored -> throw new AssertionError();
                    case Command.ClusterVersion ignored -> throw new AssertionError();
                    case Command.RaiseAlarm ignored -> throw new AssertionError();
                    case Command.ClearAlarm ignored -> throw new AssertionError();
                    case Command.Downgrade ignored -> throw new AssertionError();
                    case Command.BeginRestore ignored -> throw new AssertionError();
                    case Command.CompleteRestore ignored -> throw new AssertionError();
                    case Command.V2Write ignored -> throw new AssertionError();
                    case AuthCommand ignored -> throw new AssertionError();
                };
        revision = currentRevision();
        subRevision = 0;
        return result;
    }

    private long currentRevision() {
        return subRevision == 0 ? revision : revision + 1;
    }

    private TreeMap<byte[], StoredRecord> visibleRecords(byte[] key, byte[] end, long atRevision) {
        TreeMap<byte[], StoredRecord> visible = new TreeMap<>(Arrays::compareUnsigned);
        for (StoredRecord entry : records) {
            if (entry.mainRevision > atRevision || !inRange(entry.key, key, end)) continue;
            if (entry.tombstone) visible.remove(entry.key);
            else visible.put(entry.key, entry);
        }
        return visible;
    }

    private static boolean inRange(byte[] key, byte[] from, byte[] end) {
        if (end.length == 0) return Arrays.equals(key, from);
        boolean unbounded = end.length == 1 && end[0] == 0;
        return Arrays.compareUnsigned(key, from) >= 0
                && (unbounded || Arrays.compareUnsigned(key, end) < 0);
    }

    RangeResult range(RangeQuery query) {
        if (query.revision() > currentRevision()) throw EtcdError.FUTURE_REVISION.exception();
        long atRevision = query.revision() <= 0 ? currentRevision() : query.revision();
        if (atRevision < compactRevision) throw EtcdError.COMPACTED.exception();
        Collection<StoredRecord> visibleRecords =
                visibleRecords(query.key(), query.rangeEnd(), atRevision).values();
        long count = visibleRecords.size();
        if (query.countOnly()) return new RangeResult(currentRevision(), List.of(), false, count);
        List<KeyValue> kvs =
                new ArrayList<>(visibleRecords.stream().map(StoredRecord::kv).toList());
        kvs.removeIf(kv -> !passesFilters(kv, query));
        kvs.sort(comparator(query));
        boolean more = query.limit() > 0 && kvs.size() > query.limit();
        if (more) kvs = kvs.subList(0, (int) query.limit());
        if (query.keysOnly()) kvs = kvs.stream().map(ReferenceModel::withoutValue).toList();
        return new RangeResult(currentRevision(), kvs, more, count);
    }

    private static boolean passesFilters(KeyValue kv, RangeQuery query) {
        if (query.request().getMaxModRevision() != 0
                && kv.modRevision() > query.request().getMaxModRevision()) return false;
        if (query.request().getMinModRevision() != 0
                && kv.modRevision() < query.request().getMinModRevision()) return false;
        if (query.request().getMaxCreateRevision() != 0
                && kv.createRevision() > query.request().getMaxCreateRevision()) {
            return false;
        }
        return query.request().getMinCreateRevision() == 0
                || kv.createRevision() >= query.request().getMinCreateRevision();
    }

    private static Comparator<KeyValue> comparator(RangeQuery query) {
        Comparator<KeyValue> comparator =
                switch (query.request().getSortTarget()) {
                    case KEY, UNRECOGNIZED -> (a, b) -> Arrays.compareUnsigned(a.key(), b.key());
                    case VERSION -> Comparator.comparingLong(KeyValue::version);
                    case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
                    case MOD -> Comparator.comparingLong(KeyValue::modRevision);
                    case VALUE -> (a, b) -> Arrays.compareUnsigned(a.value(), b.value());
                };
        return query.request().getSortOrder() == SortOrder.DESCEND
                ? comparator.reversed()
                : comparator;
    }

    private static KeyValue withoutValue(KeyValue kv) {
        return new KeyValue(
                kv.key(),
                kv.createRevision(),
                kv.modRevision(),
                kv.version(),
                new byte[0],
                kv.lease());
    }

    private Result grant(Command.LeaseGrant grant) {
        if (grant.request().getID() == 0) throw EtcdError.LEASE_NOT_FOUND.exception();
        if (grant.request().getTTL() > 9_000_000_000L) {
            throw EtcdError.LEASE_TTL_TOO_LARGE.exception();
        }
        if (leases.containsKey(grant.request().getID())) throw EtcdError.LEASE_EXISTS.exception();
        leases.put(
                grant.request().getID(),
                new Lease(grant.request().getID(), grant.request().getTTL(), 0));
        return new Result.LeaseGrant(revision, grant.request().getID(), grant.request().getTTL());
    }

    private Result revoke(long id) {
        if (leases.remove(id) == null) throw EtcdError.LEASE_NOT_FOUND.exception();
        for (byte[] key : leaseKeys(id)) delete(new Command.DeleteRange(key, new byte[0]));
        return new Result.Done(currentRevision());
    }

    private Result checkpoint(Command.LeaseCheckpoint command) {
        for (LeaseCheckpoint checkpoint : command.request().getCheckpointsList()) {
            leases.computeIfPresent(
                    checkpoint.getID(),
                    (id, lease) -> new Lease(id, lease.ttl(), checkpoint.getRemainingTTL()));
        }
        return new Result.Done(revision);
    }

    List<Lease> leases() {
        return List.copyOf(leases.values());
    }

    List<byte[]> leaseKeys(long id) {
        return visibleRecords(new byte[] {0}, new byte[] {0}, currentRevision()).values().stream()
                .filter(entry -> entry.lease == id)
                .map(StoredRecord::key)
                .toList();
    }

    private void checkPut(Command.Put put, List<Command.DeleteRange> deletes) {
        if (put.request().getLease() != 0 && !leases.containsKey(put.request().getLease())) {
            throw EtcdError.LEASE_NOT_FOUND.exception();
        }
        if (!put.request().getIgnoreValue() && !put.request().getIgnoreLease()) return;
        boolean exists = visibleRecords(put.key(), new byte[0], currentRevision()).size() == 1;
        for (Command.DeleteRange delete : deletes) {
            if (inRange(put.key(), delete.key(), delete.rangeEnd())) exists = false;
        }
        if (!exists) throw EtcdError.KEY_NOT_FOUND.exception();
    }

    private Result.Put put(Command.Put put) {
        StoredRecord previousRecord =
                visibleRecords(put.key(), new byte[0], currentRevision()).get(put.key());
        byte[] value =
                put.request().getIgnoreValue()
                        ? previousRecord.value
                        : put.request().getValue().toByteArray();
        long mainRevision = revision + 1;
        long createRevision = previousRecord == null ? mainRevision : previousRecord.createRevision;
        long version = previousRecord == null ? 1 : previousRecord.version + 1;
        long lease =
                put.request().getIgnoreLease() ? previousRecord.lease : put.request().getLease();
        records.add(
                new StoredRecord(
                        put.key(),
                        mainRevision,
                        subRevision++,
                        false,
                        createRevision,
                        version,
                        value,
                        lease));
        return new Result.Put(
                currentRevision(),
                put.request().getPrevKv() && previousRecord != null ? previousRecord.kv() : null);
    }

    private Result.DeleteRange delete(Command.DeleteRange delete) {
        List<StoredRecord> deletedRecords =
                List.copyOf(
                        visibleRecords(delete.key(), delete.rangeEnd(), currentRevision())
                                .values());
        for (StoredRecord entry : deletedRecords) {
            records.add(
                    new StoredRecord(
                            entry.key, revision + 1, subRevision++, true, 0, 0, new byte[0], 0));
        }
        List<KeyValue> previousKvs =
                delete.request().getPrevKv()
                        ? deletedRecords.stream().map(StoredRecord::kv).toList()
                        : List.of();
        return new Result.DeleteRange(currentRevision(), deletedRecords.size(), previousKvs);
    }

    private Result.Txn txn(Command.Txn txn) {
        List<Boolean> branchChoices = new ArrayList<>();
        chooseBranches(txn, branchChoices);
        checkTxn(txn, new ArrayList<>(branchChoices), new ArrayList<>());
        Result.Txn result = executeTxn(txn, branchChoices);
        return new Result.Txn(currentRevision(), result.succeeded(), result.results());
    }

    private void chooseBranches(Command.Txn txn, List<Boolean> branchChoices) {
        boolean success = txn.compares().stream().allMatch(this::evaluate);
        branchChoices.add(success);
        for (Command.Op op : success ? txn.success() : txn.failure()) {
            if (op instanceof Command.Txn inner) chooseBranches(inner, branchChoices);
        }
    }

    private void checkTxn(
            Command.Txn txn, List<Boolean> branchChoices, List<Command.DeleteRange> deletes) {
        for (Command.Op op : branchChoices.removeFirst() ? txn.success() : txn.failure()) {
            switch (op) {
                case Command.RangeOp(var query) -> {
                    if (query.revision() == 0) continue;
                    if (query.revision() > revision) throw EtcdError.FUTURE_REVISION.exception();
                    if (query.revision() < compactRevision) throw EtcdError.COMPACTED.exception();
                }
                case Command.Put put -> checkPut(put, deletes);
                case Command.DeleteRange delete -> deletes.add(delete);
                case Command.Txn inner -> checkTxn(inner, branchChoices, deletes);
                case Command.EmptyOp() -> throw new AssertionError();
            }
        }
    }

    private Result.Txn executeTxn(Command.Txn txn, List<Boolean> branchChoices) {
        boolean success = branchChoices.removeFirst();
        List<Result.OpResult> results = new ArrayList<>();
        for (Command.Op op : success ? txn.success() : txn.failure()) {
            results.add(
                    switch (op) {
                        case Command.RangeOp(var query) -> new Result.RangeOpResult(range(query));
                        case Command.Put put -> put(put);
                        case Command.DeleteRange delete -> delete(delete);
                        case Command.Txn inner -> executeTxn(inner, branchChoices);
                        case Command.EmptyOp() -> throw new AssertionError();
                    });
        }
        return new Result.Txn(0, success, results);
    }

    private boolean evaluate(Compare compare) {
        Collection<StoredRecord> visibleRecords =
                visibleRecords(
                                ZeroCopyBytes.of(compare.getKey()),
                                ZeroCopyBytes.of(compare.getRangeEnd()),
                                revision)
                        .values();
        if (visibleRecords.isEmpty()) {
            return compare.getTarget() != CompareTarget.VALUE
                    && evaluate(compare, new StoredRecord(null, 0, 0, true, 0, 0, null, 0));
        }
        return visibleRecords.stream().allMatch(entry -> evaluate(compare, entry));
    }

    private static boolean evaluate(Compare compare, StoredRecord entry) {
        int comparison =
                switch (compare.getTarget()) {
                    case VERSION -> Long.compare(entry.version, compare.getVersion());
                    case CREATE -> Long.compare(entry.createRevision, compare.getCreateRevision());
                    case MOD -> Long.compare(entry.mainRevision, compare.getModRevision());
                    case LEASE -> Long.compare(entry.lease, compare.getLease());
                    case UNRECOGNIZED -> 0;
                    case VALUE ->
                            Arrays.compareUnsigned(
                                    entry.value, ZeroCopyBytes.of(compare.getValue()));
                };
        return switch (compare.getResult()) {
            case EQUAL -> comparison == 0;
            case NOT_EQUAL -> comparison != 0;
            case GREATER -> comparison > 0;
            case LESS -> comparison < 0;
            case UNRECOGNIZED -> true;
        };
    }

    private Result.Compact compact(long atRevision) {
        if (atRevision <= compactRevision) throw EtcdError.COMPACTED.exception();
        if (atRevision > revision) throw EtcdError.FUTURE_REVISION.exception();
        Set<StoredRecord> newest = newestRecords(atRevision);
        newest.removeIf(entry -> entry.tombstone && entry.mainRevision < atRevision);
        compactionHashes.put(atRevision, hash(atRevision, newest));
        compactRevision = atRevision;
        records.removeIf(entry -> entry.mainRevision <= atRevision && !newest.contains(entry));
        return new Result.Compact(revision);
    }

    /** Returns the newest record of each key at or before a revision. */
    private Set<StoredRecord> newestRecords(long atRevision) {
        TreeMap<byte[], StoredRecord> newest = new TreeMap<>(Arrays::compareUnsigned);
        for (StoredRecord entry : records) {
            if (entry.mainRevision <= atRevision) newest.put(entry.key, entry);
        }
        return new HashSet<>(newest.values());
    }

    KvHash hash(long requestedRevision) {
        if (requestedRevision > revision) throw EtcdError.FUTURE_REVISION.exception();
        if (requestedRevision > 0 && requestedRevision < compactRevision) {
            throw EtcdError.COMPACTED.exception();
        }
        long atRevision = requestedRevision == 0 ? revision : requestedRevision;
        Set<StoredRecord> keptRecords = newestRecords(atRevision);
        keptRecords.removeIf(entry -> entry.tombstone);
        return hash(atRevision, keptRecords);
    }

    /** Returns the hash that was computed by the compaction to this revision. */
    KvHash compactionHash(long atRevision) {
        KvHash cachedHash = compactionHashes.get(atRevision);
        return new KvHash(cachedHash.hash(), cachedHash.compactRevision(), atRevision, revision);
    }

    private KvHash hash(long atRevision, Set<StoredRecord> keptRecords) {
        ByteArrayOutputStream hashInput = new ByteArrayOutputStream();
        hashInput.writeBytes("key".getBytes(StandardCharsets.UTF_8));
        for (StoredRecord entry : records) {
            if (entry.mainRevision > atRevision) continue;
            if (entry.mainRevision <= compactRevision
                    && !keptRecords.isEmpty()
                    && !keptRecords.contains(entry)) continue;
            if (entry.mainRevision == compactRevision && entry.tombstone) continue;
            hashInput.writeBytes(
                    RevisionKey.of(entry.mainRevision, entry.subRevision, entry.tombstone));
            hashInput.writeBytes(
                    KeyValueCodec.encode(
                            entry.key,
                            entry.createRevision,
                            entry.tombstone ? 0 : entry.mainRevision,
                            entry.version,
                            entry.value,
                            entry.lease));
        }
        CRC32C crc = new CRC32C();
        crc.update(hashInput.toByteArray());
        return new KvHash((int) crc.getValue(), compactRevision, atRevision, revision);
    }
}
