package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.e2e.cluster.ProductionCluster;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Injects the same faults into a Quorate cluster and an etcd cluster, and compares what etcd's Go
 * client observes. Both run at the same time, so that a busy machine slows both. A fault lasts
 * until both have recovered despite it, or until Quorate has taken too long compared with etcd.
 *
 * <p>A violation of safety fails the test at once. Availability depends on timing, so a trial in
 * which Quorate is {@linkplain FaultOutcome#worseThan worse} is repeated, and the test fails if
 * that happens {@value #MAX_WORSE_TRIALS} times for one fault and measure. Repetition does not
 * excuse lost leases: their total over all trials must not exceed etcd's.
 *
 * <p>{@code -Dfaults=KILL_LEADER,PAUSE_LEADER} selects the faults, and {@code -Dfaults.rounds=5}
 * requires that many good trials of each, which also exposes intermittent defects.
 */
@Tag("nightly")
@Tag("timing")
final class DifferentialFaultIT {
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int ROUNDS = Integer.getInteger("faults.rounds", 1);
    private static final int MAX_WORSE_TRIALS = 3;

    /** Only guards against a hang of the reference. */
    private static final long ETCD_RECOVERY_SECONDS = 90;

    private enum Links {
        DIRECT,
        DELAYED
    }

    @RegisterExtension final Members members = Members.perTest();

    private final Random random = new Random(SEED);

    // Totals over all trials, including those that are repeated.
    private int leasesLostByEtcd;
    private int leasesLostByQuorate;

    @ParameterizedTest(name = "{0} storage, {1} tokens")
    @CsvSource({"xodus, jwt", "file, simple"})
    void noFaultIsWorseThanWithEtcd(String storage, String tokenType) throws Exception {
        compare(storage, tokenType, Links.DIRECT);
    }

    @Test
    void noFaultIsWorseThanWithEtcdOnDelayedLinks() throws Exception {
        compare("file", "simple", Links.DELAYED);
    }

    /** Starts both clusters, runs the trials and prints a table of their outcomes. */
    private void compare(String storage, String tokenType, Links links) throws Exception {
        String selection = System.getProperty("faults", "");
        List<Fault> faults =
                selection.isEmpty()
                        ? List.of(Fault.values())
                        : Stream.of(selection.split(",")).map(Fault::valueOf).toList();
        Certificates certificates =
                ProductionCluster.issueCertificates(members.newDirectory("tls"));
        String tokens = ProductionCluster.tokenFlag(tokenType, certificates);
        String[] flags = {tokens, "--storage-log=" + storage, "--storage-state=" + storage};
        System.out.printf("-Dseed=%d, %s storage%n", SEED, storage);
        List<String> regressions = new ArrayList<>();
        try (var etcd = new FaultTarget(members, Binaries.etcd37(), certificates, tokens);
                var quorate = new FaultTarget(members, Binaries.quorate(), certificates, flags)) {
            if (links == Links.DELAYED) {
                System.out.println("one-way delays of etcd: " + etcd.delayLinks(SEED));
                System.out.println("one-way delays of Quorate: " + quorate.delayLinks(SEED));
            }
            System.out.print(FaultOutcome.HEADER);
            for (Fault fault : faults) {
                Map<String, Integer> worseTrials = new TreeMap<>();
                int goodTrials = 0;
                while (goodTrials < ROUNDS && !worseTrials.containsValue(MAX_WORSE_TRIALS)) {
                    List<String> worse = runTrial(fault, etcd, quorate);
                    worse.forEach(measure -> worseTrials.merge(measure, 1, Integer::sum));
                    if (worse.isEmpty()) goodTrials++;
                }
                if (goodTrials < ROUNDS) regressions.add(fault + " " + worseTrials);
            }
        }
        if (leasesLostByQuorate > leasesLostByEtcd) {
            regressions.add(
                    "%d lost leases in all trials, and %d with etcd"
                            .formatted(leasesLostByQuorate, leasesLostByEtcd));
        }
        assertEquals(List.of(), regressions, "worse than etcd; seed " + SEED);
    }

    /** Injects a fault into both clusters, and returns the measures in which Quorate is worse. */
    private List<String> runTrial(Fault fault, FaultTarget etcd, FaultTarget quorate)
            throws Exception {
        long seed = random.nextLong();
        inParallel(etcd, quorate, target -> target.startClients(fault, seed));
        long start = System.nanoTime();
        inParallel(etcd, quorate, FaultTarget::inject);
        Duration limit =
                FaultOutcome.tolerated(
                        etcd.recovered().get(ETCD_RECOVERY_SECONDS, TimeUnit.SECONDS));
        // This recovery includes the start of a JVM.
        if (fault.kind == Fault.Kind.LOSE_VOLUME) limit = limit.plus(quorate.startupTime());
        TimeUnit.NANOSECONDS.sleep(start + fault.minimumDuration().toNanos() - System.nanoTime());
        try {
            long remainingNanos = start + limit.toNanos() - System.nanoTime();
            quorate.recovered().get(remainingNanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            quorate.recovered().cancel(false);
        }
        inParallel(etcd, quorate, FaultTarget::heal);
        inParallel(etcd, quorate, FaultTarget::stopClients);

        FaultOutcome expected = etcd.outcome();
        FaultOutcome actual = quorate.outcome();
        leasesLostByEtcd += expected.lostLeases().size();
        leasesLostByQuorate += actual.lostLeases().size();
        List<String> worse = actual.worseThan(expected, fault);
        System.out.print(
                expected.format(fault.name(), "etcd") + actual.format(fault.name(), "Quorate"));
        if (!worse.isEmpty()) System.out.println("  worse than etcd in " + worse);
        expected.violations().forEach(violation -> System.out.println("  etcd: " + violation));
        assertEquals(List.of(), actual.violations(), fault + "; seed " + SEED);
        return worse;
    }

    /** A step of a trial. */
    private interface Step {
        void run(FaultTarget target) throws Exception;
    }

    /** Runs a step on both clusters at the same time. */
    private static void inParallel(FaultTarget etcd, FaultTarget quorate, Step step)
            throws Exception {
        var reference =
                new FutureTask<>(() -> {
                    step.run(etcd);
                    return etcd;
                });
        Thread.ofPlatform().daemon().start(reference);
        step.run(quorate);
        try {
            reference.get();
        } catch (ExecutionException e) {
            throw new AssertionError("the etcd cluster failed", e.getCause());
        }
    }
}
