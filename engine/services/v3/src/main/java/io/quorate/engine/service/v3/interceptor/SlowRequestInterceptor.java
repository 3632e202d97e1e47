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
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (call.getMethodDescriptor().getType() != MethodDescriptor.MethodType.UNARY) {
            return next.startCall(call, headers);
        }
        TimedCall<Q, A> timed = new TimedCall<>(call, nanoClock.getAsLong());
        return new SimpleForwardingServerCallListener<>(next.startCall(timed, headers)) {
            @Override
            public void onMessage(Q message) {
                timed.requestBytes = ((MessageLite) message).getSerializedSize();
                super.onMessage(message);
            }
        };
    }

    /** Times a unary call. Accessed by one thread at a time. */
    private final class TimedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final long startNanos;
        private int requestBytes;
        private int responseBytes;

        TimedCall(ServerCall<Q, A> call, long startNanos) {
            super(call);
            this.startNanos = startNanos;
        }

        @Override
        public void sendMessage(A message) {
            responseBytes = ((MessageLite) message).getSerializedSize();
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            long nanos = nanoClock.getAsLong() - startNanos;
            if (nanos > thresholdNanos) {
                warn(nanos, status);
            }
            super.close(status, trailers);
        }

        private void warn(long nanos, Status status) {
            SocketAddress remote = getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            logger.log(
                    Level.WARNING,
                    "request stats",
                    LogFields.of(
                            "time spent",
                            Duration.ofNanos(nanos).toMillis() + "ms",
                            "remote",
                            remote == null ? "unknown" : remote.toString(),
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
