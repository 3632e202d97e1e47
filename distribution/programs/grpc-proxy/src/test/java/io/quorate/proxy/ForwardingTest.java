package io.quorate.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.LeaseKeepAlive;
import io.quorate.api.client.RetryPolicy;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.KVGrpc;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.proxy.TestMember.ClientListener;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;

/** Tests forwarded RPCs and the HTTP endpoints. */
@Timeout(120)
final class ForwardingTest {
    private static TestMember member;
    private static ClientListener memberListener;
    private static GrpcProxy proxy;
    private static Client client;

    @BeforeAll
    static void start() {
        member = new TestMember();
        memberListener = member.openListener();
        proxy = TestProxies.start(ClientConfig.of(memberListener.endpoint()));
        client = TestMember.client(proxy.address().text());
    }

    @AfterAll
    static void stop() {
        client.close();
        proxy.close();
        member.close();
    }

    @Test
    @Tag("GP-01")
    @Tag("GP-02")
    void forwardsKvLeaseLockAndMaintenanceRpcs() throws Exception {
        client.kv().put("a", "1");
        assertEquals("1", client.kv().get("a").orElseThrow().getValue().toStringUtf8());
        assertTrue(client.kv().delete("a"));
        long lease = client.leases().grant(60).getID();
        var renewed = new LinkedBlockingQueue<Long>();
        try (LeaseKeepAlive keepAlive =
                client.leases().keepAlive(lease, response -> renewed.add(response.getTTL()))) {
            assertEquals(lease, keepAlive.id());
            assertEquals(60, renewed.take());
        }
        String lock = client.locks().lock(Keys.of("l"), lease).getKey().toStringUtf8();
        assertTrue(lock.startsWith("l/"), lock);
        assertEquals(member.revision(), client.maintenance().status().getHeader().getRevision());
    }

    /** etcd's proxy does not support RangeStream. */
    @Test
    @Tag("GP-16")
    @Tag("KV-31")
    void forwardsServerStreamsCompletely() throws Exception {
        String large = "x".repeat(100_000);
        for (int i = 0; i < 30; i++) {
            client.kv().put("large/" + i, large);
        }
        var request =
                RangeRequest.newBuilder()
                        .setKey(Keys.of("large/"))
                        .setRangeEnd(Keys.prefixEnd(Keys.of("large/")));
        int keys = 0;
        try (var chunks = client.kv().rangeStream(request.build(), Duration.ZERO)) {
            for (var chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
                keys += chunk.get().getRangeResponse().getKvsCount();
            }
        }
        assertEquals(30, keys);
        Path file = Files.createTempFile("proxied-", ".snapshot");
        assertTrue(client.maintenance().saveSnapshot(file) > 3_000_000);
        Files.delete(file);
    }

    /** Only a member can return this error. etcd's proxy does not forward MemberPromote. */
    @Test
    @Tag("GP-11")
    void forwardsMemberUpdateAndPromote() {
        String unknown = "etcdserver: member not found";
        List<String> peer = List.of("http://127.0.0.1:9");
        assertFails(Status.Code.NOT_FOUND, unknown, () -> client.cluster().update(4711, peer));
        assertFails(Status.Code.NOT_FOUND, unknown, () -> client.cluster().promote(4711));
    }

    /** etcd's proxy converts these codes to UNKNOWN. */
    @Test
    void preservesErrorCodes() {
        var future = RangeRequest.newBuilder().setKey(Keys.of("a")).setRevision(1_000_000);
        assertFails(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: mvcc: required revision is a future revision",
                () -> client.call(KVGrpc.getRangeMethod(), future.build(), RetryPolicy.IDEMPOTENT));
        var revoke = LeaseRevokeRequest.newBuilder().setID(4711).build();
        assertFails(
                Status.Code.NOT_FOUND,
                "etcdserver: requested lease not found",
                () ->
                        client.call(
                                LeaseGrpc.getLeaseRevokeMethod(),
                                revoke,
                                RetryPolicy.NON_IDEMPOTENT));
    }

    @Test
    void propagatesClientDeadline() {
        long holder = client.leases().grant(60).getID();
        client.locks().lock(Keys.of("held"), holder);
        ClientConfig shortTimeout =
                ClientConfig.of(proxy.address().text())
                        .withTimeouts(Duration.ofSeconds(5), Duration.ofMillis(200));
        long waiter = client.leases().grant(60).getID();
        try (Client timedClient = Client.connect(shortTimeout)) {
            var lock = LockRequest.newBuilder().setName(Keys.of("held")).setLease(waiter).build();
            assertFails(
                    Status.Code.DEADLINE_EXCEEDED,
                    "context deadline exceeded",
                    () ->
                            timedClient.call(
                                    LockGrpc.getLockMethod(), lock, RetryPolicy.NON_IDEMPOTENT));
        }
        // The member has also canceled the request and deleted the waiter's key.
        TestMember.await(
                "only the lock holder's key remains",
                () -> client.kv().prefix("held/").size() == 1);
    }

    @Test
    @Tag("GP-14")
    void servesMemberMetricsProxyMetricsAndHealth() throws IOException {
        assertEquals("member_metric 1\n", httpGet("/metrics"));
        assertTrue(
                httpGet("/proxy/metrics").contains("etcd_grpc_proxy_events_coalescing_total 0\n"));
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", httpGet("/health"));
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", httpGet("/proxy/health"));
        var missing = (HttpURLConnection) url("/version").openConnection();
        assertEquals(404, missing.getResponseCode());
    }

    @Test
    @Tag("GP-14")
    void healthCheckFailsWithoutMembers() throws IOException {
        ClientListener closedListener = member.openListener();
        String endpoint = closedListener.endpoint();
        closedListener.close();
        try (GrpcProxy isolated = TestProxies.start(ClientConfig.of(endpoint))) {
            var health =
                    (HttpURLConnection)
                            URI.create(isolated.address().text() + "/health")
                                    .toURL()
                                    .openConnection();
            assertEquals(503, health.getResponseCode());
            assertEquals(
                    "{\"health\":\"false\",\"reason\":\"GET ERROR:context deadline exceeded\"}\n",
                    new String(health.getErrorStream().readAllBytes(), StandardCharsets.UTF_8));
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
}
