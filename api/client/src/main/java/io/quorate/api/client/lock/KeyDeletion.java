package io.quorate.api.client.lock;

import static io.quorate.api.client.rpc.ClientPolicy.Rule.GUARDS_LOCKS;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.Backoff;
import io.quorate.api.client.rpc.RetryPolicy;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.ResponseHeader;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Deletes one incarnation of a lock's key. It tries again after every failure, even after a
 * refusal, because a key that stays blocks its lock for as long as its lease is renewed. A late
 * request cannot affect a later key with the same name. Thread-safe; never blocks.
 */
final class KeyDeletion {

    private final RpcClient rpc;
    private final ByteString key;
    private final BooleanSupplier isRefusalFinal;
    private final CompletableFuture<ResponseHeader> answered = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    // The attempts run one after the other.
    private long createRevision;
    private boolean hasLostAttempt;
    private boolean wasMissing;
    private @Nullable Backoff backoff;

    /**
     * Prepares the deletion.
     *
     * @param createRevision 0 for whichever the key has now
     * @param isRefusalFinal whether to give up after a refusal
     */
    KeyDeletion(
            RpcClient rpc, ByteString key, long createRevision, BooleanSupplier isRefusalFinal) {
        this.rpc = rpc;
        this.key = key;
        this.createRevision = createRevision;
        this.isRefusalFinal = isRefusalFinal;
    }

    /** Returns a future that completes once the key is gone, or fails with the first refusal. */
    CompletableFuture<ResponseHeader> answered() {
        return answered;
    }

    /** Returns whether something else had certainly deleted the key. Valid once it is gone. */
    boolean wasMissing() {
        return wasMissing;
    }

    /**
     * Starts the deletion, and returns a future for the end of the last attempt. It never fails.
     */
    CompletableFuture<Void> start() {
        attempt();
        return ended;
    }

    private void attempt() {
        var txn = TxnRequest.newBuilder();
        if (createRevision == 0) txn.addSuccess(Ops.read(key));
        else txn.addCompare(Ops.createdAt(key, createRevision)).addSuccess(Ops.deletion(key));
        var call = rpc.newCall(KVGrpc.getTxnMethod(), txn.build(), RetryPolicy.PERSISTENT).urgent();
        var unused =
                call.start()
                        .whenComplete((response, failure) -> {
                            hasLostAttempt |= call.hasLostAttempt();
                            try {
                                if (failure == null) onResponse(response);
                                else onRefusal(failure);
                            } catch (RuntimeException | Error e) {
                                onRefusal(e);
                            }
                        });
    }

    private void onResponse(TxnResponse response) {
        Optional<KeyValue> found = createRevision == 0 ? Ops.keyIn(response, 0) : Optional.empty();
        if (found.isPresent()) {
            createRevision = found.get().getCreateRevision();
            attempt();
            return;
        }
        wasMissing = !response.getSucceeded() && !hasLostAttempt;
        ended.complete(null);
        answered.complete(response.getHeader());
    }

    private void onRefusal(Throwable failure) {
        answered.completeExceptionally(failure);
        if (rpc.isClosed() || isRefusalFinal.getAsBoolean()) {
            ended.complete(null);
            return;
        }
        if (backoff == null) {
            backoff = rpc.newBackoff();
            rpc.log(
                    rpc.follows(GUARDS_LOCKS)
                            ? System.Logger.Level.WARNING
                            : System.Logger.Level.DEBUG,
                    "the release of the key \"%s\" was refused, and will be repeated: %s"
                            .formatted(key.toStringUtf8(), failure.getMessage()));
        }
        var unused =
                rpc.scheduleTask(true, this::attempt, backoff.nextDelayNanos(System.nanoTime()));
    }
}
