package io.quorate.engine.tracing;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.opentelemetry.common.ComponentLoader;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.GrpcResponse;
import io.opentelemetry.sdk.common.export.GrpcSender;
import io.opentelemetry.sdk.common.export.GrpcSenderProvider;
import io.opentelemetry.sdk.common.export.GrpcStatusCode;
import io.opentelemetry.sdk.common.export.MemoryMode;
import io.opentelemetry.sdk.common.export.MessageWriter;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ConnectionException;
import io.quorate.api.common.MemberScope;
import io.quorate.api.http.RawMarshaller;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Sends the SDK's OTLP requests with the project's gRPC client, in place of OkHttp. It connects on
 * demand and does not retry. Thread-safe.
 *
 * <p>It uses platform threads only, so that a slow DNS lookup cannot occupy a carrier of the
 * virtual threads that serve requests.
 */
final class CollectorClient implements GrpcSender {
    /** The default of the OTLP specification. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    /** The default limit of gRPC servers. A batch of the largest spans is below it. */
    private static final int MAX_REQUEST_BYTES = 4 << 20;

    private static final MethodDescriptor<byte[], byte[]> EXPORT =
            MethodDescriptor.newBuilder(RawMarshaller.INSTANCE, RawMarshaller.INSTANCE)
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName("opentelemetry.proto.collector.trace.v1.TraceService/Export")
                    .build();

    private final String address;
    private final Duration timeout;
    private final ExecutorService executor;
    private final ClientConfig config;

    // Guarded by this.
    private Client client;
    private boolean closed;

    CollectorClient(String address) {
        this(address, DEFAULT_TIMEOUT);
    }

    /**
     * Creates a client, which starts no thread before its first request.
     *
     * @param timeout applies to each request, including its connection
     * @throws IllegalArgumentException if the address is malformed
     */
    CollectorClient(String address, Duration timeout) {
        this.address = address;
        this.timeout = timeout;
        ThreadFactory threads =
                MemberScope.platformThread().daemon().name("trace-export-", 0).factory();
        var pool = (ThreadPoolExecutor) Executors.newCachedThreadPool(threads);
        pool.setKeepAliveTime(1, TimeUnit.SECONDS);
        this.executor = pool;
        this.config =
                ClientConfig.builder()
                        .endpoints(toEndpoint(address))
                        .retryTimeout(Duration.ZERO)
                        .keepAlive(Duration.ZERO, timeout)
                        .maxSendBytes(MAX_REQUEST_BYTES)
                        .maxReceiveBytes(MAX_RESPONSE_BYTES)
                        .build();
        this.client = Client.connect(config);
    }

    /** Converts a gRPC target, in which Go takes an empty or unspecified host for loopback. */
    static String toEndpoint(String target) {
        return target.replaceFirst("^(dns|passthrough):///", "")
                .replaceFirst("^(0\\.0\\.0\\.0|\\[::])?:(\\d+)$", "localhost:$2");
    }

    /** Returns the SDK's exporter on top of this client. Its exports block. */
    SpanExporter newExporter() {
        GrpcSenderProvider provider = _ -> this;
        return OtlpGrpcSpanExporter.builder()
                // The other mode retains the buffers of the largest batch.
                .setMemoryMode(MemoryMode.IMMUTABLE_DATA)
                .setComponentLoader(
                        new ComponentLoader() {
                            @Override
                            public <T> Iterable<T> load(Class<T> type) {
                                return type.isInstance(provider)
                                        ? List.of(type.cast(provider))
                                        : List.of();
                            }
                        })
                .build();
    }

    @Override
    public void send(
            MessageWriter message, Consumer<GrpcResponse> onResponse, Consumer<Throwable> onError) {
        var request = new ByteArrayOutputStream(message.getContentLength());
        try {
            message.writeMessage(request);
            onResponse.accept(export(request.toByteArray()));
        } catch (IOException e) {
            onError.accept(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            onError.accept(e);
        }
    }

    private GrpcResponse export(byte[] request) throws InterruptedException, IOException {
        try {
            // A deadline would not end a write that is blocked because the collector is not
            // reading.
            byte[] response =
                    executor.submit(() -> client().call(EXPORT, request))
                            .get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            PartialRejectionException.check(response);
            return new Response(Status.OK);
        } catch (ExecutionException e) {
            return new Response(describe(Status.fromThrowable(e)));
        } catch (TimeoutException e) {
            reconnect();
            return new Response(
                    Status.DEADLINE_EXCEEDED.withDescription("the collector did not respond"));
        }
    }

    /** The message of a failed connection is written for clients of a member. */
    private Status describe(Status status) {
        if (!(status.getCause() instanceof ConnectionException failure)) return status;
        Throwable cause = failure;
        while (cause.getCause() != null) cause = cause.getCause();
        return status.withDescription(
                " cannot connect to --distributed-tracing-address=%s: %s"
                        .formatted(address, cause));
    }

    private synchronized Client client() {
        return client;
    }

    private synchronized void reconnect() {
        // Closing a connection writes to it.
        executor.execute(client::close);
        if (!closed) client = Client.connect(config);
    }

    @Override
    public CompletableResultCode shutdown() {
        close();
        return CompletableResultCode.ofSuccess();
    }

    /** Fails the request in flight and all later ones. Idempotent; does not block. */
    synchronized void close() {
        closed = true;
        executor.execute(client::close);
    }

    private record Response(Status status) implements GrpcResponse {
        @Override
        public GrpcStatusCode getStatusCode() {
            return GrpcStatusCode.fromValue(status.getCode().value());
        }

        @Override
        public @Nullable String getStatusDescription() {
            return status.getDescription();
        }

        @Override
        public byte[] getResponseMessage() {
            return new byte[0];
        }
    }
}
