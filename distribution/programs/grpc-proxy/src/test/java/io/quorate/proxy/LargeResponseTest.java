package io.quorate.proxy;

import static io.quorate.proxy.TestWatchStream.keyRequest;
import static io.quorate.proxy.TestWatchStream.prefixRequest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.proxy.upstream.ResponseMemory;
import io.quorate.proxy.upstream.UnaryCall;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Tests that the members' responses are charged to the proxy's memory budget. The proxy has room
 * for 12.8 MB of large responses, and for about seven flow-control windows.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LargeResponseTest {
    private static final int VALUE_BYTES = 1_000_000;

    /** Eight values, which fit once. */
    private static final RangeRequest LARGE = list("list/a");

    /** Sixteen values, which never fit. */
    private static final RangeRequest TOO_LARGE = list("list/");

    private final MemoryBudget budget = MemoryBudget.ofHeap(32_000_000);
    private final UpstreamMember member = new UpstreamMember();
    private final String endpoint = member.openListener().endpoint();
    private final GrpcProxy proxy = TestProxies.start(ClientConfig.of(endpoint), budget);
    private final Client directClient = UpstreamMember.connectClient(endpoint);
    private final RpcClient transport = UpstreamMember.connectTransport(proxy.address().text());
    private final Client client = Clients.over(transport);

    @BeforeAll
    void putLists() {
        putValues("list/a", 8);
        putValues("list/b", 8);
    }

    @AfterEach
    void awaitRelease() {
        Wait.until(() ->
                budget.responses().usedBytes() == 0 && budget.connections().usedBytes() < 50_000);
    }

    @AfterAll
    void stop() {
        client.close();
        directClient.close();
        proxy.close();
        member.close();
    }

    @Test
    @Tag("ci")
    void responseWaitsForMemoryUntilAStalledClientIsEvicted() {
        var stalledStatus = new CompletableFuture<Status>();
        startWithoutReading(stalledStatus::complete);
        Wait.until(() -> budget.responses().usedBytes() > 8L * VALUE_BYTES);

        assertEquals(8, range(LARGE).getKvsCount());
        assertEquals(Status.Code.INTERNAL, stalledStatus.join().getCode());
    }

    @Test
    void responsesAreRejectedOnceTheWaitingOnesFillTheBudget() {
        var firstStatus = new CompletableFuture<Status>();
        List<ClientCall<?, ?>> calls = new ArrayList<>();
        for (int i = 0; i < 24; i++) {
            calls.add(
                    startWithoutReading(status -> {
                        // On a slow machine, the eviction of a stalled call may come first.
                        if (status.getCode() != Status.Code.INTERNAL) firstStatus.complete(status);
                    }));
        }
        try {
            assertExhausted("has no memory for the response", firstStatus.join());
            assertEquals(0, range(list("absent")).getCount());
        } finally {
            calls.forEach(call -> call.cancel("the client leaves", null));
        }
    }

    @Test
    void responseIsChargedForTheHeapRegionsThatItOccupies() {
        var call = startWithoutReading(status -> {});
        try {
            Wait.until(() -> budget.responses().usedBytes() == 8 << 20);
        } finally {
            call.cancel("the client leaves", null);
        }
        assertEquals(500_000, ResponseMemory.heapBytes(500_000));
        assertEquals(1 << 20, ResponseMemory.heapBytes(600_000));
        assertEquals(2 << 20, ResponseMemory.heapBytes(1 << 20));
    }

    @Test
    void responseThatCanNeverFitIsRejectedWithTheNextStep() {
        var failure = assertThrows(StatusRuntimeException.class, () -> range(TOO_LARGE));
        assertExhausted("request fewer keys", failure.getStatus());
    }

    @Test
    void streamedResponseMayExceedTheBudget() {
        int count = 0;
        try (var stream =
                client.stream(KVGrpc.getRangeStreamMethod(), TOO_LARGE, Duration.ofMinutes(1))) {
            for (var chunk = stream.next(); chunk.isPresent(); chunk = stream.next()) {
                count += chunk.get().getRangeResponse().getKvsCount();
            }
        }
        assertEquals(16, count);
    }

    @Test
    void eventsThatCanNeverFitCancelOnlyTheirWatch() {
        putValues("watched/", 5);
        try (var large = new TestWatchStream(client, member.revision());
                var other = new TestWatchStream(client, member.revision())) {
            large.create(prefixRequest("watched/").setPrevKv(true).setFragment(true))
                    .expect("0 created @0");
            other.create(keyRequest("other")).expect("0 created @0");
            RangeRequest watched = list("watched/");
            directClient.call(
                    KVGrpc.getDeleteRangeMethod(),
                    DeleteRangeRequest.newBuilder()
                            .setKey(watched.getKey())
                            .setRangeEnd(watched.getRangeEnd())
                            .build());

            WatchResponse response = large.next();
            assertTrue(response.getCanceled());
            assertTrue(response.getCancelReason().contains("watch fewer keys"), response::toString);
            directClient.kv().put("other", "1");
            other.expect("0 @2: other=1 (2)");
        }
    }

    @Test
    void cachedResponseIsChargedOnceWhileItIsSent() {
        MemoryBudget ownBudget = MemoryBudget.ofHeap(8_000_000);
        var memory = new ResponseMemory(new ServerMemory(ownBudget), Integer.MAX_VALUE);
        byte[] cached = new byte[VALUE_BYTES];
        UnaryCall hit = (request, caller) -> cached;
        UnaryCall otherHit = (request, caller) -> cached.clone();

        forward(
                memory,
                hit,
                () -> {
                    forward(memory, hit, () -> {});
                    assertEquals(VALUE_BYTES, ownBudget.connections().usedBytes());
                    assertThrows(
                            StatusRuntimeException.class,
                            () -> forward(memory, otherHit, () -> {}));
                });
        assertEquals(0, ownBudget.connections().usedBytes());
    }

    private static void forward(ResponseMemory memory, UnaryCall call, Runnable whileSending) {
        memory.forward(call, new byte[0], CallerMetadata.PROXY, response -> whileSending.run());
    }

    private void putValues(String prefix, int count) {
        for (int i = 0; i < count; i++) directClient.kv().put(prefix + i, "v".repeat(VALUE_BYTES));
    }

    private static RangeRequest list(String prefix) {
        return RangeRequest.newBuilder()
                .setKey(Keys.of(prefix))
                .setRangeEnd(Keys.prefixEnd(Keys.of(prefix)))
                .build();
    }

    private RangeResponse range(RangeRequest request) {
        return client.call(KVGrpc.getRangeMethod(), request);
    }

    private ClientCall<?, ?> startWithoutReading(Consumer<Status> onClose) {
        var call =
                transport
                        .connect(null)
                        .join()
                        .newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        onClose.accept(status);
                    }
                },
                new Metadata());
        call.sendMessage(LARGE);
        call.halfClose();
        return call;
    }

    private static void assertExhausted(String text, Status status) {
        assertEquals(Status.Code.RESOURCE_EXHAUSTED, status.getCode(), status::toString);
        assertTrue(String.valueOf(status.getDescription()).contains(text), status::toString);
    }
}
