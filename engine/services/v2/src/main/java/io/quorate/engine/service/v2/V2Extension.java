package io.quorate.engine.service.v2;

import io.quorate.api.http.HttpHandler;
import io.quorate.api.jersey.JerseyHandler;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.HttpExtension;

/** Registers the v2 API as an HTTP extension. */
public final class V2Extension implements HttpExtension {
    /** Called by {@link java.util.ServiceLoader}. */
    public V2Extension() {}

    @Override
    public String name() {
        return "v2";
    }

    @Override
    public HttpHandler open(ExtensionHost host) {
        return createHandler(host);
    }

    private static JerseyHandler createHandler(ExtensionHost host) {
        return V2Api.of(host.node(), host.pipeline(), host.bcryptCost());
    }

    @Override
    public HttpHandler openEagerly(ExtensionHost host) {
        JerseyHandler handler = createHandler(host);
        handler.preload();
        return handler;
    }

    @Override
    public boolean allowsCors() {
        return true;
    }
}
