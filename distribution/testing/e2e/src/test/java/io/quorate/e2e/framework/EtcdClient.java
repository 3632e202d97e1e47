package io.quorate.e2e.framework;

import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.WatchGrpc;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** The generated gRPC stubs on one grpc-java Netty connection to a member. */
public final class EtcdClient implements AutoCloseable {
    private static final int MAX_INBOUND_BYTES = 1 << 30;

    public final ManagedChannel channel;
    public final KVGrpc.KVFutureStub kv;
    final KVGrpc.KVStub kvAsync;
    public final KVGrpc.KVBlockingStub kvBlocking;
    public final LeaseGrpc.LeaseFutureStub lease;
    public final MaintenanceGrpc.MaintenanceFutureStub maintenance;
    public final WatchGrpc.WatchStub watch;

    /** Connects without TLS. */
    public EtcdClient(Member member) {
        this(NettyChannelBuilder.forTarget("dns:///" + member.endpoint()).usePlaintext());
    }

    /** Connects with TLS, and trusts the CA in a PEM file. */
    public EtcdClient(Member member, Path caFile) throws IOException {
        this(
                NettyChannelBuilder.forAddress(
                        "127.0.0.1",
                        member.clientPort(),
                        TlsChannelCredentials.newBuilder().trustManager(caFile.toFile()).build()));
    }

    private EtcdClient(NettyChannelBuilder builder) {
        channel = builder.maxInboundMessageSize(MAX_INBOUND_BYTES).build();
        kv = KVGrpc.newFutureStub(channel);
        kvAsync = KVGrpc.newStub(channel);
        kvBlocking = KVGrpc.newBlockingStub(channel);
        lease = LeaseGrpc.newFutureStub(channel);
        maintenance = MaintenanceGrpc.newFutureStub(channel);
        watch = WatchGrpc.newStub(channel);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        try {
            channel.awaitTermination(10, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
