package io.quorate.e2e.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * Runs random requests against a cluster of etcd and Quorate members. Each round kills, pauses or
 * partitions one member with requests in flight, after which all members must have the same state.
 *
 * <p>{@code -Dmixed.seconds=N} adds random rounds for that long, {@code -Dreference.etcd=FILE}
 * selects another etcd release, and {@code -Dseed=N} repeats the faults and requests.
 */
@Tag("nightly")
final class MixedClusterSoakIT {
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int DURATION_SECONDS = Integer.getInteger("mixed.seconds", 0);
    private static final int REQUESTS_PER_FAULT = Integer.getInteger("mixed.requests", 400);

    private enum Fault {
        KILL,
        PAUSE,
        PARTITION
    }

    @RegisterExtension final Members members = Members.perTest();

    private final Random random = new Random(SEED);
    private final Map<Member, MixedLoad> loads = new LinkedHashMap<>();
    private FaultInjectingCluster cluster;
    private int rounds;

    @AfterEach
    void close() {
        loads.values().forEach(MixedLoad::close);
        if (cluster != null) cluster.close();
    }

    @Test
    void membersConvergeAfterEveryFault() {
        System.out.println("mixed cluster soak: -Dseed=" + SEED);
        bootstrap();
        long start = System.nanoTime();
        Member etcdMember = cluster.members().get(0);
        Member quorateMember = cluster.members().get(1);

        assertCatchesUpBySnapshot(quorateMember, etcdMember);
        assertCatchesUpBySnapshot(etcdMember, quorateMember);
        runRound(Fault.PARTITION, quorateMember);
        runRound(Fault.PAUSE, etcdMember);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DURATION_SECONDS);
        while (System.nanoTime() - deadline < 0) {
            transferLeadership(pickRandom(cluster.members()));
            runRound(pickRandom(List.of(Fault.values())), pickRandom(cluster.members()));
        }

        assertMigrationCheckReportsOnlyAlarm(etcdMember);
        long succeeded = loads.values().stream().mapToLong(MixedLoad::succeededCount).sum();
        long rejected = loads.values().stream().mapToLong(MixedLoad::rejectedCount).sum();
        System.out.printf(
                "mixed cluster soak: %d faults in %d s, %d requests succeeded and %d rejected%n",
                rounds,
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start),
                succeeded,
                rejected);
        assertTrue(succeeded > REQUESTS_PER_FAULT / 2, "almost all requests were rejected");
    }

    /**
     * Starts two etcd members and one Quorate member for an even seed, and the reverse for an odd
     * one.
     */
    private void bootstrap() {
        Path etcd = Binaries.etcd37();
        cluster =
                FaultInjectingCluster.startMixed(
                        members,
                        List.of(
                                etcd,
                                Binaries.quorate(),
                                SEED % 2 == 0 ? etcd : Binaries.quorate()),
                        "--snapshot-count=10",
                        "--bcrypt-cost=4");
        try (Client client = cluster.client()) {
            MixedLoad.enableAuth(client);
        }
        for (Member member : cluster.members()) {
            loads.put(member, new MixedLoad(member.endpoint(), random.nextLong()));
        }
        eventually(() ->
                loads.values().stream()
                        .allMatch(load -> load.rootClient.auth().status().getEnabled()));
    }

    /**
     * Asserts that a killed member catches up from the leader's snapshot. Retries, because
     * leadership may change during a round.
     */
    private void assertCatchesUpBySnapshot(Member victim, Member leader) {
        String leaderId = Long.toHexString(memberId(leader));
        Pattern snapshotReceivedPattern =
                Pattern.compile("received (and saved )?database snapshot.*" + leaderId);
        for (int attempt = 0; attempt < 10; attempt++) {
            transferLeadership(leader);
            runRound(Fault.KILL, victim);
            if (snapshotReceivedPattern.matcher(victim.log()).find()) return;
        }
        throw new AssertionError(victim.name() + " got no snapshot from " + leader.name());
    }

    private void runRound(Fault fault, Member victim) {
        rounds++;
        var responseCount = new AtomicLong();
        var stopped = new AtomicBoolean();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<CompletableFuture<Void>> loadTasks =
                    loads.values().stream()
                            .map(load ->
                                    CompletableFuture.runAsync(
                                            () -> {
                                                while (!stopped.get()) {
                                                    if (load.sendRandomRequest()) {
                                                        responseCount.incrementAndGet();
                                                    }
                                                }
                                            },
                                            threads))
                            .toList();
            try {
                awaitResponses(responseCount, REQUESTS_PER_FAULT / 4);
                Runnable heal = injectFault(fault, victim);
                awaitResponses(responseCount, REQUESTS_PER_FAULT);
                heal.run();
                awaitResponses(responseCount, REQUESTS_PER_FAULT / 4);
            } finally {
                stopped.set(true);
            }
            loadTasks.forEach(CompletableFuture::join);
        }
        assertConverged(fault + " of " + victim.name());
    }

    /** Injects a fault and returns the action that heals it. */
    private Runnable injectFault(Fault fault, Member victim) {
        return switch (fault) {
            case KILL -> {
                victim.kill();
                yield victim::launch;
            }
            case PAUSE -> {
                victim.pause();
                yield victim::resume;
            }
            case PARTITION -> {
                cluster.network().isolate(victim);
                yield cluster.network()::heal;
            }
        };
    }

    private void awaitResponses(AtomicLong responseCount, int count) {
        long target = responseCount.get() + count;
        // There is no overall timeout, so a slow machine passes as long as responses keep arriving.
        while (responseCount.get() < target) {
            long before = responseCount.get();
            Wait.until(
                    () -> responseCount.get() > before, () -> ": no progress in round " + rounds);
        }
    }

    /**
     * Polls, because a lease may expire between two members' responses. A real divergence persists.
     */
    private void assertConverged(String fault) {
        Map<String, String> states = new TreeMap<>();
        Wait.until(
                () ->
                        checkIgnoringRpcErrors(() -> {
                            states.clear();
                            loads.forEach(
                                    (member, load) -> states.put(member.name(), stateOf(load)));
                            return Set.copyOf(states.values()).size() == 1;
                        }),
                () -> ": seed %d, round %d, after %s: %s".formatted(SEED, rounds, fault, states));
    }

    private static String stateOf(MixedLoad load) {
        // AuthStatus is linearizable, so the member is up to date afterwards.
        long authRevision = load.rootClient.auth().status().getAuthRevision();
        HashKVResponse hashResponse = load.rootClient.maintenance().hashKv(0);
        return "hash %d of %d..%d, leases %s, auth %d %s %s, alarms %s, members %s%n"
                .formatted(
                        hashResponse.getHash(),
                        hashResponse.getCompactRevision(),
                        hashResponse.getHeader().getRevision(),
                        load.rootClient.leases().list().getLeasesList().stream()
                                .map(lease -> lease.getID())
                                .sorted()
                                .toList(),
                        authRevision,
                        load.users(),
                        load.permissions(),
                        load.alarm(AlarmRequest.AlarmAction.GET),
                        load.rootClient.cluster().list(false).getMembersList());
    }

    private void assertMigrationCheckReportsOnlyAlarm(Member member) {
        eventually(() -> {
            loads.get(member).alarm(AlarmRequest.AlarmAction.DEACTIVATE);
            Exec.Result resultWithoutAlarm = checkMigration(member);
            // Older patch releases pass only without authentication. The load avoids the
            // difference.
            if (resultWithoutAlarm.stdout().contains("authorizes some transactions differently")) {
                loads.get(member).disableAuth();
            }
            return resultWithoutAlarm.exitCode() == 0
                    && resultWithoutAlarm.stdout().contains("all members have the same keys");
        });
        eventually(() -> !loads.get(member).alarm(AlarmRequest.AlarmAction.ACTIVATE).isEmpty());
        Exec.Result resultWithAlarm = checkMigration(member);
        assertEquals(1, resultWithAlarm.exitCode(), resultWithAlarm::toString);
        assertTrue(
                resultWithAlarm.stdout().contains("NOSPACE is active"), resultWithAlarm::toString);
    }

    private static Exec.Result checkMigration(Member member) {
        return Exec.run(
                List.of(
                        Binaries.quorateEtcdctl().toString(),
                        "--endpoints=" + member.endpoint(),
                        "--user=root:root",
                        "--command-timeout=30s",
                        "--dial-timeout=30s",
                        "check",
                        "migration"),
                Map.of(),
                "");
    }

    private void transferLeadership(Member transferee) {
        long id = memberId(transferee);
        // Only the leader accepts this request.
        eventually(() ->
                loads.values().stream()
                        .anyMatch(load ->
                                checkIgnoringRpcErrors(() ->
                                        load.rootClient.maintenance().moveLeader(id) != null)));
    }

    private long memberId(Member member) {
        var id = new AtomicLong();
        eventually(() -> {
            id.set(loads.get(member).rootClient.maintenance().status().getHeader().getMemberId());
            return true;
        });
        return id.get();
    }

    private void eventually(BooleanSupplier condition) {
        Wait.until(
                () -> checkIgnoringRpcErrors(condition),
                () -> ": seed " + SEED + ", round " + rounds);
    }

    private boolean checkIgnoringRpcErrors(BooleanSupplier condition) {
        for (Member member : cluster.members()) {
            assertTrue(member.isAlive(), () -> member.name() + " exited" + member.diagnostics());
        }
        try {
            return condition.getAsBoolean();
        } catch (StatusRuntimeException transientFailure) {
            return false;
        }
    }

    private <T> T pickRandom(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
