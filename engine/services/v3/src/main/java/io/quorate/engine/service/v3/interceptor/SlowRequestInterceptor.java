package io.quorate.engine.service.v3.interceptor;

import com.google.protobuf.MessageLite;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.common.LogFields;
import io.quorate.engine.service.v3.response.StreamedResponse;

import java.lang.System.Logger.Level;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Logs slow unary calls with their method, client address and message sizes. Keys and values are
 * never logged.
 */
public final class SlowRequestInterceptor implements ServerInterceptor {
    private final long thresholdNanos;
    private final LongSupplier nanoClock;
    private final System.Logger logger;

    public SlowRequestInterceptor(
            Duration threshold, LongSupplier nanoClock, System.Logger logger) {
        this.thresholdNanos = threshold.toNanos();
        this.nanoClock = nanoClock;
        this.logger = logger;
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        if (call.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
            return next.startCall(call, headers);
        }
        TimedCall<ReqT, RespT> timedCall = new TimedCall<>(call, nanoClock.getAsLong());
        return new SimpleForwardingServerCallListener<>(next.startCall(timedCall, headers)) {
            @Override
            public void onMessage(ReqT message) {
                timedCall.requestBytes = ((MessageLite) message).getSerializedSize();
                super.onMessage(message);
            }
        };
    }

    /** Times a unary call. Accessed by one thread at a time. */
    private final class TimedCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
        private final long startNanos;
        private int requestBytes;
        private int responseBytes;

        TimedCall(ServerCall<ReqT, RespT> call, long startNanos) {
            super(call);
            this.startNanos = startNanos;
        }

        @Override
        public void sendMessage(RespT message) {
            responseBytes = StreamedResponse.sizeOf(message);
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            long elapsedNanos = nanoClock.getAsLong() - startNanos;
            if (elapsedNanos > thresholdNanos) {
                logSlowRequest(elapsedNanos, status);
            }
            super.close(status, trailers);
        }

        private void logSlowRequest(long elapsedNanos, Status status) {
            SocketAddress remoteAddress = getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            logger.log(
                    Level.WARNING,
                    "request stats",
                    LogFields.of(
                            "time spent",
                            Duration.ofNanos(elapsedNanos).toMillis() + "ms",
                            "remote",
                            remoteAddress == null ? "unknown" : remoteAddress.toString(),
                            "response type",
                            "/" + getMethodDescriptor().getFullMethodName(),
                            "response code",
                            status.getCode().name(),
                            "request size",
                            requestBytes,
                            "response size",
                            responseBytes));
        }
    }
}
