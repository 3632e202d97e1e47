package io.quorate.e2e.migration;

import static io.quorate.e2e.migration.MixedCluster.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.Keys;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Replaces the members of an etcd cluster with Quorate members under load, and then replaces those
 * with etcd again. The module README lists the properties for other etcd releases and longer runs.
 */
@Tag("ci")
final class LiveMigrationIT {
    private static final int PUTS_PER_STEP = Integer.getInteger("migration.puts", 10);
    private static final boolean USE_PEER_TLS = !Boolean.getBoolean("migration.plaintext");

    /** Whether to replace all three members rather than one. */
    private static final boolean REPLACE_ALL = Boolean.getBoolean("migration.all");

    /**
     * Whether membership changes must wait until all members have been connected for five seconds.
     */
    private static final boolean STRICT_RECONFIG_CHECK = Boolean.getBoolean("migration.strict");

    @RegisterExtension final Members memberFactory = Members.perTest();

    private final Path etcdExecutable = Binaries.etcd37();
    private final boolean referenceIsEtcd35 =
            Exec.run(List.of(etcdExecutable.toString(), "--version"), Map.of(), "")
                    .stdout()
                    .contains("etcd Version: 3.5.");
    private final MixedCluster cluster =
            new MixedCluster(memberFactory, USE_PEER_TLS ? "https" : "http", this::flagsFor);
    private Certificates certificates;
    private MigrationLoad load;

    @AfterEach
    void closeClients() {
        if (load != null) load.close();
        cluster.close();
    }

    @Test
    @Tag("PE-02")
    @Tag("PE-03")
    @Tag("PE-05")
    @Tag("PE-06")
    @Tag("PE-08")
    void migratesFromEtcdAndBackUnderLoad() throws Exception {
        certificates = new Certificates(memberFactory.newDirectory("keys"));
        certificates.issueForJdk("peer");
        cluster.bootstrap(etcdExecutable, etcdExecutable, etcdExecutable);
        writePastLogRetention();
        enableAuth();
        load = new MigrationLoad(cluster.members());
        verifyCluster("three etcd members");

        if (REPLACE_ALL) {
            replaceAllWith(Binaries.quorate());
            replaceAllWith(etcdExecutable);
        } else {
            replaceMember(cluster.members().getFirst(), Binaries.quorate(), this::verifyAsLeader);
            replaceMember(cluster.members().getLast(), etcdExecutable, this::verifyAsLeader);
        }

        load.stopAndVerify();
    }

    /**
     * The first new member stays a follower, so that it forwards a promotion to the other
     * implementation.
     */
    private void replaceAllWith(Path executable) {
        List<Member> oldMembers = cluster.members();
        replaceMember(
                oldMembers.get(0),
                executable,
                newMember -> cluster.transferLeadership(oldMembers.get(2)));
        replaceMember(oldMembers.get(1), executable, this::verifyAsLeader);
        replaceMember(oldMembers.get(2), executable, newMember -> {});
    }

    private void replaceMember(Member oldMember, Path executable, Consumer<Member> whenPromoted) {
        List<Member> followers = new ArrayList<>(cluster.members());
        followers.remove(cluster.leader());
        Member newMember = cluster.addAndStartLearner(executable);
        assertTrue(newMember.log().contains("receiving database snapshot"));
        // With authentication, an old release cannot forward a promotion.
        cluster.promote(newMember, MixedCluster.OLD_PATCH ? cluster.leader() : followers.getLast());
        load.useMembers(cluster.members().stream().filter(member -> member != oldMember).toList());
        whenPromoted.accept(newMember);
        cluster.remove(oldMember);
        verifyCluster(newMember.name() + " replaces " + oldMember.name());
    }

    /** Verifies that every member serves leases and that all have the same hash, then compacts. */
    private void verifyCluster(String step) {
        load.awaitProgress(PUTS_PER_STEP);
        long revision = load.watchedRevision();
        Map<String, Integer> hashes = new TreeMap<>();
        for (Member member : cluster.members()) {
            Client client = cluster.client(member);
            assertTrue(retry(() -> client.leases().keepAliveOnce(load.leaseId())).getTTL() > 0);
            assertEquals(
                    1,
                    retry(() -> client.leases().timeToLive(load.leaseId(), true)).getKeysCount());
            hashes.put(member.name(), retry(() -> client.maintenance().hashKv(revision)).getHash());
        }
        assertEquals(1, Set.copyOf(hashes.values()).size(), step + ": " + hashes);
        Member newestMember = cluster.members().getLast();
        verifyPermissionsEnforced(newestMember);
        Client client = cluster.client(newestMember);
        retryUntilSuccessOrError(() -> client.kv().compact(revision, true), "has been compacted");
        assertEquals(
                List.of(),
                retry(() -> client.maintenance().alarm(AlarmRequest.getDefaultInstance()))
                        .getAlarmsList());
        // A linearizable read makes each member apply the compaction before the next hash.
        for (Member member : cluster.members()) {
            retry(() -> cluster.client(member).kv().get("any"));
        }
        System.out.printf(
                "%-20s leader %-9s %s%n", step, cluster.leader().name(), load.latencySummary());
    }

    /**
     * Makes the member the leader, and verifies that it expires a lease and runs the corruption
     * check against both implementations.
     */
    private void verifyAsLeader(Member newMember) {
        cluster.transferLeadership(newMember);
        String allPeersChecked = "\"number-of-peers-checked\":" + (cluster.members().size() - 1);
        Client client = cluster.client(cluster.members().getFirst());
        String key = MigrationLoad.PREFIX + "short-lived";
        retry(() ->
                client.kv()
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(Keys.of(key))
                                        .setLease(client.leases().grant(1).getID())
                                        .build()));
        Wait.until(() -> retry(() -> client.kv().get(key)).isEmpty(), () -> ": the lease expires");
        Wait.until(
                () -> cluster.leader().log().contains(allPeersChecked),
                () -> ": " + allPeersChecked);
    }

    private static void verifyPermissionsEnforced(Member member) {
        try (Client userClient =
                Client.connect(
                        ClientConfig.builder()
                                .endpoints(member.endpoint())
                                .credentials(MigrationLoad.USER, MixedCluster.PASSWORD)
                                .build())) {
            retryUntilSuccessOrError(
                    () ->
                            fail(
                                    "an unauthorized put succeeded: "
                                            + userClient.kv().put("other", "")),
                    "permission denied");
        }
    }

    /**
     * Writes more entries than the members retain, so that new members need a snapshot. etcd 3.5
     * always retains 5000.
     */
    private void writePastLogRetention() {
        Client client = cluster.client(cluster.leader());
        try (var writers = Executors.newFixedThreadPool(32)) {
            for (int i = 0; i < (referenceIsEtcd35 ? 5500 : 800); i++) {
                String key = MigrationLoad.PREFIX + "old/" + i % 300;
                writers.execute(() -> retry(() -> client.kv().put(key, key)));
            }
        }
    }

    private void enableAuth() {
        for (String name : List.of("root", MigrationLoad.USER)) {
            etcdctl("role", "add", name);
            etcdctl("user", "add", name + ":" + MixedCluster.PASSWORD);
            etcdctl("user", "grant-role", name, name);
        }
        etcdctl(
                "role",
                "grant-permission",
                MigrationLoad.USER,
                "--prefix",
                "readwrite",
                MigrationLoad.PREFIX);
        etcdctl("auth", "enable");
        for (Member member : cluster.members()) {
            retry(() -> cluster.client(member).kv().get("any"));
        }
    }

    private void etcdctl(String... args) {
        cluster.leader().etcdctl(args).output();
    }

    /** Retries a request until it succeeds or fails with the given error. */
    private static void retryUntilSuccessOrError(Runnable call, String acceptedError) {
        retry(() -> {
            try {
                call.run();
            } catch (StatusRuntimeException e) {
                if (!e.getMessage().contains(acceptedError)) throw e;
            }
            return acceptedError;
        });
    }

    private List<String> flagsFor(Path executable) {
        boolean isEtcd35 = referenceIsEtcd35 && executable.equals(etcdExecutable);
        List<String> flags = new ArrayList<>();
        flags.add("--bcrypt-cost=4");
        flags.add("--strict-reconfig-check=" + STRICT_RECONFIG_CHECK);
        flags.add(isEtcd35 ? "--experimental-corrupt-check-time=1s" : "--corrupt-check-time=1s");
        flags.add("--snapshot-count=200");
        if (!isEtcd35) flags.add("--snapshot-catchup-entries=500");
        if (USE_PEER_TLS) {
            flags.add("--peer-cert-file=" + certificates.certificate("peer"));
            flags.add("--peer-key-file=" + certificates.key("peer"));
            flags.add("--peer-trusted-ca-file=" + certificates.ca());
            flags.add("--peer-client-cert-auth");
        }
        return flags;
    }
}
