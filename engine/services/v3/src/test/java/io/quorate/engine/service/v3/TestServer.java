package io.quorate.engine.service.v3;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.MaintenanceGrpc;
import io.quorate.api.proto.health.HealthGrpc;
import io.quorate.backend.memory.MemoryStorageProvider;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.config.NodeConfig;
import io.quorate.engine.node.membership.ClusterEnvironment;
import io.quorate.engine.node.runtime.NodeRuntime;
import io.quorate.engine.node.settings.Configuration;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.spi.storage.RaftLog;
import io.quorate.spi.storage.tck.InMemoryStorageEnv;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** An in-memory member whose services are hosted by grpc-java, with client stubs. */
public final class TestServer implements AutoCloseable {
    static final String CLIENT_URL = "http://127.0.0.1:2379";
    static final String PEER_URL = "http://127.0.0.1:2380";
    private static final int MAX_MESSAGE_BYTES = 64 << 20;

    public final MetricRegistry metrics = new MetricRegistry();
    public final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    public final RaftLog log;
    public final Node node;
    public final Pipeline pipeline;
    public final List<ServerServiceDefinition> services;
    public final ManagedChannel channel;
    public final KVGrpc.KVBlockingStub kv;
    public final MaintenanceGrpc.MaintenanceBlockingStub maintenance;
    public final ClusterGrpc.ClusterBlockingStub cluster;
    final HealthGrpc.HealthBlockingStub health;

    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicLong skippedNanos = new AtomicLong();
    private final Server server;
    private volatile CompletableFuture<Void> appendGate = CompletableFuture.completedFuture(null);

    public TestServer(Configuration settings) {
        this(settings, RequestPolicies.NONE);
    }

    public TestServer(Configuration settings, RequestPolicies policies) {
        this(settings, policies, Optional.empty());
    }

    public TestServer(Configuration settings, RequestPolicies policies, Optional<Tracer> tracer) {
        MemoryStorageProvider storage = new MemoryStorageProvider();
        log = gated(storage.openLog(new InMemoryStorageEnv()));
        NodeRuntime system = NodeRuntime.system();
        node =
                Node.start(
                        NodeConfig.singleMember(
                                "default", List.of(CLIENT_URL), List.of(PEER_URL), "etcd-cluster"),
                        ClusterEnvironment.STANDALONE,
                        log,
                        storage.openState(new InMemoryStorageEnv()),
                        metrics,
                        failure::complete,
                        new NodeRuntime(
                                () -> System.nanoTime() + skippedNanos.get(),
                                system.wallClock(),
                                system.ticker(),
                                system.random(),
                                system.workers()));
        node.ready().orTimeout(60, TimeUnit.SECONDS).join();
        pipeline = new Pipeline(node.api(), policies);
        services = V3Services.create(node.api(), pipeline, settings, tracer, metrics);
        server = startGrpcServer(services, executor);
        channel = newChannel(server.getPort());
        kv = KVGrpc.newBlockingStub(channel);
        maintenance = MaintenanceGrpc.newBlockingStub(channel);
        cluster = ClusterGrpc.newBlockingStub(channel);
        health = HealthGrpc.newBlockingStub(channel);
    }

    private RaftLog gated(RaftLog delegate) {
        InvocationHandler handler =
                (_, method, args) -> {
                    if (method.getName().equals("append")) appendGate.join();
                    try {
                        return method.invoke(delegate, args);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                };
        return (RaftLog)
                Proxy.newProxyInstance(
                        RaftLog.class.getClassLoader(), new Class<?>[] {RaftLog.class}, handler);
    }

    /** Blocks appends to the log, and therefore all writes, until {@link #releaseLog}. */
    public void stallLog() {
        appendGate = new CompletableFuture<>();
    }

    public void releaseLog() {
        appendGate.complete(null);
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

    /** Advances the member's monotonic clock. Requests in progress may time out. */
    public void advanceClock(Duration duration) {
        skippedNanos.addAndGet(duration.toNanos());
    }

    /** Returns the metrics in the Prometheus text format. */
    public String metricsText() {
        StringBuilder text = new StringBuilder();
        try {
            metrics.writeText(text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    @Override
    public void close() {
        releaseLog();
        channel.shutdownNow();
        server.shutdownNow();
        node.close();
        executor.close();
    }
}
