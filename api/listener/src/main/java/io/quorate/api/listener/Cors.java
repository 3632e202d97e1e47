package io.quorate.api.listener;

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
import io.quorate.api.grpc.HeaderFields;

import java.util.Optional;
import java.util.Set;

/**
 * Tells browsers that they may call (HT-19). With {@code *} every answer says so, asked or not;
 * with a list only those to an origin on it. OPTIONS is answered here, whatever the path. Other
 * methods than GET and HEAD must pass the {@link OriginPolicy}.
 */
public final class Cors implements Filter {
    private static final Header METHODS =
            HeaderValues.create("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE");
    private static final Header HEADERS =
            HeaderValues.create(
                    "Access-Control-Allow-Headers", "accept, content-type, authorization");
    private static final HeaderName ORIGIN = HeaderNames.create("Access-Control-Allow-Origin");
    private static final String ANY = "*";
    private static final HeaderFields FOR_ANY = fields(ANY);

    private final boolean any;
    private final OriginPolicy policy;

    /**
     * Takes the same arguments as {@link OriginPolicy}. With no origins, responses have etcd's
     * default headers, which let any page read the endpoints that the policy does not guard.
     */
    public Cors(Set<String> origins, Set<String> hostNames) {
        this(origins.isEmpty() || origins.contains(ANY), new OriginPolicy(origins, hostNames));
    }

    private Cors(boolean any, OriginPolicy policy) {
        this.any = any;
        this.policy = policy;
    }

    /** Returns a filter that allows only the server's own origin and sends no CORS headers. */
    public static Cors sameOriginOnly(Set<String> hostNames) {
        return new Cors(false, new OriginPolicy(Set.of(), hostNames));
    }

    OriginPolicy policy() {
        return policy;
    }

    @Override
    public void filter(FilterChain chain, RoutingRequest request, RoutingResponse response) {
        String allowed = allowed(request.headers().value(HeaderNames.ORIGIN).orElse(""));
        if (!allowed.isEmpty()) {
            response.header(HEADERS);
            response.header(METHODS);
            response.header(ORIGIN, allowed);
        }
        Method method = request.prologue().method();
        if (method.equals(Method.OPTIONS)) {
            response.send(new byte[0]);
        } else if (method.equals(Method.GET)
                || method.equals(Method.HEAD)
                || policy.allows(PlainAnswers.headers(request), request.isSecure())) {
            chain.proceed();
        } else {
            PlainAnswers.error(request, response, Status.FORBIDDEN_403, OriginPolicy.REJECTION);
        }
    }

    /** What an answer to the origin says, outside of Helidon's routing; empty for nothing. */
    Optional<HeaderFields> fieldsFor(String origin) {
        String allowed = allowed(origin);
        if (allowed.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(allowed.equals(ANY) ? FOR_ANY : fields(allowed));
    }

    private String allowed(String origin) {
        if (any) {
            return ANY;
        }
        return policy.lists(origin) ? origin : "";
    }

    private static HeaderFields fields(String origin) {
        return HeaderFields.of(
                HEADERS.name(),
                HEADERS.get(),
                METHODS.name(),
                METHODS.get(),
                ORIGIN.defaultCase(),
                origin);
    }
}
