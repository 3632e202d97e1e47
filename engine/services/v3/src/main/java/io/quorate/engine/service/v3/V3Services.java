package io.quorate.engine.service.v3;

import static io.quorate.engine.node.settings.MemberSettings.MAX_TXN_OPS;
import static io.quorate.engine.node.settings.ObservabilitySettings.METRICS;
import static io.quorate.engine.node.settings.ObservabilitySettings.WARNING_UNARY_REQUEST_DURATION;
import static io.quorate.engine.node.settings.SecuritySettings.BCRYPT_COST;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.engine.auth.Passwords;
import io.quorate.engine.node.Node;
import io.quorate.engine.node.settings.MemberSettings;
import io.quorate.engine.service.extension.CallAuthenticator;
import io.quorate.engine.service.policy.RequestPolicies;
import io.quorate.engine.service.tracing.Tracer;
import io.quorate.engine.service.v3.concurrency.ElectionService;
import io.quorate.engine.service.v3.concurrency.LockQueue;
import io.quorate.engine.service.v3.concurrency.LockService;
import io.quorate.engine.service.v3.config.ServiceSettings;
import io.quorate.engine.service.v3.convert.GrpcStatuses;
import io.quorate.engine.service.v3.convert.Responses;
import io.quorate.engine.service.v3.interceptor.AuditInterceptor;
import io.quorate.engine.service.v3.interceptor.AuthInterceptor;
import io.quorate.engine.service.v3.interceptor.LearnerInterceptor;
import io.quorate.engine.service.v3.interceptor.MetricsInterceptor;
import io.quorate.engine.service.v3.interceptor.PreconditionInterceptor;
import io.quorate.engine.service.v3.interceptor.RateLimitInterceptor;
import io.quorate.engine.service.v3.interceptor.RequireLeaderInterceptor;
import io.quorate.engine.service.v3.interceptor.SlowRequestInterceptor;
import io.quorate.engine.service.v3.response.ResponseStreamer;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.service.v3.service.AuthService;
import io.quorate.engine.service.v3.service.ClusterService;
import io.quorate.engine.service.v3.service.HealthService;
import io.quorate.engine.service.v3.service.KvService;
import io.quorate.engine.service.v3.service.LeaseService;
import io.quorate.engine.service.v3.service.MaintenanceService;
import io.quorate.engine.service.v3.service.ReadMetrics;
import io.quorate.engine.service.v3.tracing.TracingInterceptor;
import io.quorate.engine.service.v3.watch.WatchService;

import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Creates all services of the v3 API for one node. They run on any {@code io.grpc} server that
 * gives each call a thread that may block.
 */
public final class V3Services {
    private static final System.Logger LOG = System.getLogger("io.quorate.engine.service.v3");

    private V3Services() {}

    /**
     * Creates the services, each behind the same interceptor chain. From the outside in: tracing,
     * slow-request logging, metrics, precondition checks, authentication, audit logging and rate
     * limits.
     *
     * @param node must outlive the services
     * @param policies the audit trail and rate limits
     * @param tracer empty if tracing is disabled
     * @param metrics receives the metrics of every method and the quota gauge immediately
     */
    public static List<ServerServiceDefinition> create(
            Node node,
            ServiceSettings settings,
            RequestPolicies policies,
            Optional<Tracer> tracer,
            MetricRegistry metrics) {
        metrics.gauge(
                "etcd_server_quota_backend_bytes",
                "Current backend storage quota size in bytes.",
                () -> MemberSettings.effectiveQuotaBytes(settings.values()));
        ScheduledExecutorService timer = newTimer();
        AuthInterceptor authenticator = new AuthInterceptor(node, settings.certificateUser());
        List<ServerServiceDefinition> services =
                createServices(node, authenticator, settings, metrics, timer);
        LongSupplier clock = System::nanoTime;
        // The last interceptor is the outermost.
        List<ServerInterceptor> chain = new ArrayList<>();
        policies.limits()
                .ifPresent(limits -> chain.add(new RateLimitInterceptor(limits, authenticator)));
        policies.audit()
                .ifPresent(trail ->
                        chain.add(
                                new AuditInterceptor(
                                        trail, authenticator, InstantSource.system())));
        chain.addAll(
                List.of(
                        authenticator,
                        new RequireLeaderInterceptor(
                                node::expectsLeader, node.electionTimeout().toNanos(), timer),
                        new LearnerInterceptor(node::isLearner),
                        new PreconditionInterceptor(
                                () -> node.state().membership().clusterVersion().isPresent(),
                                node::expectsLeader,
                                metrics),
                        new MetricsInterceptor(
                                services,
                                settings.get(METRICS).equals("extensive"),
                                metrics,
                                clock),
                        new SlowRequestInterceptor(
                                settings.get(WARNING_UNARY_REQUEST_DURATION), clock, LOG)));
        tracer.ifPresent(present -> chain.add(new TracingInterceptor(present)));
        return services.stream()
                .map(service -> ServerInterceptors.intercept(service, chain))
                .toList();
    }

    /** Creates the services without tracing, auditing or rate limits. */
    public static List<ServerServiceDefinition> create(
            Node node, ServiceSettings settings, MetricRegistry metrics) {
        return create(node, settings, RequestPolicies.NONE, Optional.empty(), metrics);
    }

    /** Returns the authentication of these services, for APIs that are layered on top of them. */
    public static CallAuthenticator authenticator(Node node, ServiceSettings settings) {
        AuthInterceptor interceptor = new AuthInterceptor(node, settings.certificateUser());
        return (call, headers) -> {
            try {
                return interceptor.authenticate(call, headers).user();
            } catch (RuntimeException e) {
                throw GrpcStatuses.status(e).asRuntimeException();
            }
        };
    }

    /** Creates a timer whose thread exits when idle, so that it needs no shutdown. */
    private static ScheduledExecutorService newTimer() {
        var timer =
                new ScheduledThreadPoolExecutor(
                        1, Thread.ofPlatform().daemon().name("services-timer").factory());
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(1, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
        return timer;
    }

    private static List<ServerServiceDefinition> createServices(
            Node node,
            AuthInterceptor authenticator,
            ServiceSettings settings,
            MetricRegistry metrics,
            ScheduledExecutorService timer) {
        Responses responses = new Responses(node);
        ResponseStreamer streamer =
                new ResponseStreamer(
                        node.state(), responses, node.memory().responses(), System::nanoTime);
        LockQueue lockQueue = new LockQueue(node, authenticator, settings.get(MAX_TXN_OPS));
        return List.of(
                StreamedResponse.allowIn(
                        new KvService(
                                        node,
                                        authenticator,
                                        settings,
                                        responses,
                                        streamer,
                                        new ReadMetrics(metrics, System::nanoTime))
                                .bindService()),
                new ClusterService(node, authenticator, responses, InstantSource.system())
                        .bindService(),
                new MaintenanceService(node, authenticator, settings, responses, metrics)
                        .bindService(),
                new HealthService(() -> node.stallReason().isEmpty(), timer).bindService(),
                new WatchService(
                                node,
                                authenticator,
                                settings,
                                responses,
                                metrics,
                                timer,
                                RandomGenerator.getDefault())
                        .bindService(),
                StreamedResponse.allowIn(
                        new LeaseService(node, authenticator, responses, streamer).bindService()),
                StreamedResponse.allowIn(
                        new AuthService(
                                        node,
                                        authenticator,
                                        new Passwords(settings.get(BCRYPT_COST)),
                                        responses,
                                        streamer)
                                .bindService()),
                new LockService(lockQueue, responses).bindService(),
                StreamedResponse.allowIn(
                        new ElectionService(node, lockQueue, responses, streamer).bindService()));
    }
}
