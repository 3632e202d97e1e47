package io.quorate.e2e.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.RangeResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Runbook;
import io.quorate.e2e.framework.ServiceHost;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Runs every command of {@code docs/operations/backup.md} and {@code docs/operations/restore.md} on
 * three machines with mutual TLS, authentication and a shared backup directory. The procedures
 * follow each other on one cluster, to save time.
 */
@Timeout(900)
@Tag("nightly")
final class BackupRunbookIT {
    private static final String BACKUP = "backup.md";
    private static final String RECOVERY = "restore.md";
    private static final String PREFIX = "/orders/";
    private static final int ORDERS = 25;

    @RegisterExtension final Members members = Members.perTest();

    private final List<ServiceHost> hosts = new ArrayList<>();
    private final Set<String> notRun = new TreeSet<>();
    private Certificates certificates;
    private ServiceHost first;

    @BeforeEach
    void startCluster() throws Exception {
        for (String page : List.of(BACKUP, RECOVERY)) {
            notRun.addAll(new Runbook(page).sectionsWithCommands());
        }
        certificates = new Certificates(members.newDirectory("certificates"));
        for (String name : List.of("member", "root")) certificates.issueForJdk(name);
        Path mount = members.newDirectory("backup");
        for (String name : List.of("a", "b", "c")) {
            hosts.add(new ServiceHost(members, name, Binaries.quorate(), certificates));
        }
        first = hosts.getFirst();
        String cluster =
                hosts.stream().map(BackupRunbookIT::entry).collect(Collectors.joining(","));
        for (ServiceHost host : hosts) {
            // The stand-in for systemctl only receives daemon-reload.
            host.run(
                    "mkdir mnt var/tmp; ln -s /bin/true usr/local/bin/systemctl\n"
                            + "ln -s '%s' mnt/backup".formatted(mount));
            host.withEnv("BACKUP_URL", "file://" + host.file("/mnt/backup/production"))
                    .withEnv("NAME", host.member().name())
                    .withEnv("PEER_URL", host.member().peerUrl())
                    .withEnv("CLUSTER", cluster)
                    .withEnv("PREFIX", PREFIX)
                    .withEnv("CERT", certificates.certificate("member"))
                    .withEnv("KEY", certificates.key("member"));
            host.member().addFlags("--initial-cluster=" + cluster, "--bcrypt-cost=4").launch();
        }
        for (ServiceHost host : hosts) host.member().awaitLog("ready to serve client requests");
        first.run(
                "etcdctl user add root:password; etcdctl user grant-role root root; etcdctl auth enable");
    }

    @Test
    void documentedProceduresRecoverTheData() {
        for (ServiceHost host : hosts) follow(host, BACKUP, "Enable the backup");
        try (Client client = connect()) {
            for (int i = 0; i < ORDERS; i++) {
                client.kv().put(PREFIX + i, BackupLoad.SECRET + "\n" + i);
            }
        }
        long beforeDeletion = recoverDeletedKeys();
        inspectBackupDuringOutage();

        RangeResponse latest = read();
        restoreClusterFromBackup(beforeDeletion);
        awaitBackedUp();
        follow(hosts, RECOVERY, "Undo the restore");
        startAndVerify(hosts);
        assertEquals(latest.getKvsList(), read().getKvsList());
        deleteHistoryOfRestoredCluster();

        recoverFromQuorumLoss(latest);
        restoreFromSnapshotFile(latest);
        assertEquals(Set.of(), notRun, "sections whose commands were not run");
    }

    /** Returns the revision before the deletion. */
    private long recoverDeletedKeys() {
        Map<String, String> expected = values(read());
        long revision;
        try (Client client = connect()) {
            var request =
                    DeleteRangeRequest.newBuilder()
                            .setKey(Keys.of(PREFIX))
                            .setRangeEnd(Keys.prefixEnd(Keys.of(PREFIX)));
            revision = client.kv().delete(request.build()).getHeader().getRevision();
            first.withEnv("TIME", Instant.now().toString());
            client.kv().put("/later", "kept");
            expected.put("/later", "kept");
        }
        // The watch runs until its timeout, so the test continues meanwhile.
        ServiceHost other = hosts.getLast().withEnv("SINCE", "1");
        var deletions =
                CompletableFuture.supplyAsync(() -> other.follow(RECOVERY, "Find the deletion"));
        notRun.remove("Find the deletion");

        awaitBackedUp();
        assertContains("No corruption found", follow(first, BACKUP, "Verify the backup"));
        first.run("grep -rq " + BackupLoad.SECRET + " mnt/backup/");
        String script =
                String.join("", new Runbook(RECOVERY).blocks("Copy the keys back"))
                        .replace(":32379", ":" + Member.freePort());
        notRun.remove("Copy the keys back");
        first.withEnv("TARGET", "--to-revision=" + (revision - 1));
        String output = first.run("trap 'kill $member $mirror 2>&- || true' EXIT\n" + script);
        assertContains("\"Count\" : " + ORDERS, output);
        assertEquals(expected, values(read()));
        assertEquals(ORDERS + " " + revision, deletions.join().strip());

        // The time is in the past by now, because the backup has later writes.
        awaitBackedUp();
        assertContains("Restored revision ", follow(first, RECOVERY, "Export a snapshot file"));
        first.run("'" + Binaries.etcdutl37() + "' snapshot status export.db");
        return revision - 1;
    }

    private void inspectBackupDuringOutage() {
        // The mount is replaced atomically, or a member could create a directory in its place.
        for (ServiceHost host : hosts) {
            host.run("cd mnt; cp -P backup link; touch file; mv -T file backup");
        }
        try (Client client = connect()) {
            client.kv().put("/outage", "kept");
        }
        first.member().awaitLog("failed to update the backup; will retry");
        String metrics = follow(first, BACKUP, "Backup is lagging");
        assertNotEquals(0, metric(metrics, "quorate_backup_failures_total"));
        for (ServiceHost host : hosts) host.run("mv -T mnt/link mnt/backup");
        awaitBackedUp();
        assertEquals(1, follow(first, BACKUP, "The backup has a gap").lines().count());
    }

    private void restoreClusterFromBackup(long revision) {
        long clusterId = read().getHeader().getClusterId();
        long startMicros = System.currentTimeMillis() * 1000;
        follow(hosts, RECOVERY, "Stop the members");
        assertContains("LAST REVISION", follow(first, RECOVERY, "Find the restore point"));
        first.withEnv("TARGET", "--to-revision=" + revision);
        String output = follow(first, RECOVERY, "Restore each member");
        String target = output.split("Restore the other members with ")[1].strip();
        for (ServiceHost host : hosts.subList(1, hosts.size())) {
            assertContains(
                    target,
                    follow(host.withEnv("TARGET", target), RECOVERY, "Restore each member"));
        }
        startAndVerify(hosts);
        RangeResponse restored = read();
        assertEquals(ORDERS, restored.getCount());
        assertTrue(restored.getHeader().getRevision() >= startMicros);
        assertNotEquals(clusterId, restored.getHeader().getClusterId());
    }

    private void deleteHistoryOfRestoredCluster() {
        awaitBackedUp();
        String list = "etcdutl backups list \"$BACKUP_URL\"";
        // A history can begin before its cluster has raised the revision, so look at the last one.
        String old = first.run(list + " | awk -F', ' '$4 > 1000000000 { print $1; exit }'").strip();
        String output = follow(first.withEnv("OLD", old), BACKUP, "Delete a history");
        assertContains("No corruption found", output);
        assertEquals("", first.run("find mnt/backup/ -name \"*$OLD*\""));
        assertContains(", " + read().getHeader().getRevision() + ", ", first.run(list));
    }

    private void recoverFromQuorumLoss(RangeResponse expected) {
        hosts.stream().skip(1).forEach(host -> host.member().kill());
        String output = follow(first, RECOVERY, "Recover from permanent quorum loss");
        assertEquals(
                1, output.lines().filter(line -> line.contains(", started, ")).count(), output);
        first.run("if grep FORCE_NEW /etc/etcd/etcd.conf; then exit 1; fi");
        assertEquals(expected.getKvsList(), read().getKvsList());
    }

    private void restoreFromSnapshotFile(RangeResponse expected) {
        follow(first, BACKUP, "Save a snapshot");
        first.run("systemctl stop etcd");
        follow(first, RECOVERY, "Restore from a data directory");
        follow(first.withEnv("CLUSTER", entry(first)), RECOVERY, "Stop the members");
        follow(first, RECOVERY, "Restore a snapshot file");
        startAndVerify(List.of(first));
        assertEquals(expected.getKvsList(), read().getKvsList());
    }

    private void startAndVerify(List<ServiceHost> cluster) {
        var ready = cluster.stream().map(host -> host.member().whenReady()).toList();
        follow(cluster, RECOVERY, "Start the members");
        for (int i = 0; i < cluster.size(); i++) cluster.get(i).member().await(ready.get(i));
        String output = follow(first, RECOVERY, "Verify the cluster");
        List<String> hashes =
                output.lines()
                        .filter(line -> line.matches("https://\\S+, \\d+.*"))
                        .map(line -> line.split(", ")[1])
                        .toList();
        assertEquals(cluster.size(), hashes.size(), output);
        assertEquals(1, Set.copyOf(hashes).size(), output);
    }

    private void awaitBackedUp() {
        long revision = read().getHeader().getRevision();
        Wait.until(
                () ->
                        metric(
                                        first.follow(BACKUP, "Backup is lagging"),
                                        "quorate_backup_last_revision")
                                >= revision,
                first.member()::diagnostics);
    }

    private static double metric(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    private void follow(List<ServiceHost> machines, String page, String section) {
        for (ServiceHost host : machines) follow(host, page, section);
    }

    private String follow(ServiceHost host, String page, String section) {
        notRun.remove(section);
        return host.follow(page, section);
    }

    private static String entry(ServiceHost host) {
        return host.member().name() + "=" + host.member().peerUrl();
    }

    private RangeResponse read() {
        try (Client client = connect()) {
            return BackupLoad.readAll(client);
        }
    }

    private static Map<String, String> values(RangeResponse response) {
        Map<String, String> values = new TreeMap<>();
        response.getKvsList()
                .forEach(
                        kv -> values.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()));
        return values;
    }

    private Client connect() {
        var tls =
                ClientTlsConfig.forMutualTls(
                        Path.of(certificates.ca()),
                        Path.of(certificates.certificate("root")),
                        Path.of(certificates.key("root")));
        Duration timeout = Duration.ofSeconds(60);
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(first.member().endpoint())
                        .tls(tls)
                        .connectTimeout(timeout)
                        .callTimeout(timeout)
                        .build());
    }

    private static void assertContains(String expected, String output) {
        assertTrue(output.contains(expected), output);
    }
}
