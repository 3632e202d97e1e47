package io.quorate.e2e.fault;

import static io.quorate.e2e.framework.WitnessState.ALONE;
import static io.quorate.e2e.framework.WitnessState.PROTECTED;
import static io.quorate.e2e.framework.WitnessState.WAITING;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.e2e.framework.WitnessState;
import io.quorate.plugin.s3.SeaweedFs;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Injects each fault that two members with a witness must survive, under the load of {@link
 * HistoryWorkload}. One member uses {@code file} and the other {@code xodus}. Writes must resume
 * while the fault lasts, and a lease that is renewed must never expire.
 *
 * <p>{@code -Dwitness.repetitions=100} makes a long run, and {@code -Dseed=N} repeats the order of
 * the faults. The test prints how long writes took to resume, but asserts nothing about that.
 */
@Tag("ci")
@Tag("timing")
final class WitnessFaultIT {
    private static final int REPETITIONS = Integer.getInteger("witness.repetitions", 1);
    private static final long SEED = Long.getLong("seed", System.nanoTime());

    /** As in {@link Member#SHORT_TIMEOUT_FLAG}. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    private static final long LEASE_TTL_SECONDS = 15;

    /** Limits the length of a history, and of a test. */
    private static final int REPETITIONS_PER_CLUSTER = 5;

    /** The injections that may be repeated in a whole run: 1% of one store's, rounded up. */
    private static final int MAX_RETRIES = Math.ceilDiv(REPETITIONS * Fault.values().length, 100);

    private static final AtomicInteger RETRIES = new AtomicInteger();

    private enum Fault {
        KILL_LEADER,
        KILL_FOLLOWER,
        PAUSE_LEADER,
        PAUSE_FOLLOWER,
        CUT_LINK,
        CUT_WITNESS,
        /** Nothing may be written until the witness returns, and then both members claim it. */
        CUT_LINK_AND_WITNESS,
        RESTART_BOTH
    }

    private interface Action {
        void run() throws IOException;
    }

    private record Witness(List<String> flags, Action cut, Action restore) {}

    @RegisterExtension final Members members = Members.perTest();

    /** The times from the start of a fault to the next acknowledged write, in election timeouts. */
    private final Map<Fault, List<String>> failoverTimes = new EnumMap<>(Fault.class);

    private FaultInjectingCluster cluster;
    private Witness witness;

    static IntStream firstRepetitions() {
        return IntStream.iterate(0, i -> i < REPETITIONS, i -> i + REPETITIONS_PER_CLUSTER);
    }

    @ParameterizedTest
    @MethodSource("firstRepetitions")
    void survivesFaultsWithADirectory(int firstRepetition) throws Exception {
        Path parent = members.newDirectory("share");
        Path mounted = Files.createDirectory(parent.resolve("witness"));
        Path unmounted = parent.resolve("unmounted");
        witness =
                new Witness(
                        List.of("--witness-url=" + mounted.toUri()),
                        () -> Files.move(mounted, unmounted),
                        () -> Files.move(unmounted, mounted));
        run("file", firstRepetition);
    }

    /** A paused server carries out requests after their clients have given up. */
    @ParameterizedTest
    @MethodSource("firstRepetitions")
    @Tag("nightly")
    void survivesFaultsWithS3(int firstRepetition) throws Exception {
        Path plugins = members.newDirectory("plugins");
        ReleaseArtifacts.sh(
                plugins,
                "\"$1\" plugins --plugins-dir=. install \"$2\"",
                Binaries.quorate(),
                Path.of(System.getProperty("quorate.base"), "backends/backup-s3/target/plugin/s3"));
        try (SeaweedFs s3 = SeaweedFs.start(members.newDirectory("seaweedfs"))) {
            s3.createBucket("witness");
            List<String> flags = new ArrayList<>();
            flags.add("--plugins-dir=" + plugins);
            flags.add("--witness-url=s3://witness/etcd");
            s3.settings()
                    .forEach(
                            (key, value) -> flags.add("--witness-setting=s3." + key + "=" + value));
            witness = new Witness(flags, s3::pause, s3::resume);
            run("s3", firstRepetition);
        }
    }

    private void run(String store, int firstRepetition) throws Exception {
        int count = Math.min(REPETITIONS_PER_CLUSTER, REPETITIONS - firstRepetition);
        System.out.printf(
                "witness test: -Dseed=%d, %s, repetitions %d to %d%n",
                SEED, store, firstRepetition + 1, firstRepetition + count);
        var random = new Random(SEED + firstRepetition);
        try (var started =
                        new FaultInjectingCluster(
                                members,
                                "tcp",
                                List.of("file", "xodus"),
                                witness.flags().toArray(String[]::new));
                var workload = new HistoryWorkload(started, SEED + firstRepetition);
                var renewers = Executors.newScheduledThreadPool(2)) {
            cluster = started;
            long renewedLease = grantLease();
            long idleLease = grantLease();
            for (Member member : cluster.members()) {
                var _ =
                        renewers.scheduleWithFixedDelay(
                                () -> renew(member, renewedLease), 0, 500, TimeUnit.MILLISECONDS);
            }
            workload.start();
            for (int i = 0; i < count; i++) {
                List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
                Collections.shuffle(faults, random);
                for (Fault fault : faults) injectWhileProtected(fault);
            }
            failoverTimes.forEach((fault, times) ->
                    System.out.printf(
                            "witness test: %s, %s: election timeouts until a write: %s%n",
                            store, fault, times));
            awaitProtected();
            workload.stopAndCheck();
            await("the idle lease expires", () -> timeToLive(idleLease) < 0);
            assertTrue(timeToLive(renewedLease) >= 0, "the renewed lease has expired");
        }
    }

    /**
     * Injects a fault. On a busy machine, a member may find its peer slow and claim the witness
     * just before it is stopped. That is a second failure, so the attempt does not count.
     */
    private void injectWhileProtected(Fault fault) throws IOException {
        while (!inject(fault, awaitProtected())) {
            System.out.printf("witness test: %s hit the holder of the witness%n", fault);
            assertTrue(
                    RETRIES.incrementAndGet() <= MAX_RETRIES, () -> "no failover after " + fault);
        }
    }

    /** Injects a fault and ends it. Returns whether the cluster has continued meanwhile. */
    private boolean inject(Fault fault, Member leader) throws IOException {
        Member follower = cluster.members().get(1 - cluster.members().indexOf(leader));
        switch (fault) {
            case KILL_LEADER, KILL_FOLLOWER -> {
                Member victim = fault == Fault.KILL_LEADER ? leader : follower;
                boolean continued =
                        failOver(fault, victim::kill, victim == leader ? follower : leader);
                victim.launch();
                return continued;
            }
            case PAUSE_LEADER, PAUSE_FOLLOWER -> {
                Member victim = fault == Fault.PAUSE_LEADER ? leader : follower;
                boolean continued =
                        failOver(fault, victim::pause, victim == leader ? follower : leader);
                victim.resume();
                return continued;
            }
            case CUT_LINK -> {
                cluster.network().isolate(leader);
                awaitOneAlone();
                cluster.network().heal();
            }
            case CUT_WITNESS -> {
                cutWitness();
                cluster.members().forEach(this::awaitWrite);
                witness.restore().run();
            }
            case CUT_LINK_AND_WITNESS -> {
                cutWitness();
                cluster.network().isolate(leader);
                await("no member continues", () -> count(WAITING) == 2 || count(ALONE) > 0);
                boolean wasProtected = count(ALONE) == 0;
                witness.restore().run();
                awaitOneAlone();
                cluster.network().heal();
                return wasProtected;
            }
            case RESTART_BOTH -> {
                cluster.members().parallelStream().forEach(Member::kill);
                cluster.members().forEach(Member::launch);
                cluster.members().forEach(this::awaitWrite);
            }
        }
        return true;
    }

    /** Returns false if the survivor waits because the victim holds the witness. */
    private boolean failOver(Fault fault, Runnable stopVictim, Member survivor) {
        try (Client client = FaultInjectingCluster.client(survivor)) {
            await("a write before " + fault, () -> tryWrite(client));
            long start = System.nanoTime();
            stopVictim.run();
            boolean[] written = {false};
            await(
                    "a write after " + fault,
                    () -> {
                        written[0] = tryWrite(client);
                        return written[0] || mayLackWrites(survivor);
                    });
            double timeouts = (double) (System.nanoTime() - start) / ELECTION_TIMEOUT.toNanos();
            if (!written[0]) return false;
            failoverTimes
                    .computeIfAbsent(fault, _ -> new ArrayList<>())
                    .add("%.2f".formatted(timeouts));
            return true;
        }
    }

    private static boolean mayLackWrites(Member member) {
        String log = member.log();
        return log.indexOf("may have writes", log.lastIndexOf("witness state changed")) >= 0;
    }

    private void cutWitness() throws IOException {
        witness.cut().run();
        for (Member member : cluster.members()) {
            await("the witness is down", () -> member.metric("quorate_witness_up") == 0);
        }
    }

    private void awaitOneAlone() {
        await("one member is alone", () -> count(ALONE) == 1 && count(WAITING) == 1);
        cluster.members().stream()
                .filter(member -> ALONE.isReportedBy(member.endpoint()))
                .forEach(this::awaitWrite);
    }

    /** Waits until both members serve writes and are protected, and returns the leader. */
    private Member awaitProtected() {
        cluster.members().forEach(this::awaitWrite);
        return Wait.value(
                () -> count(PROTECTED) == 2 ? cluster.leader() : Optional.empty(),
                () -> ": both members are protected; seed " + SEED);
    }

    private long count(WitnessState state) {
        return cluster.members().stream()
                .filter(member -> state.isReportedBy(member.endpoint()))
                .count();
    }

    /** Uses a new connection for each attempt, which avoids the client's reconnection backoff. */
    private void awaitWrite(Member member) {
        await(
                "a write on " + member.name(),
                () -> {
                    assertTrue(member.isAlive(), member.name() + " has exited");
                    if (FaultInjectingCluster.status(member).isEmpty()) return false;
                    try (Client client = FaultInjectingCluster.client(member)) {
                        return tryWrite(client);
                    }
                });
    }

    private static boolean tryWrite(Client client) {
        try {
            client.kv().put("z/alive", "");
            return true;
        } catch (StatusRuntimeException unavailable) {
            return false;
        }
    }

    private long grantLease() {
        return retry(client -> client.leases().grant(LEASE_TTL_SECONDS).getID());
    }

    /** Returns -1 if the lease has expired. */
    private long timeToLive(long lease) {
        return retry(client -> client.leases().timeToLive(lease, false).getTTL());
    }

    private long retry(ToLongFunction<Client> request) {
        return Wait.retry(
                StatusRuntimeException.class,
                () -> {
                    try (Client client = cluster.client()) {
                        return request.applyAsLong(client);
                    }
                });
    }

    private static void renew(Member member, long lease) {
        try (Client client = FaultInjectingCluster.client(member)) {
            client.leases().keepAliveOnce(lease);
        } catch (StatusRuntimeException unavailable) {
            // The other member may renew it.
        }
    }

    private static void await(String description, BooleanSupplier condition) {
        Wait.until(condition::getAsBoolean, () -> ": " + description + "; seed " + SEED);
    }
}
