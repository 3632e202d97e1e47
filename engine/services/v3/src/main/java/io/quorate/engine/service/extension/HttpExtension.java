package io.quorate.engine.service.extension;

import io.quorate.api.http.HttpHandler;

/**
 * An optional HTTP API that a member serves on its client URLs if the module is installed. The
 * server discovers extensions among its own modules with {@link java.util.ServiceLoader}.
 *
 * <p>This is not a public SPI: an extension has access to engine internals and must be built with
 * the release that runs it.
 */
public interface HttpExtension {
    /** Returns the name used in the flag {@code --enable-NAME} and the path {@code /NAME}. */
    String name();

    /**
     * Creates the request handler when a member starts. Expensive initialization should be deferred
     * to the first request. The handler is never closed, so any thread that it starts must end with
     * its request.
     */
    HttpHandler open(ExtensionHost host);

    /**
     * Like {@link #open}, but defers nothing that could make a first request time out. Called
     * instead of it if the operator has enabled the extension explicitly.
     */
    default HttpHandler openEagerly(ExtensionHost host) {
        return open(host);
    }

    /**
     * Returns whether the origins listed in {@code --cors} may call this extension. If false, only
     * same-origin requests are allowed.
     */
    boolean allowsCors();
}
