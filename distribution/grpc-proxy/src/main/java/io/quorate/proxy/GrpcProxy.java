package io.quorate.proxy;

import static java.lang.System.Logger.Level.INFO;

import com.google.protobuf.ByteString;

import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.helidon.webserver.http.HttpRouting;
import io.quorate.api.grpc.Traffic;
import io.quorate.api.listener.ConfigException;
import io.quorate.api.listener.FileDescriptors;
import io.quorate.api.listener.GrpcMount;
import io.quorate.api.listener.Listener;
import io.quorate.api.listener.OriginPolicy;
import io.quorate.api.proto.AuthGrpc;
import io.quorate.api.proto.ClusterGrpc;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.text.LogFields;
import io.quorate.api.text.MemberUrl;
import io.quorate.engine.metrics.MetricRegistry;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/**
 * A gRPC proxy as a library: clients in front, a cluster behind. {@code etcd grpc-proxy start} is
 * this and a command line. Any thread.
 */
public final class GrpcProxy implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    /** How long calls in flight may take to end. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    private final MetricRegistry metrics = new MetricRegistry();
    private final Upstream upstream;
    private final ProxyServices services;
    private final Watches watches;
    private final LeaseCalls leases;
    private final Registration registration;
    private final List<Listener> listeners = new ArrayList<>();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private GrpcMount mount;

    private GrpcProxy(ProxyConfig config) {
        ProxyConfig.Back back = config.back();
        Namespace namespace = new Namespace(ByteString.copyFromUtf8(back.namespace()));
        this.upstream = new Upstream(back.members(), back.syncInterval());
        this.services = new ProxyServices(upstream, namespace);
        this.watches = new Watches(upstream, namespace, metrics);
        this.leases = new LeaseCalls(upstream);
        this.registration =
                new Registration(
                        upstream.client(),
                        services.members(KVGrpc.getRangeMethod()),
                        services.members(KVGrpc.getPutMethod()),
                        config.advertised(),
                        hostName(),
                        config.registry());
        services.with(watches.method()).with(leases.method());
        if (!config.advertised().isEmpty()) {
            services.with(ClusterGrpc.getMemberListMethod(), registration::list);
        }
        serveKeys(back);
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }

    /** Keys and values, with the cache before and, where wanted, order behind it. */
    private void serveKeys(ProxyConfig.Back back) {
        RangeCache cache = new RangeCache(metrics, System::nanoTime);
        Ordering ordering = new Ordering();
        int members = back.members().endpoints().size();
        UnaryCall range = services.members(KVGrpc.getRangeMethod());
        UnaryOperator<UnaryCall> seen = back.ordered() ? ordering::watching : call -> call;
        services.with(
                        KVGrpc.getRangeMethod(),
                        cache.reads(back.ordered() ? ordering.reads(range, members) : range))
                .with(
                        KVGrpc.getPutMethod(),
                        cache.puts(seen.apply(services.members(KVGrpc.getPutMethod()))))
                .with(
                        KVGrpc.getDeleteRangeMethod(),
                        cache.deletes(seen.apply(services.members(KVGrpc.getDeleteRangeMethod()))))
                .with(
                        KVGrpc.getTxnMethod(),
                        cache.transactions(seen.apply(services.members(KVGrpc.getTxnMethod()))));
        // These change keys, or who may read them, or which revisions there are.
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
            services.with(method, cache.others(services.members(method)));
        }
    }

    /**
     * Starts a proxy; returns when clients are served. Members are not waited for.
     *
     * @throws ConfigException for an address that cannot be bound
     */
    public static GrpcProxy start(ProxyConfig config) {
        GrpcProxy proxy = new GrpcProxy(config);
        try {
            proxy.open(config.front());
            return proxy;
        } catch (RuntimeException | Error e) {
            proxy.close();
            throw e;
        }
    }

    private void open(ProxyConfig.Front front) {
        Pages pages = new Pages(upstream, metrics);
        List<ServerInterceptor> chain = new ArrayList<>();
        chain.add(new OriginPolicy(Set.of(), Set.of()));
        if (front.logCalls()) chain.add(new CallLog());
        List<ServerServiceDefinition> all =
                services.all().stream()
                        .map(one -> ServerInterceptors.intercept(one, chain))
                        .toList();
        HttpRouting.Builder routing = HttpRouting.builder();
        pages.addTo(routing);
        int connections = FileDescriptors.connectionsPerListener(1 + front.metrics().size());
        listeners.add(
                Listener.start(
                        front.listen(),
                        routing,
                        front.tls(),
                        false,
                        web -> {
                            web.maxTcpConnections(connections);
                            mount = GrpcMount.install(web, all, front.connections(), Traffic.NONE);
                        }));
        for (MemberUrl url : front.metrics()) {
            HttpRouting.Builder alone = HttpRouting.builder();
            pages.addTo(alone);
            listeners.add(
                    Listener.start(
                            url,
                            alone,
                            front.tls(),
                            false,
                            web -> web.maxTcpConnections(connections)));
        }
        LOG.log(INFO, "started gRPC proxy", LogFields.of("address", address().hostPort()));
    }

    /** Where clients connect; a port that the system chose is filled in. */
    public MemberUrl address() {
        return listeners.getFirst().bound();
    }

    /** From now on calls go to these members; what runs at others may end there. */
    public void useMembers(List<String> endpoints) {
        upstream.client().useEndpoints(endpoints);
    }

    /** Completes when the proxy has ended. */
    public CompletableFuture<Void> terminated() {
        return terminated.copy();
    }

    /** Calls in flight may end within a grace, then nothing is served. Harmless when repeated. */
    @Override
    public void close() {
        if (!closing.compareAndSet(false, true)) {
            return;
        }
        registration.close();
        // Streams would go on for ever: they end first, so that the grace is for the others.
        watches.close();
        leases.close();
        if (mount != null) {
            drain();
        }
        listeners.forEach(Listener::close);
        if (mount != null) {
            mount.close();
        }
        upstream.close();
        terminated.complete(null);
    }

    private void drain() {
        try {
            mount.stop(GRACE).get(GRACE.toMillis() + 500, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.log(INFO, "cutting calls that did not end in time");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
