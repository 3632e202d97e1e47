package io.quorate.e2e.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.cluster.ProductionCluster;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ReleaseArtifacts;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * Follows {@code upgrade.md} from the previous release to this build and back, one member at a
 * time, on delayed links and under the load of {@link FaultTarget}. {@code -Dupgrade.from=FILE}
 * names the {@code bin/etcd} of another release.
 */
@Tag("nightly")
@Tag("timing")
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

            for (Path server : List.of(Binaries.quorate(), previous, Binaries.quorate())) {
                restart(cluster, server);
            }

            first.stop();
            // What a release with a new format would leave.
            String current = Files.readString(descriptor(first));
            Files.writeString(
                    descriptor(first),
                    current.replace("format=" + previousFormat, "format=" + (previousFormat + 1)));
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
            for (Path server : List.of(Binaries.quorate(), previous)) {
                awaitProtected(cluster);
                restart(cluster, server);
            }
            awaitProtected(cluster);
            restart(cluster, Binaries.quorate());
            awaitProtected(cluster);
        }
    }

    /**
     * The releases take turns at one history. Each turn ends with a login, and the last turn is
     * uploaded by both.
     */
    @Test
    void historyOfBothReleasesRestoresWithoutValidTokens() {
        Path previous = Binaries.previousRelease();
        Path store = members.newDirectory("backup");
        Member member =
                members.create(
                        "m1",
                        previous,
                        // Stays at protocol version 0, which every release can start on.
                        "--transport=rafthttp",
                        "--backup-url=" + store.toUri(),
                        "--backup-setting=file.min-free-bytes=0");
        member.start();
        awaitBackup(member);
        etcdctl(member, "user add root:secret");
        etcdctl(member, "auth enable");
        List<String> tokens = new ArrayList<>();
        for (Path next : List.of(Binaries.quorate(), previous)) {
            tokens.add(writeAndLogIn(member, tokens.size()));
            member.stop();
            member.withExecutable(next).start();
            assertInvalid(member, tokens);
        }
        awaitBackup(member);
        Path copy = members.newDirectory("copy");
        member.pause();
        ReleaseArtifacts.sh(store, "cp -R . \"$1\"", copy);
        member.resume();
        tokens.add(writeAndLogIn(member, tokens.size()));
        member.stop();
        member.removeFlags("--backup-url").addFlags("--backup-url=" + copy.toUri());
        member.withExecutable(Binaries.quorate()).start();
        tokens.add(writeAndLogIn(member, tokens.size()));
        member.stop();
        ReleaseArtifacts.sh(copy, "cp -R . \"$1\"", store);

        String histories =
                ReleaseArtifacts.sh(
                        store,
                        "\"$1\" backups list \"$2\"",
                        Binaries.quorateEtcdutl(),
                        store.toUri());
        assertEquals(1, histories.lines().count(), histories);
        Members.deleteRecursively(member.dataDir());
        ReleaseArtifacts.sh(
                store,
                """
                "$1" backups verify "$2" && "$1" backups restore "$2" --data-dir "$3" \
                --name m1 --initial-cluster "m1=$4" --initial-advertise-peer-urls "$4"
                """,
                Binaries.quorateEtcdutl(),
                store.toUri(),
                member.dataDir(),
                member.peerUrl());
        member.start();

        String values = etcdctl(member, "--user=root:secret get --prefix turn --print-value-only");
        assertEquals(List.of("0", "1", "2", "3"), values.lines().toList());
        assertInvalid(member, tokens);
    }

    /** Returns a valid token, whose login is the last entry of the backup. */
    private static String writeAndLogIn(Member member, int turn) {
        etcdctl(member, "--user=root:secret put turn%d %d".formatted(turn, turn));
        String token =
                post(member, "authenticate", "", "{\"name\":\"root\",\"password\":\"secret\"}")
                        .replaceFirst("(?s).*\"token\":\"([^\"]+)\".*", "$1");
        assertTrue(token.matches("[a-zA-Z]{16}\\.\\d+"), token);
        awaitBackup(member);
        return token;
    }

    private static void assertInvalid(Member member, List<String> tokens) {
        for (String token : tokens) {
            String response = post(member, "user/list", token, "{}");
            assertTrue(response.contains("invalid auth token"), response);
        }
    }

    private static void awaitBackup(Member member) {
        Wait.until(
                () ->
                        member.metric("quorate_backup_last_snapshot_timestamp_seconds") > 0
                                && member.metric("quorate_backup_lag_seconds") == 0,
                member::diagnostics);
    }

    private static String post(Member member, String path, String token, String body) {
        return ReleaseArtifacts.sh(
                member.directory(),
                "curl -sS \"$1/v3/auth/$2\" -H \"Authorization:$3\" -d \"$4\"",
                member.endpoint(),
                path,
                token,
                body);
    }

    private static String etcdctl(Member member, String arguments) {
        return ReleaseArtifacts.sh(
                member.directory(),
                "\"$1\" --endpoints=\"$2\" --dial-timeout=60s --command-timeout=60s " + arguments,
                Binaries.quorateEtcdctl(),
                member.endpoint());
    }

    /** Reads the logs, because the metrics require a client certificate. */
    private static void awaitProtected(FaultTarget cluster) {
        for (Member member : cluster.members()) {
            Wait.until(
                    () ->
                            member.log()
                                    .lines()
                                    .filter(line -> line.contains("witness state changed"))
                                    .reduce("", (_, last) -> last)
                                    .contains("\"protected\""),
                    member::diagnostics);
        }
    }

    private static void restart(FaultTarget cluster, Path server) throws Exception {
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
