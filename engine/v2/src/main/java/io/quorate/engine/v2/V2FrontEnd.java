package io.quorate.engine.v2;

import io.quorate.api.grpc.HttpCalls;
import io.quorate.engine.front.FrontEnd;
import io.quorate.engine.front.Host;

/** How a server finds the v2 API. */
public final class V2FrontEnd implements FrontEnd {
    /** For {@link java.util.ServiceLoader}. */
    public V2FrontEnd() {}

    @Override
    public String name() {
        return "v2";
    }

    @Override
    public HttpCalls open(Host host) {
        return V2Api.of(host.node(), host.bcryptCost(), host.certificateUser(), host.oversight());
    }

    @Override
    public boolean followsCors() {
        return true;
    }
}
