package io.quorate.e2e.fault;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchRequest;

import java.util.HexFormat;
import java.util.SplittableRandom;

/**
 * A set of keys under a prefix, and the requests that write, list, watch and delete them. A key is
 * the prefix and 12 pseudo-random hexadecimal digits, so keys are not written in order and share
 * little with their neighbors.
 */
record PrefixData(String prefix, int keys, int valueBytes) {

    /** etcd's default for {@code --max-txn-ops}. */
    private static final int MAX_TXN_OPS = 128;

    private static final int MAX_TXN_BYTES = 512 << 10;

    /** Returns the number of transactions that write all keys. */
    int txnCount() {
        return Math.ceilDiv(keys, keysPerTxn());
    }

    private int keysPerTxn() {
        return Math.clamp(MAX_TXN_BYTES / valueBytes, 1, MAX_TXN_OPS);
    }

    /** Returns the transaction that writes one of the {@link #txnCount} groups of keys. */
    TxnRequest writeRequest(long group) {
        var random = new SplittableRandom(group);
        byte[] value = new byte[valueBytes];
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (long i = group * keysPerTxn(); i < Math.min(keys, (group + 1) * keysPerTxn()); i++) {
            random.nextBytes(value);
            var put = PutRequest.newBuilder().setKey(key(i)).setValue(ByteString.copyFrom(value));
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
        }
        return txn.build();
    }

    /** Returns a request that writes one key. */
    PutRequest putRequest(long index) {
        byte[] value = new byte[valueBytes];
        new SplittableRandom(index).nextBytes(value);
        return PutRequest.newBuilder()
                .setKey(key(index))
                .setValue(ByteString.copyFrom(value))
                .build();
    }

    /** Multiplying by an odd number permutes the 48-bit integers, so the keys are distinct. */
    private ByteString key(long index) {
        return ByteString.copyFromUtf8(
                prefix + HexFormat.of().toHexDigits(index * 0x9e37_79b9_7f4bL, 12));
    }

    /** Returns a range request for the first {@code limit} keys, or for all keys if it is 0. */
    RangeRequest listRequest(int limit) {
        return RangeRequest.newBuilder().setKey(start()).setRangeEnd(end()).setLimit(limit).build();
    }

    /** Returns a request that deletes all keys and returns their values. */
    DeleteRangeRequest deleteRequest() {
        return DeleteRangeRequest.newBuilder()
                .setKey(start())
                .setRangeEnd(end())
                .setPrevKv(true)
                .build();
    }

    /**
     * Returns a request to watch the keys with {@code prev_kv}, from a revision or from now if it
     * is 0.
     */
    WatchRequest watchRequest(long startRevision) {
        var create =
                WatchCreateRequest.newBuilder()
                        .setKey(start())
                        .setRangeEnd(end())
                        .setStartRevision(startRevision)
                        .setPrevKv(true);
        return WatchRequest.newBuilder().setCreateRequest(create).build();
    }

    /** Returns the total size of the values. */
    long bytes() {
        return (long) keys * valueBytes;
    }

    private ByteString start() {
        return ByteString.copyFromUtf8(prefix);
    }

    private ByteString end() {
        byte[] end = start().toByteArray();
        end[end.length - 1]++;
        return ByteString.copyFrom(end);
    }
}
