package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.PutResponse;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Stresses one HTTP/2 connection with grpc-java's Netty client. No call may fail unexpectedly, and
 * the server's memory must stay bounded.
 */
@Tag("ci")
final class Http2StreamIT {
    private static final int TIMEOUT_SECONDS = 120;
    private static final int LARGE_BYTES = 300_000;
    private static final ByteString LARGE_KEY = ByteString.copyFromUtf8("large");
    private static final ByteString SMALL_KEY = ByteString.copyFromUtf8("small");

    /** Allows for heap that the garbage collector has not yet returned to the system. */
    private static final long MAX_RSS_GROWTH_BYTES = 512L << 20;

    @RegisterExtension final Members members = Members.perTest();

    private Member member;
    private EtcdClient client;

    @BeforeEach
    void start() throws Exception {
        // Cap the heap, so that uncollected garbage does not count as growth.
        member =
                members.create("streams", Binaries.quorate())
                        .withEnv("QUORATE_JAVA_OPTS", "-Xmx320m");
        member.start();
        client = new EtcdClient(member);
        byte[] largeValue = new byte[LARGE_BYTES];
        new Random(1).nextBytes(largeValue);
        put(LARGE_KEY, ByteString.copyFrom(largeValue)).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        put(SMALL_KEY, SMALL_KEY).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void thousandConcurrentCallsShareOneConnection() throws Exception {
        for (int round = 0; round < 3; round++) {
            List<ListenableFuture<RangeResponse>> calls = new ArrayList<>();
            for (int i = 0; i < 1000; i++) calls.add(get(SMALL_KEY));
            for (var call : calls) assertEquals(1, await(call).getCount());
        }
    }

    @Test
    void largeResponsesShareFlowControlWindow() throws Exception {
        long rssBefore = member.residentBytes();
        for (int round = 0; round < 5; round++) {
            List<ListenableFuture<RangeResponse>> calls = new ArrayList<>();
            for (int i = 0; i < 40; i++) calls.add(get(LARGE_KEY));
            for (var call : calls) {
                assertEquals(LARGE_BYTES, await(call).getKvs(0).getValue().size());
            }
        }
        assertMemoryBounded(rssBefore);
    }

    @Test
    void largeRequestsShareFlowControlWindow() throws Exception {
        byte[] value = new byte[16_000];
        for (int round = 0; round < 5; round++) {
            List<ListenableFuture<PutResponse>> calls = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                calls.add(put(ByteString.copyFromUtf8("put-" + i), ByteString.copyFrom(value)));
            }
            for (var call : calls) assertTrue(await(call).getHeader().getRevision() > 1);
        }
        RangeRequest prefixRequest =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("put-"))
                        .setRangeEnd(ByteString.copyFromUtf8("put."))
                        .build();
        assertEquals(100, await(client.kv.range(prefixRequest)).getCount());
    }

    /** Responses for clients that do not read wait on the server while other clients are served. */
    @Test
    @Tag("T7")
    void slowReadersDoNotBlockOtherClients() throws Exception {
        long rssBefore = member.residentBytes();
        List<SlowReader> slowReaders = new ArrayList<>();
        try (EtcdClient otherClient = new EtcdClient(member)) {
            for (int i = 0; i < 100; i++) slowReaders.add(new SlowReader(client));
            for (int i = 0; i < 200; i++) {
                RangeRequest smallRequest = RangeRequest.newBuilder().setKey(SMALL_KEY).build();
                assertEquals(1, await(otherClient.kv.range(smallRequest)).getCount());
            }
            assertMemoryBounded(rssBefore);
        }
        for (SlowReader reader : slowReaders) reader.read();
        for (SlowReader reader : slowReaders) {
            assertEquals(LARGE_BYTES, reader.valueSize.get(TIMEOUT_SECONDS, TimeUnit.SECONDS));
        }
    }

    /** Calls are canceled immediately; the connection and its other calls must survive. */
    @Test
    @Tag("T29")
    void canceledCallsDoNotAffectOtherCalls() throws Exception {
        long rssBefore = member.residentBytes();
        AtomicInteger unexpectedFailures = new AtomicInteger();
        // Stay below the rate that the server treats as an attack.
        for (int round = 0; round < 8; round++) {
            List<ListenableFuture<RangeResponse>> uncanceledCalls = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                if (i % 10 == 0) uncanceledCalls.add(get(SMALL_KEY));
                startAndCancel(i % 2 == 0 ? LARGE_KEY : SMALL_KEY, unexpectedFailures);
            }
            for (var call : uncanceledCalls) assertEquals(1, await(call).getCount());
        }
        assertEquals(
                0,
                unexpectedFailures.get(),
                "calls that failed for a reason other than cancellation");
        assertMemoryBounded(rssBefore);
    }

    /** The server may disconnect a client that only cancels calls, but must keep serving others. */
    @Test
    @Tag("T29")
    void resetFloodDoesNotAffectOtherConnections() throws Exception {
        long rssBefore = member.residentBytes();
        AtomicInteger ignoredFailures = new AtomicInteger();
        try (EtcdClient otherClient = new EtcdClient(member)) {
            for (int round = 0; round < 50; round++) {
                for (int i = 0; i < 200; i++) startAndCancel(LARGE_KEY, ignoredFailures);
                RangeRequest smallRequest = RangeRequest.newBuilder().setKey(SMALL_KEY).build();
                assertEquals(1, await(otherClient.kv.range(smallRequest)).getCount());
            }
        }
        assertMemoryBounded(rssBefore);
    }

    private void startAndCancel(ByteString key, AtomicInteger unexpectedFailures) {
        ListenableFuture<RangeResponse> call = get(key);
        call.addListener(() -> countUnexpectedFailure(call, unexpectedFailures), Runnable::run);
        call.cancel(true);
    }

    private static void countUnexpectedFailure(
            ListenableFuture<RangeResponse> call, AtomicInteger unexpectedFailures) {
        if (call.isCancelled()) return;
        try {
            call.get();
        } catch (Exception e) {
            unexpectedFailures.incrementAndGet();
        }
    }

    private ListenableFuture<PutResponse> put(ByteString key, ByteString value) {
        return client.kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
    }

    private ListenableFuture<RangeResponse> get(ByteString key) {
        return client.kv.range(RangeRequest.newBuilder().setKey(key).build());
    }

    private static <T> T await(ListenableFuture<T> call) throws Exception {
        try {
            return call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (java.util.concurrent.ExecutionException e) {
            throw new AssertionError("a call failed: " + e.getCause().getMessage(), e);
        }
    }

    private void assertMemoryBounded(long rssBefore) {
        long growth = member.residentBytes() - rssBefore;
        assertTrue(
                growth < MAX_RSS_GROWTH_BYTES,
                () -> "resident memory grew by " + (growth >> 20) + " MiB" + member.diagnostics());
    }

    /** A call for the large value that requests its response only when {@code read} is called. */
    private static final class SlowReader extends ClientCall.Listener<RangeResponse> {
        private final CompletableFuture<Integer> valueSize = new CompletableFuture<>();
        private final ClientCall<RangeRequest, RangeResponse> call;

        SlowReader(EtcdClient client) {
            call = client.channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.sendMessage(RangeRequest.newBuilder().setKey(LARGE_KEY).build());
            call.halfClose();
        }

        void read() {
            call.request(2);
        }

        @Override
        public void onMessage(RangeResponse message) {
            valueSize.complete(message.getKvs(0).getValue().size());
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!status.isOk()) valueSize.completeExceptionally(status.asRuntimeException());
        }
    }
}
