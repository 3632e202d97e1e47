package io.quorate.engine.service.v3.rpc;

import com.google.protobuf.MessageLite;

import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.common.LogFields;
import io.quorate.engine.service.v3.response.StreamedResponse;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Logs slow unary calls with their method, client address and message sizes. Keys and values are
 * never logged. Thread-safe.
 */
public final class SlowRequestLog {
    private final long thresholdNanos;
    private final LongSupplier nanoClock;
    private final System.Logger logger;

    public SlowRequestLog(Duration threshold, LongSupplier nanoClock, System.Logger logger) {
        this.thresholdNanos = threshold.toNanos();
        this.nanoClock = nanoClock;
        this.logger = logger;
    }

    /** Reads the clock by which calls are timed. */
    long nanoTime() {
        return nanoClock.getAsLong();
    }

    /** Logs a call if it exceeded the threshold. Either message is null if there was none. */
    void logIfSlow(
            ServerCall<?, ?> call,
            long elapsedNanos,
            Status status,
            @Nullable Object request,
            @Nullable Object response) {
        if (elapsedNanos <= thresholdNanos) return;
        SocketAddress remoteAddress = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        logger.log(
                Level.WARNING,
                "request stats",
                LogFields.of(
                        "time spent",
                        Duration.ofNanos(elapsedNanos).toMillis() + "ms",
                        "remote",
                        remoteAddress == null ? "unknown" : remoteAddress.toString(),
                        "response type",
                        "/" + call.getMethodDescriptor().getFullMethodName(),
                        "response code",
                        status.getCode().name(),
                        "request size",
                        request == null ? 0 : ((MessageLite) request).getSerializedSize(),
                        "response size",
                        response == null ? 0 : StreamedResponse.sizeOf(response)));
    }
}
