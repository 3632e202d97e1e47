package io.quorate.engine.service.v3.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.WatchGrpc;

import org.jspecify.annotations.Nullable;

import java.util.Locale;
import java.util.Map;

/**
 * Counts the calls and messages of one method, with the metric names and labels of Go's gRPC
 * servers, which etcd's alerts use. All series are registered up front, so that rates have a zero
 * baseline. Thread-safe.
 */
public final class RpcMetrics {
    /** The default Prometheus buckets, in seconds. */
    private static final double[] LATENCY_BUCKETS = {
        .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10
    };

    /** The {@code API} label of the streams whose failures are counted, by method name. */
    private static final Map<String, String> STREAM_LABELS =
            Map.of(
                    WatchGrpc.getWatchMethod().getFullMethodName(),
                    "watch",
                    LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName(),
                    "lease-keepalive");

    private final MetricRegistry metrics;

    /** Null if failures of this method are not counted. */
    private final @Nullable String streamLabel;

    final Counter started;
    final Counter received;
    final Counter sent;

    // Shared by all methods. As in etcd, they count the uncompressed protobuf encoding of each
    // message, also for the JSON API, and count a response in full before it is sent.
    final Counter receivedBytes;
    final Counter sentBytes;

    private final Counter[] handledByCode = new Counter[Status.Code.values().length];

    /** Null unless latency is recorded. */
    private final @Nullable Histogram latencyHistogram;

    /**
     * Registers the metrics.
     *
     * @param recordLatency whether to record a latency histogram
     */
    public RpcMetrics(
            MethodDescriptor<?, ?> method, boolean recordLatency, MetricRegistry metrics) {
        this.metrics = metrics;
        this.streamLabel = STREAM_LABELS.get(method.getFullMethodName());
        String[] labels = {
            "grpc_method", method.getBareMethodName(),
            "grpc_service", method.getServiceName(),
            "grpc_type", typeLabel(method.getType())
        };
        started =
                metrics.counter(
                        "grpc_server_started_total",
                        "Total number of RPCs started on the server.",
                        labels);
        received =
                metrics.counter(
                        "grpc_server_msg_received_total",
                        "Total number of RPC stream messages received on the server.",
                        labels);
        sent =
                metrics.counter(
                        "grpc_server_msg_sent_total",
                        "Total number of gRPC stream messages sent by the server.",
                        labels);
        receivedBytes =
                metrics.counter(
                        "etcd_network_client_grpc_received_bytes_total",
                        "The total number of bytes received from grpc clients.");
        sentBytes =
                metrics.counter(
                        "etcd_network_client_grpc_sent_bytes_total",
                        "The total number of bytes sent to grpc clients.");
        for (Status.Code code : Status.Code.values()) {
            handledByCode[code.value()] =
                    metrics.counter(
                            "grpc_server_handled_total",
                            "Total number of RPCs completed on the server, regardless of"
                                    + " success or failure.",
                            withCodeLabel(code, labels));
        }
        latencyHistogram =
                recordLatency
                        ? metrics.histogram(
                                "grpc_server_handling_seconds",
                                "Histogram of response latency (seconds) of gRPC that had been"
                                        + " application-level handled by the server.",
                                LATENCY_BUCKETS,
                                labels)
                        : null;
    }

    void countCompletion(Status status, long elapsedNanos) {
        handledByCode[status.getCode().value()].increment();
        if (latencyHistogram != null) latencyHistogram.observeNanos(elapsedNanos);
    }

    /**
     * Counts a stream failure that the client did not initiate. The series is created on the first
     * failure.
     */
    void countStreamFailure(String type) {
        if (streamLabel != null) {
            metrics.counter(
                            "etcd_network_server_stream_failures_total",
                            "The total number of stream failures from the local server.",
                            "API",
                            streamLabel,
                            "Type",
                            type)
                    .increment();
        }
    }

    private static String[] withCodeLabel(Status.Code code, String[] labels) {
        String[] allLabels = new String[labels.length + 2];
        allLabels[0] = "grpc_code";
        allLabels[1] = goCodeName(code);
        System.arraycopy(labels, 0, allLabels, 2, labels.length);
        return allLabels;
    }

    private static String typeLabel(MethodDescriptor.MethodType type) {
        return switch (type) {
            case UNARY -> "unary";
            case CLIENT_STREAMING -> "client_stream";
            case SERVER_STREAMING -> "server_stream";
            case BIDI_STREAMING -> "bidi_stream";
            case UNKNOWN -> throw new IllegalArgumentException("unknown method type");
        };
    }

    /** Returns Go's name for a status code, such as {@code NotFound} or {@code Canceled}. */
    private static String goCodeName(Status.Code code) {
        if (code == Status.Code.OK) {
            return "OK";
        }
        if (code == Status.Code.CANCELLED) {
            return "Canceled";
        }
        StringBuilder name = new StringBuilder();
        for (String word : code.name().split("_")) {
            name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
        }
        return name.toString();
    }
}
