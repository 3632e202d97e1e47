package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.HashKVResponse;
import io.quorate.checks.FaultyCluster.Place;

import org.junit.jupiter.api.AfterEach;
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
 * Members of etcd and of ours as one cluster under random requests. In each round one is killed,
 * paused or cut off while requests are under way; afterwards all must hold the same.
 *
 * <p>{@code -Dmixed.seconds=N} adds random rounds for so long, {@code -Dreal.etcd=FILE} takes
 * another release, {@code -Dseed=N} draws the same faults and requests again.
 */
final class MixedLifeTest {
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int SECONDS = Integer.getInteger("mixed.seconds", 0);
    private static final int REQUESTS = Integer.getInteger("mixed.requests", 400);

    private enum Fault {
        KILL,
        PAUSE,
        PARTITION
    }

    @RegisterExtension final Members members = Members.perTest();

    private final Random random = new Random(SEED);
    private final Map<Place, MixedLoad> loads = new LinkedHashMap<>();
    private FaultyCluster cluster;
    private int rounds;

    @AfterEach
    void close() {
        loads.values().forEach(MixedLoad::close);
        if (cluster != null) cluster.close();
    }

    @Test
    void allMembersHoldTheSameWhateverHappens() {
        System.out.println("MixedLifeTest: -Dseed=" + SEED);
        found();
        long start = System.nanoTime();
        Place theirs = cluster.places().get(0);
        Place ours = cluster.places().get(1);

        catchesUpBySnapshot(ours, theirs);
        catchesUpBySnapshot(theirs, ours);
        round(Fault.PARTITION, ours);
        round(Fault.PAUSE, theirs);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        while (System.nanoTime() - end < 0) {
            lead(any(cluster.places()));
            round(any(List.of(Fault.values())), any(cluster.places()));
        }

        checkSeesAnAlarmAndNothingElse(theirs);
        long done = loads.values().stream().mapToLong(MixedLoad::done).sum();
        long refused = loads.values().stream().mapToLong(MixedLoad::refused).sum();
        System.out.printf(
                "MixedLifeTest: %d faults in %d s, %d requests done and %d refused%n",
                rounds, TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start), done, refused);
        assertTrue(done > REQUESTS / 2, "nearly all requests were refused");
    }

    /** Two are of etcd with an even seed, two are ours with an odd one. */
    private void found() {
        Path etcd = Binaries.etcd37();
        cluster =
                FaultyCluster.mixed(
                        members,
                        List.of(etcd, Binaries.ours(), SEED % 2 == 0 ? etcd : Binaries.ours()),
                        "--snapshot-count=10",
                        "--bcrypt-cost=4");
        try (Client client = cluster.client()) {
            MixedLoad.enableAuth(client);
        }
        for (Place place : cluster.places()) {
            loads.put(place, new MixedLoad(place.endpoint(), random.nextLong()));
        }
        eventually(() ->
                loads.values().stream().allMatch(load -> load.root.auth().status().getEnabled()));
    }

    /** One round does it, unless the lead moves meanwhile. */
    private void catchesUpBySnapshot(Place victim, Place leader) {
        String from = Long.toHexString(id(leader));
        Pattern received = Pattern.compile("received (and saved )?database snapshot.*" + from);
        for (int attempt = 0; attempt < 10; attempt++) {
            lead(leader);
            round(Fault.KILL, victim);
            if (received.matcher(victim.process().log()).find()) return;
        }
        throw new AssertionError(victim.name + " got no snapshot from " + leader.name);
    }

    private void round(Fault fault, Place victim) {
        rounds++;
        var answered = new AtomicLong();
        var over = new AtomicBoolean();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<CompletableFuture<Void>> clients =
                    loads.values().stream()
                            .map(load ->
                                    CompletableFuture.runAsync(
                                            () -> {
                                                while (!over.get()) {
                                                    if (load.step()) answered.incrementAndGet();
                                                }
                                            },
                                            threads))
                            .toList();
            try {
                await(answered, REQUESTS / 4);
                Runnable heal = strike(fault, victim);
                await(answered, REQUESTS);
                heal.run();
                await(answered, REQUESTS / 4);
            } finally {
                over.set(true);
            }
            clients.forEach(CompletableFuture::join);
        }
        compare(fault + " of " + victim.name);
    }

    /** Returns what ends the fault. */
    private Runnable strike(Fault fault, Place victim) {
        return switch (fault) {
            case KILL -> {
                victim.kill();
                yield victim::start;
            }
            case PAUSE -> {
                victim.pause();
                yield victim::resume;
            }
            case PARTITION -> {
                cluster.isolate(victim);
                yield cluster::mend;
            }
        };
    }

    private void await(AtomicLong answered, int more) {
        long wanted = answered.get() + more;
        // A slow machine may take as long as it likes, so long as answers come.
        while (answered.get() < wanted) {
            long before = answered.get();
            Cluster.until(() -> answered.get() > before, () -> ": no progress in round " + rounds);
        }
    }

    /** A lease may end between two answers, so they are asked again. A true difference stays. */
    private void compare(String after) {
        Map<String, String> held = new TreeMap<>();
        Cluster.until(
                () ->
                        holds(() -> {
                            held.clear();
                            loads.forEach((place, load) -> held.put(place.name, content(load)));
                            return Set.copyOf(held.values()).size() == 1;
                        }),
                () -> ": seed %d, round %d, after %s: %s".formatted(SEED, rounds, after, held));
    }

    private static String content(MixedLoad load) {
        // This goes through the log, so the member has caught up afterwards.
        long authRevision = load.root.auth().status().getAuthRevision();
        HashKVResponse keys = load.root.maintenance().hashKv(0);
        return "hash %d of %d..%d, leases %s, auth %d %s %s, alarms %s, members %s%n"
                .formatted(
                        keys.getHash(),
                        keys.getCompactRevision(),
                        keys.getHeader().getRevision(),
                        load.root.leases().list().getLeasesList().stream()
                                .map(lease -> lease.getID())
                                .sorted()
                                .toList(),
                        authRevision,
                        load.users(),
                        load.permissions(),
                        load.alarm(AlarmRequest.AlarmAction.GET),
                        load.root.cluster().list(false).getMembersList());
    }

    private void checkSeesAnAlarmAndNothingElse(Place at) {
        eventually(() -> {
            loads.get(at).alarm(AlarmRequest.AlarmAction.DEACTIVATE);
            Exec.Outcome clean = check(at);
            return clean.exit() == 0 && clean.out().contains("all members have the same keys");
        });
        eventually(() -> !loads.get(at).alarm(AlarmRequest.AlarmAction.ACTIVATE).isEmpty());
        Exec.Outcome alarmed = check(at);
        assertEquals(1, alarmed.exit(), alarmed::toString);
        assertTrue(alarmed.out().contains("NOSPACE is raised"), alarmed::toString);
    }

    private static Exec.Outcome check(Place at) {
        return Exec.run(
                List.of(
                        Binaries.ownEtcdctl().toString(),
                        "--endpoints=" + at.endpoint(),
                        "--user=root:root",
                        "--command-timeout=30s",
                        "--dial-timeout=30s",
                        "check",
                        "migration"),
                Map.of(),
                "");
    }

    private void lead(Place wanted) {
        long id = id(wanted);
        // Only the leader takes the request.
        eventually(() ->
                loads.values().stream()
                        .anyMatch(load ->
                                holds(() -> load.root.maintenance().moveLeader(id) != null)));
    }

    private long id(Place place) {
        var id = new AtomicLong();
        eventually(() -> {
            id.set(loads.get(place).root.maintenance().status().getHeader().getMemberId());
            return true;
        });
        return id.get();
    }

    private void eventually(BooleanSupplier condition) {
        Cluster.until(() -> holds(condition), () -> ": seed " + SEED + ", round " + rounds);
    }

    private boolean holds(BooleanSupplier condition) {
        for (Place place : cluster.places()) {
            assertTrue(place.isAlive(), () -> place.name + " has ended" + place.process().report());
        }
        try {
            return condition.getAsBoolean();
        } catch (StatusRuntimeException notYet) {
            return false;
        }
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
