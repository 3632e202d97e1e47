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
public final class JetcdConcurrencyIT {
    private static final ByteSequence NAME = bytes("n");

    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("GS-18")
    @Tag("LK-01")
    @Tag("LK-02")
    @Tag("LK-03")
    @Tag("LK-04")
    @Tag("LK-05")
    @Tag("T14")
    void lockIsGrantedInRequestOrder() throws Exception {
        JetcdScenario.check(
                members,
                """
                first locks: n/OWN
                first again: n/OWN
                held: false false false
                first unlocks: done
                second has it: n/OWN
                held: false
                third has it: n/OWN
                unlock unknown: done
                third unlocks: done
                fourth, its lease gone failed: UNKNOWN: mutex: session is expired
                lock with no such lease failed: UNKNOWN: etcdserver: requested lease not found
                lock without lease: other/LEASE
                """,
                JetcdConcurrencyIT::locks);
    }

    public static void locks(JetcdScenario scenario) {
        Lock locks = scenario.client().getLockClient();
        long first = scenario.lease();
        long second = scenario.lease();
        long third = scenario.lease();
        long fourth = scenario.lease();
        print(scenario, "first locks", locks.lock(NAME, first), first);
        print(scenario, "first again", locks.lock(NAME, first), first);
        CompletableFuture<LockResponse> waiting = locks.lock(NAME, second);
        await(scenario.event(key(second), EventType.PUT));
        CompletableFuture<LockResponse> next = locks.lock(NAME, third);
        await(scenario.event(key(third), EventType.PUT));
        CompletableFuture<LockResponse> expiring = locks.lock(NAME, fourth);
        await(scenario.event(key(fourth), EventType.PUT));
        scenario.line("held: " + waiting.isDone() + " " + next.isDone() + " " + expiring.isDone());
        scenario.print("first unlocks", locks.unlock(key(first)), _ -> "done");
        print(scenario, "second has it", waiting, second);
        await(scenario.client().getLeaseClient().revoke(fourth));
        scenario.line("held: " + next.isDone());
        await(scenario.client().getLeaseClient().revoke(second));
        print(scenario, "third has it", next, third);
        scenario.print("unlock unknown", locks.unlock(key(first)), _ -> "done");
        scenario.print("third unlocks", locks.unlock(key(third)), _ -> "done");
        // A waiter whose lease is revoked fails when it reaches the front of the queue, and never
        // gets the lock.
        print(scenario, "fourth, its lease gone", expiring, fourth);
        print(scenario, "lock with no such lease", locks.lock(NAME, first + 1), first + 1);
        scenario.print(
                "lock without lease",
                locks.lock(bytes("other"), 0),
                response -> response.getKey().toString().replaceAll("/[0-9a-f]{8,16}$", "/LEASE"));
    }

    private static void print(
            JetcdScenario scenario, String label, Future<LockResponse> call, long lease) {
        scenario.print(
                label,
                call,
                response -> response.getKey().toString().replace(suffix(lease), "/OWN"));
    }

    @Test
    @Tag("EL-01")
    @Tag("EL-02")
    @Tag("EL-03")
    @Tag("EL-04")
    @Tag("EL-05")
    @Tag("EL-06")
    void candidatesBecomeLeaderInCampaignOrder() throws Exception {
        JetcdScenario.check(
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
                JetcdConcurrencyIT::elections);
    }

    public static void elections(JetcdScenario scenario) {
        Election elections = scenario.client().getElectionClient();
        Observer observer = new Observer();
        long first = scenario.lease();
        long second = scenario.lease();
        long third = scenario.lease();
        printLeader(scenario, "no leader yet", elections);
        elections.observe(NAME, observer);
        LeaderKey leader = await(elections.campaign(NAME, first, bytes("v1"))).getLeader();
        scenario.line("first leads: " + show(leader, first));
        printLeader(scenario, "leader", elections);
        scenario.line("observed: " + observer.next());
        CompletableFuture<CampaignResponse> next = elections.campaign(NAME, second, bytes("v2"));
        await(scenario.event(key(second), EventType.PUT));
        CompletableFuture<CampaignResponse> last = elections.campaign(NAME, third, bytes("v3"));
        await(scenario.event(key(third), EventType.PUT));
        scenario.line("elected: " + next.isDone() + " " + last.isDone());
        scenario.print("first proclaims", elections.proclaim(leader, bytes("v1a")), _ -> "done");
        scenario.line("observed: " + observer.next());
        scenario.print("first resigns", elections.resign(leader), _ -> "done");
        scenario.print("second leads", next, response -> show(response.getLeader(), second));
        scenario.line("observed: " + observer.next());
        scenario.print("first proclaims", elections.proclaim(leader, bytes("v1b")), _ -> "done");
        scenario.print("first resigns again", elections.resign(leader), _ -> "done");
        printLeader(scenario, "leader", elections);
        await(scenario.client().getLeaseClient().revoke(second));
        scenario.print("third leads", last, response -> show(response.getLeader(), third));
        scenario.line("observed: " + observer.next());
        scenario.print("third resigns", elections.resign(await(last).getLeader()), _ -> "done");
        printLeader(scenario, "no leader left", elections);
        scenario.line("observed nothing else: " + observer.seen.isEmpty());
    }

    private static void printLeader(JetcdScenario scenario, String label, Election elections) {
        scenario.print(label, elections.leader(NAME), response -> show(response.getKv()));
    }

    private static String show(LeaderKey leader, long lease) {
        return "%s %s, revision %d, own lease %s"
                .formatted(
                        leader.getName(),
                        leader.getKey().toString().replace(suffix(lease), "/OWN"),
                        leader.getRevision(),
                        leader.getLease() == lease);
    }

    private static String show(KeyValue kv) {
        return "%s created %d mod %d"
                .formatted(kv.getValue(), kv.getCreateRevision(), kv.getModRevision());
    }

    private static ByteSequence key(long lease) {
        return bytes(NAME + suffix(lease));
    }

    /** Returns the suffix of the key that a holder or waiter with this lease has. */
    private static String suffix(long lease) {
        return "/" + Long.toHexString(lease);
    }

    /** Records an election observer's notifications in order. */
    private static final class Observer implements Election.Listener {
        private final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

        @Override
        public void onNext(LeaderResponse response) {
            seen.add(show(response.getKv()));
        }

        @Override
        public void onError(Throwable failure) {
            seen.add("failed: " + failure);
        }

        @Override
        public void onCompleted() {
            seen.add("completed");
        }

        String next() {
            try {
                return String.valueOf(seen.poll(60, TimeUnit.SECONDS));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
