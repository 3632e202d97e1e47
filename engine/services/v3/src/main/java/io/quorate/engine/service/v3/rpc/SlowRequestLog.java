package io.quorate.engine.service.v3.rpc;

import com.google.protobuf.MessageLite;

import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.common.LogFields;
import io.quorate.api.common.LogLimiter;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.engine.node.metrics.RequestFormatter;
import io.quorate.engine.service.policy.ClientInfo;
import io.quorate.engine.service.v3.response.ResponseCounts;
import io.quorate.engine.service.v3.response.StreamedResponse;
import io.quorate.engine.state.command.Command;
import io.quorate.engine.state.model.RangeQuery;

import org.jspecify.annotations.Nullable;

import java.lang.System.Logger.Level;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Logs slow unary calls with their method, client address, message sizes and keys. Values are never
 * logged. All slow calls are counted, but the rate of the log entries is limited. Thread-safe.
 */
public final class SlowRequestLog {
    private final long thresholdNanos;
    private final RequestFormatter formatter;
    private final LongSupplier nanoClock;
    private final System.Logger logger;
    private final Counter slowRequests;
    private final LogLimiter limiter = LogLimiter.forWarningsUnderLoad();

    public SlowRequestLog(
            Duration threshold,
            RequestFormatter formatter,
            LongSupplier nanoClock,
            System.Logger logger,
            MetricRegistry metrics) {
        this.thresholdNanos = threshold.toNanos();
        this.formatter = formatter;
        this.nanoClock = nanoClock;
        this.logger = logger;
        this.slowRequests =
                metrics.counter(
                        "quorate_server_slow_requests_total",
                        "The total number of unary calls that exceeded --warning-unary-request-duration.");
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
        slowRequests.increment();
        OptionalLong suppressed = limiter.tryAcquire(nanoTime());
        if (suppressed.isEmpty()) return;
        SocketAddress remoteAddress = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        ResponseCounts counts =
                response instanceof StreamedResponse streamed
                        ? streamed.counts()
                        : ResponseCounts.NONE;
        var fields =
                LogFields.of(
                        "start time",
                        Instant.now().minusNanos(elapsedNanos),
                        "time spent",
                        Duration.ofNanos(elapsedNanos),
                        "remote",
                        ClientInfo.of(remoteAddress, null).address(),
                        "response type",
                        "/" + call.getMethodDescriptor().getFullMethodName(),
                        "response code",
                        status.getCode().name(),
                        "request count",
                        counts.operations(),
                        "request size",
                        request == null ? 0 : ((MessageLite) request).getSerializedSize(),
                        "response count",
                        counts.keys(),
                        "response size",
                        response == null ? 0 : StreamedResponse.sizeOf(response),
                        "request content",
                        content(request));
        if (suppressed.getAsLong() > 0) fields.put("suppressed-warnings", suppressed.getAsLong());
        logger.log(Level.WARNING, "request stats", fields);
    }

    /** Formats a key-value request. Other requests may contain credentials. */
    private String content(@Nullable Object request) {
        return switch (request) {
            case RangeRequest range -> formatter.format(new Command.RangeOp(new RangeQuery(range)));
            case PutRequest put -> formatter.format(new Command.Put(put));
            case DeleteRangeRequest delete -> formatter.format(new Command.DeleteRange(delete));
            case TxnRequest txn -> formatter.format(new Command.Txn(txn));
            case null, default -> "";
        };
    }
}
