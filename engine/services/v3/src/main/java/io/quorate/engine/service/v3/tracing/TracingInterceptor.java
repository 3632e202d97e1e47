package io.quorate.engine.service.v3.tracing;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.engine.service.tracing.TraceSpan;
import io.quorate.engine.service.tracing.Tracer;

import java.net.InetSocketAddress;
import java.util.Set;

/**
 * Gives each sampled call a server span and a {@link CallTrace}. Other calls pass through
 * unchanged. Must be the outermost interceptor, so that rejected calls are traced too.
 */
public final class TracingInterceptor implements ServerInterceptor {
    private static final Metadata.Key<String> TRACEPARENT =
            Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> TRACESTATE =
            Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER);

    /** The unary methods that wait for other clients. */
    private static final Set<String> WAITING_METHODS =
            Set.of(
                    LockGrpc.getLockMethod().getFullMethodName(),
                    ElectionGrpc.getCampaignMethod().getFullMethodName());

    private final Tracer tracer;

    public TracingInterceptor(Tracer tracer) {
        this.tracer = tracer;
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        boolean streaming =
                call.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY;
        TraceSpan span =
                tracer.startCall(
                        method,
                        headers.get(TRACEPARENT),
                        headers.get(TRACESTATE),
                        streaming || WAITING_METHODS.contains(method));
        if (span == null) return next.startCall(call, headers);
        span.set("rpc.system.name", "grpc").set("rpc.method", method);
        if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
                instanceof InetSocketAddress local) {
            span.set(
                            "server.address",
                            local.getAddress() == null
                                    ? local.getHostString()
                                    : local.getAddress().getHostAddress())
                    .set("server.port", local.getPort());
        }
        var trace = new CallTrace(span);
        Context context = Context.current().withValue(CallTrace.KEY, trace);
        ServerCall.Listener<ReqT> listener;
        try {
            listener = Contexts.interceptCall(context, endOnClose(call, trace), headers, next);
        } catch (RuntimeException | Error e) {
            trace.end(Status.fromThrowable(e));
            throw e;
        }
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onMessage(ReqT message) {
                trace.onRequest(method, message);
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                boolean expired =
                        context.getDeadline() != null && context.getDeadline().isExpired();
                trace.end(expired ? Status.DEADLINE_EXCEEDED : Status.CANCELLED);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                // Has an effect only if the transport closed the call, because a callback threw.
                trace.end(Status.UNKNOWN);
                super.onComplete();
            }
        };
    }

    private static <ReqT, RespT> ServerCall<ReqT, RespT> endOnClose(
            ServerCall<ReqT, RespT> call, CallTrace trace) {
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
                trace.end(status);
                super.close(status, trailers);
            }
        };
    }
}
