package io.quorate.proxy.namespace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.Compare;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.RequestOp;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.TxnResponse;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.api.proto.lock.LockGrpc;
import io.quorate.api.proto.lock.LockRequest;
import io.quorate.api.proto.lock.UnlockRequest;
import io.quorate.api.proto.mvcc.KeyValue;
import io.quorate.proxy.GrpcProxy;
import io.quorate.proxy.TestProxies;
import io.quorate.proxy.TestWatchStream;
import io.quorate.proxy.UpstreamMember;
import io.quorate.proxy.UpstreamMember.ClientListener;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Tests two proxies with different namespaces, observed by a client that connects directly. */
@Timeout(120)
final class NamespaceTest {
    private static UpstreamMember member;
    private static GrpcProxy proxyA;
    private static GrpcProxy proxyB;
    private static Client clientA;
    private static Client clientB;
    private static Client directClient;

    @BeforeAll
    static void start() {
        member = new UpstreamMember();
        ClientListener listener = member.openListener();
        proxyA = TestProxies.startWithNamespace("a/", ClientConfig.of(listener.endpoint()));
        proxyB = TestProxies.startWithNamespace("b/", ClientConfig.of(listener.endpoint()));
        clientA = UpstreamMember.connectClient(proxyA.address().text());
        clientB = UpstreamMember.connectClient(proxyB.address().text());
        directClient = UpstreamMember.connectClient(listener.endpoint());
    }

    @AfterAll
    static void stop() {
        List.of(clientA, clientB, directClient).forEach(Client::close);
        List.of(proxyA, proxyB).forEach(GrpcProxy::close);
        member.close();
    }

    private static List<String> keys(List<KeyValue> keyValues) {
        return keyValues.stream().map(kv -> kv.getKey().toStringUtf8()).toList();
    }

    private static List<String> allKeys(Client client) {
        return keys(client.kv().prefix(""));
    }

    @Test
    @Tag("GP-08")
    void unboundedRangeIsLimitedToNamespace() {
        directClient.kv().put("a0", "just past namespace a/");
        clientA.kv().put("k", "value-a");
        clientB.kv().put("k", "value-b");
        assertEquals("value-a", clientA.kv().get("k").orElseThrow().getValue().toStringUtf8());
        assertEquals(
                "value-b", directClient.kv().get("b/k").orElseThrow().getValue().toStringUtf8());
        assertEquals(List.of("k"), allKeys(clientA));
        List<String> streamedKeys = new ArrayList<>();
        var range = RangeRequest.newBuilder().setKey(Keys.of("k")).setRangeEnd(Keys.unboundedEnd());
        try (var chunks = clientA.kv().rangeStream(range.build(), Duration.ZERO)) {
            for (var chunk = chunks.next(); chunk.isPresent(); chunk = chunks.next()) {
                streamedKeys.addAll(keys(chunk.get().getRangeResponse().getKvsList()));
            }
        }
        assertEquals(List.of("k"), streamedKeys);
        assertTrue(clientA.kv().delete("k"));
        assertEquals(List.of("k"), allKeys(clientB));
        clientB.kv().delete("k");
        directClient.kv().delete("a0");
    }

    @Test
    void snapshotOfAllNamespacesIsRefused() {
        try (var chunks = clientA.maintenance().snapshot()) {
            Status status = assertThrows(StatusRuntimeException.class, chunks::next).getStatus();
            assertEquals(Status.Code.PERMISSION_DENIED, status.getCode());
        }
    }

    @Test
    void emptyKeyIsRejected() {
        StatusRuntimeException thrown =
                assertThrows(
                        StatusRuntimeException.class,
                        () -> clientA.kv().range(RangeRequest.getDefaultInstance()));
        assertEquals("etcdserver: key is not provided", thrown.getStatus().getDescription());
    }

    @Test
    @Tag("GP-08")
    void transactionsAreNamespaced() {
        directClient.kv().put("t", "outside");
        Compare keyIsAbsent =
                Compare.newBuilder()
                        .setKey(Keys.of("t"))
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setVersion(0)
                        .build();
        RequestOp put =
                RequestOp.newBuilder()
                        .setRequestPut(
                                PutRequest.newBuilder()
                                        .setKey(Keys.of("t"))
                                        .setValue(Keys.of("inside")))
                        .build();
        RequestOp get =
                RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(Keys.of("t")))
                        .build();
        TxnRequest nestedTxn = TxnRequest.newBuilder().addSuccess(get).build();
        TxnResponse response =
                clientA.kv()
                        .txn(
                                TxnRequest.newBuilder()
                                        .addCompare(keyIsAbsent)
                                        .addSuccess(put)
                                        .addSuccess(RequestOp.newBuilder().setRequestTxn(nestedTxn))
                                        .build());
        assertTrue(response.getSucceeded());
        KeyValue keyValue =
                response.getResponses(1)
                        .getResponseTxn()
                        .getResponses(0)
                        .getResponseRange()
                        .getKvs(0);
        assertEquals("t", keyValue.getKey().toStringUtf8());
        assertEquals("inside", keyValue.getValue().toStringUtf8());
        clientA.kv().delete("t");
        directClient.kv().delete("t");
    }

    @Test
    @Tag("GP-08")
    void watchLockAndLeaseKeysAreNamespaced() {
        long baseRevision = member.revision();
        long leaseId = clientA.leases().grant(60).getID();
        try (TestWatchStream watch = new TestWatchStream(clientA, baseRevision)) {
            watch.create(TestWatchStream.prefixRequest("w/").setPrevKv(true));
            watch.expect("0 created @0");
            clientB.kv().put("w/x", "1");
            clientA.kv().put("w/x", "2");
            clientA.kv().delete("w/x");
            watch.expect("0 @2: w/x=2 (2)", "0 @3: del w/x was 2 (3)");
        }
        ByteString lockKey = lock(clientA, "l", leaseId);
        assertTrue(lockKey.startsWith(Keys.of("l/")), lockKey.toStringUtf8());
        assertEquals(1, directClient.kv().prefix("a/l/").size());
        assertEquals(List.of(lockKey), clientA.leases().timeToLive(leaseId, true).getKeysList());
        assertEquals(List.of(), clientB.leases().timeToLive(leaseId, true).getKeysList());
        clientA.call(
                LockGrpc.getUnlockMethod(), UnlockRequest.newBuilder().setKey(lockKey).build());
        assertFalse(directClient.kv().get("a/" + lockKey.toStringUtf8()).isPresent());
        clientB.kv().delete("w/x");
    }

    @Test
    @Tag("GP-17")
    void electionsAreNamespaced() {
        ByteString name = Keys.of("e");
        long leaseA = clientA.leases().grant(60).getID();
        long leaseB = clientB.leases().grant(60).getID();
        var leaderA = campaign(clientA, name, leaseA, "one");
        // This would block forever if both namespaces shared the election.
        var leaderB = campaign(clientB, name, leaseB, "two");
        clientA.elections().proclaim(leaderA, Keys.of("three"));
        KeyValue leaderKv = clientA.elections().leader(name).getKv();
        assertEquals(leaderA.getKey(), leaderKv.getKey());
        assertEquals("three", leaderKv.getValue().toStringUtf8());
        try (var leaderStream =
                clientA.stream(
                        ElectionGrpc.getObserveMethod(),
                        LeaderRequest.newBuilder().setName(name).build(),
                        Duration.ZERO)) {
            assertEquals(leaderKv, leaderStream.next().orElseThrow().getKv());
        }
        clientA.call(
                ElectionGrpc.getResignMethod(),
                ResignRequest.newBuilder().setLeader(leaderA).build());
        clientB.call(
                ElectionGrpc.getResignMethod(),
                ResignRequest.newBuilder().setLeader(leaderB).build());
        assertEquals(List.of(), directClient.kv().prefix("a/e/"));
    }

    private static ByteString lock(Client caller, String name, long lease) {
        var request = LockRequest.newBuilder().setName(Keys.of(name)).setLease(lease).build();
        return caller.call(LockGrpc.getLockMethod(), request).getKey();
    }

    private static LeaderKey campaign(Client caller, ByteString name, long lease, String value) {
        var request =
                CampaignRequest.newBuilder().setName(name).setLease(lease).setValue(Keys.of(value));
        return caller.call(ElectionGrpc.getCampaignMethod(), request.build()).getLeader();
    }
}
