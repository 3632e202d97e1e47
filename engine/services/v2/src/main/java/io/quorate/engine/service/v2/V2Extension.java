package io.quorate.engine.service.v2;

import io.quorate.api.http.HttpHandler;
import io.quorate.engine.service.extension.ExtensionHost;
import io.quorate.engine.service.extension.HttpExtension;

/** How a server finds the v2 API. */
public final class V2Extension implements HttpExtension {
    /** For {@link java.util.ServiceLoader}. */
    public V2Extension() {}

    @Override
    public String name() {
        return "v2";
    }

    @Override
    public HttpHandler open(ExtensionHost host) {
        return V2Api.of(host.node(), host.bcryptCost(), host.certificateUser(), host.policies());
    }

    @Override
    public boolean allowsCors() {
        return true;
    }
}
