package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.cluster.ProductionCluster;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Certificates;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

/**
 * Follows {@code upgrade.md} from the previous release to this build and back, one member at a
 * time, on delayed links and under the load of {@link FaultTarget}. {@code -Dupgrade.from=FILE}
 * names the {@code bin/etcd} of another release.
 */
@Tag("nightly")
final class UpgradeIT {
    private static final long SEED = Long.getLong("seed", System.nanoTime());

    @RegisterExtension final Members members = Members.perTest();

    @ParameterizedTest(name = "{0} storage, {1} tokens")
    @CsvSource({"file, simple", "xodus, jwt"})
    void clusterIsUpgradedAndRolledBackUnderLoad(String storage, String tokenType)
            throws Exception {
        System.out.printf("-Dseed=%d, %s storage%n", SEED, storage);
        Path previous = Binaries.previousRelease();
        Certificates certificates =
                ProductionCluster.issueCertificates(members.newDirectory("tls"));
        String[] flags = {
            ProductionCluster.tokenFlag(tokenType, certificates),
            "--storage-log=" + storage,
            "--storage-state=" + storage
        };
        try (var cluster = new FaultTarget(members, previous, certificates, flags)) {
            cluster.delayLinks(SEED);
            Member first = cluster.members().getFirst();
            int previousFormat = format(first);

            restartAll(cluster, Binaries.quorate());

            if (format(first) == previousFormat) {
                restartAll(cluster, previous);
                first.stop();
                // What a release with a new format would leave.
                String current = Files.readString(descriptor(first));
                Files.writeString(
                        descriptor(first),
                        current.replace(
                                "format=" + previousFormat, "format=" + (previousFormat + 1)));
            } else {
                first.stop();
            }
            assertRefusesLaterFormat(first.withExecutable(previous));
        }
    }

    /** The link has no delay. The second upgrade finds the timelines that the first has left. */
    @Test
    void pairWithAWitnessIsUpgradedAndRolledBackUnderLoad() throws Exception {
        System.out.printf("-Dseed=%d, with a witness%n", SEED);
        Path previous = Binaries.previousRelease();
        Certificates certificates =
                ProductionCluster.issueCertificates(members.newDirectory("tls"));
        String witness = "--witness-url=" + members.newDirectory("witness").toUri();
        try (var cluster = new FaultTarget(members, previous, certificates, 2, witness)) {
            for (Path server : List.of(Binaries.quorate(), previous, Binaries.quorate())) {
                awaitProtected(cluster);
                restartAll(cluster, server);
            }
            awaitProtected(cluster);
        }
    }

    /** Reads the logs, because the metrics require a client certificate. */
    private static void awaitProtected(FaultTarget cluster) {
        for (Member member : cluster.members()) {
            Cluster.await(
                    () ->
                            member.log()
                                    .lines()
                                    .filter(line -> line.contains("witness state changed"))
                                    .reduce("", (_, last) -> last)
                                    .contains("\"protected\""),
                    member::diagnostics);
        }
    }

    private static void restartAll(FaultTarget cluster, Path server) throws Exception {
        cluster.startClients(0, SEED);
        for (Member member : cluster.members()) cluster.restartWith(member, server);
        cluster.stopClients();

        FaultOutcome outcome = cluster.outcome();
        System.out.print(FaultOutcome.HEADER + outcome.format("rolling restart", "Quorate"));
        assertEquals(List.of(), outcome.violations(), "seed " + SEED);
        assertEquals(List.of(), outcome.lostLeases(), "seed " + SEED);
    }

    private static void assertRefusesLaterFormat(Member member) {
        String checksums = "find . -type f -exec cksum {} + | sort";
        String before = ReleaseArtifacts.sh(member.dataDir(), checksums);

        member.launch();

        assertEquals(1, member.awaitExit(), member::diagnostics);
        assertTrue(member.log().contains("supports formats up to"), member::diagnostics);
        assertEquals(before, ReleaseArtifacts.sh(member.dataDir(), checksums));
    }

    private static int format(Member member) throws IOException {
        var fields = new Properties();
        try (var reader = Files.newBufferedReader(descriptor(member))) {
            fields.load(reader);
        }
        return Integer.parseInt(fields.getProperty("format"));
    }

    private static Path descriptor(Member member) {
        return member.dataDir().resolve("member/descriptor");
    }
}
