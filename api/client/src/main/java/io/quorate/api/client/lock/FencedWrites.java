package io.quorate.api.client.lock;

import io.quorate.api.client.OutcomeUnknownException;
import io.quorate.api.client.call.Ops;
import io.quorate.api.client.rpc.Statuses;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Commits the transactions of a lock's holder. Each applies only while the lock's key is unchanged.
 * Thread-safe.
 *
 * <p>A transaction whose outcome is unknown can still be applied later. The next one therefore also
 * writes the lock's key, after which the earlier one no longer applies.
 */
final class FencedWrites {
    private final Function<TxnRequest, TxnResponse> committer;
    private final LockKey key;

    /** The latest known revision of the key. */
    private final AtomicLong modRevision;

    /** The latest revision of the key that an unanswered transaction expects. */
    private final AtomicLong unansweredRevision = new AtomicLong();

    FencedWrites(Function<TxnRequest, TxnResponse> committer, LockKey key) {
        this.committer = committer;
        this.key = key;
        this.modRevision = new AtomicLong(key.modRevision);
    }

    /** Returns empty, and changes nothing, if the key is gone. */
    Optional<TxnResponse> commit(TxnRequest request) {
        while (true) {
            long expected = modRevision.get();
            boolean writesKey = unansweredRevision.get() >= expected;
            var fenced =
                    TxnRequest.newBuilder()
                            .addCompare(Ops.modifiedAt(key.name, expected))
                            .addSuccess(RequestOp.newBuilder().setRequestTxn(request))
                            .addFailure(Ops.read(key.name));
            if (writesKey) {
                var touch = PutRequest.newBuilder().setIgnoreValue(true).setIgnoreLease(true);
                fenced.addSuccess(Ops.write(touch.setKey(key.name)));
            }
            TxnResponse response = send(fenced.build(), expected);
            if (response.getSucceeded()) {
                if (writesKey) {
                    modRevision.accumulateAndGet(response.getHeader().getRevision(), Math::max);
                }
                TxnResponse nested = response.getResponses(0).getResponseTxn();
                return Optional.of(nested.toBuilder().setHeader(response.getHeader()).build());
            }
            Optional<KeyValue> found = Ops.keyIn(response, 0);
            if (found.filter(key::matches).isEmpty()) {
                key.lost.complete(key.deletedException());
                key.queue.onRead(key, found);
                return Optional.empty();
            }
            modRevision.accumulateAndGet(found.get().getModRevision(), Math::max);
        }
    }

    private TxnResponse send(TxnRequest fenced, long expected) {
        try {
            return committer.apply(fenced);
        } catch (OutcomeUnknownException e) {
            if (!Statuses.isSettled(e.getStatus())) {
                unansweredRevision.accumulateAndGet(expected, Math::max);
            }
            throw e;
        }
    }
}
