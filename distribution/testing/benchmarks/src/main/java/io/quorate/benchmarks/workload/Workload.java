package io.quorate.benchmarks.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;

import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** The requests of the {@code load} scenario. They do not depend on responses. */
public enum Workload {
    PUT,

    /** Linearizable reads of one key. */
    RANGE,

    /** Serializable reads of one key. */
    SERIALIZABLE,

    /** Linearizable reads of {@link #KEYS_PER_PREFIX} keys. */
    PREFIX,

    /** Transactions, half of which read a key and half of which put it. */
    TXN;

    public static final int KEYS_PER_PREFIX = 1_000;
    private static final int PREFIX_DIGITS = 3;

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    MethodDescriptor<byte[], byte[]> method() {
        return switch (this) {
            case PUT -> Rpcs.PUT;
            case RANGE, SERIALIZABLE, PREFIX -> Rpcs.RANGE;
            case TXN -> Rpcs.TXN;
        };
    }

    /** Returns all distinct requests, serialized in advance to keep client overhead low. */
    List<byte[]> requests(LoadProfile profile) {
        int count =
                switch (this) {
                    case PUT, RANGE, SERIALIZABLE -> profile.keys();
                    case PREFIX -> profile.keys() / KEYS_PER_PREFIX;
                    case TXN -> 2 * profile.keys();
                };
        return IntStream.range(0, count).mapToObj(i -> request(profile, i).toByteArray()).toList();
    }

    private Message request(LoadProfile profile, int index) {
        RangeRequest.Builder range = RangeRequest.newBuilder();
        return switch (this) {
            case PUT -> profile.put(index);
            case RANGE -> range.setKey(profile.key(index)).build();
            case SERIALIZABLE -> range.setKey(profile.key(index)).setSerializable(true).build();
            case PREFIX -> {
                ByteString firstKey = profile.key((long) index * KEYS_PER_PREFIX);
                ByteString prefix = firstKey.substring(0, firstKey.size() - PREFIX_DIGITS);
                yield range.setKey(prefix).setRangeEnd(Rpcs.prefixEnd(prefix)).build();
            }
            case TXN -> {
                RequestOp.Builder operation = RequestOp.newBuilder();
                if (index % 2 == 0) operation.setRequestPut(profile.put(index / 2));
                else operation.setRequestRange(range.setKey(profile.key(index / 2)));
                yield TxnRequest.newBuilder().addSuccess(operation).build();
            }
        };
    }
}
