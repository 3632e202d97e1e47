package io.quorate.e2e.backup;

import static io.quorate.e2e.framework.ReleaseArtifacts.sh;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.plugin.s3.SeaweedFs;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/**
 * Backs up an encrypted cluster to S3 through leader kills and an outage of the store, destroys it,
 * and compares restores with what its clients read.
 */
@Timeout(900)
@Tag("ci")
final class PointInTimeRestoreIT {
    private static final Path BASE = Path.of(System.getProperty("quorate.base", ""));
    private static final long SEED = Long.getLong("seed", System.nanoTime());
    private static final int RESTORES = Integer.getInteger("backup.restores", 2);

    /** The leader kills before the outage, and again after it. One more happens during it. */
    private static final int KILLS = Integer.getInteger("backup.kills", 0);

    /** Exceeds the number of entries after which the members compact their logs. */
    private static final int REVISIONS_PER_PHASE = Integer.getInteger("backup.revisions", 50);

    /** Shorter than the servers' timeout for a request that was sent to a killed leader. */
    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String BUCKET = "backups";
    private static final String URL = "s3://" + BUCKET + "/production";
    private static final String NEW_HISTORY = "started a new backup history";
    private static final String ENCRYPT = "--storage-decorator=encryption";

    @RegisterExtension final Members members = Members.perTest();

    /** The flags for the store and the key, which the members and {@code etcdutl} share. */
    private final List<String> accessFlags = new ArrayList<>();

    private SeaweedFs s3;
    private BackedUpCluster cluster;
    private BackupLoad load;

    @BeforeEach
    void startStoreAndCluster() throws Exception {
        System.out.println("-Dseed=" + SEED);
        s3 = SeaweedFs.start(members.newDirectory("seaweedfs"));
        s3.createBucket(BUCKET);
        Path directory = members.newDirectory("configuration");
        sh(
                directory,
                """
                head -c 32 /dev/urandom | base64 >keys
                mkdir plugins
                "$1" plugins --plugins-dir=plugins install "$2"
                "$1" plugins --plugins-dir=plugins install "$3"
                """,
                Binaries.quorate(),
                BASE.resolve("backends/encryption/target/plugin/encryption"),
                BASE.resolve("backends/backup-s3/target/plugin/s3"));
        accessFlags.add("--plugins-dir=" + directory.resolve("plugins"));
        accessFlags.add("--storage-setting=encryption.key-file=" + directory.resolve("keys"));
        s3.settings()
                .forEach((key, value) ->
                        accessFlags.add("--backup-setting=s3." + key + "=" + value));
        List<String> flags = new ArrayList<>(accessFlags);
        flags.addAll(List.of(ENCRYPT, "--backup-url=" + URL, "--backup-snapshot-interval=10s"));
        flags.addAll(List.of("--snapshot-count=10", "--snapshot-catchup-entries=10"));
        cluster = new BackedUpCluster(members, flags);
    }

    @AfterEach
    void stopStore() throws IOException {
        if (s3 != null) s3.close();
    }

    @Test
    void restoresMatchWhatClientsReadBeforeTheClusterWasDestroyed() throws Exception {
        List<Long> revisions = runLoadWithFaultsAndDestroyCluster();
        String ranges = etcdutl("verify", "--history=" + histories().getLast());
        assertEquals(1, matches("(, encrypted, )", ranges).size(), "a gap: " + ranges);

        List<Long> shuffled = new ArrayList<>(revisions);
        Collections.shuffle(shuffled, new Random(SEED));
        assertRestoresMatchReads(shuffled.subList(0, RESTORES));
        assertBucketHasNoPlaintext();
    }

    @Test
    @Tag("nightly")
    void restoredClusterStartsANewHistory() throws Exception {
        List<Long> revisions = runLoadWithFaultsAndDestroyCluster();
        List<String> histories = histories();

        // The new cluster assigns revisions again that the old one had assigned to other writes.
        restoreCluster(revisions.get(revisions.size() / 2));
        RangeResponse diverged = writeToRestoredClusterAndDestroyIt();
        List<String> allHistories = histories();
        assertNotEquals(histories.getLast(), allHistories.getLast());
        assertEquals(histories, allHistories.subList(0, histories.size()));

        String ambiguous = "--to-revision=" + diverged.getHeader().getRevision();
        Path refused = members.newDirectory("refused").resolve("data");
        Exec.Result refusal = tryEtcdutl("restore", ambiguous, ENCRYPT, "--data-dir=" + refused);
        assertNotEquals(0, refusal.exitCode());
        assertTrue(refusal.stderr().contains("--history"), refusal::stderr);
        assertFalse(Files.exists(refused));

        Member newer = restoreToEtcd(ambiguous, "--history=" + allHistories.getLast());
        try (Client client = connect(newer)) {
            assertEquals(diverged.getKvsList(), BackupLoad.readAll(client).getKvsList());
        }
        long last = revisions.getLast();
        Member older = restoreToEtcd("--to-revision=" + last, "--history=" + histories.getLast());
        try (Client client = connect(older)) {
            load.assertRestored(client, last);
        }
        assertBucketHasNoPlaintext();
    }

    /** Returns the revisions that clients have read and that the cluster reported as backed up. */
    private List<Long> runLoadWithFaultsAndDestroyCluster() throws IOException {
        cluster.awaitBackedUp(1);
        try (Client client = cluster.connect(cluster.members(), LOAD_TIMEOUT);
                var running = new BackupLoad(client, cluster::setV2Key, SEED)) {
            load = running;
            load.awaitProgress(REVISIONS_PER_PHASE);
            // On a busy machine, two members can start a history at once; one is soon abandoned.
            long first = load.revision();
            long historyCount = cluster.countLogLines(NEW_HISTORY);
            assertNotEquals(0, historyCount);
            for (int i = 0; i < KILLS; i++) killAndRestartLeader();

            s3.pause();
            load.awaitProgress(REVISIONS_PER_PHASE);
            killAndRestartLeader();
            cluster.await(() -> cluster.maxMetric("quorate_backup_lag_seconds") > 5);
            long duringOutage = load.revision();
            s3.resume();
            cluster.awaitBackedUp(duringOutage);

            for (int i = 0; i < KILLS; i++) killAndRestartLeader();
            long last = load.revision();
            cluster.awaitBackedUp(last);
            assertEquals(0, cluster.maxMetric("quorate_backup_gaps_total"));
            cluster.destroy();
            assertEquals(historyCount, cluster.countLogLines(NEW_HISTORY), "histories");
            System.out.printf(
                    "outage until revision %d, backed up to %d, destroyed at %d%n",
                    duringOutage, last, load.revision());
            return load.readRevisions().stream()
                    .filter(revision -> revision > first && revision <= last)
                    .toList();
        }
    }

    private void killAndRestartLeader() {
        Member killed = cluster.killLeader();
        load.awaitProgress(REVISIONS_PER_PHASE);
        killed.start();
    }

    /** Restores a data directory for every fourth revision, and a snapshot for etcd otherwise. */
    private void assertRestoresMatchReads(List<Long> revisions) throws Exception {
        System.out.println("restoring revisions " + revisions);
        try (var executor = Executors.newFixedThreadPool(2)) {
            List<Future<?>> checks = new ArrayList<>();
            for (long revision : revisions) {
                boolean toEtcd = checks.size() % 4 != 0;
                checks.add(executor.submit(() -> assertRestoreMatchesRead(revision, toEtcd)));
            }
            for (Future<?> check : checks) check.get();
        }
    }

    private void assertRestoreMatchesRead(long revision, boolean toEtcd) {
        String target = "--to-revision=" + revision;
        Member member = toEtcd ? restoreToEtcd(target) : restoreToQuorate(target);
        try (Client client = connect(member)) {
            long step = load.assertRestored(client, revision);
            if (toEtcd) return;
            String user = "root:" + BackedUpCluster.ROOT_PASSWORD;
            String url = "http://" + member.endpoint() + "/v2/keys";
            assertV2Keys(step, sh(member.directory(), "curl -fsS -u \"$1\" \"$2\"", user, url));
        } finally {
            member.kill();
        }
    }

    private static void assertV2Keys(long step, String listing) {
        BackupLoad.assertNamesUpTo(step, name -> listing.contains("\"" + name + "\""), listing);
    }

    private Member restoreToQuorate(String target) {
        Member member = members.create("restored", Binaries.quorate());
        etcdutl(
                "restore",
                target,
                "--storage-decorator=none",
                "--bump-revision=0",
                "--data-dir=" + member.dataDir());
        member.start();
        return member;
    }

    private Member restoreToEtcd(String... target) {
        Member etcd =
                members.create(
                        "etcd",
                        Binaries.etcd37(),
                        "--heartbeat-interval=20",
                        "--election-timeout=100");
        List<String> flags = new ArrayList<>(List.of(target));
        flags.add("--snapshot-file=" + etcd.directory().resolve("snapshot.db"));
        etcdutl("restore", flags.toArray(String[]::new));
        sh(
                etcd.directory(),
                "\"$1\" snapshot restore snapshot.db --data-dir data --name m1"
                        + " --initial-cluster m1=$2 --initial-advertise-peer-urls $2",
                Binaries.etcdutl37(),
                etcd.peerUrl());
        etcd.start();
        return etcd;
    }

    private static Client connect(Member member) {
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(member.endpoint())
                        .credentials("root", BackedUpCluster.ROOT_PASSWORD)
                        .connectTimeout(TIMEOUT)
                        .callTimeout(TIMEOUT)
                        .build());
    }

    /** Restores each member separately, and starts it with the flags that it had before. */
    private void restoreCluster(long revision) {
        for (Member member : cluster.members()) {
            List<String> flags = cluster.restoreFlags(member);
            flags.addAll(List.of(ENCRYPT, "--to-revision=" + revision, "--bump-revision=0"));
            etcdutl("restore", flags.toArray(String[]::new));
        }
        cluster.restart();
        cluster.awaitSameHash();
        for (Member member : cluster.members()) {
            try (Client client = cluster.connect(List.of(member), TIMEOUT)) {
                long step = load.assertRestored(client, revision);
                assertV2Keys(step, cluster.curl(member, "/v2/keys").stdout());
            }
        }
    }

    /** Returns the final content of the cluster. */
    private RangeResponse writeToRestoredClusterAndDestroyIt() {
        try (Client client = cluster.connect(cluster.members(), TIMEOUT)) {
            for (int i = 0; i < 10; i++) client.kv().put("diverged/" + i, BackupLoad.SECRET);
            RangeResponse content = BackupLoad.readAll(client);
            cluster.awaitBackedUp(content.getHeader().getRevision());
            cluster.destroy();
            return content;
        }
    }

    /** Returns the IDs of the histories in the store, oldest first. */
    private List<String> histories() {
        return matches("\"id\":\"([0-9a-f]{16})\"", etcdutl("list", "-w", "json"));
    }

    /** {@link BackupRunbookIT} shows that this search finds the data of an unencrypted backup. */
    private void assertBucketHasNoPlaintext() {
        String bucketUrl = s3.endpoint() + "/" + BUCKET;
        String listing = download(List.of(bucketUrl));
        assertTrue(listing.contains("<IsTruncated>false<"), listing);
        List<String> objects = matches("<Key>(.*?)</Key>", listing);
        assertFalse(objects.isEmpty(), listing);
        String content = download(objects.stream().map(key -> bucketUrl + "/" + key).toList());
        assertEquals(
                matches("<Size>(\\d+)</Size>", listing).stream().mapToLong(Long::parseLong).sum(),
                content.length());
        assertFalse((listing + content).contains(BackupLoad.SECRET));
    }

    private static String download(List<String> urls) {
        List<String> command = new ArrayList<>(List.of("curl", "-fsS"));
        command.addAll(List.of("--aws-sigv4", "aws:amz:us-east-1:s3"));
        command.addAll(List.of("-u", SeaweedFs.ACCESS_KEY + ":" + SeaweedFs.SECRET_KEY));
        command.addAll(urls);
        return Exec.run(command, Map.of(), "").output();
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
    }

    private String etcdutl(String subcommand, String... flags) {
        return tryEtcdutl(subcommand, flags).output();
    }

    private Exec.Result tryEtcdutl(String subcommand, String... flags) {
        List<String> command = new ArrayList<>();
        command.addAll(List.of(Binaries.quorateEtcdutl().toString(), "backups", subcommand, URL));
        command.addAll(accessFlags);
        command.addAll(List.of(flags));
        return Exec.run(command, Map.of(), "");
    }
}
