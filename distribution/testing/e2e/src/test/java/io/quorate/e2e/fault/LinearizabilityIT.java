package io.quorate.e2e.fault;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.e2e.framework.FaultInjectingCluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Runs clients against three members that are killed, paused, partitioned, stalled and replaced.
 * The recorded history must be strictly serializable, and all members must end with the same state.
 *
 * <p>{@code -Dhistory.seconds=600} makes a long run, and {@code -Dseed=N} repeats the faults,
 * though not their exact timing. {@code -Dhistory.faults=KILL,PAUSE} restricts the faults. {@code
 * -Dhistory.storage=file,xodus,memory} and {@code -Dhistory.transport=http2} select the plugins,
 * and {@code -Dhistory.delay=true} delays the links between the members. These otherwise depend on
 * the seed.
 */
@Tag("ci")
final class LinearizabilityIT {
    private static final int SECONDS = Integer.getInteger("history.seconds", 20);
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final List<Fault> FAULTS = configuredFaults();

    /** At most one in-memory member: killing two together would lose a majority's data. */
    private static final List<String> STORAGE_COMBINATIONS =
            List.of(
                    "file,xodus,memory",
                    "file,file,file",
                    "xodus,file,xodus",
                    "memory,file,file",
                    "xodus,xodus,xodus");

    private static final String STORAGE =
            System.getProperty("history.storage", pick(STORAGE_COMBINATIONS, SEED));
    private static final String TRANSPORT =
            System.getProperty("history.transport", pick(List.of("tcp", "http2"), SEED / 5));
    private static final boolean DELAY =
            Boolean.parseBoolean(
                    System.getProperty("history.delay", pick(List.of("false", "true"), SEED / 10)));

    private enum Fault {
        KILL,
        KILL_LEADER,
        KILL_TWO,
        PAUSE_LEADER,
        PAUSE,
        ISOLATE_LEADER,
        ISOLATE,
        WITHHOLD_ACKS,
        REPLACE
    }

    private static String pick(List<String> choices, long number) {
        return choices.get((int) Math.floorMod(number, (long) choices.size()));
    }

    private static List<Fault> configuredFaults() {
        String names = System.getProperty("history.faults", "");
        if (names.isEmpty()) {
            return List.of(Fault.values());
        }
        return List.of(names.split(",")).stream().map(Fault::valueOf).toList();
    }

    @RegisterExtension final Members members = Members.perTest();

    private final Random random = new Random(SEED);
    private final Map<Fault, Integer> faultCounts = new TreeMap<>();

    @Test
    @Tag("T12")
    @Tag("T15")
    @Tag("T19")
    @Tag("T20")
    @Tag("T23")
    @Tag("T24")
    void historyIsStrictlySerializableUnderFaults() throws Exception {
        checkHistory(DELAY);
    }

    @Test
    @Tag("nightly")
    void historyIsStrictlySerializableOnDelayedLinks() throws Exception {
        checkHistory(true);
    }

    private void checkHistory(boolean delay) throws Exception {
        System.out.printf(
                "history test: -Dseed=%d -Dhistory.seconds=%d -Dhistory.storage=%s"
                        + " -Dhistory.transport=%s -Dhistory.delay=%b%n",
                SEED, SECONDS, STORAGE, TRANSPORT, delay);
        List<String> storage = List.of(STORAGE.split(","));
        DiskFaults disks = new DiskFaults(members);
        try (FaultInjectingCluster cluster =
                new FaultInjectingCluster(members, TRANSPORT, storage, disks::intercept)) {
            if (delay) {
                System.out.println(
                        "history test: one-way delays " + cluster.network().delayLinks(SEED));
            }
            try (var workload = new HistoryWorkload(cluster, SEED)) {
                workload.start();
                injectFaults(cluster);
                System.out.println("history test: " + faultCounts);
                recover(cluster);
                workload.stopAndCheck();
            }
        }
    }

    // ---- fault injection

    private void injectFaults(FaultInjectingCluster cluster) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        int faultIndex = random.nextInt(FAULTS.size());
        while (System.nanoTime() - deadline < 0) {
            sleep(300 + random.nextInt(1500));
            replaceMissingMembers(cluster);
            Fault fault = FAULTS.get(faultIndex++ % FAULTS.size());
            faultCounts.merge(fault, 1, Integer::sum);
            inject(cluster, fault);
        }
    }

    private void inject(FaultInjectingCluster cluster, Fault fault) throws IOException {
        List<Member> all = cluster.members();
        Member randomMember = all.get(random.nextInt(all.size()));
        Member leader = cluster.leader().orElse(randomMember);
        switch (fault) {
            case KILL -> kill(cluster, List.of(randomMember));
            case KILL_LEADER -> kill(cluster, List.of(leader));
            case KILL_TWO -> kill(cluster, pickTwoRestartable(cluster, randomMember));
            case PAUSE -> pause(randomMember);
            case PAUSE_LEADER -> pause(leader);
            case ISOLATE -> isolate(cluster, randomMember);
            case ISOLATE_LEADER -> isolate(cluster, leader);
            case WITHHOLD_ACKS -> withholdAcks(cluster, leader);
            case REPLACE -> replace(cluster, randomMember);
        }
    }

    /**
     * Completes a replacement whose removal succeeded but whose addition failed or timed out.
     * Otherwise a long run would continue with only two members.
     */
    private void replaceMissingMembers(FaultInjectingCluster cluster) {
        for (Member member : cluster.members()) {
            boolean lostData = !member.isAlive() && cluster.needsReplacement(member);
            if (lostData || !isMember(cluster, member).orElse(true)) {
                cluster.tryReplace(member);
            }
        }
    }

    /**
     * Returns two members that keep their data. Losing one member's data while another is down
     * would leave no majority.
     */
    private static List<Member> pickTwoRestartable(
            FaultInjectingCluster cluster, Member randomMember) {
        List<Member> all = cluster.members();
        Member sparedMember =
                all.stream().filter(cluster::needsReplacement).findFirst().orElse(randomMember);
        return all.stream().filter(member -> member != sparedMember).toList();
    }

    /**
     * Returns whether a member can be killed safely. A member without persistent storage loses the
     * entries that it acknowledged, so it may be killed only while all members are up; otherwise a
     * majority could lose committed entries.
     */
    private boolean isSafeToKill(FaultInjectingCluster cluster, Member victim) {
        return !cluster.needsReplacement(victim)
                || cluster.members().stream().allMatch(this::acceptsWrites);
    }

    private void kill(FaultInjectingCluster cluster, List<Member> candidates) {
        List<Member> victims =
                candidates.stream().filter(victim -> isSafeToKill(cluster, victim)).toList();
        victims.forEach(Member::kill);
        sleep(random.nextInt(1500));
        victims.forEach(victim -> restartOrReplace(cluster, victim));
        // Long enough for most members to recover before the next fault, and short enough that some
        // do not.
        sleep(2500);
    }

    /** Restarts a member on its data or, as an operator would, replaces it if it has none. */
    private void restartOrReplace(FaultInjectingCluster cluster, Member member) {
        if (!cluster.needsReplacement(member)) member.launch();
        else cluster.tryReplace(member);
    }

    private void pause(Member victim) {
        victim.pause();
        sleep(500 + random.nextInt(3500));
        victim.resume();
    }

    private void isolate(FaultInjectingCluster cluster, Member victim) {
        cluster.network().isolate(victim);
        sleep(500 + random.nextInt(4000));
        cluster.network().heal();
    }

    /**
     * Keeps the leader from learning that entries are committed, while it can still confirm reads.
     * One follower answers heartbeats, but its disk stalls. The other stores entries, but its
     * messages to the leader are repeatedly held back.
     */
    private void withholdAcks(FaultInjectingCluster cluster, Member leader) throws IOException {
        List<Member> followers = cluster.network().peersByDelay(leader);
        Path stall = Files.createFile(followers.getFirst().directory().resolve("stall"));
        for (int i = 0; i < 6; i++) {
            sleep(100 + random.nextInt(200));
            cluster.network().link(followers.getLast(), leader).block();
            sleep(400);
            cluster.network().heal();
        }
        Files.delete(stall);
    }

    private void replace(FaultInjectingCluster cluster, Member victim) {
        // The cluster correctly rejects the change while another member is down.
        if (isSafeToKill(cluster, victim) && cluster.tryReplace(victim)) {
            sleep(3000);
        }
    }

    // ---- recovery

    private void recover(FaultInjectingCluster cluster) {
        cluster.network().heal();
        Wait.until(() -> restoreMembers(cluster), () -> ": recovery; seed " + SEED);
    }

    private static void sleep(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /**
     * Restarts or replaces the members that are down, and returns true if all members accept
     * writes.
     */
    private boolean restoreMembers(FaultInjectingCluster cluster) {
        boolean allRunning = true;
        for (Member member : cluster.members()) {
            if (!member.isAlive()) {
                allRunning = false;
                if (cluster.needsReplacement(member) || !isMember(cluster, member).orElse(true)) {
                    cluster.tryReplace(member);
                } else {
                    member.launch();
                    sleep(1500);
                }
            }
        }
        return allRunning && cluster.members().stream().allMatch(this::acceptsWrites);
    }

    private static Optional<Boolean> isMember(FaultInjectingCluster cluster, Member member) {
        try (Client client = cluster.client()) {
            return Optional.of(
                    client.cluster().list(true).getMembersList().stream()
                            .anyMatch(m -> m.getPeerURLsList().contains(member.peerUrl())));
        } catch (StatusRuntimeException e) {
            return Optional.empty();
        }
    }

    private boolean acceptsWrites(Member member) {
        try (Client client = FaultInjectingCluster.client(member)) {
            client.kv().put("z/alive", member.name());
            return true;
        } catch (StatusRuntimeException e) {
            return false;
        }
    }
}
