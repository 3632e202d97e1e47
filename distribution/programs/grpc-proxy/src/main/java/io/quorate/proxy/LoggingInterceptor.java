package io.quorate.proxy;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.quorate.api.common.LogFields;

import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;

/** Logs every RPC when it completes ({@code --experimental-enable-grpc-logging}). */
final class LoggingInterceptor implements ServerInterceptor {
    private static final System.Logger LOG = System.getLogger("io.quorate.proxy");

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        long startNanos = System.nanoTime();
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void close(Status status, Metadata trailers) {
                        long elapsedMicros =
                                TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos);
                        LOG.log(
                                Level.INFO,
                                "finished call",
                                LogFields.of(
                                        "method",
                                        getMethodDescriptor().getFullMethodName(),
                                        "code",
                                        status.getCode().name(),
                                        "took-us",
                                        elapsedMicros));
                        super.close(status, trailers);
                    }
                },
                headers);
    }
}
