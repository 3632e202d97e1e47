package io.quorate.engine.service.v3.service;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrantResponse;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseKeepAliveRequest;
import io.quorate.api.proto.LeaseKeepAliveResponse;
import io.quorate.api.proto.LeaseLeasesRequest;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.LeaseRevokeResponse;
import io.quorate.api.proto.LeaseStatus;
import io.quorate.api.proto.LeaseTimeToLiveRequest;
import io.quorate.api.proto.LeaseTimeToLiveResponse;
import io.quorate.engine.service.v3.TestRequests;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Tests the Lease service through a gRPC client. */
class LeaseServiceTest {
    private static final String LEASE_NOT_FOUND = "etcdserver: requested lease not found";

    @AutoClose private final V3Server server = new V3Server();
    private final LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(server.channel);

    @Test
    @Tag("LE-01")
    @Tag("LE-02")
    @Tag("LE-04")
    void grantReturnsActualIdAndTtl() {
        LeaseGrantResponse serverAssignedLease = grant(0, 1);
        assertTrue(serverAssignedLease.getID() > 0);
        assertEquals(2, serverAssignedLease.getTTL());
        assertEquals("", serverAssignedLease.getError());
        assertEquals(1, serverAssignedLease.getHeader().getRevision());
        assertEquals(
                server.node.cluster().memberId(), serverAssignedLease.getHeader().getMemberId());
        LeaseGrantResponse clientAssignedLease = grant(-77, 60);
        assertEquals(-77, clientAssignedLease.getID());
        assertEquals(60, clientAssignedLease.getTTL());
    }

    @Test
    @Tag("LE-03")
    @Tag("LE-05")
    @Tag("LE-06")
    @Tag("ER-12")
    @Tag("ER-13")
    @Tag("ER-14")
    void invalidRequestsReturnEtcdErrors() {
        grant(7, 60);
        assertRejected(
                Status.Code.FAILED_PRECONDITION,
                "etcdserver: lease already exists",
                () -> grant(7, 60));
        assertRejected(
                Status.Code.OUT_OF_RANGE,
                "etcdserver: too large lease TTL",
                () -> grant(8, 9_000_000_001L));
        assertEquals(9_000_000_000L, grant(8, 9_000_000_000L).getTTL());
        assertRejected(Status.Code.NOT_FOUND, LEASE_NOT_FOUND, () -> revoke(99));
        assertRejected(
                Status.Code.NOT_FOUND,
                LEASE_NOT_FOUND,
                () -> server.kv.put(put("k", "v").toBuilder().setLease(99).build()));
    }

    @Test
    @Tag("LE-06")
    @Tag("LE-10")
    @Tag("SE-08")
    void revokeDeletesAttachedKeys() {
        grant(7, 60);
        for (String key : List.of("b", "a")) {
            server.kv.put(put(key, "v").toBuilder().setLease(7).build());
        }
        server.kv.put(put("c", "v"));
        LeaseTimeToLiveResponse ttlWithKeys = timeToLive(7, true);
        assertEquals(60, ttlWithKeys.getGrantedTTL());
        assertTrue(
                ttlWithKeys.getTTL() >= 0 && ttlWithKeys.getTTL() <= 60,
                "TTL " + ttlWithKeys.getTTL());
        assertEquals(
                List.of(TestRequests.bytes("a"), TestRequests.bytes("b")),
                ttlWithKeys.getKeysList());
        assertEquals(4, ttlWithKeys.getHeader().getRevision());
        assertEquals(List.of(), timeToLive(7, false).getKeysList());
        assertEquals(7, server.kv.range(get("a")).getKvs(0).getLease());

        assertEquals(5, revoke(7).getHeader().getRevision());
        assertEquals(1, server.kv.range(getAll()).getCount());
        LeaseTimeToLiveResponse ttlAfterRevoke = timeToLive(7, true);
        assertEquals(-1, ttlAfterRevoke.getTTL());
        assertEquals(0, ttlAfterRevoke.getGrantedTTL());
        assertEquals(7, ttlAfterRevoke.getID());
        assertEquals(5, ttlAfterRevoke.getHeader().getRevision());
    }

    @Test
    @Tag("LE-12")
    void leasesAreListedInExpiryOrder() {
        grant(1, 300);
        grant(2, 100);
        grant(3, 200);
        assertEquals(
                List.of(2L, 3L, 1L),
                leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList().stream()
                        .map(LeaseStatus::getID)
                        .toList());
    }

    @Test
    @Tag("LE-07")
    void oneStreamRenewsSeveralLeases() throws InterruptedException {
        grant(7, 60);
        grant(8, 90);
        ResponseRecorder responses = new ResponseRecorder();
        StreamObserver<LeaseKeepAliveRequest> requests =
                LeaseGrpc.newStub(server.channel).leaseKeepAlive(responses);
        for (long id : new long[] {7, 99, 8}) {
            requests.onNext(keepAliveRequest(id));
        }
        assertResponse(7, 60, responses.take());
        assertResponse(99, 0, responses.take());
        assertResponse(8, 90, responses.take());
        revoke(7);
        requests.onNext(keepAliveRequest(7));
        assertResponse(7, 0, responses.take());
        requests.onCompleted();
        assertEquals(Status.OK, responses.closeStatus.orTimeout(60, TimeUnit.SECONDS).join());
    }

    @Test
    @Tag("LE-07")
    void streamStaysOpenAfterLeaseExpires() throws InterruptedException {
        server.awaitLessor();
        grant(7, 60);
        server.kv.put(put("k", "v").toBuilder().setLease(7).build());
        ResponseRecorder responses = new ResponseRecorder();
        StreamObserver<LeaseKeepAliveRequest> requests =
                LeaseGrpc.newStub(server.channel).leaseKeepAlive(responses);
        server.advanceClock(Duration.ofSeconds(60));
        Wait.until(() -> server.kv.range(get("k")).getCount() == 0);
        requests.onNext(keepAliveRequest(7));
        assertResponse(7, 0, responses.take());
        grant(7, 60);
        requests.onNext(keepAliveRequest(7));
        assertResponse(7, 60, responses.take());
    }

    @Test
    @Tag("LE-08")
    @Tag("SE-76")
    void renewalReportsRevisionFromBeforeItWaited() throws InterruptedException {
        server.awaitLessor();
        grant(7, 60);
        server.kv.put(put("k", "v").toBuilder().setLease(7).build());
        server.log.stall();
        server.advanceClock(Duration.ofSeconds(60));
        ResponseRecorder responses = new ResponseRecorder();
        StreamObserver<LeaseKeepAliveRequest> requests =
                LeaseGrpc.newStub(server.channel).leaseKeepAlive(responses);
        // The server reads the second request only after it has started the first renewal.
        requests.onNext(keepAliveRequest(7));
        requests.onNext(keepAliveRequest(7));
        String bothReceived =
                "grpc_server_msg_received_total{grpc_method=\"LeaseKeepAlive\","
                        + "grpc_service=\"etcdserverpb.Lease\",grpc_type=\"bidi_stream\"} 2\n";
        Wait.until(() -> server.metricsText().contains(bothReceived));
        server.log.release();

        LeaseKeepAliveResponse response = responses.take();
        assertResponse(7, 0, response);
        assertEquals(2, response.getHeader().getRevision());
        assertEquals(3, server.kv.range(get("k")).getHeader().getRevision());
    }

    /** A client that sends without reading must cause backpressure, not unbounded buffering. */
    @Test
    @Tag("ci")
    void slowReaderReceivesAllRenewalResponses() throws InterruptedException {
        int renewalCount = 20_000;
        for (int id = 1; id <= 100; id++) {
            grant(id, 600);
        }
        ResponseRecorder responses = new ResponseRecorder();
        responses.initialDemand = 0;
        LeaseGrpc.newStub(server.channel).leaseKeepAlive(responses);
        for (int i = 0; i < renewalCount; i++) {
            responses.requests.onNext(keepAliveRequest(1 + i % 100));
        }
        responses.requests.request(renewalCount);
        for (int i = 0; i < renewalCount; i++) {
            assertResponse(1 + i % 100, 600, responses.take());
        }
    }

    private LeaseGrantResponse grant(long id, long ttl) {
        return leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build());
    }

    private LeaseRevokeResponse revoke(long id) {
        return leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
    }

    private LeaseTimeToLiveResponse timeToLive(long id, boolean includeKeys) {
        return leases.leaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(includeKeys).build());
    }

    private static LeaseKeepAliveRequest keepAliveRequest(long id) {
        return LeaseKeepAliveRequest.newBuilder().setID(id).build();
    }

    private void assertResponse(long id, long ttl, LeaseKeepAliveResponse response) {
        assertEquals(id, response.getID());
        assertEquals(ttl, response.getTTL());
        assertEquals(server.node.cluster().clusterId(), response.getHeader().getClusterId());
    }

    private static final class ResponseRecorder
            implements ClientResponseObserver<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
        final BlockingQueue<LeaseKeepAliveResponse> received = new LinkedBlockingQueue<>();
        final CompletableFuture<Status> closeStatus = new CompletableFuture<>();

        /** The number of responses to request initially; negative for automatic flow control. */
        int initialDemand = -1;

        ClientCallStreamObserver<LeaseKeepAliveRequest> requests;

        @Override
        public void beforeStart(ClientCallStreamObserver<LeaseKeepAliveRequest> stream) {
            requests = stream;
            if (initialDemand >= 0) {
                stream.disableAutoRequestWithInitial(initialDemand);
            }
        }

        LeaseKeepAliveResponse take() throws InterruptedException {
            LeaseKeepAliveResponse response = received.poll(60, TimeUnit.SECONDS);
            assertFalse(response == null, () -> "no response; stream status: " + closeStatus);
            return response;
        }

        @Override
        public void onNext(LeaseKeepAliveResponse response) {
            received.add(response);
        }

        @Override
        public void onError(Throwable failure) {
            closeStatus.complete(Status.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {
            closeStatus.complete(Status.OK);
        }
    }
}
