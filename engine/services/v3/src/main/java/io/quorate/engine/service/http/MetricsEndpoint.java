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
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/** Serves {@code /metrics} in the Prometheus text format, for any HTTP method as in etcd. */
public final class MetricsEndpoint implements HttpService {
    private static final Header CONTENT_TYPE =
            HeaderValues.createCached(
                    HeaderNames.CONTENT_TYPE,
                    "text/plain; version=0.0.4; charset=utf-8; escaping=underscores");

    /** Matches an {@code Accept-Encoding} that lists gzip, unless its weight is zero. */
    private static final Pattern ACCEPTS_GZIP =
            Pattern.compile("(?i)(?:^|,)\\s*+gzip\\s*+(?:$|,|;\\s*+q=[0.]*+[1-9])");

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
        boolean gzip =
                request.headers().all(HeaderNames.ACCEPT_ENCODING, List::of).stream()
                        .anyMatch(ACCEPTS_GZIP.asPredicate());
        if (gzip) response.header(HeaderNames.CONTENT_ENCODING, "gzip");
        if (request.prologue().method().equals(Method.HEAD)) {
            response.send();
        } else if (gzip) {
            // Compresses first, so that a slow client does not hold the deflater's native memory.
            var compressed = new ByteArrayOutputStream();
            writeAndClose(new GZIPOutputStream(compressed));
            response.send(compressed.toByteArray());
        } else {
            writeAndClose(response.outputStream());
        }
    }

    private void writeAndClose(OutputStream target) throws IOException {
        try (Writer out =
                new BufferedWriter(new OutputStreamWriter(target, StandardCharsets.UTF_8))) {
            metrics.writeText(out);
        }
    }
}
