package io.quorate.api.client;

import com.google.protobuf.ByteString;

import io.quorate.api.client.call.Calls;
import io.quorate.api.client.call.RetryingResponseStream;
import io.quorate.api.client.kv.UpdateTurns;
import io.quorate.api.client.lease.RegisteredKeys;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.proto.CompactionRequest;
import io.quorate.api.proto.CompactionResponse;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.DeleteRangeResponse;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.RangeStreamResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.mvcc.KeyValue;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Client for the KV service. Reads are linearizable unless the request sets {@code serializable}.
 * Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class KvClient {
    // After a conflict, an update waits for at most 32 times as long as its attempt took, and 1.6
    // s.
    private static final int MAX_BACKOFF_SHIFT = 5;
    private static final long MAX_ATTEMPT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final RpcClient rpc;
    private final RegisteredKeys registeredKeys;
    private final UpdateTurns updateTurns;

    KvClient(RpcClient rpc, RegisteredKeys registeredKeys) {
        this.rpc = rpc;
        this.registeredKeys = registeredKeys;
        this.updateTurns = new UpdateTurns(rpc);
    }

    /** Returns the current value of a key, or empty if the key does not exist. */
    public Optional<KeyValue> get(String key) {
        RangeResponse response = range(RangeRequest.newBuilder().setKey(Keys.of(key)).build());
        return response.getKvsCount() == 0 ? Optional.empty() : Optional.of(response.getKvs(0));
    }

    /**
     * Returns all key-value pairs with the given prefix, in key order, fetched in a single
     * response.
     */
    public List<KeyValue> prefix(String prefix) {
        ByteString bytes = Keys.of(prefix);
        return range(
                        RangeRequest.newBuilder()
                                .setKey(Keys.prefixStart(bytes))
                                .setRangeEnd(Keys.prefixEnd(bytes))
                                .build())
                .getKvsList();
    }

    /** Starts to read the keys with a prefix in pages, all at the current revision. */
    public Scan scan(String prefix) {
        return new Scan(rpc, Keys.of(prefix));
    }

    /** Reads a key or a range of keys. */
    public RangeResponse range(RangeRequest request) {
        return Calls.execute(rpc, KVGrpc.getRangeMethod(), request);
    }

    /**
     * Streams a large range in chunks, all from the same revision. Requires etcd 3.7. The stream is
     * not resumed after a failure.
     *
     * @param timeout the timeout for the entire stream; zero for none
     */
    public ResponseStream<RangeStreamResponse> rangeStream(RangeRequest request, Duration timeout) {
        return new RetryingResponseStream<>(rpc, KVGrpc.getRangeStreamMethod(), request, timeout);
    }

    /** Sets the value of a key. Both are encoded as UTF-8. */
    public PutResponse put(String key, String value) {
        return put(PutRequest.newBuilder().setKey(Keys.of(key)).setValue(Keys.of(value)).build());
    }

    /**
     * Sets the value of a key that is deleted when the lease ends; see {@link Session#leaseId}.
     *
     * @throws LeaseNotFoundException if the lease has ended already
     */
    public PutResponse put(String key, String value, long leaseId) {
        return put(
                PutRequest.newBuilder()
                        .setKey(Keys.of(key))
                        .setValue(Keys.of(value))
                        .setLease(leaseId)
                        .build());
    }

    public PutResponse put(PutRequest request) {
        return Calls.execute(rpc, KVGrpc.getPutMethod(), registeredKeys.attach(request));
    }

    /**
     * Deletes a key.
     *
     * @return whether the key existed
     */
    public boolean delete(String key) {
        return delete(DeleteRangeRequest.newBuilder().setKey(Keys.of(key)).build()).getDeleted()
                > 0;
    }

    public DeleteRangeResponse delete(DeleteRangeRequest request) {
        return Calls.execute(rpc, KVGrpc.getDeleteRangeMethod(), request);
    }

    /**
     * Sets the value of a key only if it has the expected one. The key keeps its lease.
     *
     * @param expected null to require that the key does not exist
     * @return whether the value was set
     */
    public boolean compareAndSet(String key, @Nullable String expected, String value) {
        var put = PutRequest.newBuilder().setKey(Keys.of(key)).setValue(Keys.of(value));
        Txn txn = expected == null ? txn().ifAbsent(key) : txn().ifValue(key, expected);
        return txn.put(put.setIgnoreLease(expected != null)).commit().getSucceeded();
    }

    /**
     * Replaces the value of a key with a function of it, atomically. If another client writes the
     * key in between, the function is applied again to the new value. The key keeps its lease. The
     * threads of one client update a key one at a time.
     *
     * @param change receives empty if the key does not exist. It must have no side effects
     * @return the value that was written
     * @throws OutcomeUnknownException if the change may have been applied. It is not repeated
     */
    public String update(String key, Function<Optional<String>, String> change) {
        return updateBytes(key, old -> Keys.of(change.apply(old.map(ByteString::toStringUtf8))))
                .toStringUtf8();
    }

    /** Like {@link #update}, for binary values. */
    public ByteString updateBytes(String key, Function<Optional<ByteString>, ByteString> change) {
        return updateTurns.run(key, () -> updateUntilUnchanged(key, change));
    }

    private ByteString updateUntilUnchanged(
            String key, Function<Optional<ByteString>, ByteString> change) {
        for (int conflicts = 0; ; conflicts++) {
            long startNanos = System.nanoTime();
            Optional<KeyValue> current = get(key);
            ByteString value = change.apply(current.map(KeyValue::getValue));
            var put = PutRequest.newBuilder().setKey(Keys.of(key)).setValue(value);
            Txn txn = current.isPresent() ? txn().ifUnchanged(current.get()) : txn().ifAbsent(key);
            if (txn.put(put.setIgnoreLease(current.isPresent())).commit().getSucceeded()) {
                return value;
            }
            // Lets the other client finish a run of updates, instead of colliding with each.
            long attemptNanos = Math.min(System.nanoTime() - startNanos, MAX_ATTEMPT_NANOS);
            long maxDelayNanos = attemptNanos << Math.min(conflicts + 2, MAX_BACKOFF_SHIFT);
            LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(maxDelayNanos + 1));
        }
    }

    /** Starts to build a transaction. */
    public Txn txn() {
        return new Txn(this::txn);
    }

    /** Executes a transaction atomically. */
    public TxnResponse txn(TxnRequest request) {
        return Calls.execute(rpc, KVGrpc.getTxnMethod(), registeredKeys.attach(request));
    }

    /**
     * Compacts the MVCC history, discarding superseded values before the given revision.
     *
     * @param physical whether to wait until the compacted revisions have been removed from storage
     */
    public CompactionResponse compact(long revision, boolean physical) {
        return Calls.execute(
                rpc,
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build());
    }
}
