package io.quorate.engine.service.v3.concurrency;

import com.google.protobuf.ByteString;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.common.LockKeys;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.Compare.CompareResult;
import io.quorate.api.proto.Compare.CompareTarget;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest.SortOrder;
import io.quorate.api.proto.RangeRequest.SortTarget;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Leases;
import io.quorate.engine.node.proposal.ProposalValidator;
import io.quorate.engine.service.pipeline.Access;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.rpc.Rpc;
import io.quorate.engine.state.KvReader;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.KeySpan;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.model.ZeroCopyBytes;
import io.quorate.engine.state.mvcc.RevisionPins;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;
import io.quorate.engine.state.watch.Watches;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * FIFO wait queue for locks and elections: the keys under a prefix, ordered by create revision.
 * Each key is attached to its owner's lease, so the entry of a dead owner disappears. Client
 * libraries use the same key layout and can share a queue with these services.
 *
 * <p>A waiter watches only its predecessor, which avoids a thundering herd, and its own key, so
 * that it fails immediately if that key is deleted. A waiter reaches the head only if, at a single
 * revision, it has no predecessor and its key still has the original create revision.
 *
 * <p>A call and its retries share one key, and the cleanup of a failed call can be applied at any
 * later time. Two rules keep it from deleting a key that another call holds. A cleanup deletes the
 * key only if its call was the last to write it. A call succeeds only if it was the last to write
 * the key, or if the key has always been at the head, so that no call has waited and can clean up.
 */
public final class LockQueue {
    private static final byte[] EMPTY = {};
    private static final long DEFAULT_LEASE_TTL_SECONDS = 60;

    private final Kv kv;
    private final Leases leases;
    private final Watches watches;
    private final int maxTxnOps;
    private final RequestContext context;

    /**
     * Creates the view of one request, which reads and writes with the permissions of its caller.
     */
    public LockQueue(Kv kv, Leases leases, Watches watches, int maxTxnOps, RequestContext context) {
        this.kv = kv;
        this.leases = leases;
        this.watches = watches;
        this.maxTxnOps = maxTxnOps;
        this.context = context;
    }

    /**
     * An entry in the queue.
     *
     * @param entryKey {@code <prefix>/<hexadecimal lease ID>}
     * @param createRevision distinguishes the key from a later one with the same name
     * @param writeRevision the revision at which this call last wrote the key, or 0
     * @param revision the store revision at which the caller joined
     * @param isFirst whether the entry was at the head at the later of those two revisions
     * @param isNew false if an earlier request with the same lease created the entry
     * @param hasRequestedValue false if an earlier request with the same lease wrote another value
     */
    record Entry(
            byte[] keyPrefix,
            byte[] entryKey,
            long lease,
            long createRevision,
            long writeRevision,
            long revision,
            boolean isFirst,
            boolean isNew,
            boolean hasRequestedValue) {}

    /** Thrown when an entry no longer exists, because its lease ended or its key was deleted. */
    static final class EntryLostException extends RuntimeException {
        private static final long serialVersionUID = 1;

        EntryLostException() {
            super("queue key was deleted", null, false, false);
        }
    }

    /**
     * Joins the queue, or returns the existing entry of the lease.
     *
     * @param lease 0 to grant a new 60-second lease
     * @throws EtcdException STOPPED after the grace period of a shutdown
     */
    Entry join(byte[] name, long lease, byte[] value) {
        // The connection is about to close. The call could outlive it, find the entry that the
        // client's retry has created through another member, and remove that.
        if (context.hasReached(ShutdownPhase.GRACE_PERIOD_OVER)) {
            throw EtcdError.STOPPED.exception();
        }
        long leaseId = lease == 0 ? grantSessionLease() : lease;
        byte[] prefix = keyPrefix(name);
        byte[] key = entryKey(prefix, leaseId);
        var put = new Command.Put(key, value, leaseId);
        Command.Op headQuery = new Command.RangeOp(headQuery(prefix).withKeysOnly());
        Result.Txn result =
                proposeTxn(
                        new Command.Txn(
                                List.of(createRevisionEquals(key, 0)),
                                List.of(put, headQuery),
                                List.of(new Command.RangeOp(RangeQuery.single(key)), headQuery)));
        KeyValue ownKey =
                result.succeeded()
                        ? new KeyValue(key, result.revision(), 0, 1, value, leaseId)
                        : rangeResult(result, 0).kvs().getFirst();
        boolean isFirst = isHead(result, 1, ownKey.createRevision());
        return new Entry(
                prefix,
                key,
                leaseId,
                ownKey.createRevision(),
                result.succeeded() ? result.revision() : 0,
                result.revision(),
                isFirst,
                result.succeeded(),
                Arrays.equals(ownKey.value(), value));
    }

    private long grantSessionLease() {
        context.require(Access.USER_LINEARIZABLE);
        Command grant = leases.newGrant(0, DEFAULT_LEASE_TTL_SECONDS);
        return ((Result.LeaseGrant) context.propose(grant, context.authorizedCaller())).id();
    }

    /** An entry, and the revision at which it was observed at the head of the queue. */
    record Head(Entry entry, long revision) {}

    /**
     * Waits until an entry is at the head of the queue, and removes it if the wait fails. As in
     * etcd, the wait continues during the grace period of a shutdown.
     *
     * <p>A client that retries, as after a member has stopped, finds the entry of its first call,
     * and takes it over. If that call has just removed it, the retry joins the queue again with
     * {@code value}.
     *
     * @throws EntryLostException if the entry no longer exists
     * @throws io.grpc.StatusRuntimeException {@code CANCELLED} if the call is cancelled
     */
    Head awaitHead(Entry entry, byte[] value) {
        try {
            return awaitHeadOrLeave(entry, value);
        } catch (EntryLostException lost) {
            if (entry.isNew) throw lost;
            return awaitHeadOrLeave(rejoin(entry, value), value);
        }
    }

    private Entry rejoin(Entry entry, byte[] value) {
        byte[] name = Arrays.copyOf(entry.keyPrefix, entry.keyPrefix.length - 1);
        try {
            return join(name, entry.lease, value);
        } catch (EtcdException e) {
            throw e.error() == EtcdError.LEASE_NOT_FOUND ? new EntryLostException() : e;
        }
    }

    private Head awaitHeadOrLeave(Entry joined, byte[] value) {
        Entry entry =
                joined.isNew || (joined.hasRequestedValue && hasAlwaysBeenFirst(joined))
                        ? joined
                        : takeOver(joined, value);
        if (entry.isFirst) return new Head(entry, Math.max(entry.revision, entry.writeRevision));
        try (CancellableWait wakeup = newWait()) {
            Position position = awaitNoPredecessor(entry, wakeup);
            return new Head(
                    entry,
                    position.modRevision == entry.writeRevision
                            ? position.revision
                            : takeOver(entry, null).writeRevision);
        } catch (EntryLostException lost) {
            throw lost;
        } catch (RuntimeException failure) {
            leave(entry, failure);
            throw failure;
        }
    }

    /** Lets an uncontended holder repeat its call without creating a revision, as in etcd. */
    private boolean hasAlwaysBeenFirst(Entry entry) {
        if (!entry.isFirst) return false;
        RangeQuery query =
                headQuery(entry.keyPrefix)
                        .withKeysOnly()
                        .with(request -> request.setRevision(entry.createRevision));
        try {
            var txn = new Command.Txn(List.of(), List.of(new Command.RangeOp(query)), List.of());
            return isHead(context.read(txn, () -> kv.reader().txn(txn)), 0, entry.createRevision);
        } catch (EtcdException e) {
            if (e.error() == EtcdError.COMPACTED) return false;
            throw e;
        }
    }

    /**
     * Writes the key, which disables the cleanup of all calls that have written it before.
     *
     * @param value null to keep the value, which another call's client may have proclaimed
     */
    Entry takeOver(Entry entry, byte @Nullable [] value) {
        var put =
                PutRequest.newBuilder()
                        .setKey(ZeroCopyBytes.of(entry.entryKey))
                        .setLease(entry.lease);
        if (value == null) put.setIgnoreValue(true);
        else put.setValue(ZeroCopyBytes.of(value));
        Result.Txn result =
                proposeTxn(
                        new Command.Txn(
                                List.of(createRevisionEquals(entry.entryKey, entry.createRevision)),
                                List.of(
                                        new Command.Put(put.build()),
                                        new Command.RangeOp(
                                                headQuery(entry.keyPrefix).withKeysOnly())),
                                List.of()));
        if (!result.succeeded()) throw new EntryLostException();
        return new Entry(
                entry.keyPrefix,
                entry.entryKey,
                entry.lease,
                entry.createRevision,
                result.revision(),
                entry.revision,
                isHead(result, 1, entry.createRevision),
                entry.isNew,
                true);
    }

    private static boolean isHead(Result.Txn result, int opIndex, long createRevision) {
        return rangeResult(result, opIndex).kvs().getFirst().createRevision() == createRevision;
    }

    private Position awaitNoPredecessor(Entry entry, CancellableWait wakeup) {
        context.onShutdown(ShutdownPhase.GRACE_PERIOD_OVER, wakeup::stop);
        while (true) {
            Position position = readPosition(entry);
            if (position.predecessorKey() == null) {
                return position;
            }
            awaitAnyDeletion(
                    List.of(position.predecessorKey(), entry.entryKey),
                    position.revision() + 1,
                    wakeup);
        }
    }

    /** An entry's place in the queue. It has no values, because waiters keep it for long. */
    private record Position(long revision, long modRevision, byte @Nullable [] predecessorKey) {}

    private Position readPosition(Entry entry) {
        context.awaitReadIndex();
        Command.Txn query = positionQuery(entry);
        Result.Txn result = context.read(query, () -> kv.reader().txn(query));
        List<KeyValue> ownKeys = rangeResult(result, 0).kvs();
        if (ownKeys.isEmpty() || ownKeys.getFirst().createRevision() != entry.createRevision) {
            throw new EntryLostException();
        }
        List<KeyValue> predecessors = rangeResult(result, 1).kvs();
        return new Position(
                result.revision(),
                ownKeys.getFirst().modRevision(),
                predecessors.isEmpty() ? null : predecessors.getFirst().key());
    }

    private static Command.Txn positionQuery(Entry entry) {
        return new Command.Txn(
                List.of(),
                List.of(
                        new Command.RangeOp(RangeQuery.single(entry.entryKey).withKeysOnly()),
                        new Command.RangeOp(
                                firstKeyByCreateRevision(
                                                entry.keyPrefix,
                                                SortOrder.DESCEND,
                                                entry.createRevision - 1)
                                        .withKeysOnly())),
                List.of());
    }

    private void awaitAnyDeletion(List<byte[]> keys, long startRevision, CancellableWait wakeup) {
        try (WatchStream stream = watches.open(wakeup::signal)) {
            for (byte[] key : keys) {
                stream.create(
                        0,
                        new WatchQuery(
                                key, EMPTY, startRevision, true, false, false, false, false));
            }
            while (true) {
                for (WatchMessage message = stream.next();
                        message != null;
                        message = stream.next()) {
                    if (queueMayHaveChanged(message)) {
                        return;
                    }
                }
                wakeup.await();
            }
        }
    }

    /** Returns whether a watch message means that the queue must be read again. */
    static boolean queueMayHaveChanged(WatchMessage message) {
        return switch (message) {
            case WatchMessage.Events events -> true;
            // The events are lost, but the keys can be read again.
            case WatchMessage.Compacted compacted -> true;
            case WatchMessage.Closed closed -> throw EtcdError.STOPPED.exception();
            case WatchMessage.Rejected rejected
                    when rejected.reason().equals(EtcdError.OVERLOADED.message()) ->
                    throw EtcdError.OVERLOADED.exception();
            case WatchMessage.Rejected rejected ->
                    throw new IllegalStateException("watch was rejected: " + rejected.reason());
            case WatchMessage.Created created -> false;
            case WatchMessage.Canceled canceled -> false;
            case WatchMessage.Progress progress -> false;
        };
    }

    /** Removes an entry if it still exists, and returns the resulting revision. */
    long leave(byte[] key, long createRevision) {
        var delete = new Command.DeleteRange(key, EMPTY);
        return proposeTxn(
                        new Command.Txn(
                                List.of(createRevisionEquals(key, createRevision)),
                                List.of(delete),
                                List.of()))
                .revision();
    }

    /**
     * Removes an entry after a failure, unless another call has taken it over. Errors are added to
     * {@code cause} as suppressed exceptions.
     */
    void leave(Entry entry, RuntimeException cause) {
        Compare isUnchanged =
                Compare.newBuilder()
                        .setKey(ZeroCopyBytes.of(entry.entryKey))
                        .setTarget(CompareTarget.MOD)
                        .setResult(CompareResult.EQUAL)
                        .setModRevision(entry.writeRevision)
                        .build();
        var delete =
                new Command.Txn(
                        List.of(isUnchanged),
                        List.of(new Command.DeleteRange(entry.entryKey, EMPTY)),
                        List.of());
        try {
            context.proposeCleanup(
                    ProposalValidator.validate(delete, maxTxnOps), context.authenticate());
        } catch (RuntimeException e) {
            // The key is deleted anyway when its lease expires.
            cause.addSuppressed(e);
        }
    }

    /**
     * Updates the value of an entry. The transaction does not succeed if the entry no longer
     * exists.
     */
    Result.Txn updateValue(byte[] key, long createRevision, long lease, byte[] value) {
        var put = new Command.Put(key, value, lease);
        return proposeTxn(
                new Command.Txn(
                        List.of(createRevisionEquals(key, createRevision)),
                        List.of(put),
                        List.of()));
    }

    /** Deletes a key, even if it belongs to another client. */
    Result.DeleteRange delete(byte[] key) {
        var delete = ProposalValidator.validate(new Command.DeleteRange(key, EMPTY));
        return (Result.DeleteRange) context.propose(delete, context.authenticate());
    }

    /** Returns the key at the head of the queue, if any, with a linearizable read. */
    RangeResult readHead(byte[] prefix) {
        return KvReader.retryIfPinLost(
                () -> deferHead(prefix), head -> kv.reader().load(head, () -> false));
    }

    /** Like {@link #readHead}, but the key-value is deferred. */
    RangeResult deferHead(byte[] prefix) {
        context.awaitReadIndex();
        RangeQuery headQuery = headQuery(prefix);
        return context.read(
                headQuery, () -> kv.reader().range(headQuery, /* inlineBytes= */ 1, () -> false));
    }

    CancellableWait newWait() {
        return new CancellableWait(kv);
    }

    /** Limits a wait to the session of the current caller, if that is an external user. */
    void limitToSession(CancellableWait wakeup) {
        context.remainingSession(context.authenticate()).ifPresent(wakeup::limitToSession);
    }

    private Result.Txn proposeTxn(Command.Txn txn) {
        var valid = ProposalValidator.validate(txn, maxTxnOps);
        RevisionPins.Pin pin = kv.reader().pinReadableRevisions();
        try (pin) {
            Result result = context.propose(valid, context.authenticate());
            return (Result.Txn) kv.reader().load(result);
        }
    }

    private static RangeResult rangeResult(Result.Txn result, int opIndex) {
        return ((Result.RangeOpResult) result.results().get(opIndex)).range();
    }

    private static Compare createRevisionEquals(byte[] key, long revision) {
        return Compare.newBuilder()
                .setKey(ZeroCopyBytes.of(key))
                .setTarget(CompareTarget.CREATE)
                .setResult(CompareResult.EQUAL)
                .setCreateRevision(revision)
                .build();
    }

    private static RangeQuery headQuery(byte[] prefix) {
        return firstKeyByCreateRevision(prefix, SortOrder.ASCEND, 0);
    }

    /**
     * Returns a query for the first key under a prefix in create-revision order. A {@code
     * maxCreateRevision} of 0 means no bound.
     */
    private static RangeQuery firstKeyByCreateRevision(
            byte[] prefix, SortOrder order, long maxCreateRevision) {
        return RangeQuery.range(prefix, KeySpan.prefixEnd(prefix))
                .with(query ->
                        query.setLimit(1)
                                .setSortOrder(order)
                                .setSortTarget(SortTarget.CREATE)
                                .setMaxCreateRevision(maxCreateRevision));
    }

    /** Returns {@code <name>/}. */
    static byte[] keyPrefix(byte[] name) {
        byte[] prefix = Arrays.copyOf(name, name.length + 1);
        prefix[name.length] = '/';
        return prefix;
    }

    private static byte[] entryKey(byte[] prefix, long lease) {
        byte[] suffix = LockKeys.claim(lease).getBytes(StandardCharsets.US_ASCII);
        byte[] key = Arrays.copyOf(prefix, prefix.length + suffix.length);
        System.arraycopy(suffix, 0, key, prefix.length, suffix.length);
        return key;
    }

    /**
     * Declares a method of the Lock or Election service. Its permissions are those of the keys that
     * it reads and writes. It reports errors other than overload, shutdown, a member out of space,
     * {@code INTERNAL} and {@code CANCELLED} with code {@code UNKNOWN} and their original message.
     * This matches etcd, where these services are clients of the KV and Lease services and do not
     * preserve the status code, and where a shutdown closes the connection, which clients see as
     * {@code UNAVAILABLE}.
     *
     * @param auditedKey returns the name or the key that a request refers to
     */
    static <ReqT, RespT> Rpc<ReqT, RespT> rpc(
            MethodDescriptor<ReqT, RespT> method, Function<ReqT, ByteString> auditedKey) {
        return Rpc.of(method)
                .access(Access.CHECKED_BY_HANDLER)
                .audit((request, targets) -> targets.addKey(auditedKey.apply(request)))
                .mapErrors(LockQueue::toStatus);
    }

    static Status toStatus(RuntimeException failure) {
        Status status = GrpcStatuses.status(failure);
        if (status.equals(GrpcStatuses.status(EtcdError.OVERLOADED))
                || status.equals(GrpcStatuses.status(EtcdError.STOPPED))
                || status.equals(GrpcStatuses.status(EtcdError.REFUSED))
                || status.equals(GrpcStatuses.status(EtcdError.OUT_OF_SPACE))) {
            return status;
        }
        return switch (status.getCode()) {
            case INTERNAL, CANCELLED -> status;
            default -> Status.UNKNOWN.withDescription(status.getDescription());
        };
    }

    static RuntimeException unknownError(String description) {
        return Status.UNKNOWN.withDescription(description).asRuntimeException();
    }
}
