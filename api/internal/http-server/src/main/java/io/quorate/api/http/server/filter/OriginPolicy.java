package io.quorate.api.http.server.filter;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.http.HttpRequest;

import java.util.Locale;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Protects against cross-site request forgery. CORS alone does not, because a browser sends form
 * posts and WebSocket handshakes without a preflight request. Immutable.
 *
 * <p>A request with an {@code Origin} header (RFC 6454) is allowed only if that origin is listed
 * ({@code *} matches all) or is the server's own. After DNS rebinding, an attacker's page also has
 * the server's origin. Without TLS, the server's own origin is therefore trusted only if its host
 * is an IP address, {@code localhost} or a configured name.
 *
 * <p>As an interceptor, this class applies the list to gRPC, which a browser can send over HTTP/2
 * with TLS.
 */
public final class OriginPolicy implements ServerInterceptor {
    private static final Metadata.Key<String> ORIGIN =
            Metadata.Key.of("origin", Metadata.ASCII_STRING_MARSHALLER);
    private static final Pattern LOCALHOST_OR_IP =
            Pattern.compile("localhost|\\d+(\\.\\d+){3}|\\[[\\p{XDigit}:.]+]");
    private static final Pattern PORT = Pattern.compile(":\\d*$");
    private static final Pattern DEFAULT_PORT = Pattern.compile("(http://.*):80|(https://.*):443");

    static final String REJECTION_MESSAGE =
            "requests from this origin are not allowed; list it in --cors as scheme://host:port";

    static final String REBINDING_MESSAGE =
            "a browser cannot use this host name without TLS; use an IP address, or add the name to --host-whitelist";

    private final boolean allowAll;
    private final Set<String> allowedOrigins;
    private final Set<String> hostNames;

    /**
     * Creates a policy.
     *
     * @param corsOrigins the values of {@code --cors}; empty if the flag is not set
     * @param hostNames the configured names of this server, without ports
     */
    public OriginPolicy(Set<String> corsOrigins, Set<String> hostNames) {
        this.allowAll = corsOrigins.contains("*");
        this.allowedOrigins = canonical(corsOrigins, OriginPolicy::canonical);
        this.hostNames = canonical(hostNames, name -> name.toLowerCase(Locale.ROOT));
    }

    private static Set<String> canonical(Set<String> values, UnaryOperator<String> normalizer) {
        return values.stream()
                .filter(value -> !value.equals("*"))
                .map(normalizer)
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Converts an origin to lower case and removes a default port, which flags must specify but
     * browsers omit.
     */
    private static String canonical(String origin) {
        String lowerCaseOrigin = origin.toLowerCase(Locale.ROOT);
        return DEFAULT_PORT.matcher(lowerCaseOrigin).matches()
                ? lowerCaseOrigin.substring(0, lowerCaseOrigin.lastIndexOf(':'))
                : lowerCaseOrigin;
    }

    /**
     * Returns whether a request comes from a browser, including those that have no {@code Origin}:
     * navigations, embedded resources and same-origin GET requests.
     *
     * @param headers returns the value for a lower-case header name, or an empty string
     */
    public static boolean isFromBrowser(UnaryOperator<String> headers) {
        // Browsers send Sec-Fetch-Site to HTTPS and loopback addresses only.
        return !headers.apply("origin").isEmpty()
                || !headers.apply("sec-fetch-site").isEmpty()
                || headers.apply("user-agent").startsWith("Mozilla/")
                        && !headers.apply("accept-language").isEmpty();
    }

    boolean isListed(String origin) {
        return allowAll || allowedOrigins.contains(canonical(origin));
    }

    /** Returns whether the request's origin is allowed. */
    boolean allows(HttpRequest request, boolean encrypted) {
        String origin = request.header("origin");
        if (origin.isEmpty() || isListed(origin)) return true;
        String host = request.header("host");
        if (!encrypted && !isOwnHost(host)) return false;
        // Behind a reverse proxy only the browser knows the server's origin.
        return request.header("sec-fetch-site").equals("same-origin")
                || canonical(origin).equals(canonical((encrypted ? "https://" : "http://") + host));
    }

    /**
     * Returns whether a request may be the read of a web page after DNS rebinding. Such a request
     * has no {@code Origin}. A page can change its other headers, or make them empty, but it cannot
     * remove {@code Accept-Language}.
     */
    boolean isRebindingRead(HttpRequest request, boolean encrypted) {
        if (encrypted || allowAll || !request.header("origin").isEmpty()) return false;
        boolean mayBeBrowser =
                request.hasHeader("accept-language")
                        || request.hasHeader("referer")
                        || request.hasHeader("sec-fetch-site")
                        || request.header("user-agent").startsWith("Mozilla/");
        return mayBeBrowser && !isOwnHost(request.header("host"));
    }

    private boolean isOwnHost(String host) {
        String name = PORT.matcher(host).replaceFirst("").toLowerCase(Locale.ROOT);
        return LOCALHOST_OR_IP.matcher(name).matches() || hostNames.contains(name);
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        String origin = headers.get(ORIGIN);
        if (origin == null || isListed(origin)) return next.startCall(call, headers);
        call.close(Status.PERMISSION_DENIED.withDescription(REJECTION_MESSAGE), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
