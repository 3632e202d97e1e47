package io.quorate.api.jersey;

import io.quorate.api.http.BufferedBody;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;

import org.jspecify.annotations.Nullable;

import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Serves Jakarta REST resources under a path prefix. The resources are obtained when the first
 * request arrives, and Jersey is loaded for the first one that the fast path declines. Thread-safe.
 */
public final class JerseyHandler implements HttpHandler {
    private final String pathPrefix;
    private final Predicate<HttpRequest> isRefused;
    private final Function<HttpRequest, BufferedBody.Limit> bodyLimit;
    private final Supplier<ResourceSet> resourcesSupplier;
    private volatile @Nullable JerseyApplication application;

    /**
     * Creates a handler.
     *
     * @param pathPrefix the prefix of all handled paths, such as {@code /v2}
     * @param isRefused tests whether a request is reset instead of answered
     * @param bodyLimit returns the limit for the body of a request; see {@link
     *     RawRequest#isBodyTooLarge}
     * @param resourcesSupplier called once, or again if initialization failed
     */
    public JerseyHandler(
            String pathPrefix,
            Predicate<HttpRequest> isRefused,
            Function<HttpRequest, BufferedBody.Limit> bodyLimit,
            Supplier<ResourceSet> resourcesSupplier) {
        this.pathPrefix = pathPrefix;
        this.isRefused = isRefused;
        this.bodyLimit = bodyLimit;
        this.resourcesSupplier = resourcesSupplier;
    }

    /** Loads the resources and Jersey now, so that no request waits for them. */
    public void preload() {
        application().jersey();
    }

    @Override
    public boolean canHandle(HttpRequest request) {
        String requestPath = request.path();
        return requestPath.startsWith(pathPrefix)
                && (requestPath.length() == pathPrefix.length()
                        || requestPath.charAt(pathPrefix.length()) == '/');
    }

    @Override
    public HttpRequestListener open(HttpRequest request, HttpResponseWriter response) {
        if (isRefused.test(request)) {
            return HttpRequestListener.discardingBody(response::resetStream);
        }
        return new JerseyRequestListener(
                this::application, request, response, bodyLimit.apply(request));
    }

    private JerseyApplication application() {
        JerseyApplication current = application;
        return current == null ? initializeApplication() : current;
    }

    private synchronized JerseyApplication initializeApplication() {
        if (application == null) {
            application = new JerseyApplication(resourcesSupplier.get());
        }
        return application;
    }
}
