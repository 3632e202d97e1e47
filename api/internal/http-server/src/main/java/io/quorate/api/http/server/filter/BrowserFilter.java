package io.quorate.api.http.server.filter;

import io.grpc.Attributes;
import io.helidon.http.Status;
import io.helidon.webserver.http.Filter;
import io.helidon.webserver.http.FilterChain;
import io.helidon.webserver.http.RoutingRequest;
import io.helidon.webserver.http.RoutingResponse;
import io.quorate.api.common.LogFields;
import io.quorate.api.http.ConnectionAttributes;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks the requests that a web page could send, both for Helidon's routes and for an {@link
 * HttpHandler}. Immutable. The steps are:
 *
 * <ol>
 *   <li>Without TLS, the {@code Host} header must be in the allowlist. This prevents DNS rebinding,
 *       in which a web page makes its own host name resolve to the member.
 *   <li>The response gets CORS headers. With {@code *}, every response has them, even if the
 *       request has no {@code Origin}. With a list of origins, only responses to those origins do.
 *   <li>OPTIONS is answered directly, for any path.
 *   <li>The request must pass the {@link OriginPolicy}.
 * </ol>
 */
public final class BrowserFilter implements Filter {
    private static final System.Logger LOG = LogFields.logger("io.quorate.engine.service.http");
    private static final String WILDCARD = "*";
    private static final HeaderFields WILDCARD_HEADERS = corsHeaders(WILDCARD);
    private static final HeaderFields PLAIN_TEXT_HEADERS =
            HeaderFields.of(
                    "Content-Type",
                    "text/plain; charset=utf-8",
                    "X-Content-Type-Options",
                    "nosniff");

    /**
     * A response that takes the place of the endpoint's. The message is empty unless it is an
     * error.
     */
    private record Reply(Status status, String message) {}

    private final Set<String> allowedHosts;
    private final boolean allowAnyOrigin;
    private final OriginPolicy originPolicy;

    /**
     * Creates a filter. The last two arguments are those of {@link OriginPolicy}.
     *
     * @param allowedHosts the allowed host names, without ports; all hosts are allowed if the set
     *     is empty or contains {@code *}
     * @param origins if empty, responses have etcd's default CORS headers, which let any web page
     *     read the routes
     */
    public BrowserFilter(Set<String> allowedHosts, Set<String> origins, Set<String> hostNames) {
        this(
                allowedHosts,
                origins.isEmpty() || origins.contains(WILDCARD),
                new OriginPolicy(origins, hostNames));
    }

    private BrowserFilter(
            Set<String> allowedHosts, boolean allowAnyOrigin, OriginPolicy originPolicy) {
        this.allowedHosts = allowedHosts.contains(WILDCARD) ? Set.of() : Set.copyOf(allowedHosts);
        this.allowAnyOrigin = allowAnyOrigin;
        this.originPolicy = originPolicy;
    }

    /** Returns a filter that allows only the server's own origin and sends no CORS headers. */
    public static BrowserFilter sameOriginOnly(Set<String> allowedHosts, Set<String> hostNames) {
        return new BrowserFilter(allowedHosts, false, new OriginPolicy(Set.of(), hostNames));
    }

    /**
     * Returns the reply to a request that must not reach its endpoint.
     *
     * @param corsGuardsReads whether the CORS headers decide which pages may use GET and HEAD. They
     *     cannot for a handler, where GET may open a WebSocket
     * @param corsHeaders receives the CORS headers of the response, if it has any
     */
    private Optional<Reply> check(
            HttpRequest request,
            boolean encrypted,
            boolean corsGuardsReads,
            Consumer<HeaderFields> corsHeaders) {
        if (!encrypted && !allowedHosts.isEmpty()) {
            String host = hostName(request.header("host"));
            if (!allowedHosts.contains(host)) return Optional.of(rejectHost(host));
        }
        String origin = request.header("origin");
        if (allowAnyOrigin) {
            corsHeaders.accept(WILDCARD_HEADERS);
        } else if (!origin.isEmpty() && originPolicy.isListed(origin)) {
            corsHeaders.accept(corsHeaders(origin));
        }
        if (request.method().equals("OPTIONS")) return Optional.of(new Reply(Status.OK_200, ""));

        boolean isRead = request.method().equals("GET") || request.method().equals("HEAD");
        boolean isLeftToCors = isRead && corsGuardsReads;
        if (!isLeftToCors && !originPolicy.allows(request, encrypted)) {
            return Optional.of(new Reply(Status.FORBIDDEN_403, OriginPolicy.REJECTION_MESSAGE));
        }
        // DNS rebinding gains nothing if every page may read the response anyway.
        if (isRead
                && !(isLeftToCors && allowAnyOrigin)
                && originPolicy.isRebindingRead(request, encrypted)) {
            return Optional.of(new Reply(Status.FORBIDDEN_403, OriginPolicy.REBINDING_MESSAGE));
        }
        return Optional.empty();
    }

    @Override
    public void filter(FilterChain chain, RoutingRequest request, RoutingResponse response) {
        List<String> fields = new ArrayList<>();
        request.headers()
                .forEach(field ->
                        fields.addAll(List.of(field.headerName().lowerCase(), field.get())));
        var head =
                new HttpRequest(request.prologue().method().text(), "", fields, Attributes.EMPTY);
        Optional<Reply> reply =
                check(
                        head,
                        request.isSecure(),
                        /* corsGuardsReads= */ true,
                        cors -> cors.forEach(response::header));
        if (reply.isEmpty()) chain.proceed();
        else if (reply.get().message.isEmpty()) response.send(new byte[0]);
        else PlainResponses.sendError(request, response, reply.get().status, reply.get().message);
    }

    /** Returns a handler that checks each request before it delegates to the given one. */
    public HttpHandler protect(HttpHandler handler) {
        return new HttpHandler() {
            @Override
            public boolean canHandle(HttpRequest request) {
                return handler.canHandle(request);
            }

            @Override
            public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
                boolean encrypted =
                        Boolean.TRUE.equals(
                                request.attributes().get(ConnectionAttributes.ENCRYPTED));
                return check(request, encrypted, /* corsGuardsReads= */ false, response::addHeaders)
                        .map(reply ->
                                HttpRequestListener.discardingBody(() -> send(reply, response)))
                        .orElseGet(() -> handler.open(request, response));
            }
        };
    }

    private static void send(Reply reply, HttpResponseWriter response) {
        boolean isError = !reply.message.isEmpty();
        response.send(
                new ResponseHead(
                        reply.status.code(), isError ? PLAIN_TEXT_HEADERS : HeaderFields.of()),
                (isError ? reply.message + "\n" : "").getBytes(StandardCharsets.UTF_8));
    }

    private static Reply rejectHost(String host) {
        LOG.log(
                Level.WARNING,
                "rejecting HTTP request to prevent DNS rebinding attacks",
                LogFields.of("host", host));
        return new Reply(
                Status.create(421, "Misdirected Request"),
                "the Host header \"%s\" is not allowed; add it to".formatted(host)
                        + " --host-whitelist if it is a name of this member");
    }

    private static String hostName(String hostHeader) {
        int colon = hostHeader.lastIndexOf(':');
        if (hostHeader.startsWith("[") && hostHeader.indexOf(']') > 0) {
            return hostHeader.substring(1, hostHeader.indexOf(']'));
        }
        return colon > 0 && hostHeader.indexOf(':') == colon
                ? hostHeader.substring(0, colon)
                : hostHeader;
    }

    private static HeaderFields corsHeaders(String origin) {
        return HeaderFields.of(
                "Access-Control-Allow-Headers", "accept, content-type, authorization",
                "Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE",
                "Access-Control-Allow-Origin", origin);
    }
}
