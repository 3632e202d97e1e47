package io.quorate.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Attributes;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

final class GatewayMemoryTest {
    private static final int VALUE_BYTES = 300_000;
    private static final String VALUE_JSON =
            "{\"value\":\"" + "A".repeat(VALUE_BYTES / 3 * 4) + "\"}";
    private static final String TOO_MANY_REQUESTS =
            "429 {\"code\":8,\"message\":\"etcdserver: too many requests\"}";

    private final MemoryPool requests = new MemoryPool("requests", 1 << 20);
    private final RecordingResponseWriter response = new RecordingResponseWriter();
    private final CountDownLatch streamClosed = new CountDownLatch(1);

    /** The offset at which reading a response fails, as if its revision had been compacted. */
    private volatile int failAt = Integer.MAX_VALUE;

    /** The number of passes over a response that succeed regardless of {@link #failAt}. */
    private volatile int failAfterResets;

    /** Returns a method whose response is a stream of bytes that may fail. */
    private <ReqT> MethodDescriptor<ReqT, byte[]> withLazyResponse(
            MethodDescriptor<ReqT, ?> method) {
        var marshaller =
                new MethodDescriptor.Marshaller<byte[]>() {
                    @Override
                    public InputStream stream(byte[] message) {
                        return new ByteArrayInputStream(message) {
                            private int resets;

                            @Override
                            public synchronized int read(byte[] target, int offset, int length) {
                                if (pos >= failAt && resets >= failAfterResets) {
                                    throw Status.OUT_OF_RANGE.asRuntimeException();
                                }
                                return super.read(target, offset, length);
                            }

                            @Override
                            public synchronized void reset() {
                                resets++;
                                super.reset();
                            }

                            @Override
                            public void close() {
                                streamClosed.countDown();
                            }
                        };
                    }

                    @Override
                    public byte[] parse(InputStream stream) {
                        throw new UnsupportedOperationException();
                    }
                };
        return method.toBuilder(method.getRequestMarshaller(), marshaller).build();
    }

    private static StreamObserver<WatchRequest> watch(StreamObserver<byte[]> responses) {
        return new StreamObserver<>() {
            @Override
            public void onNext(WatchRequest request) {
                var event = WatchResponse.newBuilder();
                if (request.hasCreateRequest()) {
                    event.addEventsBuilder()
                            .getKvBuilder()
                            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]));
                }
                responses.onNext(event.build().toByteArray());
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onCompleted() {
                responses.onCompleted();
            }
        };
    }

    private HttpRequestListener open(String path, String... headers) {
        var range = RangeResponse.newBuilder();
        range.addKvsBuilder().setValue(ByteString.copyFrom(new byte[VALUE_BYTES]));
        var kv =
                ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                        .addMethod(
                                withLazyResponse(KVGrpc.getRangeMethod()),
                                ServerCalls.asyncUnaryCall((request, responses) -> {
                                    responses.onNext(range.build().toByteArray());
                                    responses.onCompleted();
                                }))
                        .addMethod(
                                KVGrpc.getTxnMethod(),
                                ServerCalls.asyncUnaryCall((request, responses) -> {
                                    responses.onNext(TxnResponse.getDefaultInstance());
                                    responses.onCompleted();
                                }));
        var watch =
                ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
                        .addMethod(
                                withLazyResponse(WatchGrpc.getWatchMethod()),
                                ServerCalls.asyncBidiStreamingCall(GatewayMemoryTest::watch));
        return new GrpcGateway(
                        List.of(kv.build(), watch.build()), 100_000, requests, request -> false)
                .open(new HttpRequest("POST", path, List.of(headers), Attributes.EMPTY), response);
    }

    private static void send(HttpRequestListener call, String text) {
        call.onBody(text.getBytes(StandardCharsets.UTF_8), 0, text.length());
    }

    private String execute(String path, String body) throws InterruptedException {
        HttpRequestListener call = open(path);
        send(call, body);
        call.onRequestEnd();
        return response.awaitResponse();
    }

    @Test
    void largeUnaryResponseIsSentInChunks() throws InterruptedException {
        open("/v3/kv/range").onRequestEnd();

        String firstChunk = response.nextChunk();

        assertTrue(firstChunk.length() < 64 << 10);
        assertEquals(
                "{\"kvs\":[" + VALUE_JSON + "]}",
                firstChunk + response.awaitResponse().substring("200 ".length()));
        assertEquals(0, streamClosed.getCount());
    }

    @Test
    void failureBeforeTheFirstChunkIsAnErrorResponse() throws InterruptedException {
        failAt = 0;

        assertEquals("400 {\"code\":11}", execute("/v3/kv/range", "{}"));
        assertEquals(0, streamClosed.getCount());
    }

    @Test
    void failureWithinAUnaryResponseResetsTheStream() throws InterruptedException {
        failAt = VALUE_BYTES / 2;

        assertTrue(execute("/v3/kv/range", "{}").endsWith("AAAA<reset>"));
        assertEquals(0, streamClosed.getCount());
    }

    @Test
    void largeWatchResponseIsOneLine() throws InterruptedException {
        assertEquals(
                "200 {\"result\":{\"events\":[{\"kv\":" + VALUE_JSON + "}]}}\n{\"result\":{}}\n",
                execute("/v3/watch", "{\"create_request\":{}}{}"));
        assertEquals(0, requests.usedBytes());
    }

    @Test
    void failureWhileAWatchResponseIsMeasuredIsAnErrorLine() throws InterruptedException {
        failAt = VALUE_BYTES / 2;

        assertEquals(
                "400 {\"error\":{\"code\":11}}\n", execute("/v3/watch", "{\"create_request\":{}}"));
        assertEquals(0, requests.usedBytes());
    }

    @Test
    void failureWithinAWatchResponseResetsTheStream() throws InterruptedException {
        failAfterResets = 1;
        failAt = VALUE_BYTES / 2;

        assertTrue(execute("/v3/watch", "{\"create_request\":{}}").endsWith("AAAA<reset>"));
        assertTrue(streamClosed.await(20, TimeUnit.SECONDS));
        assertEquals(0, requests.usedBytes());
    }

    @Test
    void unaryRequestWithoutMemoryIsRejected() throws InterruptedException {
        response.maxReservedBytes = 10_000;

        assertEquals(TOO_MANY_REQUESTS, execute("/v3/kv/txn", "{" + " ".repeat(10_000) + "}"));
    }

    @Test
    void parsedSizeOfManyEmptyMessagesIsReserved() throws InterruptedException {
        response.maxReservedBytes = 50_000;

        assertEquals(
                TOO_MANY_REQUESTS,
                execute("/v3/kv/txn", "{\"compare\":[{}" + ",{}".repeat(1000) + "]}"));
    }

    @Test
    void requestThatCanNeverBeParsedWithinThePoolIsRejected() throws InterruptedException {
        String result = execute("/v3/kv/txn", "{\"compare\":[{}" + ",{}".repeat(20_000) + "]}");

        assertTrue(result.startsWith("429 ") && result.contains("too many fields"), result);
    }

    @Test
    void bodyWithAnOversizedContentLengthIsNotReserved() {
        send(open("/v3/kv/txn", "content-length", "1000000"), " ".repeat(10_000));

        assertEquals(0, response.reservedBytes);
    }

    @Test
    void streamHoldsAReservationOnlyWithinALargeRequest() throws InterruptedException {
        HttpRequestListener call = open("/v3/watch");

        send(call, "{" + " ".repeat(50_000));
        assertTrue(response.reservedBytes > 50_000);
        send(call, "}");

        assertEquals(0, response.reservedBytes);
        assertEquals("{\"result\":{}}\n", response.nextChunk());
        assertFalse(response.isEnded());
    }

    @Test
    void burstOfSmallStreamRequestsNeedsNoMemory() throws InterruptedException {
        response.maxReservedBytes = 0;

        assertEquals(
                "200 " + "{\"result\":{}}\n".repeat(1000),
                execute("/v3/watch", "{\"progress_request\":{}}".repeat(1000)));
    }
}
