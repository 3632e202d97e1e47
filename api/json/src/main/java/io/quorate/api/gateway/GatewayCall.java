package io.quorate.api.gateway;

import io.grpc.Status;
import io.quorate.api.http.HttpRequestListener;

/** An HTTP request that the gateway has mapped to a gRPC call. */
interface GatewayCall extends HttpRequestListener {
    /**
     * Cancels the call on behalf of the gateway or the client. Does nothing if the call has ended.
     */
    void cancel(Status reason);
}
