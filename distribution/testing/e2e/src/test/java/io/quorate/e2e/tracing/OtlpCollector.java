package io.quorate.e2e.tracing;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.opentelemetry.proto.collector.trace.v1.TraceServiceGrpc;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.quorate.testing.Wait;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;

/**
 * An OTLP receiver on grpc-java and OpenTelemetry's generated classes. Like other collectors, it
 * rejects a batch that has invalid UTF-8 or exceeds 4 MiB. Thread-safe.
 */
final class OtlpCollector extends TraceServiceGrpc.TraceServiceImplBase implements AutoCloseable {
    /** A span with its resource attributes and instrumentation scope. */
    record Received(Map<String, Object> resource, String scope, Span span) {
        String name() {
            return span.getName();
        }

        String traceId() {
            return HexFormat.of().formatHex(span.getTraceId().toByteArray());
        }

        Map<String, Object> attributes() {
            return toMap(span.getAttributesList());
        }

        long start() {
            return span.getStartTimeUnixNano();
        }

        long end() {
            return span.getEndTimeUnixNano();
        }
    }

    private final Queue<Received> spans = new ConcurrentLinkedQueue<>();
    private final Server server;
    private volatile boolean stalled;
    private volatile long rejectedSpans;

    /** Starts listening on a loopback port. */
    OtlpCollector(int port) throws IOException {
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                        .addService(this)
                        .build()
                        .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    /** Reports in each further response that this number of spans was rejected. */
    void reject(long spans) {
        rejectedSpans = spans;
    }

    /** Leaves all further requests unanswered. */
    void stall() {
        stalled = true;
    }

    @Override
    public void export(
            ExportTraceServiceRequest request,
            StreamObserver<ExportTraceServiceResponse> response) {
        if (stalled) return;
        for (ResourceSpans resource : request.getResourceSpansList()) {
            Map<String, Object> attributes = toMap(resource.getResource().getAttributesList());
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span span : scope.getSpansList()) {
                    spans.add(new Received(attributes, scope.getScope().getName(), span));
                }
            }
        }
        var result = ExportTraceServiceResponse.newBuilder();
        if (rejectedSpans > 0) {
            result.getPartialSuccessBuilder()
                    .setRejectedSpans(rejectedSpans)
                    .setErrorMessage("span is too old");
        }
        response.onNext(result.build());
        response.onCompleted();
    }

    /** Returns the matching spans received so far. */
    List<Received> find(Predicate<Received> filter) {
        return spans.stream().filter(filter).toList();
    }

    /** Waits until there are at least {@code count} matching spans, and returns all of them. */
    List<Received> await(int count, Predicate<Received> filter) {
        Wait.until(
                () -> find(filter).size() >= count,
                () -> ": expected " + count + " spans, but got " + find(filter));
        return find(filter);
    }

    private static Map<String, Object> toMap(List<KeyValue> attributes) {
        Map<String, Object> map = new TreeMap<>();
        for (KeyValue attribute : attributes) {
            AnyValue value = attribute.getValue();
            map.put(
                    attribute.getKey(),
                    switch (value.getValueCase()) {
                        case STRING_VALUE -> value.getStringValue();
                        case INT_VALUE -> value.getIntValue();
                        case BOOL_VALUE -> value.getBoolValue();
                        default -> value;
                    });
        }
        return map;
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
