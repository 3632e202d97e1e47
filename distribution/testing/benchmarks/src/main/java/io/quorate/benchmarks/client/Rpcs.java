package io.quorate.benchmarks.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.WatchGrpc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Method descriptors for serialized messages, and helpers for unmeasured RPCs. */
public final class Rpcs {
    public static final MethodDescriptor<byte[], byte[]> PUT =
            GrpcConnections.unaryMethod(KVGrpc.getPutMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> RANGE =
            GrpcConnections.unaryMethod(KVGrpc.getRangeMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> DELETE =
            GrpcConnections.unaryMethod(KVGrpc.getDeleteRangeMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> TXN =
            GrpcConnections.unaryMethod(KVGrpc.getTxnMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> COMPACT =
            GrpcConnections.unaryMethod(KVGrpc.getCompactMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> DEFRAGMENT =
            GrpcConnections.unaryMethod(MaintenanceGrpc.getDefragmentMethod().getFullMethodName());
    static final MethodDescriptor<byte[], byte[]> STATUS =
            GrpcConnections.unaryMethod(MaintenanceGrpc.getStatusMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> HASH_KV =
            GrpcConnections.unaryMethod(MaintenanceGrpc.getHashKVMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> MEMBER_ADD =
            GrpcConnections.unaryMethod(ClusterGrpc.getMemberAddMethod().getFullMethodName());

    public static final MethodDescriptor<byte[], byte[]> WATCH =
            GrpcConnections.bidiStreamingMethod(WatchGrpc.getWatchMethod().getFullMethodName());
    public static final MethodDescriptor<byte[], byte[]> LEASE_GRANT =
            GrpcConnections.unaryMethod(LeaseGrpc.getLeaseGrantMethod().getFullMethodName());

    /** The keepalive stream, used for a single renewal. */
    public static final MethodDescriptor<byte[], byte[]> LEASE_KEEP_ALIVE =
            GrpcConnections.unaryMethod(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName());

    private static final int TIMEOUT_SECONDS = 60;
    private static final int POPULATE_CONCURRENCY = 256;

    private Rpcs() {}

    /** Makes a blocking unary call and returns the serialized response. */
    public static byte[] call(
            Channel channel, MethodDescriptor<byte[], byte[]> method, byte[] request) {
        return ClientCalls.blockingUnaryCall(
                channel,
                method,
                CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS),
                request);
    }

    /**
     * Starts a unary call without a deadline. The future completes on the connection's reader
     * thread.
     */
    public static CompletableFuture<byte[]> callAsync(
            Channel channel, MethodDescriptor<byte[], byte[]> method, byte[] request) {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        ClientCalls.asyncUnaryCall(
                channel.newCall(method, GrpcConnections.ON_READER_THREAD),
                request,
                new StreamObserver<>() {
                    @Override
                    public void onNext(byte[] message) {
                        response.complete(message);
                    }

                    @Override
                    public void onError(Throwable cause) {
                        response.completeExceptionally(cause);
                    }

                    @Override
                    public void onCompleted() {}
                });
        return response;
    }

    public static StatusResponse status(Channel channel) {
        try {
            return StatusResponse.parseFrom(
                    call(channel, STATUS, StatusRequest.getDefaultInstance().toByteArray()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the store's current revision, using a serializable or a linearizable read. */
    public static long revision(Channel channel, boolean serializable) {
        byte[] request =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("0"))
                        .setCountOnly(true)
                        .setSerializable(serializable)
                        .build()
                        .toByteArray();
        try {
            return RangeResponse.parseFrom(call(channel, RANGE, request)).getHeader().getRevision();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Performs {@code count} puts, cycling through the profile's keys. */
    public static void populate(GrpcConnections connections, LoadProfile profile, long count) {
        new RequestLoop(
                        connections,
                        PUT,
                        count,
                        (int) Math.min(count, POPULATE_CONCURRENCY),
                        i ->
                                PutRequest.newBuilder()
                                        .setKey(profile.key(i % profile.keys()))
                                        .setValue(profile.value(i))
                                        .build()
                                        .toByteArray())
                .run();
    }

    /** Returns the range end for a prefix query. The last byte of the prefix must not be 0xff. */
    public static ByteString prefixEnd(ByteString prefix) {
        byte[] end = prefix.toByteArray();
        end[end.length - 1]++;
        return ByteString.copyFrom(end);
    }
}
