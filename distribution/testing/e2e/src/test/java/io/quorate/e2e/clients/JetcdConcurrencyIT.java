package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.JetcdScenario.await;
import static io.quorate.e2e.clients.JetcdScenario.bytes;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.watch.WatchEvent.EventType;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Compares jetcd's locks and elections on Quorate and etcd. */
@Tag("ci")
public final class JetcdConcurrencyIT {
    private static final ByteSequence NAME = bytes("n");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("LK-01")
    @Tag("LK-02")
    @Tag("LK-03")
    @Tag("LK-04")
    @Tag("LK-05")
    @Tag("T14")
    @Tag("SD-93")
    void lockIsGrantedInRequestOrder() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                first locks: n/OWN
                first again: n/OWN
                held: false false false
                first unlocks: done
                second acquires: n/OWN
                held: false
                third acquires: n/OWN
                unlock unknown: done
                third unlocks: done
                fourth with revoked lease failed: UNKNOWN: mutex: session is expired
                lock with no such lease failed: UNKNOWN: etcdserver: requested lease not found
                lock without lease: other/LEASE
                """,
                JetcdConcurrencyIT::runLockScenario);
    }

    public static void runLockScenario(JetcdScenario scenario) {
        Lock lockClient = scenario.client().getLockClient();
        long firstLease = scenario.grantLease();
        long secondLease = scenario.grantLease();
        long thirdLease = scenario.grantLease();
        long fourthLease = scenario.grantLease();
        recordLock(scenario, "first locks", lockClient.lock(NAME, firstLease), firstLease);
        recordLock(scenario, "first again", lockClient.lock(NAME, firstLease), firstLease);
        CompletableFuture<LockResponse> secondLock = lockClient.lock(NAME, secondLease);
        await(scenario.firstEvent(ownerKey(secondLease), EventType.PUT));
        CompletableFuture<LockResponse> thirdLock = lockClient.lock(NAME, thirdLease);
        await(scenario.firstEvent(ownerKey(thirdLease), EventType.PUT));
        CompletableFuture<LockResponse> fourthLock = lockClient.lock(NAME, fourthLease);
        await(scenario.firstEvent(ownerKey(fourthLease), EventType.PUT));
        scenario.recordLine(
                "held: "
                        + secondLock.isDone()
                        + " "
                        + thirdLock.isDone()
                        + " "
                        + fourthLock.isDone());
        scenario.recordResponse(
                "first unlocks", lockClient.unlock(ownerKey(firstLease)), _ -> "done");
        recordLock(scenario, "second acquires", secondLock, secondLease);
        await(scenario.client().getLeaseClient().revoke(fourthLease));
        scenario.recordLine("held: " + thirdLock.isDone());
        await(scenario.client().getLeaseClient().revoke(secondLease));
        recordLock(scenario, "third acquires", thirdLock, thirdLease);
        scenario.recordResponse(
                "unlock unknown", lockClient.unlock(ownerKey(firstLease)), _ -> "done");
        scenario.recordResponse(
                "third unlocks", lockClient.unlock(ownerKey(thirdLease)), _ -> "done");
        // A waiter whose lease is revoked fails when it reaches the front of the queue, and never
        // gets the lock.
        recordLock(scenario, "fourth with revoked lease", fourthLock, fourthLease);
        recordLock(
                scenario,
                "lock with no such lease",
                lockClient.lock(NAME, firstLease + 1),
                firstLease + 1);
        scenario.recordResponse(
                "lock without lease",
                lockClient.lock(bytes("other"), 0),
                response -> response.getKey().toString().replaceAll("/[0-9a-f]{8,16}$", "/LEASE"));
    }

    private static void recordLock(
            JetcdScenario scenario, String label, Future<LockResponse> responseFuture, long lease) {
        scenario.recordResponse(
                label,
                responseFuture,
                response -> response.getKey().toString().replace(keySuffix(lease), "/OWN"));
    }

    @Test
    @Tag("EL-01")
    @Tag("EL-02")
    @Tag("EL-03")
    @Tag("EL-04")
    @Tag("EL-05")
    @Tag("EL-06")
    @Tag("SD-93")
    void candidatesBecomeLeaderInCampaignOrder() throws Exception {
        JetcdScenario.assertTranscript(
                members,
                """
                no leader yet failed: NoLeaderException
                first leads: n n/OWN, revision 2, own lease true
                leader: v1 created 2 mod 2
                observed: v1 created 2 mod 2
                elected: false false
                first proclaims: done
                observed: v1a created 2 mod 5
                first resigns: done
                second leads: n n/OWN, revision 3, own lease true
                observed: v2 created 3 mod 3
                first proclaims failed: NotLeaderException
                first resigns again: done
                leader: v2 created 3 mod 3
                third leads: n n/OWN, revision 4, own lease true
                observed: v3 created 4 mod 4
                third resigns: done
                no leader left failed: NoLeaderException
                observed nothing else: true
                """,
                JetcdConcurrencyIT::runElectionScenario);
    }

    public static void runElectionScenario(JetcdScenario scenario) {
        Election electionClient = scenario.client().getElectionClient();
        Observer observer = new Observer();
        long firstLease = scenario.grantLease();
        long secondLease = scenario.grantLease();
        long thirdLease = scenario.grantLease();
        recordLeader(scenario, "no leader yet", electionClient);
        electionClient.observe(NAME, observer);
        LeaderKey leader =
                await(electionClient.campaign(NAME, firstLease, bytes("v1"))).getLeader();
        scenario.recordLine("first leads: " + format(leader, firstLease));
        recordLeader(scenario, "leader", electionClient);
        scenario.recordLine("observed: " + observer.next());
        CompletableFuture<CampaignResponse> secondCampaign =
                electionClient.campaign(NAME, secondLease, bytes("v2"));
        await(scenario.firstEvent(ownerKey(secondLease), EventType.PUT));
        CompletableFuture<CampaignResponse> thirdCampaign =
                electionClient.campaign(NAME, thirdLease, bytes("v3"));
        await(scenario.firstEvent(ownerKey(thirdLease), EventType.PUT));
        scenario.recordLine("elected: " + secondCampaign.isDone() + " " + thirdCampaign.isDone());
        scenario.recordResponse(
                "first proclaims", electionClient.proclaim(leader, bytes("v1a")), _ -> "done");
        scenario.recordLine("observed: " + observer.next());
        scenario.recordResponse("first resigns", electionClient.resign(leader), _ -> "done");
        scenario.recordResponse(
                "second leads",
                secondCampaign,
                response -> format(response.getLeader(), secondLease));
        scenario.recordLine("observed: " + observer.next());
        scenario.recordResponse(
                "first proclaims", electionClient.proclaim(leader, bytes("v1b")), _ -> "done");
        scenario.recordResponse("first resigns again", electionClient.resign(leader), _ -> "done");
        recordLeader(scenario, "leader", electionClient);
        await(scenario.client().getLeaseClient().revoke(secondLease));
        scenario.recordResponse(
                "third leads", thirdCampaign, response -> format(response.getLeader(), thirdLease));
        scenario.recordLine("observed: " + observer.next());
        scenario.recordResponse(
                "third resigns",
                electionClient.resign(await(thirdCampaign).getLeader()),
                _ -> "done");
        recordLeader(scenario, "no leader left", electionClient);
        scenario.recordLine("observed nothing else: " + observer.notifications.isEmpty());
    }

    private static void recordLeader(
            JetcdScenario scenario, String label, Election electionClient) {
        scenario.recordResponse(
                label, electionClient.leader(NAME), response -> format(response.getKv()));
    }

    private static String format(LeaderKey leader, long lease) {
        return "%s %s, revision %d, own lease %s"
                .formatted(
                        leader.getName(),
                        leader.getKey().toString().replace(keySuffix(lease), "/OWN"),
                        leader.getRevision(),
                        leader.getLease() == lease);
    }

    private static String format(KeyValue kv) {
        return "%s created %d mod %d"
                .formatted(kv.getValue(), kv.getCreateRevision(), kv.getModRevision());
    }

    private static ByteSequence ownerKey(long lease) {
        return bytes(NAME + keySuffix(lease));
    }

    /** Returns the suffix of the key that a holder or waiter with this lease has. */
    private static String keySuffix(long lease) {
        return "/" + Long.toHexString(lease);
    }

    /** Records an election observer's notifications in order. */
    private static final class Observer implements Election.Listener {
        private final BlockingQueue<String> notifications = new LinkedBlockingQueue<>();

        @Override
        public void onNext(LeaderResponse response) {
            notifications.add(format(response.getKv()));
        }

        @Override
        public void onError(Throwable failure) {
            notifications.add("failed: " + failure);
        }

        @Override
        public void onCompleted() {
            notifications.add("completed");
        }

        String next() {
            try {
                return String.valueOf(notifications.poll(60, TimeUnit.SECONDS));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
