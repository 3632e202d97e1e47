package io.quorate.etcdctl.command.concurrency;

import com.google.protobuf.ByteString;

import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.Watch;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.api.proto.mvcc.Event;
import io.quorate.etcdctl.connection.EtcdctlClient;
import io.quorate.etcdctl.util.KeyRanges;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One that waits for its turn under a name, by the protocol of etcd's clients for locks and
 * elections: each puts a key {@code NAME/LEASE} with a lease of its own; whose key is oldest has
 * the turn; the others wait for the keys before theirs to go. A lease that ends takes its key
 * along.
 *
 * <p>Used by the command's thread, and by the one that hears signals for {@link #cancel}.
 */
final class LockContender {
    private final EtcdctlClient cluster;
    private final LeaseKeepAlive lease;
    private final ByteString prefix;
    private final ByteString key;
    private long keyRevision;
    private Optional<Watch> activeWatch = Optional.empty();
    private boolean canceled;

    private LockContender(EtcdctlClient cluster, String name, LeaseKeepAlive lease) {
        this.cluster = cluster;
        this.lease = lease;
        this.prefix = KeyRanges.toBytes(name + "/");
        this.key = prefix.concat(KeyRanges.toBytes(Long.toHexString(lease.id())));
    }

    /** Grants a lease that is kept alive from now on. */
    static LockContender create(EtcdctlClient cluster, String name, long ttlSeconds) {
        long id =
                cluster.write(
                                LeaseGrpc.getLeaseGrantMethod(),
                                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build())
                        .getID();
        return new LockContender(cluster, name, cluster.client().leases().keepAlive(id));
    }

    /** Completes, in whatever way, when the lease is lost. */
    CompletableFuture<Void> leaseLost() {
        return lease.completion();
    }

    ByteString key() {
        return key;
    }

    /**
     * Waits for the turn.
     *
     * @param value what others see
     * @return the store's revision when the turn came; empty after {@link #cancel}
     */
    Optional<Long> acquire(ByteString value) {
        TxnResponse enqueued = cluster.write(KVGrpc.getTxnMethod(), enqueueTxn(value));
        keyRevision =
                enqueued.getSucceeded()
                        ? enqueued.getHeader().getRevision()
                        : enqueued.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
        RangeResponse owner = enqueued.getResponses(1).getResponseRange();
        if (owner.getKvsCount() == 0 || owner.getKvs(0).getCreateRevision() == keyRevision) {
            return Optional.of(enqueued.getHeader().getRevision());
        }
        if (!awaitPredecessors()) return Optional.empty();
        RangeResponse ownKey = get();
        if (ownKey.getKvsCount() == 0) throw new IllegalStateException("session is expired");
        return Optional.of(ownKey.getHeader().getRevision());
    }

    private TxnRequest enqueueTxn(ByteString value) {
        RequestOp owner =
                RequestOp.newBuilder()
                        .setRequestRange(firstByCreateRevision(RangeRequest.SortOrder.ASCEND))
                        .build();
        return TxnRequest.newBuilder()
                .addCompare(
                        Compare.newBuilder()
                                .setKey(key)
                                .setTarget(Compare.CompareTarget.CREATE)
                                .setResult(Compare.CompareResult.EQUAL)
                                .setCreateRevision(0))
                .addSuccess(
                        RequestOp.newBuilder()
                                .setRequestPut(
                                        PutRequest.newBuilder()
                                                .setKey(key)
                                                .setValue(value)
                                                .setLease(lease.id())))
                .addSuccess(owner)
                .addFailure(
                        RequestOp.newBuilder()
                                .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .addFailure(owner)
                .build();
    }

    /** The first of all keys under the name in the order of their creation. */
    private RangeRequest.Builder firstByCreateRevision(RangeRequest.SortOrder order) {
        return RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(KeyRanges.prefixEnd(prefix))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(order)
                .setLimit(1);
    }

    /** Waits until no older key is left, from the youngest of them down. */
    private boolean awaitPredecessors() {
        RangeRequest predecessorQuery =
                firstByCreateRevision(RangeRequest.SortOrder.DESCEND)
                        .setMaxCreateRevision(keyRevision - 1)
                        .build();
        while (true) {
            RangeResponse predecessor = cluster.read(KVGrpc.getRangeMethod(), predecessorQuery);
            if (predecessor.getKvsCount() == 0) return true;
            boolean deleted =
                    awaitDeletion(
                            predecessor.getKvs(0).getKey(), predecessor.getHeader().getRevision());
            if (!deleted) return false;
        }
    }

    private boolean awaitDeletion(ByteString predecessorKey, long revision) {
        Watch watch =
                cluster.client()
                        .watch(
                                WatchCreateRequest.newBuilder()
                                        .setKey(predecessorKey)
                                        .setStartRevision(revision)
                                        .build());
        synchronized (this) {
            activeWatch = Optional.of(watch);
            if (canceled) watch.close();
        }
        try (watch) {
            for (Optional<WatchResponse> response = watch.next();
                    response.isPresent();
                    response = watch.next()) {
                for (Event event : response.get().getEventsList()) {
                    if (event.getType() == Event.EventType.DELETE) return true;
                }
            }
            return false;
        }
    }

    /** Ends a wait for the turn. */
    synchronized void cancel() {
        canceled = true;
        activeWatch.ifPresent(Watch::close);
    }

    /** The own key as it is now. */
    RangeResponse get() {
        return cluster.read(KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
    }

    /** Takes the own key away: the turn goes to the next. */
    void release() {
        cluster.write(
                KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.newBuilder().setKey(key).build());
    }

    /** As {@link #release}, but leaves a key alone that was made again after this one's. */
    void resign() {
        cluster.write(
                KVGrpc.getTxnMethod(),
                TxnRequest.newBuilder()
                        .addCompare(
                                Compare.newBuilder()
                                        .setKey(key)
                                        .setTarget(Compare.CompareTarget.CREATE)
                                        .setResult(Compare.CompareResult.EQUAL)
                                        .setCreateRevision(keyRevision))
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestDeleteRange(
                                                DeleteRangeRequest.newBuilder().setKey(key)))
                        .build());
    }
}
