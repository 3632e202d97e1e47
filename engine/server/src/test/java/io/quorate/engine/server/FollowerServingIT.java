package io.quorate.engine.server;

import static io.quorate.engine.server.LiveMember.httpGet;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.StreamObserver;
import io.quorate.api.common.MemberUrl;
import io.quorate.api.http.client.HttpClient;
import io.quorate.api.http.client.Request;
import io.quorate.api.http.client.TlsLayer;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.api.proto.MemberListRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.RangeRequest;
import io.quorate.api.proto.StatusRequest;
import io.quorate.api.proto.StatusResponse;
import io.quorate.api.proto.TxnRequest;
import io.quorate.api.proto.WatchCreateRequest;
import io.quorate.api.proto.WatchGrpc;
import io.quorate.api.proto.WatchRequest;
import io.quorate.api.proto.WatchResponse;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Tests the requests that followers and leaderless members can serve. */
@Tag("ci")
final class FollowerServingIT extends ClusterTestBase {
    /** Only the leader tracks lease expiry, so followers must forward these requests. */
    @Test
    @Tag("LE-09")
    @Tag("LE-11")
    @Tag("SE-81")
    void leaseOperationsWorkOnAnyMember() throws Exception {
        List<LiveMember> servers = bootstrap("a", "b", "c");
        LiveMember leader = awaitLeader(servers, LiveMember::node);
        List<LiveMember> followers = servers.stream().filter(s -> s != leader).toList();
        LiveMember follower = followers.getFirst();
        long id = retryUnavailable(() -> follower.leases.leaseGrant(grantRequest(600))).getID();
        var leased = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("leased")).setLease(id);
        retryUnavailable(() -> followers.getLast().kv.put(leased.build()));
        for (LiveMember server : servers) {
            assertEquals(600, keepAlive(server, id));
            LeaseTimeToLiveResponse response = timeToLive(server, id);
            assertEquals(600, response.getGrantedTTL());
            assertTrue(response.getTTL() > 0 && response.getTTL() <= 600, response.toString());
            assertEquals("leased", response.getKeys(0).toStringUtf8());
            assertEquals(0, keepAlive(server, 77));
            assertEquals(-1, timeToLive(server, 77).getTTL());
        }
        // A grant or revocation through one member is visible at once through the others.
        for (LiveMember server : servers) {
            long otherId = follower.leases.leaseGrant(grantRequest(600)).getID();
            assertEquals(2, leaseCount(server));
            follower.leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(otherId).build());
            assertEquals(0, keepAlive(server, otherId));
            assertEquals(1, leaseCount(server));
        }
        // A request that arrives during an election completes once there is a new leader.
        leader.close();
        assertEquals(600, keepAlive(follower, id));
        assertEquals(600, timeToLive(followers.getLast(), id).getGrantedTTL());
    }

    @Test
    @Tag("LE-09")
    void jsonRenewalsThroughAFollowerAllGetResponsesInOrder() throws Exception {
        LiveMember leader = bootstrap("a").getFirst();
        LiveMember follower = addFollower(leader);
        retryUnavailable(
                () -> follower.leases.leaseGrant(grantRequest(600).toBuilder().setID(7).build()));
        // More renewals than a stream allows in flight; only one of the leases exists.
        List<Integer> ids = IntStream.rangeClosed(1, 3000).boxed().toList();
        String body = ids.stream().map(id -> "{\"ID\":" + id + "}").collect(Collectors.joining());
        Duration timeout = Duration.ofSeconds(60);
        Request request =
                Request.of("POST", "/v3/lease/keepalive", timeout)
                        .withBody("application/json", body.getBytes(StandardCharsets.UTF_8));
        try (var client = new HttpClient(TlsLayer.DEFAULT, timeout, 1)) {
            List<String> lines = client.send(follower.clientUrl(), request).text().lines().toList();
            assertEquals(ids.size(), lines.size());
            for (int id : ids) {
                String expectedSuffix =
                        "\"ID\":\"" + id + (id == 7 ? "\",\"TTL\":\"600\"}}" : "\"}}");
                assertTrue(lines.get(id - 1).endsWith(expectedSuffix), lines.get(id - 1));
            }
        }
    }

    /** Two initial members would instead wait for a full election timeout. */
    private LiveMember addFollower(LiveMember leader) throws Exception {
        addMember(leader, reservePeerUrl("b").text());
        return start(config("b", "b", true)).awaitReady();
    }

    /** After a leadership transfer, the follower would step down only after an election timeout. */
    private static void stopLeader(LiveMember leader, LiveMember follower) {
        leader.node().skipLeadershipTransfer();
        leader.close();
        Wait.until(() -> follower.node().cluster().leader() == 0);
    }

    private int leaseCount(LiveMember server) {
        return server.leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount();
    }

    private static LeaseGrantRequest grantRequest(long ttlSeconds) {
        return LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    }

    private LeaseTimeToLiveResponse timeToLive(LiveMember server, long id) {
        return server.leases.leaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
    }

    /** Renews a lease once and returns the TTL in the response, in seconds. */
    private long keepAlive(LiveMember server, long id) throws Exception {
        CompletableFuture<Long> ttl = new CompletableFuture<>();
        var requests =
                LeaseGrpc.newStub(server.channel)
                        .leaseKeepAlive(
                                new StreamObserver<>() {
                                    @Override
                                    public void onNext(LeaseKeepAliveResponse response) {
                                        ttl.complete(response.getTTL());
                                    }

                                    @Override
                                    public void onError(Throwable failure) {
                                        ttl.completeExceptionally(failure);
                                    }

                                    @Override
                                    public void onCompleted() {}
                                });
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
        long ttlSeconds = ttl.get(60, TimeUnit.SECONDS);
        requests.onCompleted();
        return ttlSeconds;
    }

    /** A watch is served from the member's own applied state and needs no other member. */
    @Test
    @Tag("WA-32")
    void followerServesWatchesLocally() throws Exception {
        LiveMember leader = bootstrap("a").getFirst();
        LiveMember follower = addFollower(leader);
        put(leader, "key", "before");
        get(follower, "key");
        BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
        var requests = WatchGrpc.newStub(follower.channel).watch(enqueuingObserver(responses));
        requests.onNext(watchRequest("key", 1));
        assertTrue(responses.poll(60, TimeUnit.SECONDS).getCreated());
        assertEquals("before", nextEventValue(responses));
        put(leader, "key", "live");
        WatchResponse liveResponse = responses.poll(60, TimeUnit.SECONDS);
        assertEquals("live", liveResponse.getEvents(0).getKv().getValue().toStringUtf8());
        assertEquals(follower.id(), liveResponse.getHeader().getMemberId());
        // Watches from a past revision are served even without a leader.
        stopLeader(leader, follower);
        requests.onNext(watchRequest("key", 1));
        assertTrue(responses.poll(60, TimeUnit.SECONDS).getCreated());
        assertEquals("before", nextEventValue(responses));
        requests.onCompleted();
    }

    private static String nextEventValue(BlockingQueue<WatchResponse> responses)
            throws InterruptedException {
        return responses.poll(60, TimeUnit.SECONDS).getEvents(0).getKv().getValue().toStringUtf8();
    }

    private static WatchRequest watchRequest(String key, long startRevision) {
        return WatchRequest.newBuilder()
                .setCreateRequest(
                        WatchCreateRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setStartRevision(startRevision))
                .build();
    }

    private static StreamObserver<WatchResponse> enqueuingObserver(
            BlockingQueue<WatchResponse> responses) {
        return new StreamObserver<>() {
            @Override
            public void onNext(WatchResponse response) {
                responses.add(response);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    /** Requests that need no quorum still succeed: serializable health checks and the status. */
    @Test
    @Tag("HT-04")
    @Tag("HT-06")
    @Tag("MA-09")
    @Tag("ME-23")
    @Tag("ME-24")
    @Tag("ME-25")
    @Tag("ME-26")
    void leaderlessMemberIsUnhealthyButServesLocalReads() throws Exception {
        shortTimeouts = true; // the member expects a leader for two election timeouts
        LiveMember survivor = bootstrap("a").getFirst();
        MemberUrl url = survivor.clientUrl();
        assertEquals("{\"health\":\"true\",\"reason\":\"\"}", httpGet(url, "/health"));
        LiveMember peer = addFollower(survivor);
        String peerId = Long.toHexString(peer.id());
        String localId = Long.toHexString(survivor.id());
        String knownPeerFormat = "\netcd_network_known_peers{Local=\"%s\",Remote=\"%s\"} 1\n";
        String metrics = httpGet(url, "/metrics");
        assertTrue(metrics.contains(knownPeerFormat.formatted(localId, peerId)), metrics);
        assertTrue(metrics.contains(knownPeerFormat.formatted(localId, localId)), metrics);

        for (String sample :
                List.of(
                        "etcd_network_peer_sent_bytes_total{To=\"%2$s\"} ",
                        "etcd_network_peer_received_bytes_total{From=\"%2$s\"} ",
                        "etcd_network_peer_round_trip_time_seconds_count{To=\"%2$s\"} ",
                        "etcd_network_active_peers{Local=\"%1$s\",Remote=\"%2$s\"} 1\n")) {
            String expected = "\n" + sample.formatted(localId, peerId);
            Wait.until(() -> httpGet(url, "/metrics").contains(expected));
        }

        peer.close();
        Wait.until(() -> !survivor.node().cluster().expectsLeader());
        HttpURLConnection healthConnection =
                (HttpURLConnection) URI.create(url.text() + "/health").toURL().openConnection();
        assertEquals(503, healthConnection.getResponseCode());
        assertEquals(
                "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n",
                new String(
                        healthConnection.getErrorStream().readAllBytes(), StandardCharsets.UTF_8));
        assertEquals(
                "{\"health\":\"true\",\"reason\":\"\"}", httpGet(url, "/health?serializable=true"));
        StatusResponse status = survivor.maintenance.status(StatusRequest.getDefaultInstance());
        assertEquals(0, status.getLeader());
        assertEquals(List.of("etcdserver: no leader"), status.getErrorsList());
    }

    @Test
    @Tag("KV-21")
    @Tag("KV-22")
    @Tag("TX-22")
    @Tag("CL-09")
    void onlySerializableReadsAreServedWithoutQuorum() throws Exception {
        shortTimeouts = true; // the unanswered reads delay the close by the request timeout
        LiveMember leader = bootstrap("a").getFirst();
        LiveMember survivor = addFollower(leader);
        put(survivor, "key", "value");
        stopLeader(leader, survivor);

        var kv = survivor.kv;
        var cluster = survivor.cluster;
        RangeRequest range =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
        RangeRequest serializable = range.toBuilder().setSerializable(true).build();
        assertEquals(1, kv.range(serializable).getCount());
        assertTrue(kv.txn(txnOf(serializable, serializable)).getSucceeded());
        assertEquals(
                2, cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersCount());

        assertNotAnswered(kv, stub -> stub.range(range));
        assertNotAnswered(kv, stub -> stub.txn(txnOf(serializable, range)));
        var linearizableList = MemberListRequest.newBuilder().setLinearizable(true).build();
        assertNotAnswered(cluster, stub -> stub.memberList(linearizableList));
    }

    private static TxnRequest txnOf(RangeRequest... ranges) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (RangeRequest range : ranges) txn.addSuccessBuilder().setRequestRange(range);
        return txn.build();
    }

    /** The deadline is short, but a slow machine can only make the call miss it. */
    private static <S extends AbstractStub<S>> void assertNotAnswered(S stub, Consumer<S> call) {
        assertThrows(
                StatusRuntimeException.class,
                () -> call.accept(stub.withDeadlineAfter(300, TimeUnit.MILLISECONDS)));
    }
}
