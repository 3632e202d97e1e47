package io.quorate.engine.service.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;

import io.quorate.api.http.client.TlsLayer;
import io.quorate.engine.node.codec.PeerCall;
import io.quorate.engine.node.lease.LeaseForwarder;
import io.quorate.engine.node.peer.LeaseTimeToLive;
import io.quorate.engine.node.peer.PeerClient;
import io.quorate.engine.node.peer.TransportPeerClient;
import io.quorate.engine.state.model.EtcdError;
import io.quorate.engine.state.model.EtcdException;
import io.quorate.engine.state.model.Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;

/** Tests how a follower forwards lease requests to fake leaders, as calls or over real sockets. */
@Timeout(60)
class LeaseForwardingTest {
    /** Longer than the test, so that no test passes because of a timeout. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private volatile boolean leaderServesCalls;
    private final Queue<PeerCall> calls = new ConcurrentLinkedQueue<>();
    private final TransportPeerClient client =
            new TransportPeerClient(
                    9,
                    new HttpPeerClient(1, ByteString::empty, TIMEOUT, TlsLayer.DEFAULT),
                    _ -> leaderServesCalls,
                    0,
                    () -> 0,
                    TIMEOUT,
                    TIMEOUT);
    private final List<ServerSocket> listeners = new ArrayList<>();
    private final AtomicInteger connectionCount = new AtomicInteger();
    private final AtomicInteger requestCount = new AtomicInteger();
    private final AtomicLong nowNanos = new AtomicLong();
    private volatile Member leader;
    private final LeaseForwarder forwarder =
            new LeaseForwarder(
                    null,
                    new LeaseForwarder.Leadership(
                            () -> false,
                            () -> Optional.ofNullable(leader),
                            () -> CompletableFuture.completedFuture(null)),
                    client,
                    nowNanos::get,
                    TIMEOUT.toNanos(),
                    TIMEOUT.toNanos());

    private record Reply(int status, byte[] body) {}

    private interface Handler {
        Reply handle(String path, byte[] body) throws InterruptedException;
    }

    @AfterEach
    void close() throws IOException {
        forwarder.stop();
        client.close();
        for (ServerSocket listener : listeners) listener.close();
    }

    @Test
    void waitingRenewalsAreBatched() {
        leader = member(1);
        advertiseCalls();
        var ttls = LongStream.range(0, 10_000).mapToObj(forwarder::renew).toList();
        assertEquals(8, calls.size());
        respondToCalls(id -> id + 1);
        for (int id = 0; id < ttls.size(); id++) assertEquals(id + 1, ttls.get(id).resultNow());
        // The first eight are sent at once, and the others fill three batches.
        assertEquals(8 + 3, requestCount.get());
    }

    @Test
    void batchesResumeOnceTheLeaderHasAdvertisedThem() throws IOException {
        leader = member(1, serve((path, body) -> renewReply(10)));
        assertEquals(10, tickUntilDone(forwarder.renew(7)));
        advertiseCalls();
        var ttl = forwarder.renew(7);
        while (!ttl.isDone()) respondToCalls(_ -> 20);
        assertEquals(20, ttl.resultNow());
    }

    @Test
    void etcdLeaderGetsConcurrentSingleRenewals() throws IOException {
        CountDownLatch concurrentRequests = new CountDownLatch(PeerClient.MAX_CONCURRENT_RENEWALS);
        leader =
                member(
                        1,
                        serve((path, body) -> {
                            if (!path.equals("/leases")) return notFound("404 page not found\n");
                            concurrentRequests.countDown();
                            concurrentRequests.await();
                            long id = LeaseMessageCodec.decodeRenewRequest(body);
                            return id == 0
                                    ? notFound("lease not found\n")
                                    : new Reply(200, LeaseMessageCodec.encodeRenewResponse(id, id));
                        }));
        var ttls = LongStream.range(0, 500).mapToObj(forwarder::renew).toList();
        for (int id = 0; id < ttls.size(); id++) assertEquals(id, tickUntilDone(ttls.get(id)));
        assertEquals(500, requestCount.get());
        assertEquals(PeerClient.MAX_CONCURRENT_RENEWALS, connectionCount.get());
    }

    @Test
    void requestsToPausedLeaderAreRetriedOnNewLeaderBeforeTimeout() throws Exception {
        CountDownLatch requestsArrived = new CountDownLatch(2);
        CountDownLatch leaderResumed = new CountDownLatch(1);
        leader =
                member(
                        1,
                        serve((path, body) -> {
                            requestsArrived.countDown();
                            leaderResumed.await();
                            return notFound("");
                        }));
        var timeToLiveFuture = forwarder.timeToLive(7);
        var ttl = forwarder.renew(7);
        requestsArrived.await();

        LeaseTimeToLive timeToLive = new LeaseTimeToLive(7, 10, 9);
        leader =
                member(
                        2,
                        serve((path, body) ->
                                path.equals("/leases/internal")
                                        ? new Reply(
                                                200,
                                                LeaseMessageCodec.encodeTimeToLiveResponse(
                                                        timeToLive, List.of()))
                                        : renewReply(10)));

        assertEquals(10, tickUntilDone(ttl));
        assertEquals(Optional.of(timeToLive), tickUntilDone(timeToLiveFuture));
        leaderResumed.countDown();
    }

    @Test
    void deferredRenewalIsRetriedAndDoesNotDelayOthers() {
        leader = member(1);
        advertiseCalls();
        var expiredLeaseRenewal = forwarder.renew(7);
        var otherRenewal = forwarder.renew(8);
        respondToCalls(id -> id == 8 ? 10 : -1);
        assertEquals(10, otherRenewal.resultNow());
        assertFalse(expiredLeaseRenewal.isDone());
        forwarder.tick();
        respondToCalls(_ -> 0);
        assertEquals(0, expiredLeaseRenewal.resultNow());
    }

    @Test
    void unusablePeerUrlsAreSkippedAndTheWorkingOneIsRemembered() throws IOException {
        AtomicInteger failedRequests = new AtomicInteger();
        String closingUrl =
                serve((path, body) -> {
                    failedRequests.incrementAndGet();
                    throw new InterruptedException();
                });
        String workingUrl = serve((path, body) -> renewReply(10));
        leader = member(1, "127.0.0.1:9", "http://127.0.0.1:1", closingUrl, workingUrl);
        for (int i = 0; i < 5; i++) assertEquals(10, tickUntilDone(forwarder.renew(7)));
        assertEquals(1, failedRequests.get());
    }

    @Test
    void hashRequestTriesNextPeerUrlAfterErrorStatus() throws IOException {
        String otherClusterUrl = serve((path, body) -> new Reply(412, new byte[0]));
        byte[] hash = "{\"header\":{\"revision\":3},\"hash\":7}".getBytes(ISO_8859_1);
        String workingUrl = serve((path, body) -> new Reply(200, hash));
        assertEquals(7, client.hashKv(member(1, otherClusterUrl, workingUrl), 3).join().hash());
    }

    @Test
    void malformedResponseCausesTimeoutInsteadOfLeaseNotFound() throws IOException {
        leader = member(1, serve((path, body) -> new Reply(200, new byte[] {8})));
        var ttl = forwarder.renew(7);
        nowNanos.set(TIMEOUT.toNanos());
        var failure = assertThrows(CompletionException.class, () -> tickUntilDone(ttl));
        assertEquals(EtcdError.TIMEOUT, ((EtcdException) failure.getCause()).error());
    }

    /** Ticks until the future is complete. */
    private <T> T tickUntilDone(CompletableFuture<T> future) {
        Wait.until(() -> {
            if (!future.isDone()) forwarder.tick();
            return future.isDone();
        });
        return future.join();
    }

    private static Member member(long id, String... urls) {
        return new Member(id, "m" + id, List.of(urls), List.of(), false);
    }

    private void advertiseCalls() {
        client.start(calls::add, new UnusedService());
        leaderServesCalls = true;
    }

    private void respondToCalls(LongUnaryOperator ttlForLeaseId) {
        assertFalse(Thread.interrupted(), "the test timed out");
        for (PeerCall call = calls.poll(); call != null; call = calls.poll()) {
            requestCount.incrementAndGet();
            long[] ttls = Arrays.stream(call.values()).map(ttlForLeaseId).toArray();
            client.handle(
                    call.to(),
                    new PeerCall(call.from(), call.to(), PeerCall.Kind.RESULT, call.id(), ttls));
        }
    }

    /** The follower gets no requests. */
    private static final class UnusedService implements TransportPeerClient.Service {
        @Override
        public CompletableFuture<long[]> renewAll(long[] leaseIds) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Optional<LeaseTimeToLive>> timeToLive(long leaseId) {
            throw new AssertionError();
        }

        @Override
        public CompletableFuture<Void> checkPromotion(long learnerId) {
            throw new AssertionError();
        }
    }

    private static Reply renewReply(long ttl) {
        return new Reply(200, LeaseMessageCodec.encodeRenewResponse(7, ttl));
    }

    private static Reply notFound(String message) {
        return new Reply(404, message.getBytes(ISO_8859_1));
    }

    /** Starts an HTTP server and returns its URL. */
    private String serve(Handler handler) throws IOException {
        var listener = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        listeners.add(listener);
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Socket socket = listener.accept();
                    connectionCount.incrementAndGet();
                    Thread.startVirtualThread(() -> serve(socket, handler));
                }
            } catch (IOException e) {
                // The test has ended.
            }
        });
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    private void serve(Socket socket, Handler handler) {
        try (socket) {
            InputStream in = socket.getInputStream();
            StringBuilder head = new StringBuilder();
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (head.append((char) next).indexOf("\r\n\r\n") < 0) continue;
                String length = head.toString().replaceAll("(?s).*Content-Length: (\\d+).*", "$1");
                requestCount.incrementAndGet();
                Reply reply =
                        handler.handle(
                                head.toString().split(" ")[1],
                                in.readNBytes(Integer.parseInt(length)));
                String response =
                        "HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s"
                                .formatted(
                                        reply.status,
                                        reply.body.length,
                                        new String(reply.body, ISO_8859_1));
                socket.getOutputStream().write(response.getBytes(ISO_8859_1));
                head.setLength(0);
            }
        } catch (IOException | InterruptedException e) {
            // The connection is closed without a response.
        }
    }
}
