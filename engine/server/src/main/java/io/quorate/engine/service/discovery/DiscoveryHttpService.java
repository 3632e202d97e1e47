package io.quorate.engine.service.discovery;

import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Method;
import io.helidon.http.Status;
import io.helidon.webserver.http.HttpRules;
import io.helidon.webserver.http.HttpService;
import io.helidon.webserver.http.ServerRequest;
import io.helidon.webserver.http.ServerResponse;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.server.filter.OriginPolicy;
import io.quorate.api.http.server.filter.PlainResponses;
import io.quorate.engine.service.discovery.DiscoveryService.Request;
import io.quorate.engine.service.discovery.DiscoveryService.Response;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Serves the discovery service under a path of a Helidon web server. Requests for other paths are
 * passed to the next route.
 */
public final class DiscoveryHttpService implements HttpService {
    private static final int MAX_FORM_BYTES = 16 << 10;

    /** A body of this length is sent without a reservation. */
    private static final int SMALL_BODY_CHARS = 8 << 10;

    /** A body exists as a string and as bytes while it is sent. */
    private static final int BYTES_PER_BODY_CHAR = 4;

    private final DiscoveryService service;
    private final MemoryPool responses;
    private final String basePath;
    private final String externalUrl;

    /**
     * Creates the endpoint.
     *
     * @param basePath the base path, such as {@code /} or {@code /discovery}
     * @param externalUrl the service's external URL; empty to derive it from each request
     * @param responses the pool for large responses, which are rejected while it is full
     */
    public DiscoveryHttpService(
            TokenStore store,
            TokenLimits limits,
            String basePath,
            String externalUrl,
            MemoryPool responses) {
        this.responses = responses;
        this.service = new DiscoveryService(store, limits, System::nanoTime);
        this.basePath = stripTrailingSlash(basePath);
        this.externalUrl = stripTrailingSlash(externalUrl);
    }

    private static String stripTrailingSlash(String text) {
        return text.endsWith("/") ? text.substring(0, text.length() - 1) : text;
    }

    @Override
    public void routing(HttpRules rules) {
        rules.any(this::handle);
    }

    private void handle(ServerRequest request, ServerResponse response) {
        String requestPath = request.path().absolute().path();
        if (requestPath.equals(basePath + "/new") && isTriggeredByWebPage(request)) {
            PlainResponses.sendError(
                    request,
                    response,
                    Status.FORBIDDEN_403,
                    "a web page cannot create a token by GET; use curl");
            return;
        }
        Optional<Response> result =
                requestPath.startsWith(basePath + "/")
                        ? dispatch(
                                toServiceRequest(request, requestPath.substring(basePath.length())))
                        : Optional.empty();
        if (result.isEmpty()) {
            response.next();
            return;
        }
        int chars = result.get().body().length();
        long bytes = (long) BYTES_PER_BODY_CHAR * chars;
        // The response to a write is never rejected; it has one registration.
        if (chars <= SMALL_BODY_CHARS || !request.prologue().method().equals(Method.GET)) {
            send(result.get(), request, response);
        } else if (responses.tryAcquire(bytes)) {
            try {
                send(result.get(), request, response);
            } finally {
                responses.release(bytes);
            }
        } else {
            responses.recordRejection();
            send(new Response(429, false, "etcdserver: too many requests\n", 0), request, response);
        }
    }

    private static void send(
            Response serviceResponse, ServerRequest request, ServerResponse response) {
        response.status(Status.create(serviceResponse.status()));
        response.header(
                serviceResponse.json()
                        ? PlainResponses.APPLICATION_JSON
                        : PlainResponses.TEXT_PLAIN);
        if (serviceResponse.index() > 0) {
            response.header(HeaderValues.create("X-Etcd-Index", serviceResponse.index()));
        }
        PlainResponses.send(request, response, serviceResponse.body());
    }

    /**
     * Returns whether a web page triggered this GET or HEAD request. {@code /new} creates a token
     * for any method, but the origin check skips GET and HEAD, which any page can make a browser
     * send. From a browser, they are therefore allowed only if the user entered the URL.
     */
    private static boolean isTriggeredByWebPage(ServerRequest request) {
        Method method = request.prologue().method();
        UnaryOperator<String> headers = PlainResponses.headerLookup(request);
        return (method.equals(Method.GET) || method.equals(Method.HEAD))
                && OriginPolicy.isFromBrowser(headers)
                && !headers.apply("sec-fetch-site").equals("none");
    }

    private Optional<Response> dispatch(Request request) {
        try {
            return service.handle(request);
        } catch (TokenStore.UnavailableException e) {
            return Optional.of(new Response(503, false, e.getMessage() + "\n", 0));
        }
    }

    private Request toServiceRequest(ServerRequest request, String relativePath) {
        Map<String, String> form = readForm(request);
        return new Request(
                request.prologue().method().text(),
                relativePath,
                name -> form.getOrDefault(name, request.query().first(name).orElse("")),
                request.remotePeer().host(),
                externalUrl.isEmpty() ? baseUrl(request) : externalUrl);
    }

    private String baseUrl(ServerRequest request) {
        String host = request.headers().first(HeaderNames.HOST).orElse("localhost");
        return (request.isSecure() ? "https://" : "http://") + host + basePath;
    }

    private static Map<String, String> readForm(ServerRequest request) {
        if (!request.content().hasEntity()) return Map.of();
        try (InputStream in = request.content().inputStream()) {
            return parseForm(new String(in.readNBytes(MAX_FORM_BYTES), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Parses {@code application/x-www-form-urlencoded}; a malformed value becomes empty. */
    static Map<String, String> parseForm(String text) {
        Map<String, String> form = new HashMap<>();
        for (String pair : text.split("&")) {
            int equalsIndex = pair.indexOf('=');
            if (equalsIndex > 0) {
                form.put(pair.substring(0, equalsIndex), decodeValue(pair, equalsIndex + 1));
            }
        }
        return form;
    }

    private static String decodeValue(String pair, int from) {
        try {
            return URLDecoder.decode(pair.substring(from), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            // Malformed escape. The service rejects the resulting empty value.
            return "";
        }
    }
}
