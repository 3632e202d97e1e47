package io.quorate.api.gateway;

import io.grpc.Status;
import io.quorate.api.http.HttpRequestListener;

/** A request that has become a call of a service. */
interface GatewayCall extends HttpRequestListener {
    /** Ends the call for a reason that is not the service's, if it has not ended. */
    void cancel(Status reason);
}
