package io.quorate.api.gateway;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.grpc.server.HandlerCall;

import java.lang.System.Logger.Level;

/** An HTTP request that the gateway has mapped to a gRPC call. */
abstract class GatewayCall<ReqT, RespT> extends HandlerCall<ReqT, RespT>
        implements HttpRequestListener {
    private static final System.Logger LOG = System.getLogger("io.quorate.api.gateway");

    final GatewayMethod<ReqT, RespT> gatewayMethod;
    final HttpRequest request;
    final HttpResponseWriter responseWriter;
    final Context.CancellableContext context;

    GatewayCall(
            GatewayMethod<ReqT, RespT> gatewayMethod,
            HttpRequest request,
            HttpResponseWriter responseWriter,
            Context.CancellableContext context) {
        // A subclass limits its requests by their memory, which they keep while the service runs.
        super(
                gatewayMethod.definition().getMethodDescriptor(),
                request.attributes(),
                Integer.MAX_VALUE);
        this.gatewayMethod = gatewayMethod;
        this.request = request;
        this.responseWriter = responseWriter;
        this.context = context;
    }

    /** Ends the response with a status. */
    abstract void endResponse(Status status);

    /** Cancels an open call and, unless the client has disconnected, reports the error. */
    final void cancel(Status reason) {
        if (tryCancel(reason) && reason.getCode() != Status.Code.CANCELLED) endResponse(reason);
    }

    @Override
    public final void onCancel() {
        cancel(Status.CANCELLED);
    }

    /** Cancels the context first, because a blocked handler cannot receive the callback. */
    @Override
    protected void afterEnd(Status status, Metadata trailers) {
        if (isCancelled()) context.cancel(status.asRuntimeException());
    }

    @Override
    protected final void invoke(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error failure) {
            MemberScope.current().failIfFatal(failure);
            close(statusOf(failure), new Metadata());
        }
    }

    /** Converts an exception of the service into a status that reveals no internal details. */
    final Status statusOf(Throwable failure) {
        if (failure instanceof StatusRuntimeException statusException) {
            return statusException.getStatus();
        }
        String method = getMethodDescriptor().getFullMethodName();
        LOG.log(Level.ERROR, () -> "handler of " + method + " failed", failure);
        return Status.UNKNOWN.withDescription("Application error processing RPC");
    }
}
