package io.quorate.api.jersey;

import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;

import java.util.function.Supplier;

/**
 * Resources on the connections of a listener. They cost nothing before the first request: only then
 * they are asked for, and Jersey's classes are loaded. Thread-safe.
 */
public final class JerseyHandler implements HttpHandler {
    private final String pathPrefix;
    private final int maxBodyBytes;
    private final Supplier<ResourceSet> resources;
    private volatile JerseyApplication loaded;

    /**
     * @param pathPrefix that all requests begin with, such as {@code /v2}
     * @param maxBodyBytes of a longer body the resources see one byte more
     * @param resources is called once, or again after it has failed
     */
    public JerseyHandler(String pathPrefix, int maxBodyBytes, Supplier<ResourceSet> resources) {
        this.pathPrefix = pathPrefix;
        this.maxBodyBytes = maxBodyBytes;
        this.resources = resources;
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
        return new JerseyRequestListener(this::application, request, response, maxBodyBytes);
    }

    private JerseyApplication application() {
        JerseyApplication current = loaded;
        return current == null ? load() : current;
    }

    private synchronized JerseyApplication load() {
        if (loaded == null) {
            loaded = new JerseyApplication(resources.get());
        }
        return loaded;
    }
}
