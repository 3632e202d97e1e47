package io.quorate.proxy.http;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRouting;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.proxy.upstream.Upstream;

import java.io.IOException;

/**
 * The proxy's HTTP endpoints. {@code /metrics} returns a member's metrics and {@code
 * /proxy/metrics} the proxy's own. {@code /health} and {@code /proxy/health} report whether the
 * cluster responds through the proxy.
 */
public final class ProxyHttpEndpoints {
    private static final Header PROMETHEUS_CONTENT_TYPE =
            HeaderValues.createCached(HeaderNames.CONTENT_TYPE, "text/plain; version=0.0.4");

    /** Allowance for a member's metrics, which are held as bytes, as text and as bytes again. */
    private static final int MEMBER_METRICS_BYTES = 1 << 20;

    private final Upstream upstream;
    private final ServerMemory memory;
    private final MetricRegistry metrics;
    private final MemberHttpClient memberClient;

    public ProxyHttpEndpoints(Upstream upstream, MetricRegistry metrics, ServerMemory memory) {
        this.memory = memory;
        this.upstream = upstream;
        this.metrics = metrics;
        this.memberClient = new MemberHttpClient(upstream.client());
    }

    /**
     * Adds the routes. Call this method after adding all other routes, because the last route
     * matches every path.
     */
    public void addTo(HttpRouting.Builder routing) {
        routing.any("/metrics", this::serveMemberMetrics);
        routing.any("/proxy/metrics", this::serveProxyMetrics);
        routing.any("/health", PlainResponses.allowOnlyGet(this::serveHealth));
        routing.any("/proxy/health", PlainResponses.allowOnlyGet(this::serveHealth));
        routing.any(PlainResponses::notFound);
    }

    private void serveMemberMetrics(ServerRequest request, ServerResponse response) {
        try (var charge = new BufferCharge(memory)) {
            if (!charge.tryResize(MEMBER_METRICS_BYTES, ServerMemory.Priority.RELAYED)) {
                PlainResponses.sendError(
                        request,
                        response,
                        Status.TOO_MANY_REQUESTS_429,
                        ServerMemory.OVERLOAD_MESSAGE);
                return;
            }
            String body = memberClient.get("/metrics");
            response.header(PROMETHEUS_CONTENT_TYPE);
            PlainResponses.send(request, response, body);
        } catch (IOException e) {
            PlainResponses.sendError(
                    request,
                    response,
                    Status.INTERNAL_SERVER_ERROR_500,
                    String.valueOf(e.getMessage()));
        }
    }

    private void serveProxyMetrics(ServerRequest request, ServerResponse response)
            throws IOException {
        StringBuilder text = new StringBuilder();
        metrics.writeText(text);
        response.header(PROMETHEUS_CONTENT_TYPE);
        PlainResponses.send(request, response, text.toString());
    }

    private void serveHealth(ServerRequest request, ServerResponse response) {
        String reason = upstream.checkHealth();
        boolean healthy = reason.isEmpty();
        String body =
                "{\"health\":\"%s\",\"reason\":\"%s\"}"
                        .formatted(healthy, reason.replace("\\", "\\\\").replace("\"", "\\\""));
        if (healthy) {
            response.header(PlainResponses.TEXT_PLAIN);
            PlainResponses.send(request, response, body);
        } else {
            PlainResponses.sendError(request, response, Status.SERVICE_UNAVAILABLE_503, body);
        }
    }
}
