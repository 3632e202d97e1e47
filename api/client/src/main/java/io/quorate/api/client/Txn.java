package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Ops;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import java.util.function.Function;

/**
 * Builds an atomic transaction. If all conditions hold, the operations before {@link #otherwise}
 * are applied. If not, those after it are. A transaction may write each key only once, and by
 * default has at most 128 operations, or 126 if it is fenced. Strings are encoded as UTF-8. Not
 * thread-safe.
 *
 * {@snippet :
 * boolean moved = client.kv().txn()
 *         .ifValue("todo/7", job).ifAbsent("done/7")
 *         .delete("todo/7").put("done/7", job)
 *         .commit().getSucceeded();
 * }
 */
public final class Txn {
    private final Function<TxnRequest, TxnResponse> committer;
    private final TxnRequest.Builder request = TxnRequest.newBuilder();
    private boolean inFailureBranch;

    Txn(Function<TxnRequest, TxnResponse> committer) {
        this.committer = committer;
    }

    /** Requires that a key does not exist. */
    public Txn ifAbsent(String key) {
        return when(Ops.createdAt(Keys.of(key), 0));
    }

    /** Requires that a key exists. */
    public Txn ifPresent(String key) {
        return when(
                Ops.createdAt(Keys.of(key), 0).toBuilder()
                        .setResult(Compare.CompareResult.GREATER)
                        .build());
    }

    /** Requires that a key exists and has the given value. */
    public Txn ifValue(String key, String value) {
        return when(
                Ops.compare(Keys.of(key), Compare.CompareTarget.VALUE)
                        .setValue(Keys.of(value))
                        .build());
    }

    /** Requires that a key has been neither written nor deleted since it was read. */
    public Txn ifUnchanged(KeyValue read) {
        return when(Ops.modifiedAt(read.getKey(), read.getModRevision()));
    }

    /** Requires any condition of etcd's API. */
    public Txn when(Compare condition) {
        request.addCompare(condition);
        return this;
    }

    /** Sets the value of a key, and detaches it from its lease. */
    public Txn put(String key, String value) {
        return put(key, Keys.of(value));
    }

    /** Sets a binary value; see {@link #put(String, String)}. */
    public Txn put(String key, ByteString value) {
        return put(PutRequest.newBuilder().setKey(Keys.of(key)).setValue(value));
    }

    /** Sets the value of a key that is deleted when the lease ends; see {@link Session#leaseId}. */
    public Txn put(String key, String value, long leaseId) {
        return put(
                PutRequest.newBuilder()
                        .setKey(Keys.of(key))
                        .setValue(Keys.of(value))
                        .setLease(leaseId));
    }

    Txn put(PutRequest.Builder put) {
        return then(Ops.write(put));
    }

    /** Deletes a key, if it exists. */
    public Txn delete(String key) {
        return then(Ops.deletion(Keys.of(key)));
    }

    /** Reads a key. The response has one result for each applied operation, in their order. */
    public Txn get(String key) {
        return then(Ops.read(Keys.of(key)));
    }

    /** Adds any operation of etcd's API. */
    public Txn then(RequestOp operation) {
        if (inFailureBranch) request.addFailure(operation);
        else request.addSuccess(operation);
        return this;
    }

    /** Makes the following operations apply only if a condition does not hold. */
    public Txn otherwise() {
        inFailureBranch = true;
        return this;
    }

    /**
     * Executes the transaction.
     *
     * @return the response, whose {@code getSucceeded()} tells whether the conditions held
     * @throws LockLostException if this is the transaction of a lock that is no longer held
     * @throws OutcomeUnknownException if the transaction may have been applied. It is not repeated
     */
    public TxnResponse commit() {
        return committer.apply(request.build());
    }
}
