package io.quorate.api.http.server.filter;

import io.helidon.http.Header;
import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.Filter;
import io.helidon.webserver.http.FilterChain;
import io.helidon.webserver.http.RoutingRequest;
import io.helidon.webserver.http.RoutingResponse;
import io.quorate.api.http.HeaderFields;

import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Adds CORS headers to responses. With {@code *}, every response has them, even if the request has
 * no {@code Origin}; with a list of origins, only responses to those origins do. OPTIONS requests
 * are handled directly, for any path. Methods other than GET and HEAD must also pass the {@link
 * OriginPolicy}. Responses that not every origin may read are also protected from DNS rebinding.
 */
public final class CorsFilter implements Filter {
    private static final Header ALLOW_METHODS =
            HeaderValues.create("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
    private static final Header ALLOW_HEADERS =
            HeaderValues.create(
                    "Access-Control-Allow-Headers", "accept, content-type, authorization");
    private static final HeaderName ALLOW_ORIGIN =
            HeaderNames.create("Access-Control-Allow-Origin");
    private static final String WILDCARD = "*";
    private static final HeaderFields WILDCARD_HEADERS = corsHeaders(WILDCARD);

    private final boolean allowAnyOrigin;
    private final OriginPolicy originPolicy;

    /**
     * Creates a filter from the same arguments as {@link OriginPolicy}. With no origins, responses
     * have etcd's default CORS headers, which let any web page read the endpoints that are not
     * subject to the origin policy.
     */
    public CorsFilter(Set<String> origins, Set<String> hostNames) {
        this(origins.isEmpty() || origins.contains(WILDCARD), new OriginPolicy(origins, hostNames));
    }

    private CorsFilter(boolean allowAnyOrigin, OriginPolicy originPolicy) {
        this.allowAnyOrigin = allowAnyOrigin;
        this.originPolicy = originPolicy;
    }

    /** Returns a filter that allows only the server's own origin and sends no CORS headers. */
    public static CorsFilter sameOriginOnly(Set<String> hostNames) {
        return new CorsFilter(false, new OriginPolicy(Set.of(), hostNames));
    }

    OriginPolicy originPolicy() {
        return originPolicy;
    }

    @Override
    public void filter(FilterChain chain, RoutingRequest request, RoutingResponse response) {
        String allowedOrigin =
                allowedOrigin(request.headers().value(HeaderNames.ORIGIN).orElse(""));
        if (!allowedOrigin.isEmpty()) {
            response.header(ALLOW_HEADERS);
            response.header(ALLOW_METHODS);
            response.header(ALLOW_ORIGIN, allowedOrigin);
        }
        Method method = request.prologue().method();
        if (method.equals(Method.OPTIONS)) {
            response.send(new byte[0]);
            return;
        }
        UnaryOperator<String> headers = PlainResponses.headerLookup(request);
        Predicate<String> hasHeader = name -> request.headers().contains(HeaderNames.create(name));
        boolean isRead = method.equals(Method.GET) || method.equals(Method.HEAD);
        if (!isRead && !originPolicy.allows(headers, request.isSecure())) {
            PlainResponses.sendError(
                    request, response, Status.FORBIDDEN_403, OriginPolicy.REJECTION_MESSAGE);
        } else if (isRead
                && !allowAnyOrigin
                && originPolicy.isRebindingRead(headers, hasHeader, request.isSecure())) {
            PlainResponses.sendError(
                    request, response, Status.FORBIDDEN_403, OriginPolicy.REBINDING_MESSAGE);
        } else {
            chain.proceed();
        }
    }

    /**
     * Returns the CORS headers for a response that bypasses Helidon's routing, or empty if there
     * are none.
     */
    Optional<HeaderFields> headersFor(String origin) {
        String allowedOrigin = allowedOrigin(origin);
        if (allowedOrigin.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                allowedOrigin.equals(WILDCARD) ? WILDCARD_HEADERS : corsHeaders(allowedOrigin));
    }

    private String allowedOrigin(String origin) {
        if (allowAnyOrigin) {
            return WILDCARD;
        }
        return originPolicy.isListed(origin) ? origin : "";
    }

    private static HeaderFields corsHeaders(String origin) {
        return HeaderFields.of(
                ALLOW_HEADERS.name(),
                ALLOW_HEADERS.get(),
                ALLOW_METHODS.name(),
                ALLOW_METHODS.get(),
                ALLOW_ORIGIN.defaultCase(),
                origin);
    }
}
