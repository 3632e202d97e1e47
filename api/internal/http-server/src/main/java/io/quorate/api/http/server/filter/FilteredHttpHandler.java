package io.quorate.api.http.server.filter;

import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.nio.charset.StandardCharsets;

/**
 * Applies the {@link HostAllowlistFilter}, the {@link CorsFilter} and, for every HTTP method, the
 * {@link OriginPolicy} before it delegates to a handler.
 */
public final class FilteredHttpHandler implements HttpHandler {
    private static final HeaderFields PLAIN_TEXT_HEADERS =
            HeaderFields.of(
                    "Content-Type",
                    "text/plain; charset=utf-8",
                    "X-Content-Type-Options",
                    "nosniff");
    private static final ResponseHead MISDIRECTED = new ResponseHead(421, PLAIN_TEXT_HEADERS);
    private static final ResponseHead FORBIDDEN = new ResponseHead(403, PLAIN_TEXT_HEADERS);
    private static final ResponseHead OPTIONS_RESPONSE = new ResponseHead(200, HeaderFields.of());

    private final HttpHandler delegate;
    private final HostAllowlistFilter hostAllowlist;
    private final CorsFilter corsFilter;

    public FilteredHttpHandler(
            HttpHandler delegate, HostAllowlistFilter hostAllowlist, CorsFilter corsFilter) {
        this.delegate = delegate;
        this.hostAllowlist = hostAllowlist;
        this.corsFilter = corsFilter;
    }

    @Override
    public boolean canHandle(HttpRequest request) {
        return delegate.canHandle(request);
    }

    @Override
    public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
        String host = request.header("host");
        boolean encrypted =
                Boolean.TRUE.equals(request.attributes().get(ConnectionAttributes.ENCRYPTED));
        if (!encrypted && !hostAllowlist.allows(host)) {
            String message = HostAllowlistFilter.logAndDescribeRejection(host) + "\n";
            return HttpRequestListener.discardingBody(
                    () -> response.send(MISDIRECTED, message.getBytes(StandardCharsets.UTF_8)));
        }
        corsFilter.headersFor(request.header("origin")).ifPresent(response::addHeaders);
        if (request.method().equals("OPTIONS")) {
            return HttpRequestListener.discardingBody(
                    () -> response.send(OPTIONS_RESPONSE, new byte[0]));
        }
        OriginPolicy policy = corsFilter.originPolicy();
        if (!policy.allows(request::header, encrypted)) {
            return forbid(response, OriginPolicy.REJECTION_MESSAGE);
        }
        boolean isRead = request.method().equals("GET") || request.method().equals("HEAD");
        if (isRead && policy.isRebindingRead(request::header, request::hasHeader, encrypted)) {
            return forbid(response, OriginPolicy.REBINDING_MESSAGE);
        }
        return delegate.open(request, response);
    }

    private static HttpRequestListener forbid(HttpResponseWriter response, String message) {
        byte[] body = (message + "\n").getBytes(StandardCharsets.UTF_8);
        return HttpRequestListener.discardingBody(() -> response.send(FORBIDDEN, body));
    }
}
