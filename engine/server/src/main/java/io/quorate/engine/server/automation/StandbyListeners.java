package io.quorate.engine.server.automation;

import static io.quorate.engine.settings.MemberSettings.LISTEN_PEER_URLS;
import static io.quorate.engine.settings.MemberSettings.SOCKET_REUSE_PORT;
import static io.quorate.engine.settings.ObservabilitySettings.LISTEN_METRICS_URLS;

import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.server.HttpListener;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.tls.TlsContexts;
import io.quorate.engine.server.config.ServerConfig;
import io.quorate.engine.server.network.ServerTls;
import io.quorate.engine.service.http.HealthChecks.Probe;
import io.quorate.engine.service.http.MetricsEndpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Serves probes and the membership status on a member's ports while no member runs. Other requests
 * get the status 503 and the reason. The {@code open} methods do nothing if the listeners are open,
 * and throw {@link io.quorate.api.common.ConfigException} if an address cannot be bound. Not
 * thread-safe.
 */
public final class StandbyListeners implements AutoCloseable {
    private static final int MAX_CONNECTIONS = 256;

    private final ServerConfig config;
    private final ServerTls tls;
    private final ProgressReporter progress;
    private final MetricRegistry metrics = new MetricRegistry();
    private final List<HttpListener> probeListeners = new ArrayList<>();
    private final List<HttpListener> peerListeners = new ArrayList<>();

    public StandbyListeners(ServerConfig config, ServerTls tls, ProgressReporter progress) {
        this.config = config;
        this.tls = tls;
        this.progress = progress;
        progress.register(metrics);
    }

    /** Reports on {@code --listen-metrics-urls} that the process is live, but not ready. */
    public void openProbes() {
        open(
                probeListeners,
                config.get(LISTEN_METRICS_URLS),
                tls.client().map(TlsContexts::withClientAddressCheck),
                this::addProbes);
    }

    private void addProbes(HttpRules rules) {
        rules.get(
                        "/livez",
                        (request, response) -> PlainResponses.sendText(request, response, "ok\n"))
                .register(new MetricsEndpoint(metrics));
    }

    /** Returns what the probes report, even if they are not open. Thread-safe. */
    public Optional<String> failure(Probe probe) {
        return switch (probe) {
            case LIVEZ -> Optional.empty();
            case READYZ -> Optional.of(progress.current().description());
        };
    }

    /** Returns the text of {@code /metrics}. Thread-safe. */
    public String metrics() {
        return metrics.toText();
    }

    private void sendUnavailable(ServerRequest request, ServerResponse response) {
        PlainResponses.sendError(
                request,
                response,
                Status.SERVICE_UNAVAILABLE_503,
                progress.current().description());
    }

    /** Serves an endpoint on {@code --listen-peer-urls}. */
    public void openPeerPorts(HttpService endpoint) {
        open(peerListeners, config.get(LISTEN_PEER_URLS), tls.peer(), endpoint);
    }

    private void open(
            List<HttpListener> listeners,
            List<MemberUrl> urls,
            Optional<TlsContexts> contexts,
            HttpService service) {
        if (!listeners.isEmpty()) return;
        for (MemberUrl url : urls) {
            listeners.add(
                    HttpListener.start(
                            url,
                            HttpRouting.builder().register(service).any(this::sendUnavailable),
                            contexts,
                            config.get(SOCKET_REUSE_PORT),
                            listener -> listener.maxTcpConnections(MAX_CONNECTIONS)));
        }
    }

    /** Releases the metrics URLs for a member. */
    public void closeProbes() {
        probeListeners.forEach(HttpListener::close);
        probeListeners.clear();
    }

    /** Releases the peer URLs for a member. */
    public void closePeerPorts() {
        peerListeners.forEach(HttpListener::close);
        peerListeners.clear();
    }

    @Override
    public void close() {
        closePeerPorts();
        closeProbes();
    }
}
