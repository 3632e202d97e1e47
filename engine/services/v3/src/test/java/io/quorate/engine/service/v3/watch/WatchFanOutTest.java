package io.quorate.engine.service.v3.watch;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.engine.service.v3.response.StreamedResponse;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.math.BigInteger;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;

final class WatchFanOutTest {
    private static final int STREAMS = Runtime.getRuntime().availableProcessors();
    private static final int WATCHERS = 2_000;
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    private final CountDownLatch sending = new CountDownLatch(STREAMS);
    private volatile boolean streamFinished;
    private volatile boolean served;

    @Test
    @Timeout(120)
    @Tag("ci")
    void requestsAreServedWhileStreamsThatNeverBlockOccupyAllCarriers() throws Exception {
        try (var server = new V3Server()) {
            // Loads the classes of the request.
            server.maintenance.status(StatusRequest.getDefaultInstance());
            for (int i = 0; i < STREAMS; i++) openStream(server);
            server.kv.put(PutRequest.newBuilder().setKey(KEY).build());
            sending.await();

            server.maintenance.status(StatusRequest.getDefaultInstance());

            boolean finishedFirst = streamFinished;
            served = true;
            assertFalse(finishedFirst);
        }
    }

    @SuppressWarnings("unchecked")
    private void openStream(V3Server server) {
        String name = WatchGrpc.getWatchMethod().getFullMethodName();
        var method =
                (ServerMethodDefinition<WatchRequest, Object>)
                        server.services.stream()
                                .map(service -> service.getMethod(name))
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElseThrow();
        var listener =
                method.getServerCallHandler()
                        .startCall(
                                new AlwaysReadyCall(method.getMethodDescriptor()), new Metadata());
        var create = WatchCreateRequest.newBuilder().setKey(KEY);
        for (int i = 0; i < WATCHERS; i++) {
            listener.onMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
        }
    }

    /** Computes for each event, as a transport with TLS does, until the request is served. */
    private final class AlwaysReadyCall extends ServerCall<WatchRequest, Object> {
        private final MethodDescriptor<WatchRequest, Object> method;
        private int messages;

        AlwaysReadyCall(MethodDescriptor<WatchRequest, Object> method) {
            this.method = method;
        }

        @Override
        public void sendMessage(Object message) {
            ((StreamedResponse) message).read(new byte[1024], 0, 1024);
            int event = ++messages - WATCHERS;
            if (event == 1) sending.countDown();
            if (event == WATCHERS) streamFinished = true;
            if (event > 0 && !served) {
                var _ = BigInteger.TEN.pow(100_000);
            }
        }

        @Override
        public MethodDescriptor<WatchRequest, Object> getMethodDescriptor() {
            return method;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void request(int count) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void close(Status status, Metadata trailers) {}
    }
}
