package io.quorate.engine.service.v3.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.quorate.api.metrics.MetricRegistry;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.engine.node.metrics.RequestFormatter;
import io.quorate.engine.node.testing.TestMember;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.settings.Configuration;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ForkJoinPool;

/** Tests stream failures, which a real client cannot trigger deterministically. */
final class RpcMetricsTest {
    private static final String FAILURE_SAMPLE_FORMAT =
            "etcd_network_server_stream_failures_total{API=\"watch\",Type=\"%s\"} ";

    @AutoClose private final V3Server server = new V3Server();
    private final MetricRegistry registry = new MetricRegistry();

    @Test
    @Tag("ME-28")
    void brokenStreamIsCountedButClientCancellationIsNot() {
        cancelCallWith(Status.CANCELLED);
        assertEquals(List.of(), failureSamples());
        cancelCallWith(Status.UNAVAILABLE);
        cancelCallWith(Status.INTERNAL);
        assertEquals(List.of(FAILURE_SAMPLE_FORMAT.formatted("receive") + 2), failureSamples());
    }

    @Test
    @Tag("ME-28")
    void sendFailureIsCounted() {
        var _ =
                startCall((call, _, _) -> {
                    assertThrows(
                            IllegalStateException.class,
                            () -> call.sendMessage(WatchResponse.getDefaultInstance()));
                    return new ServerCall.Listener<>() {};
                });
        assertEquals(List.of(FAILURE_SAMPLE_FORMAT.formatted("send") + 1), failureSamples());
    }

    private void cancelCallWith(Status cause) {
        ServerCall.Listener<WatchRequest> listener =
                startCall((_, _, _) -> new ServerCall.Listener<>() {});
        Context.CancellableContext context = Context.current().withCancellation();
        context.cancel(cause.asRuntimeException());
        context.run(listener::onCancel);
    }

    private ServerCall.Listener<WatchRequest> startCall(
            Route.Starter<WatchRequest, WatchResponse> handler) {
        var pipeline =
                new GrpcPipeline(
                        server.pipeline,
                        new Preconditions(() -> true, () -> true, () -> false, registry),
                        new LeaderMonitor(() -> true, () -> false, 1, ForkJoinPool.commonPool()),
                        method -> new RpcMetrics(method, false, registry),
                        new SlowRequestLog(
                                Duration.ZERO,
                                new RequestFormatter(Configuration.DEFAULT),
                                System::nanoTime,
                                System.getLogger("test"),
                                new MetricRegistry()),
                        Optional.empty());
        var rpc = Rpc.of(WatchGrpc.getWatchMethod());
        var headers = new Metadata();
        return new GrpcCall<>(
                        pipeline,
                        rpc,
                        pipeline.metrics().apply(rpc.method),
                        new BrokenCall(),
                        headers)
                .start(handler, headers);
    }

    private List<String> failureSamples() {
        return TestMember.textOf(registry)
                .lines()
                .filter(line -> line.startsWith("etcd_network_server_stream_failures_total{"))
                .toList();
    }

    /** A call whose connection fails every send. */
    private static final class BrokenCall extends ServerCall<WatchRequest, WatchResponse> {
        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(WatchResponse message) {
            throw new IllegalStateException("connection closed");
        }

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<WatchRequest, WatchResponse> getMethodDescriptor() {
            return WatchGrpc.getWatchMethod();
        }
    }
}
