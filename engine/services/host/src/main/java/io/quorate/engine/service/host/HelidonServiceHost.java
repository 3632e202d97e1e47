package io.quorate.engine.service.host;

import io.grpc.BindableService;
import io.helidon.common.tls.Tls;
import io.helidon.webserver.WebServer;
import io.helidon.webserver.WebServerConfig;
import io.helidon.webserver.http.FilterChain;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.ServerResponse;
import io.helidon.webserver.http1.Http1Config;
import io.helidon.webserver.http1.Http1ConnectionSelector;
import io.helidon.webserver.http2.Http2Config;
import io.helidon.webserver.http2.Http2ConnectionSelector;
import io.quorate.api.common.ConfigException;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.http.server.filter.BrowserFilter;
import io.quorate.api.http.server.filter.OriginPolicy;
import io.quorate.engine.service.extension.ServiceHost;
import io.quorate.engine.service.extension.ServiceHostEnv;
import io.quorate.engine.service.host.call.MemberAccess;
import io.quorate.engine.service.host.call.PluginRunner;
import io.quorate.engine.service.host.connection.GuardedConnection;
import io.quorate.engine.service.host.connection.GuardedSelector;
import io.quorate.engine.service.host.connection.GuardedStream;
import io.quorate.engine.service.host.connection.LargeHeaders;
import io.quorate.engine.service.host.grpc.GrpcServices;
import io.quorate.engine.service.host.grpc.GrpcStreamSelector;
import io.quorate.engine.service.host.rest.PluginApplication;
import io.quorate.engine.service.host.rest.RestHandler;
import io.quorate.spi.service.ServiceSet;

import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Serves service plugins on one Helidon WebServer per URL. Service discovery is off, and all
 * components are configured here, so the member's other listeners are not affected.
 */
public final class HelidonServiceHost implements ServiceHost {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.host");

    /** Memory is the actual limit. Helidon ends a connection that appears to exceed this one. */
    private static final int MAX_STREAMS_PER_CONNECTION = 8192;

    private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

    private static final Duration TIMEOUT_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final GrpcServices grpcServices = new GrpcServices();
    private final Map<String, PluginApplication> applications = new HashMap<>();
    private final Map<PluginRunner, List<Object>> dependencies = new LinkedHashMap<>();
    private final List<WebServer> servers = new ArrayList<>();
    private final List<CompletableFuture<Void>> shutdowns = new ArrayList<>();

    /** Called by {@link java.util.ServiceLoader}. */
    public HelidonServiceHost() {
        SharedLibraries.pinJersey();
    }

    @Override
    public void add(String plugin, Supplier<ServiceSet> opener, Duration timeout) {
        SharedLibraries.registerGrpcProviders();
        ServiceSet services = opener.get();
        PluginRunner runner = new PluginRunner(plugin, timeout);
        dependencies.put(runner, services.dependencies());
        PluginApplication application = new PluginApplication(runner, services);
        for (Class<?> type : services.grpcServices()) {
            if (!BindableService.class.isAssignableFrom(type)) {
                throw new IllegalStateException(
                        type.getName() + " is not an io.grpc.BindableService");
            }
            grpcServices.add(
                    runner, () -> ((BindableService) application.instantiate(type)).bindService());
        }
        applications.put(plugin, application);
    }

    @Override
    public void start(ServiceHostEnv env) {
        SharedLibraries.keepSerialFilter();
        PluginRunner reflection = new PluginRunner("grpc-reflection", env.timeout());
        dependencies.put(reflection, List.of());
        grpcServices.addReflection(reflection);
        MemberAccess member = new MemberAccess(env);
        RestHandler rest = new RestHandler(applications, member);
        for (MemberUrl url : env.urls()) {
            WebServer server = configure(url, env, member, rest).build();
            servers.add(server);
            if (!server.start().isRunning()) {
                throw new ConfigException(
                        "cannot listen on " + url + "; check --listen-extension-urls");
            }
            LOG.log(
                    System.Logger.Level.INFO,
                    "serving service plugins",
                    LogFields.of(
                            "address",
                            MemberUrl.hostPort(url.host(), server.port()),
                            "tls",
                            url.isSecure(),
                            "plugins",
                            List.copyOf(applications.keySet())));
        }
    }

    private WebServerConfig.Builder configure(
            MemberUrl url, ServiceHostEnv env, MemberAccess member, RestHandler rest) {
        ServiceHostEnv.Origins origins = env.origins();
        HttpRouting.Builder routing =
                HttpRouting.builder()
                        .addFilter((chain, request, response) -> trackRequest(chain, response))
                        .addFilter(new ConnectionCloseFilter())
                        .addFilter(
                                origins.cors().isEmpty()
                                        ? BrowserFilter.sameOriginOnly(
                                                origins.hostAllowlist(), origins.hostNames())
                                        : new BrowserFilter(
                                                origins.hostAllowlist(),
                                                origins.cors(),
                                                origins.hostNames()))
                        .any(rest);
        WebServerConfig.Builder builder =
                WebServer.builder()
                        .featuresDiscoverServices(false)
                        .protocolsDiscoverServices(false)
                        .shutdownHook(false)
                        .shutdownGracePeriod(GRACE_PERIOD)
                        .bindAddress(url.address())
                        .connectionOptions(options -> options.tcpNoDelay(true))
                        .maxTcpConnections(
                                Math.clamp(
                                        member.memory().maxConnections() / env.urls().size(),
                                        1,
                                        env.maxConnections()))
                        .maxPayloadSize(env.maxMessageBytes())
                        .idleConnectionPeriod(TIMEOUT_CHECK_INTERVAL)
                        .addConnectionSelector(selector(env, member))
                        .routing(routing)
                        .addRouting(
                                grpcServices.routing(
                                        member,
                                        new OriginPolicy(origins.cors(), origins.hostNames())));
        if (env.reusePort()) {
            builder.putListenerSocketOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        // The context applies the client port's protocols, certificate checks and reloading.
        if (url.isSecure()) builder.tls(Tls.builder().sslContext(env.tls().orElseThrow()).build());
        return builder;
    }

    private static GuardedSelector selector(ServiceHostEnv env, MemberAccess member) {
        Duration stallTimeout = env.timeout().multipliedBy(2);
        Http1Config http1 =
                Http1Config.builder().maxHeadersSize(GuardedSelector.MAX_HEADER_BYTES).build();
        Http2Config http2 =
                Http2Config.builder()
                        // With fewer than four frames per window, Helidon returns credit without a
                        // race (ADR 4, D2).
                        .initialWindowSize(Http2Frames.DEFAULT_WINDOW_BYTES)
                        .maxFrameSize(Http2Frames.DEFAULT_MAX_FRAME_BYTES)
                        .maxHeaderListSize(GuardedSelector.MAX_HEADER_BYTES)
                        .maxConcurrentStreams(MAX_STREAMS_PER_CONNECTION)
                        // A reset stream stays charged until its thread ends, so resets need no
                        // limit (D5).
                        .maxRapidResets(-1)
                        .flowControlTimeout(stallTimeout)
                        .build();
        return new GuardedSelector(
                Http1ConnectionSelector.builder().config(http1).build(),
                Http2ConnectionSelector.builder()
                        .http2Config(http2)
                        .addSubProtocolSelector(new GrpcStreamSelector(env.maxMessageBytes()))
                        .build(),
                member.memory(),
                stallTimeout,
                env.isRevoked(),
                env.ready());
    }

    private static void trackRequest(FilterChain chain, ServerResponse response) {
        response.beforeSend(() -> LargeHeaders.excludeFromTable(response.headers()));
        GuardedConnection connection = GuardedConnection.current();
        connection.beginRequest();
        try {
            chain.proceed();
        } finally {
            connection.endRequest();
            GuardedStream.current().ifPresent(GuardedStream::onResponseEnd);
        }
    }

    @Override
    public void stopAccepting() {
        for (WebServer server : servers) {
            shutdowns.add(
                    CompletableFuture.runAsync(
                            server::stop, Thread.ofPlatform().name("stop-extension")::start));
        }
        servers.clear();
    }

    @Override
    public void awaitDrained() {
        shutdowns.forEach(CompletableFuture::join);
    }

    @Override
    public void close() {
        stopAccepting();
        awaitDrained();
        dependencies.forEach((runner, objects) -> {
            for (Object object : objects) {
                if (object instanceof AutoCloseable closeable) runner.closeDependency(closeable);
            }
            runner.close();
        });
        dependencies.clear();
    }
}
