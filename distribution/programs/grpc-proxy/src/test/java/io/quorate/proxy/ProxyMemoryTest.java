package io.quorate.proxy;

import static io.quorate.proxy.TestWatchStream.keyRequest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.internal.Clients;
import io.quorate.api.client.rpc.RpcClient;
import io.quorate.api.common.memory.MemoryBudget;
import io.quorate.api.common.memory.MemoryPool;
import io.quorate.api.http.RawMarshaller;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.proxy.upstream.CallerMetadata;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.CompletableFuture;

/** Tests that watches and upstream streams are charged to the proxy's memory budget. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ProxyMemoryTest {
    private static final String LARGE_KEY = "k".repeat(50_000);
    private static final int TOKEN_BYTES = 20_000;

    private final MemoryBudget budget = MemoryBudget.ofHeap(16 << 20);
    private final MemoryPool pool = budget.connections();
    private final UpstreamMember member = new UpstreamMember();
    private final GrpcProxy proxy =
            TestProxies.start(ClientConfig.of(member.openListener().endpoint()), budget);
    private final RpcClient transport = UpstreamMember.connectTransport(proxy.address().text());
    private final Client client = Clients.over(transport);

    @AfterEach
    void awaitRelease() {
        Wait.until(() -> pool.usedBytes() < TOKEN_BYTES);
    }

    @AfterAll
    void stop() {
        client.close();
        proxy.close();
        member.close();
    }

    @Test
    void watchIsRejectedWhileOthersFillTheBudget() {
        try (var stream = new TestWatchStream(client, member.revision())) {
            WatchResponse response = stream.create(keyRequest(LARGE_KEY)).next();
            for (long count = 1; !response.getCanceled(); count++) {
                assertTrue(count * LARGE_KEY.length() < pool.capacityBytes(), "no limit");
                response = stream.create(keyRequest(LARGE_KEY)).next();
            }
            assertTrue(response.getCreated());
            assertEquals("etcdserver: too many requests", response.getCancelReason());

            stream.cancel(0);
            assertTrue(stream.next().getCanceled());
            assertFalse(stream.create(keyRequest(LARGE_KEY)).next().getCanceled());
        }
    }

    @Test
    void leaseIsRenewedWhileOtherCallsAreRejected() {
        long lease = client.leases().grant(600).getID();
        // Above the limit for ordinary calls, and below the end of the reserve.
        long bytes = pool.capacityBytes() / 100 * 117;
        pool.forceAcquire(bytes);
        try {
            var failure =
                    assertThrows(StatusRuntimeException.class, () -> client.kv().put("k", "v"));
            assertEquals("etcdserver: too many requests", failure.getStatus().getDescription());
            assertEquals(600, client.leases().keepAliveOnce(lease).getTTL());
        } finally {
            pool.release(bytes);
        }
    }

    @Test
    void watchIsReleasedWhenTheMemberRejectsIt() {
        try (var stream = new TestWatchStream(client, member.revision())) {
            stream.create(keyRequest(LARGE_KEY).setRangeEnd(ByteString.copyFromUtf8("a")));
            assertTrue(stream.next().getCanceled());
            Wait.until(() -> pool.usedBytes() < LARGE_KEY.length());
        }
    }

    @Test
    void upstreamStreamIsChargedForAsLongAsItOutlivesItsClient() {
        // The second client joins the watch of the first, and so keeps its upstream stream open.
        ClientCall<WatchRequest, WatchResponse> first = watchWithToken("t".repeat(TOKEN_BYTES));
        ClientCall<WatchRequest, WatchResponse> second = watchWithToken("");
        long bytesWithClient = pool.usedBytes();
        first.cancel("the client leaves", null);
        Wait.until(() -> pool.usedBytes() < bytesWithClient - TOKEN_BYTES);

        assertTrue(pool.usedBytes() > 2 * TOKEN_BYTES, "the upstream stream is not charged");
        second.cancel("the client leaves", null);
    }

    @Test
    void watchThatExceedsTheMembersMessageLimitDoesNotBlockOthers() {
        try (GrpcProxy other =
                        TestProxies.startWithNamespace(
                                "n".repeat(200_000),
                                ClientConfig.of(member.openListener().endpoint()));
                Client otherClient = UpstreamMember.connectClient(other.address().text());
                var stream = new TestWatchStream(otherClient, member.revision())) {
            // Only the namespace takes the key above the limit of 2 MiB.
            WatchResponse response = stream.create(keyRequest("k".repeat(2_000_000))).next();
            assertTrue(response.getCancelReason().contains("larger than max"), response::toString);
            stream.create(keyRequest("k")).expect("0 created @0");
        }
    }

    @Test
    void forwardedRequestIsChargedItsParsedSize() {
        var txn = TxnRequest.newBuilder();
        for (int i = 0; i < 1000; i++) txn.addCompareBuilder();
        byte[] message = txn.build().toByteArray();
        var method = RawMarshaller.forMethod(KVGrpc.getTxnMethod());
        assertTrue(
                new ProxyRequestClassifier().parsedBytes(method, message) > 10L * message.length);
    }

    @Test
    void eventsForClientsThatDoNotReadAreChargedAndReleased() {
        int valueBytes = 400_000;
        long baseRevision = member.revision();
        for (int i = 0; i < 8; i++) {
            client.kv().put("big", "v".repeat(valueBytes));
        }
        var call =
                transport
                        .connect(null)
                        .join()
                        .newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        var replay = keyRequest("big").setStartRevision(baseRevision + 1);
        for (int i = 0; i < 20; i++) {
            call.sendMessage(WatchRequest.newBuilder().setCreateRequest(replay).build());
        }
        // Only one response, of at least two events, is certain to remain in the proxy.
        Wait.until(() -> pool.usedBytes() > 2L * valueBytes);
        call.cancel("the client leaves", null);
        awaitRelease();

        try (var stream = new TestWatchStream(client, baseRevision)) {
            assertEquals(8, stream.create(replay).nextRevisions(8).size());
        }
    }

    /** Opens a stream, and waits for the response to its create request. */
    private ClientCall<WatchRequest, WatchResponse> watchWithToken(String token) {
        var call =
                transport
                        .connect(null)
                        .join()
                        .newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        var created = new CompletableFuture<WatchResponse>();
        Metadata headers = new CallerMetadata(token, false, "").toMetadata();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        created.complete(response);
                    }
                },
                headers);
        call.request(1);
        call.sendMessage(WatchRequest.newBuilder().setCreateRequest(keyRequest("k")).build());
        assertEquals("", created.join().getCancelReason());
        return call;
    }
}
