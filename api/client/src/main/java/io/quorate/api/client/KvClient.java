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

import java.time.Duration;
import java.util.List;
import java.util.Optional;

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
