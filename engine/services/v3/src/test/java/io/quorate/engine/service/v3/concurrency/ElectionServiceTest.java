package io.quorate.engine.service.v3.concurrency;

import static io.quorate.engine.service.v3.TestRequests.assertRejected;
import static io.quorate.engine.service.v3.TestRequests.bytes;
import static io.quorate.engine.service.v3.TestRequests.get;
import static io.quorate.engine.service.v3.TestRequests.getAll;
import static io.quorate.engine.service.v3.TestRequests.put;
import static io.quorate.engine.service.v3.concurrency.LockServiceTest.assertStopped;
import static io.quorate.engine.service.v3.concurrency.LockServiceTest.getResult;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.common.util.concurrent.ListenableFuture;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.quorate.api.proto.LeaseGrantRequest;
import io.quorate.api.proto.LeaseGrpc;
import io.quorate.api.proto.LeaseRevokeRequest;
import io.quorate.api.proto.election.CampaignRequest;
import io.quorate.api.proto.election.CampaignResponse;
import io.quorate.api.proto.election.ElectionGrpc;
import io.quorate.api.proto.election.LeaderKey;
import io.quorate.api.proto.election.LeaderRequest;
import io.quorate.api.proto.election.LeaderResponse;
import io.quorate.api.proto.election.ProclaimRequest;
import io.quorate.api.proto.election.ProclaimResponse;
import io.quorate.api.proto.election.ResignRequest;
import io.quorate.engine.service.pipeline.ShutdownPhase;
import io.quorate.engine.service.v3.V3Server;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Tests the Election service through a gRPC client. */
class ElectionServiceTest {
    private static final String NOT_LEADER = "election: not leader";

    @AutoClose private final V3Server server = new V3Server();
    private final LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(server.channel);
    private final ElectionGrpc.ElectionFutureStub elections =
            ElectionGrpc.newFutureStub(server.channel);

    @Test
    @Tag("EL-01")
    @Tag("EL-03")
    @Tag("EL-06")
    void firstCandidateIsElectedImmediately() {
        assertRejected(Status.Code.UNKNOWN, "election: no leader", () -> getResult(getLeader("e")));
        grantLease(0x7b);
        CampaignResponse campaignResponse = getResult(campaign("e", 0x7b, "v"));
        LeaderKey key = campaignResponse.getLeader();
        assertEquals("e", key.getName().toStringUtf8());
        assertEquals("e/7b", key.getKey().toStringUtf8());
        assertEquals(2, key.getRev());
        assertEquals(0x7b, key.getLease());
        assertEquals(2, campaignResponse.getHeader().getRevision());
        LeaderResponse leader = getResult(getLeader("e"));
        assertEquals(server.kv.range(get("e/7b")).getKvs(0), leader.getKv());
        assertEquals("v", leader.getKv().getValue().toStringUtf8());
        // Campaigning again with the same lease and a different value proclaims the new value and
        // returns the existing leader key.
        CampaignResponse secondCampaign = getResult(campaign("e", 0x7b, "w"));
        assertEquals(key, secondCampaign.getLeader());
        assertEquals(2, secondCampaign.getHeader().getRevision());
        assertEquals("w", getResult(getLeader("e")).getKv().getValue().toStringUtf8());
        assertEquals(3, getResult(getLeader("e")).getHeader().getRevision());
    }

    @Test
    @Tag("EL-01")
    @Tag("EL-05")
    void nextCandidateIsElectedWhenLeaderResigns() {
        grantLease(1);
        grantLease(2);
        LeaderKey firstLeader = getResult(campaign("e", 1, "one")).getLeader();
        ListenableFuture<CampaignResponse> pendingCampaign = campaign("e", 2, "two");
        awaitKeyCount(2);
        assertFalse(pendingCampaign.isDone());
        assertEquals("one", getResult(getLeader("e")).getKv().getValue().toStringUtf8());
        // Resigning with a stale create revision deletes nothing.
        assertEquals(3, resign(firstLeader.toBuilder().setRev(firstLeader.getRev() - 1).build()));
        assertEquals(4, resign(firstLeader));
        assertEquals("e/2", getResult(pendingCampaign).getLeader().getKey().toStringUtf8());
        assertEquals("two", getResult(getLeader("e")).getKv().getValue().toStringUtf8());
        assertEquals(4, resign(firstLeader));
    }

    @Test
    void campaignAfterGracePeriodKeepsTheKeyOfItsRetry() {
        grantLease(1);
        grantLease(2);
        getResult(campaign("e", 1, "one"));
        server.pipeline.enter(ShutdownPhase.GRACE_PERIOD_OVER);
        // The retry has overtaken the call through another member.
        server.kv.put(put("e/2", "two").toBuilder().setLease(2).build());

        assertStopped(campaign("e", 2, "two"));

        assertEquals(2, server.kv.range(getAll()).getCount());
    }

    @Test
    @Tag("EL-02")
    void onlyLeaderCanProclaim() {
        grantLease(1);
        LeaderKey leader = getResult(campaign("e", 1, "v")).getLeader();
        assertEquals(3, getResult(proclaim(leader, "w")).getHeader().getRevision());
        assertEquals("w", getResult(getLeader("e")).getKv().getValue().toStringUtf8());
        assertEquals(1, getResult(getLeader("e")).getKv().getLease());
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build());
        assertRejected(Status.Code.UNKNOWN, NOT_LEADER, () -> getResult(proclaim(leader, "x")));
        String missingLeaderMessage = "\"leader\" field must be provided";
        assertRejected(
                Status.Code.UNKNOWN,
                missingLeaderMessage,
                () -> getResult(elections.proclaim(ProclaimRequest.getDefaultInstance())));
        assertRejected(
                Status.Code.UNKNOWN,
                missingLeaderMessage,
                () -> getResult(elections.resign(ResignRequest.getDefaultInstance())));
        assertRejected(
                Status.Code.UNKNOWN,
                "etcdserver: key is not provided",
                () -> getResult(proclaim(LeaderKey.getDefaultInstance(), "x")));
        assertRejected(
                Status.Code.UNKNOWN,
                "etcdserver: requested lease not found",
                () -> getResult(campaign("e", 99, "x")));
    }

    @Test
    @Tag("EL-01")
    @Tag("T14")
    void candidateWithRevokedLeaseIsNeverElected() {
        grantLease(1);
        grantLease(2);
        LeaderKey leader = getResult(campaign("e", 1, "one")).getLeader();
        ListenableFuture<CampaignResponse> pendingCampaign = campaign("e", 2, "two");
        awaitKeyCount(2);
        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(2).build());
        assertRejected(Status.Code.UNKNOWN, NOT_LEADER, () -> getResult(pendingCampaign));
        resign(leader);
        assertEquals(0, server.kv.range(getAll()).getCount());
    }

    @Test
    void earlierCampaignDoesNotRestoreItsValue() {
        grantLease(1);
        grantLease(2);
        LeaderKey leader = getResult(campaign("e", 1, "one")).getLeader();
        ListenableFuture<CampaignResponse> first = campaign("e", 2, "old");
        awaitKeyCount(2);
        server.kv.put(put("e/2", "new").toBuilder().setLease(2).build());

        resign(leader);
        getResult(first);

        assertEquals("new", getResult(getLeader("e")).getKv().getValue().toStringUtf8());
    }

    @Test
    void retrySurvivesTheCleanupOfItsFirstCampaign() {
        grantLease(1);
        grantLease(2);
        LeaderKey leader = getResult(campaign("e", 1, "one")).getLeader();
        ListenableFuture<CampaignResponse> first = campaign("e", 2, "two");
        awaitKeyCount(2);
        long created = server.kv.range(get("e/2")).getKvs(0).getCreateRevision();
        ListenableFuture<CampaignResponse> retry = campaign("e", 2, "two");
        LockServiceTest.awaitWaiters(server, 2);

        first.cancel(true);
        LockServiceTest.awaitWaiters(server, 1);
        resign(leader);

        getResult(proclaim(getResult(retry).getLeader(), "elected"));
        assertEquals(created, getResult(retry).getLeader().getRev());
    }

    @Test
    @Tag("EL-01")
    void cancelledCampaignDeletesItsKey() {
        grantLease(1);
        grantLease(2);
        getResult(campaign("e", 1, "one"));
        ListenableFuture<CampaignResponse> pendingCampaign = campaign("e", 2, "two");
        awaitKeyCount(2);
        pendingCampaign.cancel(true);
        awaitKeyCount(1);
    }

    @Test
    @Tag("EL-04")
    void observerReceivesEveryLeaderAndProclamation() throws InterruptedException {
        grantLease(1);
        grantLease(2);
        LeaderRecorder leaderRecorder = new LeaderRecorder();
        Context.CancellableContext callContext = Context.current().withCancellation();
        callContext.run(() ->
                ElectionGrpc.newStub(server.channel).observe(leaderRequest("e"), leaderRecorder));
        Wait.until(() -> server.node.state().watches().watcherCount() == 1);
        LeaderKey firstLeader = getResult(campaign("e", 1, "one")).getLeader();
        assertEquals("e/1=one@2", leaderRecorder.take());
        getResult(proclaim(firstLeader, "uno"));
        assertEquals("e/1=uno@3", leaderRecorder.take());
        ListenableFuture<CampaignResponse> nextCampaign = campaign("e", 2, "two");
        awaitKeyCount(2);
        resign(firstLeader);
        assertEquals("e/2=two@4", leaderRecorder.take());
        resign(getResult(nextCampaign).getLeader());
        Wait.until(() -> server.node.state().watches().watcherCount() == 1);
        grantLease(3);
        getResult(campaign("e", 3, "three"));
        assertEquals("e/3=three@7", leaderRecorder.take());
        callContext.cancel(null);
        Wait.until(() -> server.node.state().watches().watcherCount() == 0);
    }

    @Test
    @Tag("EL-04")
    void observerReceivesCurrentLeaderImmediately() throws InterruptedException {
        grantLease(1);
        getResult(campaign("e", 1, "one"));
        LeaderRecorder leaderRecorder = new LeaderRecorder();
        ElectionGrpc.newStub(server.channel).observe(leaderRequest("e"), leaderRecorder);
        assertEquals("e/1=one@2", leaderRecorder.take());
    }

    private void awaitKeyCount(int count) {
        Wait.until(() ->
                server.kv.range(getAll().toBuilder().setCountOnly(true).build()).getCount()
                        == count);
    }

    private void grantLease(long id) {
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
    }

    private ListenableFuture<CampaignResponse> campaign(String name, long lease, String value) {
        return elections.campaign(
                CampaignRequest.newBuilder()
                        .setName(bytes(name))
                        .setLease(lease)
                        .setValue(bytes(value))
                        .build());
    }

    private ListenableFuture<ProclaimResponse> proclaim(LeaderKey leader, String value) {
        return elections.proclaim(
                ProclaimRequest.newBuilder().setLeader(leader).setValue(bytes(value)).build());
    }

    /** Resigns and returns the revision of the response. */
    private long resign(LeaderKey leader) {
        return getResult(elections.resign(ResignRequest.newBuilder().setLeader(leader).build()))
                .getHeader()
                .getRevision();
    }

    private ListenableFuture<LeaderResponse> getLeader(String name) {
        return elections.leader(leaderRequest(name));
    }

    private static LeaderRequest leaderRequest(String name) {
        return LeaderRequest.newBuilder().setName(bytes(name)).build();
    }

    private static final class LeaderRecorder implements StreamObserver<LeaderResponse> {
        private final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        String take() throws InterruptedException {
            String next = received.poll(60, TimeUnit.SECONDS);
            assertNotNull(next, "no leader");
            return next;
        }

        @Override
        public void onNext(LeaderResponse response) {
            received.add(
                    response.getKv().getKey().toStringUtf8()
                            + "="
                            + response.getKv().getValue().toStringUtf8()
                            + "@"
                            + response.getKv().getModRevision());
        }

        @Override
        public void onError(Throwable failure) {
            received.add("error " + failure);
        }

        @Override
        public void onCompleted() {
            received.add("end");
        }
    }
}
