package io.quorate.engine.service.v3;

import static io.quorate.engine.settings.MemberSettings.MAX_TXN_OPS;
import static io.quorate.engine.settings.ObservabilitySettings.METRICS;
import static io.quorate.engine.settings.ObservabilitySettings.WARNING_UNARY_REQUEST_DURATION;
import static io.quorate.engine.settings.SecuritySettings.BCRYPT_COST;

import io.grpc.ServerServiceDefinition;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.Threads;
import io.quorate.api.common.Watchdog;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.Cluster;
import io.quorate.engine.node.Kv;
import io.quorate.engine.node.Maintenance;
import io.quorate.engine.node.NodeApi;
import io.quorate.engine.node.metrics.RequestFormatter;
import io.quorate.engine.service.pipeline.Pipeline;
import io.quorate.engine.service.pipeline.RequestContext;
import io.quorate.engine.service.support.SupportCollector;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.v3.concurrency.ElectionService;
import io.quorate.engine.service.v3.concurrency.LockQueue;
import io.quorate.engine.service.v3.concurrency.LockService;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.rpc.GrpcPipeline;
import io.quorate.engine.service.v3.rpc.LeaderMonitor;
import io.quorate.engine.service.v3.rpc.Preconditions;
import io.quorate.engine.service.v3.rpc.Route;
import io.quorate.engine.service.v3.rpc.RpcMetrics;
import io.quorate.engine.service.v3.rpc.SlowRequestLog;
import io.quorate.engine.service.v3.service.AuthService;
import io.quorate.engine.service.v3.service.ClusterService;
import io.quorate.engine.service.v3.service.HealthService;
import io.quorate.engine.service.v3.service.KvService;
import io.quorate.engine.service.v3.service.LeaseService;
import io.quorate.engine.service.v3.service.MaintenanceService;
import io.quorate.engine.service.v3.service.ReadMetrics;
import io.quorate.engine.service.v3.service.SupportService;
import io.quorate.engine.service.v3.watch.WatchService;
import io.quorate.engine.settings.Configuration;
import io.quorate.engine.settings.MemberSettings;

import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Creates all services of the v3 API for one node. They run on any {@code io.grpc} server that
 * gives each call a thread that may block.
 */
public final class V3Services {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.v3");

    private V3Services() {}

    /**
     * Creates the services, all behind one pipeline.
     *
     * @param node must outlive the services
     * @param tracer empty if tracing is disabled
     * @param support empty to omit the support service
     * @param metrics receives the metrics of every method and the quota gauge immediately
     */
    public static List<ServerServiceDefinition> create(
            NodeApi node,
            Pipeline pipeline,
            Configuration settings,
            Optional<Tracer> tracer,
            Optional<SupportCollector> support,
            MetricRegistry metrics) {
        metrics.gauge(
                "etcd_server_quota_backend_bytes",
                "Current backend storage quota size in bytes.",
                () -> MemberSettings.effectiveQuotaBytes(settings));
        ScheduledThreadPoolExecutor timer = Threads.newTimer("services-timer");
        Watchdog.current().watch("services-timer", timer);
        Cluster cluster = node.cluster();
        boolean recordLatency = settings.get(METRICS).equals("extensive");
        var grpc =
                new GrpcPipeline(
                        pipeline,
                        new Preconditions(
                                () -> cluster.membership().clusterVersion().isPresent(),
                                cluster::expectsLeader,
                                () -> cluster.isLearner() && !cluster.isReplica(),
                                metrics),
                        new LeaderMonitor(
                                cluster::expectsLeader,
                                node.kv()::isRefusingClients,
                                cluster.electionTimeout().toNanos(),
                                timer),
                        method -> new RpcMetrics(method, recordLatency, metrics),
                        new SlowRequestLog(
                                settings.get(WARNING_UNARY_REQUEST_DURATION),
                                new RequestFormatter(settings),
                                System::nanoTime,
                                LOG,
                                metrics),
                        tracer);
        return grpc.bind(routes(node, settings, support, metrics, timer));
    }

    private static List<Route<?, ?>> routes(
            NodeApi node,
            Configuration settings,
            Optional<SupportCollector> support,
            MetricRegistry metrics,
            ScheduledExecutorService timer) {
        Kv kv = node.kv();
        Maintenance maintenance = node.maintenance();
        MemoryPool raft = node.memory().raft();
        MemoryPool renewals = raft.partition(raft.capacityBytes());
        var responses = new Responses(node.cluster());
        var streamer = new ResponseStreamer(kv, responses, node.memory().responses());
        var readMetrics = new ReadMetrics(settings, metrics, System::nanoTime);
        var passwords = new Passwords(settings.get(BCRYPT_COST));
        var auth = new AuthService(node.auth(), kv, passwords, responses, streamer);
        int maxTxnOps = settings.get(MAX_TXN_OPS);
        Function<RequestContext, LockQueue> queues =
                context -> new LockQueue(kv, node.leases(), node.watches(), maxTxnOps, context);
        return Stream.of(
                        new KvService(kv, maintenance, settings, responses, streamer, readMetrics)
                                .routes(),
                        new WatchService(
                                        node.watches(),
                                        settings,
                                        responses,
                                        metrics,
                                        timer,
                                        RandomGenerator.getDefault())
                                .routes(),
                        new LeaseService(node.leases(), kv, responses, streamer, renewals).routes(),
                        new ClusterService(node.cluster(), responses, InstantSource.system())
                                .routes(),
                        new MaintenanceService(
                                        maintenance,
                                        node.cluster(),
                                        kv,
                                        settings,
                                        responses,
                                        metrics)
                                .routes(),
                        auth.routes(),
                        support.map(collector -> new SupportService(collector, auth).routes())
                                .orElse(List.of()),
                        new HealthService(
                                        () ->
                                                maintenance.stallReason().isEmpty()
                                                        && !kv.isRefusingClients(),
                                        timer)
                                .routes(),
                        new LockService(queues, responses).routes(),
                        new ElectionService(
                                        queues,
                                        node.watches(),
                                        responses,
                                        streamer,
                                        node.memory().connections())
                                .routes())
                .flatMap(List::stream)
                .toList();
    }
}
