package io.quorate.checks;

import static io.quorate.checks.MixedCluster.retried;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.grpc.StatusRuntimeException;
import io.quorate.api.client.Client;
import io.quorate.api.client.ClientConfig;
import io.quorate.api.client.Keys;
import io.quorate.api.proto.AlarmRequest;
import io.quorate.api.proto.PutRequest;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Members of a real etcd are replaced by ours, under load, and ours by etcd's again. The README
 * names the properties for other releases of etcd and for longer runs.
 */
final class LiveMigrationTest {
    private static final int PUTS_PER_STEP = Integer.getInteger("migration.puts", 10);
    private static final boolean TLS = !Boolean.getBoolean("migration.plain");

    /** Whether all three members are replaced, or one. */
    private static final boolean ALL = Boolean.getBoolean("migration.all");

    /** Whether changes of members wait until all have been connected for five seconds. */
    private static final boolean STRICT = Boolean.getBoolean("migration.strict");

    @RegisterExtension final Members processes = Members.perTest();

    private final Path etcd = Binaries.etcd37();
    private final boolean etcd35 =
            Exec.run(List.of(etcd.toString(), "--version"), Map.of(), "")
                    .out()
                    .contains("etcd Version: 3.5.");
    private final MixedCluster cluster =
            new MixedCluster(processes, TLS ? "https" : "http", this::flags);
    private Certificates certificates;
    private MigrationLoad load;

    @AfterEach
    void closeClients() {
        if (load != null) load.close();
        cluster.close();
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    @Tag("PE-02")
    @Tag("PE-03")
    @Tag("PE-04")
    @Tag("PE-05")
    @Tag("PE-06")
    @Tag("PE-08")
    void aClusterOfEtcdIsMovedOverAndBack() throws Exception {
        certificates = new Certificates(processes.folder("keys"));
        certificates.issueForJdk("peer");
        cluster.found(etcd, etcd, etcd);
        outgrowTheLog();
        enableAuth();
        load = new MigrationLoad(cluster.members());
        check("three of etcd");

        if (ALL) {
            replaceAllBy(Binaries.ours());
            replaceAllBy(etcd);
        } else {
            replace(cluster.members().getFirst(), Binaries.ours(), this::takeTheLead);
            replace(cluster.members().getLast(), etcd, this::takeTheLead);
        }

        load.stopAndVerify();
    }

    /** The first new member stays a follower, so that it forwards a promotion to the other kind. */
    private void replaceAllBy(Path program) {
        List<Member> old = cluster.members();
        replace(old.get(0), program, fresh -> cluster.lead(old.get(2)));
        replace(old.get(1), program, this::takeTheLead);
        replace(old.get(2), program, fresh -> {});
    }

    private void replace(Member leaving, Path program, Consumer<Member> whenPromoted) {
        List<Member> followers = new ArrayList<>(cluster.members());
        followers.remove(cluster.leader());
        Member fresh = cluster.join(program);
        assertTrue(fresh.log().contains("receiving database snapshot"));
        cluster.promote(fresh, followers.getLast());
        load.use(cluster.members().stream().filter(member -> member != leaving).toList());
        whenPromoted.accept(fresh);
        cluster.remove(leaving);
        check(fresh.name() + " for " + leaving.name());
    }

    /** Every member serves leases, and all have the same history before it is compacted. */
    private void check(String step) {
        load.awaitProgress(PUTS_PER_STEP);
        long revision = load.watchedRevision();
        Map<String, Integer> hashes = new TreeMap<>();
        for (Member member : cluster.members()) {
            Client client = cluster.client(member);
            assertTrue(retried(() -> client.leases().keepAliveOnce(load.lease())).getTTL() > 0);
            assertEquals(
                    1,
                    retried(() -> client.leases().timeToLive(load.lease(), true)).getKeysCount());
            hashes.put(
                    member.name(), retried(() -> client.maintenance().hashKv(revision)).getHash());
        }
        assertEquals(1, Set.copyOf(hashes.values()).size(), step + ": " + hashes);
        Member newest = cluster.members().getLast();
        checkRights(newest);
        Client client = cluster.client(newest);
        once(() -> client.kv().compact(revision, true), "has been compacted");
        assertEquals(
                List.of(),
                retried(() -> client.maintenance().alarm(AlarmRequest.getDefaultInstance()))
                        .getAlarmsList());
        // A linearizable read lets each member apply the compaction before the next hash.
        for (Member member : cluster.members()) {
            retried(() -> cluster.client(member).kv().get("any"));
        }
        System.out.printf(
                "%-20s led by %-9s %s%n", step, cluster.leader().name(), load.latencies());
    }

    /** The leader gets hashes from members of both kinds, and lets a lease run out for all. */
    private void takeTheLead(Member fresh) {
        cluster.lead(fresh);
        String all = "\"number-of-peers-checked\":" + (cluster.members().size() - 1);
        Client client = cluster.client(cluster.members().getFirst());
        String key = MigrationLoad.PREFIX + "brief";
        retried(() ->
                client.kv()
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(Keys.of(key))
                                        .setLease(client.leases().grant(1).getID())
                                        .build()));
        Cluster.until(
                () -> retried(() -> client.kv().get(key)).isEmpty(), () -> ": the lease runs out");
        Cluster.until(() -> cluster.leader().log().contains(all), () -> ": " + all);
    }

    private static void checkRights(Member member) {
        try (Client user =
                Client.connect(
                        ClientConfig.of(member.endpoint())
                                .withCredentials(MigrationLoad.USER, MixedCluster.PASSWORD))) {
            once(
                    () -> fail("a put without the right: " + user.kv().put("other", "")),
                    "permission denied");
        }
    }

    /** Writes more entries than the members keep; etcd 3.5 always keeps 5000. */
    private void outgrowTheLog() {
        Client client = cluster.client(cluster.leader());
        try (var writers = Executors.newFixedThreadPool(32)) {
            for (int i = 0; i < (etcd35 ? 5500 : 800); i++) {
                String key = MigrationLoad.PREFIX + "old/" + i % 300;
                writers.execute(() -> retried(() -> client.kv().put(key, key)));
            }
        }
    }

    private void enableAuth() {
        for (String name : List.of("root", MigrationLoad.USER)) {
            ctl("role", "add", name);
            ctl("user", "add", name + ":" + MixedCluster.PASSWORD);
            ctl("user", "grant-role", name, name);
        }
        ctl(
                "role",
                "grant-permission",
                MigrationLoad.USER,
                "--prefix",
                "readwrite",
                MigrationLoad.PREFIX);
        ctl("auth", "enable");
        for (Member member : cluster.members()) {
            retried(() -> cluster.client(member).kv().get("any"));
        }
    }

    private void ctl(String... words) {
        Exec.Outcome outcome =
                new Etcdctl("3.7", Binaries.etcdctl37())
                        .run(cluster.leader(), "simple", List.of(words), "");
        assertEquals(0, outcome.exit(), outcome::err);
    }

    /** Repeats a call until it succeeds or is refused with these words. */
    private static void once(Runnable call, String refusal) {
        retried(() -> {
            try {
                call.run();
            } catch (StatusRuntimeException e) {
                if (!e.getMessage().contains(refusal)) throw e;
            }
            return refusal;
        });
    }

    private List<String> flags(Path program) {
        boolean old = etcd35 && program.equals(etcd);
        List<String> flags = new ArrayList<>();
        flags.add("--bcrypt-cost=4");
        flags.add("--strict-reconfig-check=" + STRICT);
        flags.add(old ? "--experimental-corrupt-check-time=1s" : "--corrupt-check-time=1s");
        flags.add("--snapshot-count=200");
        if (!old) flags.add("--snapshot-catchup-entries=500");
        if (TLS) {
            flags.add("--peer-cert-file=" + certificates.certificate("peer"));
            flags.add("--peer-key-file=" + certificates.key("peer"));
            flags.add("--peer-trusted-ca-file=" + certificates.ca());
            flags.add("--peer-client-cert-auth");
        }
        return flags;
    }
}
