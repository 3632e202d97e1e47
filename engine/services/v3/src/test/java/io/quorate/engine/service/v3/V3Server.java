package io.quorate.engine.service.v3;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.settings.Configuration;
import io.quorate.spi.storage.HardState;
import io.quorate.spi.storage.LogEntry;
import io.quorate.spi.storage.RaftLogDecorator;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** A member whose v3 services are hosted by grpc-java, with client stubs. */
public final class V3Server extends TestMember {
    private static final int MAX_MESSAGE_BYTES = 64 << 20;

    public final StallableLog log;
    public final Pipeline pipeline;
    public final List<ServerServiceDefinition> services;
    public final ManagedChannel channel;
    public final KVGrpc.KVBlockingStub kv;
    public final MaintenanceGrpc.MaintenanceBlockingStub maintenance;
    public final ClusterGrpc.ClusterBlockingStub cluster;
    final HealthGrpc.HealthBlockingStub health;

    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final Server server;

    public V3Server() {
        this(Configuration.DEFAULT);
    }

    public V3Server(Configuration settings) {
        this(settings, RequestPolicies.NONE);
    }

    public V3Server(Configuration settings, RequestPolicies policies) {
        this(settings, policies, new StallableLog());
    }

    private V3Server(Configuration settings, RequestPolicies policies, StallableLog log) {
        super(log);
        this.log = log;
        awaitReady();
        startTicks();
        pipeline = new Pipeline(node.api(), policies);
        services =
                V3Services.create(
                        node.api(),
                        pipeline,
                        settings,
                        Optional.empty(),
                        Optional.empty(),
                        metrics);
        server = startGrpcServer(services, executor);
        channel = newChannel(server.getPort());
        kv = KVGrpc.newBlockingStub(channel);
        maintenance = MaintenanceGrpc.newBlockingStub(channel);
        cluster = ClusterGrpc.newBlockingStub(channel);
        health = HealthGrpc.newBlockingStub(channel);
    }

    public static Server startGrpcServer(
            List<ServerServiceDefinition> services, ExecutorService executor) {
        try {
            return NettyServerBuilder.forAddress(
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .executor(executor)
                    .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                    .addServices(services)
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static ManagedChannel newChannel(int port) {
        return NettyChannelBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .usePlaintext()
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .build();
    }

    @Override
    public void close() {
        log.release();
        channel.shutdownNow();
        server.shutdownNow();
        super.close();
        executor.close();
        assertNoFailure();
    }

    /** A log whose appends, and therefore all writes, can be blocked. */
    public static final class StallableLog extends RaftLogDecorator {
        private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

        private StallableLog() {
            super(memoryLog());
        }

        public void stall() {
            gate = new CompletableFuture<>();
        }

        public void release() {
            gate.complete(null);
        }

        @Override
        public CompletableFuture<Void> append(List<LogEntry> entries, HardState state) {
            gate.join();
            return delegate().append(entries, state);
        }

        @Override
        public List<LogEntry> read(long from, long to, long maxBytes) {
            return delegate().read(from, to, maxBytes);
        }
    }
}
