package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.http.http2.frame.Http2Frames;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.proxy.UpstreamMember.ClientListener;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

/** Tests forwarded RPCs and the HTTP endpoints. */
@Timeout(120)
final class ForwardingTest {
    private static UpstreamMember member;
    private static ClientListener memberListener;
    private static GrpcProxy proxy;
    private static Client client;

    @BeforeAll
    static void start() {
        member = new UpstreamMember();
        memberListener = member.openListener();
        proxy = TestProxies.start(ClientConfig.of(memberListener.endpoint()));
        client = UpstreamMember.connectClient(proxy.address().text());
    }

    @AfterAll
    static void stop() {
        client.close();
        proxy.close();
        member.close();
    }

    @Test
    @Tag("GP-16")
    @Tag("GP-17")
    void forwardsKvLeaseLockAndMaintenanceRpcs() throws Exception {
        client.kv().put("a", "1");
        assertEquals("1", client.kv().get("a").orElseThrow().getValue().toStringUtf8());
        assertTrue(client.kv().delete("a"));
        long leaseId = client.leases().grant(60).getID();
        var renewedTtls = new LinkedBlockingQueue<Long>();
        try (LeaseKeepAlive keepAlive =
                client.leases()
                        .keepAlive(leaseId, response -> renewedTtls.add(response.getTTL()))) {
            assertEquals(leaseId, keepAlive.id());
            assertEquals(60, renewedTtls.take());
        }
        String lockKey = lock(client, "l", leaseId).toStringUtf8();
        assertTrue(lockKey.startsWith("l/"), lockKey);
        assertEquals(member.revision(), client.maintenance().status().getHeader().getRevision());
    }

    @Test
    void stoppingProxyRefusesConnectionsBeforeItEndsCalls() throws Exception {
        long holder = client.leases().grant(600).getID();
        long waiter = client.leases().grant(600).getID();
        lock(client, "stop", holder);
        GrpcProxy stopping = TestProxies.start(ClientConfig.of(memberListener.endpoint()));
        try (stopping;
                Socket idle = new Socket("127.0.0.1", stopping.address().port());
                Client other = UpstreamMember.connectClient(stopping.address().text())) {
            idle.getOutputStream().write(Http2Frames.preface());
            idle.getOutputStream().write(Http2Frames.settings());
            var lock = CompletableFuture.runAsync(() -> lock(other, "stop", waiter));
            Wait.until(() -> client.kv().get("stop/" + Long.toHexString(waiter)).isPresent());
            assertFalse(lock.isDone());

            Thread closing = Thread.ofPlatform().start(stopping::close);

            DataInputStream frames = new DataInputStream(idle.getInputStream());
            for (int head = frames.readInt();
                    (head & 255) != Http2Frames.GOAWAY;
                    head = frames.readInt()) {
                frames.skipNBytes(5 + (head >>> 8));
            }
            int port = stopping.address().port();
            assertThrows(ConnectException.class, () -> new Socket("127.0.0.1", port).close());
            Throwable failure = assertThrows(ExecutionException.class, lock::get);
            assertEquals(Status.Code.UNAVAILABLE, Status.fromThrowable(failure).getCode());
            closing.join();
        }
        // The waiter's key is deleted asynchronously, and other tests compare revisions.
        Wait.until(() -> client.kv().get("stop/" + Long.toHexString(waiter)).isEmpty());
    }

    /** etcd's proxy does not support RangeStream. */
    @Test
    @Tag("GP-16")
    @Tag("KV-31")
    void forwardsServerStreamsCompletely() throws Exception {
        String largeValue = "x".repeat(100_000);
        for (int i = 0; i < 30; i++) {
            client.kv().put("large/" + i, largeValue);
        }
        var request =
                RangeRequest.newBuilder()
                        .setKey(Keys.of("large/"))
                        .setRangeEnd(Keys.prefixEnd(Keys.of("large/")));
        int keyCount = 0;
        try (var chunks = client.kv().rangeStream(request.build(), Duration.ZERO)) {
            for (var chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
                keyCount += chunk.get().getRangeResponse().getKvsCount();
            }
        }
        assertEquals(30, keyCount);
        Path file = Files.createTempFile("proxied-", ".snapshot");
        assertTrue(client.maintenance().saveSnapshot(file) > 3_000_000);
        Files.delete(file);
    }

    /**
     * Only a member can return "member not found", which proves that the RPC was forwarded. etcd's
     * proxy does not forward MemberPromote.
     */
    @Test
    @Tag("GP-11")
    void forwardsMemberUpdateAndPromote() {
        String notFoundMessage = "etcdserver: member not found";
        List<String> peerUrls = List.of("http://127.0.0.1:9");
        assertFails(
                Status.Code.NOT_FOUND,
                notFoundMessage,
                () -> client.cluster().update(4711, peerUrls));
        assertFails(Status.Code.NOT_FOUND, notFoundMessage, () -> client.cluster().promote(4711));
    }

    /** etcd's proxy converts these codes to UNKNOWN. */
    @Test
    void preservesErrorCodes() {
        var futureRevisionRequest =
                RangeRequest.newBuilder().setKey(Keys.of("a")).setRevision(1_000_000);
        assertFails(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: mvcc: required revision is a future revision",
                () -> client.call(KVGrpc.getRangeMethod(), futureRevisionRequest.build()));
        var revokeRequest = LeaseRevokeRequest.newBuilder().setID(4711).build();
        assertFails(
                Status.Code.NOT_FOUND,
                "etcdserver: requested lease not found",
                () -> client.call(LeaseGrpc.getLeaseRevokeMethod(), revokeRequest));
    }

    @Test
    void propagatesClientDeadline() {
        long holderLeaseId = client.leases().grant(60).getID();
        lock(client, "held", holderLeaseId);
        ClientConfig shortTimeoutConfig =
                ClientConfig.builder()
                        .endpoints(proxy.address().text())
                        .connectTimeout(Duration.ofSeconds(5))
                        .callTimeout(Duration.ofMillis(200))
                        .build();
        long waiterLeaseId = client.leases().grant(60).getID();
        try (Client timedClient = Client.connect(shortTimeoutConfig)) {
            var lockRequest =
                    LockRequest.newBuilder()
                            .setName(Keys.of("held"))
                            .setLease(waiterLeaseId)
                            .build();
            assertFails(
                    Status.Code.DEADLINE_EXCEEDED,
                    "context deadline exceeded",
                    () -> timedClient.call(LockGrpc.getLockMethod(), lockRequest));
        }
        // The member has also canceled the request and deleted the waiter's key.
        Wait.until(() -> client.kv().prefix("held/").size() == 1);
    }

    @Test
    @Tag("GP-14")
    void servesMemberMetricsProxyMetricsAndHealth() throws IOException {
        assertEquals("member_metric 1\n", httpGet("/metrics"));
        assertTrue(
                httpGet("/proxy/metrics").contains("etcd_grpc_proxy_events_coalescing_total 0\n"));
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", httpGet("/health"));
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", httpGet("/proxy/health"));
        var notFoundConnection = (HttpURLConnection) url("/version").openConnection();
        assertEquals(404, notFoundConnection.getResponseCode());
    }

    @Test
    @Tag("GP-14")
    void healthCheckFailsWithoutMembers() throws IOException {
        ClientListener closedListener = member.openListener();
        String endpoint = closedListener.endpoint();
        closedListener.close();
        try (GrpcProxy isolatedProxy = TestProxies.start(ClientConfig.of(endpoint))) {
            var connection =
                    (HttpURLConnection)
                            URI.create(isolatedProxy.address().text() + "/health")
                                    .toURL()
                                    .openConnection();
            assertEquals(503, connection.getResponseCode());
            assertEquals(
                    "{\"health\":\"false\",\"reason\":\"GET ERROR:context deadline exceeded\"}\n",
                    new String(connection.getErrorStream().readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    private static URL url(String path) throws IOException {
        return URI.create(proxy.address().text() + path).toURL();
    }

    private static String httpGet(String path) throws IOException {
        try (InputStream in = url(path).openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static void assertFails(Status.Code code, String description, Runnable call) {
        Status status = assertThrows(StatusRuntimeException.class, call::run).getStatus();
        assertEquals(description, status.getDescription());
        assertEquals(code, status.getCode());
    }

    private static ByteString lock(Client caller, String name, long lease) {
        var request = LockRequest.newBuilder().setName(Keys.of(name)).setLease(lease).build();
        return caller.call(LockGrpc.getLockMethod(), request).getKey();
    }
}
