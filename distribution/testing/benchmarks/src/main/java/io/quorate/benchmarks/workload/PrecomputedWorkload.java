package io.quorate.benchmarks.workload;

import com.google.protobuf.ByteString;

import io.grpc.MethodDescriptor;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.benchmarks.client.LoadProfile;
import io.quorate.benchmarks.client.Rpcs;

import java.util.SplittableRandom;
import java.util.function.IntFunction;

/**
 * A workload whose requests do not depend on responses. All requests are serialized in advance to
 * keep client overhead low; each client picks them at random.
 */
public final class PrecomputedWorkload implements Workload {
    private static final int KEYS_PER_PREFIX = 1_000;
    private static final int PREFIX_DIGITS = 3;

    private final MethodDescriptor<byte[], byte[]> method;
    private final byte[][] requests;

    private PrecomputedWorkload(
            MethodDescriptor<byte[], byte[]> method,
            int count,
            IntFunction<byte[]> requestFactory) {
        this.method = method;
        requests = new byte[count][];
        for (int i = 0; i < count; i++) requests[i] = requestFactory.apply(i);
    }

    static PrecomputedWorkload put(LoadProfile profile) {
        return put(profile, ByteString.EMPTY);
    }

    /** Returns a workload of puts to keys under a prefix. */
    public static PrecomputedWorkload put(LoadProfile profile, ByteString prefix) {
        return new PrecomputedWorkload(
                Rpcs.PUT,
                profile.keys(),
                key ->
                        putRequest(profile, key).toBuilder()
                                .setKey(prefix.concat(profile.key(key)))
                                .build()
                                .toByteArray());
    }

    private static PutRequest putRequest(LoadProfile profile, int key) {
        return PutRequest.newBuilder()
                .setKey(profile.key(key))
                .setValue(profile.value(key))
                .build();
    }

    static PrecomputedWorkload range(LoadProfile profile, boolean serializable) {
        return new PrecomputedWorkload(
                Rpcs.RANGE,
                profile.keys(),
                key ->
                        RangeRequest.newBuilder()
                                .setKey(profile.key(key))
                                .setSerializable(serializable)
                                .build()
                                .toByteArray());
    }

    /**
     * Returns a workload of linearizable prefix reads of 1,000 keys each. The profile must have at
     * least 1,000 keys.
     */
    static PrecomputedWorkload prefix(LoadProfile profile) {
        return new PrecomputedWorkload(
                Rpcs.RANGE,
                profile.keys() / KEYS_PER_PREFIX,
                prefixIndex -> {
                    ByteString firstKey = profile.key((long) prefixIndex * KEYS_PER_PREFIX);
                    ByteString prefix = firstKey.substring(0, firstKey.size() - PREFIX_DIGITS);
                    return RangeRequest.newBuilder()
                            .setKey(prefix)
                            .setRangeEnd(Rpcs.prefixEnd(prefix))
                            .build()
                            .toByteArray();
                });
    }

    /** Returns a workload of transactions, half of which read a key and half of which put it. */
    static PrecomputedWorkload txn(LoadProfile profile) {
        return new PrecomputedWorkload(
                Rpcs.TXN,
                2 * profile.keys(),
                i -> {
                    RequestOp.Builder operation = RequestOp.newBuilder();
                    int key = i / 2;
                    if (i % 2 == 0) operation.setRequestPut(putRequest(profile, key));
                    else {
                        operation.setRequestRange(
                                RangeRequest.newBuilder().setKey(profile.key(key)));
                    }
                    return TxnRequest.newBuilder().addSuccess(operation).build().toByteArray();
                });
    }

    @Override
    public RequestSource newRequestSource(int client) {
        SplittableRandom random = new SplittableRandom(client);
        return new RequestSource() {
            @Override
            public byte[] next() {
                return requests[random.nextInt(requests.length)];
            }

            @Override
            public MethodDescriptor<byte[], byte[]> method() {
                return method;
            }
        };
    }
}
