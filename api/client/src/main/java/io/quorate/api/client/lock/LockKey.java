package io.quorate.api.client.lock;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.quorate.api.client.RequestFailedException;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.RetryingUnaryCall;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.concurrent.CompletableFuture;

/**
 * One key of a {@link LockQueue}, from its reservation until it is gone. Its queue changes it,
 * under the queue's monitor. The stages of its futures must not block.
 *
 * <pre>
 * presence   event                                              next presence
 * ABSENT     a write has created the key, or may have           PRESENT
 * PRESENT    the key is found to be deleted                     ABSENT
 *            a hand-over that deletes the key is not answered   RELEASED_IN_DOUBT
 * </pre>
 */
final class LockKey {
    /** What the client knows about the key in the cluster. */
    enum Presence {
        /** The key does not exist, so a release needs no request. */
        ABSENT,
        /** The key may exist. If a release finds it missing, someone else has deleted it. */
        PRESENT,
        /** The key may exist. If a release finds it missing, the hand-over may have deleted it. */
        RELEASED_IN_DOUBT
    }

    final LockQueue queue;
    final ByteString name;
    private final ByteString value;
    final Predecessors predecessors;

    /** An existing key that is not newer than this revision was revived by a restore. */
    final long revivedRevision;

    /** Completes with the reason if the key's holder must stop. */
    final CompletableFuture<Throwable> lost = new CompletableFuture<>();

    /** Completes once the key is gone. Fails if that is refused, but the deletion continues. */
    final CompletableFuture<ResponseHeader> released = new CompletableFuture<>();

    /** 0 unless the key is known to have been created. */
    volatile long createRevision;

    volatile long modRevision;

    /** Of the latest response that has shown the key's place in the queue. */
    volatile ResponseHeader header = ResponseHeader.getDefaultInstance();

    private volatile Presence presence = Presence.ABSENT;

    /** Whether an unanswered write can still create the key, even after its deletion. */
    private volatile boolean hasPendingWrite;

    LockKey(LockQueue queue, ByteString name, ByteString value, int pageKeys) {
        LockPolicy policy = queue.id().policy();
        this.queue = queue;
        this.name = name;
        this.value = value;
        this.predecessors = new Predecessors(queue.prefix(), policy.waitsForAnyKey(), pageKeys);
        this.revivedRevision = policy.revivedRevision();
    }

    RequestOp put() {
        return Ops.write(
                PutRequest.newBuilder().setKey(name).setValue(value).setLease(queue.id().lease()));
    }

    /** Records what a completed call that writes the key may have done without showing it. */
    void onWriteEnded(RetryingUnaryCall<?, ?> call, boolean failed) {
        if (failed ? call.mayHaveBeenApplied() : call.hasLostAttempt()) onPossiblyCreated();
        if (call.mayBeAppliedLater()) hasPendingWrite = true;
    }

    void onPossiblyCreated() {
        presence = Presence.PRESENT;
    }

    void onCreated(long createdAt, long modifiedAt) {
        createRevision = createdAt;
        modRevision = modifiedAt;
        presence = Presence.PRESENT;
    }

    void onFoundDeleted() {
        presence = Presence.ABSENT;
    }

    void onHandOverUnanswered() {
        presence = Presence.RELEASED_IN_DOUBT;
    }

    Presence presence() {
        return presence;
    }

    boolean hasPendingWrite() {
        return hasPendingWrite;
    }

    /** Returns whether the key's lease is known to be no longer renewed. */
    boolean expiresByItself() {
        return queue.id().policy().hasLeaseEnded();
    }

    /** Returns whether a key that was read is still this one, with its lease. */
    boolean matches(KeyValue kv) {
        return kv.getCreateRevision() == createRevision && kv.getLease() == queue.id().lease();
    }

    RequestFailedException deletedException() {
        return new RequestFailedException(
                Status.ABORTED.withDescription(
                        "the key " + name.toStringUtf8() + " has been deleted; queue again"));
    }
}
