package io.quorate.benchmarks.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.WatchGrpc;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** Method descriptors for serialized messages, and helpers for unmeasured RPCs. */
public final class Rpcs {
    /**
     * Leaves messages serialized, so that client-side parsing does not count toward the measured
     * latency.
     */
    private static final MethodDescriptor.Marshaller<byte[]> RAW_MARSHALLER =
            new MethodDescriptor.Marshaller<>() {
                @Override
                public InputStream stream(byte[] value) {
                    return new ByteArrayInputStream(value);
                }

                @Override
                public byte[] parse(InputStream stream) {
                    try {
                        return stream.readAllBytes();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };

    public static final MethodDescriptor<byte[], byte[]> PUT = serialized(KVGrpc.getPutMethod());
    public static final MethodDescriptor<byte[], byte[]> RANGE =
            serialized(KVGrpc.getRangeMethod());
    public static final MethodDescriptor<byte[], byte[]> DELETE =
            serialized(KVGrpc.getDeleteRangeMethod());
    public static final MethodDescriptor<byte[], byte[]> TXN = serialized(KVGrpc.getTxnMethod());
    public static final MethodDescriptor<byte[], byte[]> COMPACT =
            serialized(KVGrpc.getCompactMethod());
    static final MethodDescriptor<byte[], byte[]> STATUS =
            serialized(MaintenanceGrpc.getStatusMethod());

    public static final MethodDescriptor<byte[], byte[]> WATCH =
            serialized(WatchGrpc.getWatchMethod());
    public static final MethodDescriptor<byte[], byte[]> LEASE_GRANT =
            serialized(LeaseGrpc.getLeaseGrantMethod());

    /** The keepalive stream, used for a single renewal. */
    public static final MethodDescriptor<byte[], byte[]> LEASE_KEEP_ALIVE =
            serialized(LeaseGrpc.getLeaseKeepAliveMethod()).toBuilder()
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .build();

    private static final int TIMEOUT_SECONDS = 60;

    private Rpcs() {}

    private static MethodDescriptor<byte[], byte[]> serialized(MethodDescriptor<?, ?> method) {
        return method.toBuilder(RAW_MARSHALLER, RAW_MARSHALLER).build();
    }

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

    /** Returns the store's current revision, using a serializable read. */
    public static long revision(Channel channel) {
        byte[] request =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("0"))
                        .setCountOnly(true)
                        .setSerializable(true)
                        .build()
                        .toByteArray();
        try {
            return RangeResponse.parseFrom(call(channel, RANGE, request)).getHeader().getRevision();
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Sends the requests with indexes from 0 to {@code count - 1}, at most {@code concurrency} at a
     * time, and waits for them.
     *
     * @throws CompletionException if a request fails
     */
    public static void callAll(
            GrpcConnections connections,
            MethodDescriptor<byte[], byte[]> method,
            int count,
            int concurrency,
            IntFunction<byte[]> requests) {
        Deque<CompletableFuture<byte[]>> inFlight = new ArrayDeque<>();
        for (int i = 0; i < count; i++) {
            if (inFlight.size() == concurrency) inFlight.remove().join();
            inFlight.add(callAsync(connections.channelFor(i), method, requests.apply(i)));
        }
        inFlight.forEach(CompletableFuture::join);
    }

    /** Returns the range end for a prefix query. The last byte of the prefix must not be 0xff. */
    public static ByteString prefixEnd(ByteString prefix) {
        byte[] end = prefix.toByteArray();
        end[end.length - 1]++;
        return ByteString.copyFrom(end);
    }
}
