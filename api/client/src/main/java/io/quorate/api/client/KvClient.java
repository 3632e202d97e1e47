package io.quorate.api.client;

import com.google.protobuf.ByteString;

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
import java.util.function.Function;

/**
 * Client for the KV service. Reads are linearizable unless the request sets {@code serializable}.
 * Thread-safe. See {@link Client} for blocking and error handling.
 */
public final class KvClient {
    private final Client client;

    KvClient(Client client) {
        this.client = client;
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
        return new Scan(this, Keys.of(prefix));
    }

    /** Reads a key or a range of keys. */
    public RangeResponse range(RangeRequest request) {
        return client.call(KVGrpc.getRangeMethod(), request);
    }

    /**
     * Streams a large range in chunks, all from the same revision. Requires etcd 3.7. The stream is
     * not resumed after a failure.
     *
     * @param timeout the timeout for the entire stream; zero for none
     */
    public ResponseStream<RangeStreamResponse> rangeStream(RangeRequest request, Duration timeout) {
        return client.stream(KVGrpc.getRangeStreamMethod(), request, timeout);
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
        return client.call(KVGrpc.getPutMethod(), request);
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
        return client.call(KVGrpc.getDeleteRangeMethod(), request);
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
     * key in between, the function is applied again to the new value. The key keeps its lease.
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
        Optional<KeyValue> current = get(key);
        while (true) {
            ByteString value = change.apply(current.map(KeyValue::getValue));
            var put = PutRequest.newBuilder().setKey(Keys.of(key)).setValue(value);
            Txn txn = current.isPresent() ? txn().ifUnchanged(current.get()) : txn().ifAbsent(key);
            TxnResponse response =
                    txn.put(put.setIgnoreLease(current.isPresent())).otherwise().get(key).commit();
            if (response.getSucceeded()) return value;
            current = response.getResponses(0).getResponseRange().getKvsList().stream().findFirst();
        }
    }

    /** Starts to build a transaction. */
    public Txn txn() {
        return new Txn(this::txn);
    }

    /** Executes a transaction atomically. */
    public TxnResponse txn(TxnRequest request) {
        return client.call(KVGrpc.getTxnMethod(), request);
    }

    /**
     * Compacts the MVCC history, discarding superseded values before the given revision.
     *
     * @param physical whether to wait until the compacted revisions have been removed from storage
     */
    public CompactionResponse compact(long revision, boolean physical) {
        return client.call(
                KVGrpc.getCompactMethod(),
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build());
    }
}
