package io.quorate.engine.service.v3.concurrency;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.engine.node.Node;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.service.UnaryCalls;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.command.RequestValidator;
import io.quorate.engine.state.command.Result;
import io.quorate.engine.state.model.Caller;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.KeyValue;
import io.quorate.engine.state.model.RangeQuery;
import io.quorate.engine.state.model.RangeResult;
import io.quorate.engine.state.watch.WatchMessage;
import io.quorate.engine.state.watch.WatchQuery;
import io.quorate.engine.state.watch.WatchStream;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * Whose turn it is among keys under a prefix: that of the smallest create revision. Every key hangs
 * on its owner's lease, so an owner that is gone makes room. Locks and elections are made of this,
 * and so are those of other clients with the same scheme (LK-02, LK-03, EL-06).
 *
 * <p>A client that waits watches the key just before its own, so that a turn wakes one client and
 * not all, and its own key: when that goes the client has lost its place, and is told so at once
 * (T14). A turn is granted only when, at one revision, nobody is before the client and its own key
 * is the one that it put.
 */
public final class LockQueue {
    private static final byte[] NONE = {};
    private static final long DEFAULT_LEASE_TTL_SECONDS = 60;

    private final Node node;
    private final AuthInterceptor authenticator;
    private final int maxTxnOps;

    public LockQueue(Node node, AuthInterceptor authenticator, int maxTxnOps) {
        this.node = node;
        this.authenticator = authenticator;
        this.maxTxnOps = maxTxnOps;
    }

    /**
     * A place in the queue.
     *
     * @param key {@code <prefix>/<lease in hex>}
     * @param createRevisionEquals its create revision, which tells it from a later key of the same
     *     name
     * @param revision of the store when it was taken
     * @param isFirst whether nobody was before it then
     * @param value of the key, which may have been put by an earlier request for the same lease
     */
    record Entry(
            byte[] prefix,
            byte[] key,
            long lease,
            long createRevisionEquals,
            long revision,
            boolean isFirst,
            byte[] value) {}

    /** The place is not there any more: its lease is gone, or somebody deleted the key. */
    static final class EntryLostException extends RuntimeException {
        private static final long serialVersionUID = 1;

        EntryLostException() {
            super("the key in the queue is gone", null, false, false);
        }
    }

    /**
     * Takes a place, or the one that the lease has already.
     *
     * @param lease 0 for a new one of a minute (LK-01)
     */
    Entry join(byte[] name, long lease, byte[] value) {
        long session = lease == 0 ? newSession() : lease;
        byte[] prefix = prefix(name);
        byte[] key = key(prefix, session);
        var put = new Command.Put(key, value, session, false, false, false);
        Command.Op first = new Command.RangeOp(first(prefix));
        Result.Txn result =
                txn(
                        new Command.Txn(
                                List.of(createRevisionEquals(key, 0)),
                                List.of(new Command.PutOp(put), first),
                                List.of(new Command.RangeOp(RangeQuery.single(key)), first)));
        KeyValue own =
                result.succeeded()
                        ? new KeyValue(key, result.revision(), 0, 1, value, session)
                        : range(result, 0).kvs().getFirst();
        boolean isFirst =
                range(result, 1).kvs().getFirst().createRevision() == own.createRevision();
        return new Entry(
                prefix,
                key,
                session,
                own.createRevision(),
                result.revision(),
                isFirst,
                own.value());
    }

    private long newSession() {
        Caller caller = authenticator.linearizable();
        authenticator.auth().requireUser(caller);
        return ((Result.LeaseGrant) node.grantLease(0, DEFAULT_LEASE_TTL_SECONDS, caller).join())
                .id();
    }

    /**
     * Waits until nobody is before a place; the revision at which that was seen.
     *
     * @throws EntryLostException when the place is gone
     * @throws io.grpc.StatusRuntimeException CANCELLED when the client is gone
     */
    long await(Entry entry, CancellableWait wakeup) {
        while (true) {
            node.readBarrier().join();
            Command.Txn query = positionQuery(entry);
            Caller caller = authenticator.current();
            node.state().requirePermission(caller, query);
            Result.Txn result = node.state().txn(query);
            authenticator.auth().requireCurrentRevision(caller);
            List<KeyValue> own = range(result, 0).kvs();
            if (own.isEmpty() || own.getFirst().createRevision() != entry.createRevisionEquals) {
                throw new EntryLostException();
            }
            List<KeyValue> predecessors = range(result, 1).kvs();
            if (predecessors.isEmpty()) {
                return result.revision();
            }
            awaitDelete(
                    List.of(predecessors.getFirst().key(), entry.key),
                    result.revision() + 1,
                    wakeup);
        }
    }

    private static Command.Txn positionQuery(Entry entry) {
        return new Command.Txn(
                List.of(),
                List.of(
                        new Command.RangeOp(RangeQuery.single(entry.key)),
                        new Command.RangeOp(
                                byCreateRevision(
                                        entry.prefix,
                                        RangeQuery.Order.DESCEND,
                                        entry.createRevisionEquals - 1))),
                List.of());
    }

    private void awaitDelete(List<byte[]> keys, long from, CancellableWait wakeup) {
        try (WatchStream stream = node.state().watches().streamCount(wakeup::signal)) {
            for (byte[] key : keys) {
                stream.create(0, new WatchQuery(key, NONE, from, true, false, false, false, false));
            }
            while (true) {
                for (WatchMessage message = stream.next();
                        message != null;
                        message = stream.next()) {
                    if (mayHaveChanged(message)) {
                        return;
                    }
                }
                wakeup.await();
            }
        }
    }

    /** Whether a message of a watch may mean that things are no longer as they were. */
    static boolean mayHaveChanged(WatchMessage message) {
        return switch (message) {
            case WatchMessage.Events events -> true;
            // What happened meanwhile cannot be told any more, but the keys can be looked at.
            case WatchMessage.Compacted compacted -> true;
            case WatchMessage.Closed closed -> throw EtcdError.STOPPED.exception();
            case WatchMessage.Rejected rejected ->
                    throw new IllegalStateException("a watch was refused: " + rejected.reason());
            case WatchMessage.Created createRevision -> false;
            case WatchMessage.Canceled canceled -> false;
            case WatchMessage.Progress progress -> false;
        };
    }

    /** Gives a place up; nothing happens when it is gone. The revision after that. */
    long leave(byte[] key, long createRevision) {
        var delete = new Command.DeleteRangeOp(new Command.DeleteRange(key, NONE, false));
        return txn(new Command.Txn(
                        List.of(createRevisionEquals(key, createRevision)),
                        List.of(delete),
                        List.of()))
                .revision();
    }

    /** As {@link #leave(byte[], long)}, because of a failure that is more important. */
    void leave(Entry entry, RuntimeException cause) {
        try {
            leave(entry.key, entry.createRevisionEquals);
        } catch (RuntimeException e) {
            // The lease will see to it.
            cause.addSuppressed(e);
        }
    }

    /** Gives the key of a place another value; false when it is gone. */
    Result.Txn replace(byte[] key, long createRevision, long lease, byte[] value) {
        var put = new Command.PutOp(new Command.Put(key, value, lease, false, false, false));
        return txn(
                new Command.Txn(
                        List.of(createRevisionEquals(key, createRevision)),
                        List.of(put),
                        List.of()));
    }

    /** Deletes a key, also that of another client. */
    Result.DeleteRange delete(byte[] key) {
        var delete = new Command.DeleteRange(key, NONE, false);
        RequestValidator.check(delete);
        return (Result.DeleteRange) node.propose(delete, authenticator.current()).join();
    }

    /** The key whose turn it is, if any. */
    RangeResult head(byte[] prefix) {
        node.readBarrier().join();
        RangeQuery first = first(prefix);
        Caller caller = authenticator.current();
        authenticator.auth().requireRead(caller, first);
        RangeResult leader = node.state().range(first);
        authenticator.auth().requireCurrentRevision(caller);
        return leader;
    }

    private Result.Txn txn(Command.Txn txn) {
        RequestValidator.check(txn, maxTxnOps);
        return (Result.Txn) node.propose(txn, authenticator.current()).join();
    }

    private static RangeResult range(Result.Txn result, int op) {
        return ((Result.RangeOpResult) result.results().get(op)).range();
    }

    private static Command.Compare createRevisionEquals(byte[] key, long revision) {
        return new Command.Compare(
                key, NONE, Command.Target.CREATE, Command.Relation.EQUAL, revision, NONE);
    }

    private static RangeQuery first(byte[] prefix) {
        return byCreateRevision(prefix, RangeQuery.Order.ASCEND, 0);
    }

    /** The first of the keys under a prefix, up to a create revision or 0. */
    private static RangeQuery byCreateRevision(
            byte[] prefix, RangeQuery.Order order, long maxCreateRevision) {
        return new RangeQuery(
                prefix,
                prefixEnd(prefix),
                1,
                0,
                order,
                RangeQuery.SortTarget.CREATE,
                false,
                false,
                0,
                0,
                0,
                maxCreateRevision);
    }

    /** {@code <name>/}. */
    static byte[] prefix(byte[] name) {
        byte[] prefix = Arrays.copyOf(name, name.length + 1);
        prefix[name.length] = '/';
        return prefix;
    }

    /** The end of the range of a prefix, which ends with a slash. */
    static byte[] prefixEnd(byte[] prefix) {
        byte[] end = prefix.clone();
        end[end.length - 1]++;
        return end;
    }

    private static byte[] key(byte[] prefix, long lease) {
        // As a signed number, because clients that make such keys themselves do so too.
        String hex = lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
        byte[] suffix = hex.getBytes(StandardCharsets.US_ASCII);
        byte[] key = Arrays.copyOf(prefix, prefix.length + suffix.length);
        System.arraycopy(suffix, 0, key, prefix.length, suffix.length);
        return key;
    }

    /**
     * Answers a call. In etcd these services are clients of the others, and what those refuse loses
     * its code on the way: it is Unknown, with the text (LK-05, EL-02).
     */
    static <A> void respond(StreamObserver<A> observer, Supplier<A> work) {
        UnaryCalls.respond(
                observer,
                () -> {
                    try {
                        return work.get();
                    } catch (RuntimeException failure) {
                        throw status(failure).asRuntimeException();
                    }
                });
    }

    static Status status(RuntimeException failure) {
        Status status = GrpcStatuses.status(failure);
        return switch (status.getCode()) {
            case INTERNAL, CANCELLED -> status;
            default -> Status.UNKNOWN.withDescription(status.getDescription());
        };
    }

    static RuntimeException unknownError(String text) {
        return Status.UNKNOWN.withDescription(text).asRuntimeException();
    }
}
