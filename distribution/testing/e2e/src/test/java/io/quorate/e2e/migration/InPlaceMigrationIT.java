package io.quorate.e2e.migration;

import static io.quorate.e2e.migration.MixedCluster.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.api.proto.StatusResponse;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.ServiceHost;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Follows the how-to pages from etcd to Quorate, to another transport and storage backend, and back
 * to etcd, on three members with mutual TLS and authentication, under load. Before each conversion
 * of the file format, two of the members are killed instead of stopped. {@code
 * -Dreference.etcd=FILE} selects another etcd release.
 */
@Tag("nightly")
final class InPlaceMigrationIT {
    private static final int PUTS_PER_STEP = Integer.getInteger("migration.puts", 10);
    private static final Duration LOAD_INTERVAL =
            Duration.ofMillis(Integer.getInteger("migration.interval", 100));

    /** Shorter than the servers' timeout for a write that was forwarded to a killed leader. */
    private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(3);

    private static final String MIGRATION_PAGE = "migrate-from-etcd.md";
    private static final String ROLLBACK_PAGE = "roll-back-to-etcd.md";

    @RegisterExtension final Members memberFactory = Members.perTest();

    private final List<ServiceHost> hosts = new ArrayList<>();
    private Certificates certificates;
    private MigrationLoad load;

    /** What a rollback must preserve of a member, besides its data. */
    private record Identity(long clusterId, long memberId, String version, String storageVersion) {
        /** etcd 3.5 reports no storage version. */
        boolean hasMigratedStorage() {
            return version.startsWith("3.5.")
                    || storageVersion.equals(version.replaceFirst("\\d+$", "0"));
        }
    }

    @AfterEach
    void stopLoad() {
        if (load != null) load.close();
    }

    @Test
    @Timeout(900)
    @Tag("PK-23")
    @Tag("T26")
    void clusterMovesToQuorateAndBackWithoutLosingWritesOrEvents() throws Exception {
        startEtcdCluster();
        // A new etcd member reports 3.5.0 until it has migrated its storage in the background.
        Wait.until(
                () -> identities().stream().allMatch(Identity::hasMigratedStorage),
                () -> identities().toString());
        List<Identity> originalIdentities = identities();
        load =
                new MigrationLoad(
                        members(),
                        config(members().getFirst(), MigrationLoad.USER).toBuilder()
                                .connectTimeout(LOAD_TIMEOUT)
                                .callTimeout(LOAD_TIMEOUT)
                                .build(),
                        LOAD_INTERVAL);
        verifyCluster("etcd");

        hosts.getFirst().follow(MIGRATION_PAGE, "Check the cluster");
        killAllButFirstOnNextStop();
        followOnEachHost(MIGRATION_PAGE, "Replace the binaries");
        assertStateStoresAre("file");
        followOnEachHost("change-transport.md", "Change the transport of a member");
        for (ServiceHost host : hosts) host.awaitMetric("quorate_cluster_protocol_version", 4);
        followOnEachHost("storage-backends.md", "Change the backend of a member");
        assertStateStoresAre("xodus");
        followOnEachHost(ROLLBACK_PAGE, "Return to etcd's peer protocol");
        killAllButFirstOnNextStop();
        followOnEachHost(ROLLBACK_PAGE, "Convert each member");

        assertEquals(originalIdentities, identities());
        for (Member member : members()) {
            String command = ProcessHandle.of(member.pid()).orElseThrow().info().command().get();
            assertEquals(Binaries.etcd37().toRealPath(), Path.of(command));
        }
        load.stopAndVerify();
    }

    private void startEtcdCluster() throws Exception {
        certificates = new Certificates(memberFactory.newDirectory("keys"));
        for (String name : List.of("member", "root", MigrationLoad.USER)) {
            certificates.issueForJdk(name);
        }
        for (String name : List.of("m1", "m2", "m3")) {
            hosts.add(new ServiceHost(memberFactory, name, Binaries.etcd37(), certificates));
        }
        String initialCluster =
                members().stream()
                        .map(member -> member.name() + "=" + member.peerUrl())
                        .collect(Collectors.joining(",", "--initial-cluster=", ""));
        for (Member member : members()) {
            member.addFlags(initialCluster, "--bcrypt-cost=4", "--snapshot-count=200").launch();
        }
        for (Member member : members()) member.awaitLog("ready to serve client requests");
        hosts.getFirst()
                .run(
                        """
                        for name in root %1$s; do
                          etcdctl role add $name
                          etcdctl user add $name:%2$s
                          etcdctl user grant-role $name $name
                        done
                        etcdctl role grant-permission %1$s --prefix readwrite %3$s
                        """
                                .formatted(
                                        MigrationLoad.USER,
                                        MixedCluster.PASSWORD,
                                        MigrationLoad.PREFIX));
        if (!MixedCluster.OLD_PATCH) hosts.getFirst().run("etcdctl auth enable\n");
    }

    private void killAllButFirstOnNextStop() {
        hosts.stream().skip(1).forEach(ServiceHost::killOnNextStop);
    }

    private void followOnEachHost(String page, String section) {
        for (ServiceHost host : hosts) {
            host.follow(page, section);
            verifyCluster(section + ": " + host.member().name());
        }
        if (!MixedCluster.OLD_PATCH) {
            hosts.forEach(host -> verifyPermissionsEnforced(host.member()));
        }
        // The next section converts a compacted history.
        try (Client client = connect(members().getFirst(), "root")) {
            client.kv().compact(load.watchedRevision(), true);
        }
    }

    /** Verifies that the load advances, and that all members have the lease and the same hash. */
    private void verifyCluster(String step) {
        load.awaitProgress(PUTS_PER_STEP);
        long revision = load.watchedRevision();
        Map<String, Integer> hashes = new TreeMap<>();
        for (Member member : members()) {
            try (Client client = connect(member, "root")) {
                retry(() -> client.kv().get("any"));
                var lease = retry(() -> client.leases().timeToLive(load.leaseId(), true));
                assertEquals(1, lease.getKeysCount(), step);
                hashes.put(
                        member.name(),
                        retry(() -> client.maintenance().hashKv(revision)).getHash());
            }
        }
        assertEquals(1, Set.copyOf(hashes.values()).size(), step + ": " + hashes);
        System.out.printf("%-40s %s%n", step, load.latencySummary());
    }

    private void verifyPermissionsEnforced(Member member) {
        try (Client client = connect(member, MigrationLoad.USER)) {
            retry(() -> {
                try {
                    throw new AssertionError("a forbidden read: " + client.kv().get("other"));
                } catch (StatusRuntimeException e) {
                    if (e.getStatus().getCode() != Status.Code.PERMISSION_DENIED) throw e;
                    return e;
                }
            });
        }
    }

    private void assertStateStoresAre(String plugin) throws IOException {
        for (Member member : members()) {
            String marker = Files.readString(member.dataDir().resolve("member/state/STAMP"));
            assertTrue(marker.contains(plugin), marker);
        }
    }

    private List<Identity> identities() {
        List<Identity> identities = new ArrayList<>();
        for (Member member : members()) {
            try (Client client = connect(member, "root")) {
                StatusResponse status = retry(client.maintenance()::status);
                identities.add(
                        new Identity(
                                status.getHeader().getClusterId(),
                                status.getHeader().getMemberId(),
                                status.getVersion(),
                                status.getStorageVersion()));
            }
        }
        return identities;
    }

    private List<Member> members() {
        return hosts.stream().map(ServiceHost::member).toList();
    }

    /** Connects to one member, as the user that the certificate names. */
    private Client connect(Member member, String user) {
        return Client.connect(config(member, user));
    }

    private ClientConfig config(Member member, String user) {
        return ClientConfig.builder()
                .endpoints(member.endpoint())
                .tls(
                        ClientTlsConfig.forMutualTls(
                                Path.of(certificates.ca()),
                                Path.of(certificates.certificate(user)),
                                Path.of(certificates.key(user))))
                .build();
    }
}
