package io.quorate.engine.service.v3.interceptor;

import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.metrics.Counter;
import io.quorate.api.metrics.Histogram;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.WatchGrpc;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Counts calls and messages per method, with the metric names and labels of Go's gRPC servers,
 * which etcd's alerts use. All series are registered up front, so that rates have a zero baseline.
 */
public final class MetricsInterceptor implements ServerInterceptor {
    /** The default Prometheus buckets, in seconds. */
    private static final double[] LATENCY_BUCKETS = {
        .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10
    };

    private final Map<String, MethodMetrics> metricsByMethod = new HashMap<>();
    private final LongSupplier nanoClock;

    /**
     * Registers the metrics of all methods.
     *
     * @param recordLatency whether to record a latency histogram
     */
    public MetricsInterceptor(
            List<ServerServiceDefinition> services,
            boolean recordLatency,
            MetricRegistry metrics,
            LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
                metricsByMethod.put(
                        descriptor.getFullMethodName(),
                        new MethodMetrics(descriptor, recordLatency, metrics));
            }
        }
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
            ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        MethodMetrics methodMetrics =
                Objects.requireNonNull(
                        metricsByMethod.get(call.getMethodDescriptor().getFullMethodName()));
        methodMetrics.started.increment();
        MeteredCall<ReqT, RespT> meteredCall =
                new MeteredCall<>(call, methodMetrics, nanoClock.getAsLong());
        return new SimpleForwardingServerCallListener<>(next.startCall(meteredCall, headers)) {
            @Override
            public void onMessage(ReqT message) {
                methodMetrics.received.increment();
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                Status status = cancellationStatus();
                if (status.getCode() != Status.Code.CANCELLED) {
                    methodMetrics.countStreamFailure("receive");
                }
                meteredCall.recordCompletion(status);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                // If the service did not close the call, the transport did, because a request was
                // unreadable.
                if (meteredCall.recordCompletion(Status.INTERNAL)) {
                    methodMetrics.countStreamFailure("receive");
                }
                super.onComplete();
            }
        };
    }

    /**
     * Returns the transport failure that cancelled the call, or {@code CANCELLED} if the client
     * did.
     */
    private static Status cancellationStatus() {
        return Context.current().cancellationCause() instanceof StatusRuntimeException cause
                ? cause.getStatus()
                : Status.CANCELLED;
    }

    /** A call that counts each sent message and records its completion exactly once. */
    private final class MeteredCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
        private final MethodMetrics methodMetrics;
        private final long startNanos;
        private final AtomicBoolean completed = new AtomicBoolean();

        MeteredCall(ServerCall<ReqT, RespT> call, MethodMetrics methodMetrics, long startNanos) {
            super(call);
            this.methodMetrics = methodMetrics;
            this.startNanos = startNanos;
        }

        @Override
        public void sendMessage(RespT message) {
            try {
                super.sendMessage(message);
            } catch (RuntimeException e) {
                methodMetrics.countStreamFailure("send");
                throw e;
            }
            methodMetrics.sent.increment();
        }

        @Override
        public void close(Status status, Metadata trailers) {
            recordCompletion(status);
            super.close(status, trailers);
        }

        /** Counts the completion of the call. Returns false if it was already counted. */
        boolean recordCompletion(Status status) {
            if (!completed.compareAndSet(false, true)) {
                return false;
            }
            methodMetrics.handledByCode[status.getCode().value()].increment();
            if (methodMetrics.latencyHistogram != null) {
                methodMetrics.latencyHistogram.observeNanos(nanoClock.getAsLong() - startNanos);
            }
            return true;
        }
    }

    /** The metrics of one method. */
    private static final class MethodMetrics {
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
        final Counter[] handledByCode = new Counter[Status.Code.values().length];

        /** Null unless latency is recorded. */
        final @Nullable Histogram latencyHistogram;

        MethodMetrics(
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

        /**
         * Counts a stream failure that the client did not initiate. The series is created on the
         * first failure.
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
}
