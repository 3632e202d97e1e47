package io.quorate.engine.service.http;

import io.helidon.http.Header;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.metrics.MetricRegistry;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/** Serves {@code /metrics} in the Prometheus text format, for any HTTP method as in etcd. */
public final class MetricsEndpoint implements HttpService {
    private static final Header CONTENT_TYPE =
            HeaderValues.createCached(
                    HeaderNames.CONTENT_TYPE,
                    "text/plain; version=0.0.4; charset=utf-8; escaping=underscores");

    private final MetricRegistry metrics;

    public MetricsEndpoint(MetricRegistry metrics) {
        this.metrics = metrics;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any("/metrics", this::handleMetrics);
    }

    private void handleMetrics(ServerRequest request, ServerResponse response) throws IOException {
        response.header(CONTENT_TYPE);
        if (request.prologue().method().equals(Method.HEAD)) {
            response.send();
            return;
        }
        try (Writer out =
                new BufferedWriter(
                        new OutputStreamWriter(response.outputStream(), StandardCharsets.UTF_8))) {
            metrics.writeText(out);
        }
    }
}
