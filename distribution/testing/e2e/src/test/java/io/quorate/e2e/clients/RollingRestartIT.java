package io.quorate.e2e.clients;

import static io.quorate.e2e.clients.RestartClient.Observation.LOCKED;
import static io.quorate.e2e.clients.RestartClient.Observation.LOCK_FAILED;
import static io.quorate.e2e.clients.RestartClient.Observation.PASSED_GATE;
import static io.quorate.e2e.clients.RestartClient.Observation.RENEWED;
import static io.quorate.e2e.clients.RestartClient.Observation.REQUEST_FAILED;
import static io.quorate.e2e.clients.RestartClient.Observation.WRITTEN;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;

/**
 * Restarts members with SIGTERM under the load of etcd's Go client, jetcd with both load-balancing
 * policies, and etcd3gw. {@link RestartClient} describes the load.
 */
final class RollingRestartIT {
    private static final Path PYTHON_CLIENT =
            Path.of(
                    System.getProperty("quorate.base", ""),
                    "distribution/testing/e2e/src/test/python/restart.py");

    /** One of each 64 writes has the largest value. */
    private static final int WRITES_PER_STEP = 64;

    /** What has not happened after this time, with all members up, counts as lost. */
    private static final Duration LOSS_TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension final Members members = Members.perTest();

    private final List<RestartClient> clients = new ArrayList<>();

    @Test
    @Tag("ci")
    void restartOfTheLeaderLosesNoEventLeaseOrLockWait() throws Exception {
        Map<String, Integer> losses = countFailures("quorate", Binaries.quorate(), 1);
        // Only the comparison with etcd counts failed requests, which depend on timing.
        losses.entrySet()
                .removeIf(loss -> loss.getValue() == 0 || loss.getKey().contains("failed"));
        assertEquals(Map.of(), losses);
    }

    @Test
    @Tag("nightly")
    @Tag("timing")
    @Tag("EX-14")
    void clientsSeeNoMoreFailuresThanWithEtcd() throws Exception {
        Map<String, Integer> etcd = countFailures("etcd", Binaries.etcd37(), 3);
        Map<String, Integer> quorate = countFailures("quorate", Binaries.quorate(), 3);

        List<String> regressions =
                quorate.keySet().stream()
                        .filter(key -> quorate.get(key) > etcd.get(key))
                        .map(key -> key + ": " + quorate.get(key) + ", etcd " + etcd.get(key))
                        .toList();
        assertEquals(List.of(), regressions);
    }

    /**
     * Restarts the first members of three, and returns the number of failures by client and kind.
     */
    private Map<String, Integer> countFailures(String server, Path executable, int restarts)
            throws Exception {
        List<String> names = List.of(server + "-a", server + "-b", server + "-c");
        Cluster cluster = new Cluster(members, executable);
        names.forEach(cluster::withMember);
        cluster.start();
        List<Member> all = names.stream().map(cluster::member).toList();
        try {
            cluster.etcdctl("move-leader", cluster.memberId(all.getFirst())).output();
            cluster.put("gate/holder", "");
            startClients(all.stream().map(Member::endpoint).toList());
            Wait.until(() -> countKeys(cluster, "gate/") > clients.size(), clients::toString);
            awaitLoad();
            // In the order of the endpoints, so that the clients that use one at a time meet each.
            for (Member member : all.subList(0, restarts)) {
                member.stop();
                member.start();
                awaitLoad();
            }
            return finish(cluster);
        } finally {
            System.out.println(server + ": " + clients);
            clients.forEach(RestartClient::close);
            clients.clear();
            all.forEach(Member::kill);
        }
    }

    private void startClients(List<String> endpoints) throws Exception {
        clients.add(new RestartClient("pick_first", endpoints));
        clients.add(new RestartClient("round_robin", endpoints));
        clients.add(
                new RestartClient("go", List.of(Binaries.restartClient().toString()), endpoints));
        List<String> python = List.of(Binaries.python().toString(), PYTHON_CLIENT.toString());
        clients.add(new RestartClient("etcd3gw", python, endpoints));
    }

    private void awaitLoad() {
        Map<RestartClient, Integer> targets = new HashMap<>();
        for (RestartClient client : clients) {
            targets.put(client, client.count(WRITTEN) + WRITES_PER_STEP);
        }
        targets.forEach((client, target) ->
                Wait.until(() -> client.count(WRITTEN) >= target, clients::toString));
    }

    /** Releases the gate, and waits for what the clients are still owed. */
    private Map<String, Integer> finish(Cluster cluster) {
        Map<String, List<String>> writes = new TreeMap<>();
        Map<String, Integer> renewals = new TreeMap<>();
        Map<String, Integer> locks = new TreeMap<>();
        for (RestartClient client : clients) {
            assertEquals(0, client.count(PASSED_GATE), () -> "took a held lock: " + client);
            writes.put(client.name(), client.observed(WRITTEN));
            renewals.put(client.name(), client.count(RENEWED));
            locks.put(client.name(), client.count(LOCKED));
        }
        Wait.until(() -> cluster.etcdctl("del", "gate/holder").exitCode() == 0, clients::toString);

        long deadline = System.nanoTime() + LOSS_TIMEOUT.toNanos();
        Map<String, Integer> failures = new TreeMap<>();
        for (RestartClient client : clients) {
            String name = client.name();
            holdsBy(deadline, () -> client.withoutEvent(writes.get(name)).isEmpty());
            failures.put(name + " lost events", client.withoutEvent(writes.get(name)).size());

            // A lease that is no longer renewed is lost, even if it has yet to expire.
            boolean renews = holdsBy(deadline, () -> client.count(RENEWED) > renewals.get(name));
            int leases = renews ? countKeys(cluster, "leases/" + name + "/") : 0;
            failures.put(name + " lost leases", RestartClient.LEASES - leases);

            boolean getsLocks =
                    holdsBy(
                            deadline,
                            () ->
                                    client.count(PASSED_GATE) == 1
                                            && client.count(LOCKED) > locks.get(name));
            failures.put(name + " endless lock waits", getsLocks ? 0 : 1);
            failures.put(name + " failed lock waits", client.count(LOCK_FAILED));
            failures.put(name + " failed requests", client.count(REQUEST_FAILED));
        }
        System.out.println(failures);
        return failures;
    }

    private static boolean holdsBy(long deadlineNanos, Callable<Boolean> condition) {
        return Wait.holdsWithin(Duration.ofNanos(deadlineNanos - System.nanoTime()), condition);
    }

    private static int countKeys(Cluster cluster, String prefix) {
        Exec.Result result = cluster.etcdctl("get", "--prefix", "--keys-only", prefix);
        assertEquals(0, result.exitCode(), result::stderr);
        return (int) result.stdout().lines().filter(line -> !line.isEmpty()).count();
    }
}
