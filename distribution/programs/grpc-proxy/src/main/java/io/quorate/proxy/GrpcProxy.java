package io.quorate.proxy;

import static java.lang.System.Logger.Level.INFO;

import com.google.protobuf.ByteString;

import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.FileDescriptors;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.ListenSocket;
import io.quorate.api.http.server.filter.OriginPolicy;
import io.quorate.api.http.server.http2.GrpcEndpoint;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.tls.TlsContexts;
import io.quorate.proxy.http.ProxyHttpEndpoints;
import io.quorate.proxy.kv.MonotonicReads;
import io.quorate.proxy.kv.RangeCache;
import io.quorate.proxy.lease.LeaseKeepAliveProxy;
import io.quorate.proxy.namespace.Namespace;
import io.quorate.proxy.upstream.UnaryCall;
import io.quorate.proxy.upstream.Upstream;
import io.quorate.proxy.watch.WatchCoalescer;

import org.jspecify.annotations.Nullable;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * An embeddable gRPC proxy in front of a cluster; {@code etcd grpc-proxy start} wraps it.
 * Thread-safe.
 */
public final class GrpcProxy implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    /** Time for in-flight RPCs to complete on shutdown. */
    private static final Duration SHUTDOWN_GRACE_PERIOD = Duration.ofSeconds(2);

    private final MetricRegistry metrics = new MetricRegistry();
    private final Upstream upstream;
    private final ProxyServices services;
    private final WatchCoalescer watchCoalescer;
    private final LeaseKeepAliveProxy leaseProxy;
    private final Registration registration;
    private final List<HttpListener> listeners = new ArrayList<>();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private @Nullable GrpcEndpoint grpcEndpoint;

    private GrpcProxy(ProxyConfig config) {
        ProxyConfig.UpstreamConfig upstreamConfig = config.upstream();
        Namespace namespace = new Namespace(ByteString.copyFromUtf8(upstreamConfig.namespace()));
        ServerMemory memory = config.listener().connections().memory();
        this.upstream =
                new Upstream(upstreamConfig.client(), upstreamConfig.syncInterval(), memory);
        this.services = new ProxyServices(upstream, namespace);
        this.watchCoalescer =
                new WatchCoalescer(upstream, namespace, memory.connections(), metrics);
        this.leaseProxy = new LeaseKeepAliveProxy(upstream);
        this.registration =
                new Registration(
                        upstream.client(),
                        services.upstreamCall(KVGrpc.getRangeMethod(), Registration.PARSED_COPIES),
                        upstreamConfig.namespace(),
                        config.advertisedAddress(),
                        hostName(),
                        config.registry());
        services.override(watchCoalescer.methodDefinition())
                .override(leaseProxy.methodDefinition());
        if (!config.advertisedAddress().isEmpty()) {
            services.override(ClusterGrpc.getMemberListMethod(), registration::memberList);
        }
        registerKvHandlers(upstreamConfig);
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }

    /**
     * Registers the KV handlers. Requests pass through the cache and then, if enabled, the
     * monotonic-read check.
     */
    private void registerKvHandlers(ProxyConfig.UpstreamConfig upstreamConfig) {
        RangeCache cache = new RangeCache(metrics, System::nanoTime);
        MonotonicReads monotonicReads = new MonotonicReads();
        int endpointCount = upstreamConfig.client().endpoints().size();
        UnaryCall rangeCall = services.upstreamCall(KVGrpc.getRangeMethod());
        UnaryOperator<UnaryCall> trackRevision =
                upstreamConfig.monotonicReads() ? monotonicReads::trackRevision : call -> call;
        services.override(
                        KVGrpc.getRangeMethod(),
                        cache.cacheReads(
                                upstreamConfig.monotonicReads()
                                        ? monotonicReads.enforceMonotonicity(
                                                rangeCall, endpointCount)
                                        : rangeCall))
                .override(
                        KVGrpc.getPutMethod(),
                        cache.invalidateOnPut(
                                trackRevision.apply(services.upstreamCall(KVGrpc.getPutMethod()))))
                .override(
                        KVGrpc.getDeleteRangeMethod(),
                        cache.invalidateOnDelete(
                                trackRevision.apply(
                                        services.upstreamCall(KVGrpc.getDeleteRangeMethod()))))
                .override(
                        KVGrpc.getTxnMethod(),
                        cache.invalidateOnTxn(
                                trackRevision.apply(services.upstreamCall(KVGrpc.getTxnMethod()))));
        // These RPCs change keys, read permissions or the available revisions, so they invalidate
        // the whole cache.
        for (MethodDescriptor<?, ?> method :
                List.of(
                        KVGrpc.getCompactMethod(),
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LockGrpc.getLockMethod(),
                        LockGrpc.getUnlockMethod(),
                        ElectionGrpc.getCampaignMethod(),
                        ElectionGrpc.getProclaimMethod(),
                        ElectionGrpc.getResignMethod(),
                        AuthGrpc.getAuthEnableMethod())) {
            services.override(method, cache.invalidateAll(services.upstreamCall(method)));
        }
    }

    /**
     * Starts a proxy and returns once it accepts clients. Does not wait for the cluster.
     *
     * @throws ConfigException if an address cannot be bound
     */
    public static GrpcProxy start(ProxyConfig config) {
        GrpcProxy proxy = new GrpcProxy(config);
        try {
            proxy.startListeners(config.listener());
            return proxy;
        } catch (RuntimeException | Error e) {
            proxy.close();
            throw e;
        }
    }

    private void startListeners(ProxyConfig.ListenerConfig listenerConfig) {
        ServerMemory memory = listenerConfig.connections().memory();
        ProxyHttpEndpoints httpEndpoints = new ProxyHttpEndpoints(upstream, metrics, memory);
        List<ServerInterceptor> interceptors = new ArrayList<>();
        interceptors.add(new OriginPolicy(Set.of(), Set.of()));
        if (listenerConfig.logRequests()) interceptors.add(new LoggingInterceptor());
        List<ServerServiceDefinition> definitions =
                services.definitions().stream()
                        .map(service -> ServerInterceptors.intercept(service, interceptors))
                        .toList();
        HttpRouting.Builder routing = HttpRouting.builder();
        httpEndpoints.addTo(routing);
        int maxConnections =
                FileDescriptors.connectionsPerListener(1 + listenerConfig.metrics().size());
        listeners.add(
                listen(
                        listenerConfig.listen(),
                        routing,
                        listenerConfig.tls(),
                        memory,
                        serverBuilder -> {
                            serverBuilder.maxTcpConnections(maxConnections);
                            grpcEndpoint =
                                    GrpcEndpoint.install(
                                            serverBuilder,
                                            definitions,
                                            listenerConfig.connections());
                        }));
        for (MemberUrl url : listenerConfig.metrics()) {
            HttpRouting.Builder metricsRouting = HttpRouting.builder();
            httpEndpoints.addTo(metricsRouting);
            listeners.add(
                    listen(
                            url,
                            metricsRouting,
                            listenerConfig.tls().map(TlsContexts::withClientAddressCheck),
                            memory,
                            serverBuilder -> serverBuilder.maxTcpConnections(maxConnections)));
        }
        var fields = LogFields.of("address", address().hostPort());
        LOG.log(INFO, "listening for gRPC proxy client requests", fields);
        LOG.log(INFO, "started gRPC proxy", fields);
    }

    private static HttpListener listen(
            MemberUrl url,
            HttpRouting.Builder routing,
            Optional<TlsContexts> tls,
            ServerMemory memory,
            Consumer<WebServerConfig.Builder> customizer) {
        ListenSocket socket = ListenSocket.bind(url, false);
        try {
            return HttpListener.start(
                    socket, routing, Optional.of(HttpHandler.NONE), tls, memory, customizer);
        } catch (RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Returns the address on which the proxy accepts clients, with the actual port if port 0 was
     * configured.
     */
    public MemberUrl address() {
        return listeners.getFirst().boundUrl();
    }

    /** Sends new RPCs to these endpoints. RPCs in flight on other members may complete there. */
    public void setEndpoints(List<String> endpoints) {
        upstream.client().setEndpoints(endpoints);
    }

    /** Returns a future that completes when the proxy has stopped. */
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    /** Refuses new connections, and stops after a grace period for in-flight RPCs. Idempotent. */
    @Override
    public void close() {
        if (!closing.compareAndSet(false, true)) {
            return;
        }
        registration.close();
        // Each step makes clients reconnect or retry, so the order matters.
        listeners.forEach(HttpListener::stopAccepting);
        if (grpcEndpoint != null) {
            var _ = grpcEndpoint.stop(SHUTDOWN_GRACE_PERIOD);
        }
        watchCoalescer.close();
        leaseProxy.close();
        if (!HttpListener.awaitDrained(
                listeners, HttpListener.DRAIN_IDLE_TIME, SHUTDOWN_GRACE_PERIOD)) {
            LOG.log(INFO, "aborting RPCs that did not complete within the shutdown grace period");
        }
        if (grpcEndpoint != null) {
            grpcEndpoint.close();
        }
        listeners.forEach(HttpListener::close);
        upstream.close();
        terminated.complete(null);
    }
}
