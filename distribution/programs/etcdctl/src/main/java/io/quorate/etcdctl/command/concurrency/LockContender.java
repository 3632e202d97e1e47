package io.quorate.etcdctl.command.concurrency;

import com.google.protobuf.ByteString;

import io.quorate.api.client.Keys;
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
 * Competes for a lock or an election with the protocol of etcd's Go client. Each contender puts the
 * key {@code NAME/LEASE} with its own lease. The key with the lowest create revision is the owner,
 * and the others wait for their predecessors' keys to be deleted. An expired lease deletes its key.
 *
 * <p>Confined to the command's thread, except that the signal handler calls {@link #cancel}.
 */
final class LockContender {
    private final EtcdctlClient client;
    private final LeaseKeepAlive leaseKeepAlive;
    private final ByteString prefix;
    private final ByteString key;
    private long keyRevision;
    private Optional<Watch> activeWatch = Optional.empty();
    private boolean canceled;

    private LockContender(EtcdctlClient client, String name, LeaseKeepAlive leaseKeepAlive) {
        this.client = client;
        this.leaseKeepAlive = leaseKeepAlive;
        this.prefix = KeyRanges.fromLatin1(name + "/");
        this.key = prefix.concat(KeyRanges.fromLatin1(Long.toHexString(leaseKeepAlive.id())));
    }

    /** Grants a lease, starts keeping it alive, and returns a contender that uses it. */
    static LockContender create(EtcdctlClient client, String name, long ttlSeconds) {
        long id =
                client.write(
                                LeaseGrpc.getLeaseGrantMethod(),
                                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build())
                        .getID();
        return new LockContender(client, name, client.delegate().leases().keepAlive(id));
    }

    /** Returns a future that completes, normally or exceptionally, when the lease is lost. */
    CompletableFuture<Void> leaseLost() {
        return leaseKeepAlive.completion();
    }

    ByteString key() {
        return key;
    }

    /**
     * Puts this contender's key and blocks until it is the owner.
     *
     * @param value the value of the key
     * @return the store revision at acquisition, or empty if {@link #cancel} was called
     */
    Optional<Long> acquire(ByteString value) {
        TxnResponse txnResponse = client.write(KVGrpc.getTxnMethod(), buildEnqueueTxn(value));
        keyRevision =
                txnResponse.getSucceeded()
                        ? txnResponse.getHeader().getRevision()
                        : txnResponse
                                .getResponses(0)
                                .getResponseRange()
                                .getKvs(0)
                                .getCreateRevision();
        RangeResponse ownerResponse = txnResponse.getResponses(1).getResponseRange();
        if (ownerResponse.getKvsCount() == 0
                || ownerResponse.getKvs(0).getCreateRevision() == keyRevision) {
            return Optional.of(txnResponse.getHeader().getRevision());
        }
        if (!awaitPredecessors()) return Optional.empty();
        RangeResponse ownKeyResponse = readKey();
        if (ownKeyResponse.getKvsCount() == 0) {
            throw new IllegalStateException("session is expired");
        }
        return Optional.of(ownKeyResponse.getHeader().getRevision());
    }

    private TxnRequest buildEnqueueTxn(ByteString value) {
        RequestOp ownerQuery =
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
                                                .setLease(leaseKeepAlive.id())))
                .addSuccess(ownerQuery)
                .addFailure(
                        RequestOp.newBuilder()
                                .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .addFailure(ownerQuery)
                .build();
    }

    /** Returns a query for the first key under the prefix, sorted by create revision. */
    private RangeRequest.Builder firstByCreateRevision(RangeRequest.SortOrder order) {
        return RangeRequest.newBuilder()
                .setKey(prefix)
                .setRangeEnd(Keys.prefixEnd(prefix))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(order)
                .setLimit(1);
    }

    /**
     * Waits until all older keys are deleted, watching the newest of them first. Returns false if
     * canceled.
     */
    private boolean awaitPredecessors() {
        RangeRequest predecessorQuery =
                firstByCreateRevision(RangeRequest.SortOrder.DESCEND)
                        .setMaxCreateRevision(keyRevision - 1)
                        .build();
        while (true) {
            RangeResponse predecessorResponse =
                    client.read(KVGrpc.getRangeMethod(), predecessorQuery);
            if (predecessorResponse.getKvsCount() == 0) return true;
            boolean deleted =
                    awaitDeletion(
                            predecessorResponse.getKvs(0).getKey(),
                            predecessorResponse.getHeader().getRevision());
            if (!deleted) return false;
        }
    }

    private boolean awaitDeletion(ByteString predecessorKey, long revision) {
        Watch watch =
                client.delegate()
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

    /** Aborts a pending or future {@link #acquire}. */
    synchronized void cancel() {
        canceled = true;
        activeWatch.ifPresent(Watch::close);
    }

    /** Reads this contender's key. */
    RangeResponse readKey() {
        return client.read(KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
    }

    /** Deletes this contender's key, which passes ownership to the next contender. */
    void release() {
        client.write(
                KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.newBuilder().setKey(key).build());
    }

    /**
     * Like {@link #release}, but does nothing if the key has been recreated since {@link #acquire}.
     */
    void resign() {
        client.write(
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
