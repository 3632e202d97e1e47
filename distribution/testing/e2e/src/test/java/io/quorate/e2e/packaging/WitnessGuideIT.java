package io.quorate.e2e.packaging;

import static io.quorate.e2e.framework.WitnessState.ALONE;
import static io.quorate.e2e.framework.WitnessState.PROTECTED;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the commands of {@code docs/extending/witness-store.md}: builds the PostgreSQL example
 * outside the reactor, runs its tests, packs a tarball, and prepares a database. Two members from
 * that tarball, with the guide's flags, must then survive a database crash and a failover.
 */
@Tag("nightly")
class WitnessGuideIT {
    private static final Path POSTGRES_SCRIPT =
            Path.of(
                    System.getProperty("quorate.base", ""),
                    "distribution/examples/postgres-witness/src/test/sh/postgres.sh");
    private static final Pattern WITNESS_FLAG = Pattern.compile("(?m)^--witness-\\S+$");
    private static final String METRICS = "quorate_plugin_postgresql_";

    @RegisterExtension final Members members = Members.perTest();

    /** Outside the build directory, which the user {@code postgres} may be unable to reach. */
    @TempDir Path database;

    private final String port = Integer.toString(Member.freePort());
    private final Set<String> acknowledgedKeys = ConcurrentHashMap.newKeySet();
    private Process postgres;

    @Test
    @Timeout(900)
    void postgresWitnessCarriesTwoMembersThroughFailover() throws Exception {
        startPostgres();
        Release release = Release.stagedOrStandIn(members.newDirectory("release"));
        String guide = release.guide("extending/witness-store.md");
        Path project = runCommands(release, guide);
        String[] flags = witnessFlags(guide, project);
        Cluster cluster = new Cluster(members, project.resolve("unpacked/bin/etcd"));
        cluster.withMember("a", flags).withMember("b", flags).start();
        awaitProtected(cluster);

        Member observer = cluster.awaitLeader();
        double failures = observer.metric(METRICS + "request_failures_total");
        stopPostgres();
        cluster.await(() -> observer.metric(METRICS + "request_failures_total") > failures);
        cluster.put("outage", "two members need no witness");
        startPostgres();
        awaitProtected(cluster);

        Member leader = cluster.awaitLeader();
        Member survivor = cluster.anyMemberExcept(leader);
        double writes = witnessWrites(survivor);
        killDuringWrites(cluster, leader, survivor);
        assertNoWriteIsLost(cluster, survivor);
        assertTrue(witnessWrites(survivor) > writes, "the claim is missing from the histogram");
        cluster.await(() -> survivor.metric(METRICS + "pool_connections", "state=\"idle\"") > 0);
        assertLibraryLogsAsJson(survivor);
        String password = Files.readString(project.resolve("witness.password")).strip();
        assertFalse(observer.log().contains(password), "the log contains the password");

        leader.start();
        awaitProtected(cluster);
        assertNoWriteIsLost(cluster, leader);
        cluster.awaitSameHash();
    }

    /** Runs the guide's shell blocks, and returns the directory of the project. */
    private Path runCommands(Release release, String guide) throws Exception {
        Path directory = members.newDirectory("witness-guide");
        Map<String, String> environment = release.environment(directory);
        environment.putAll(
                Map.of("PGHOST", database.toString(), "PGPORT", port, "PGUSER", "postgres"));
        String commands =
                VendorGuideIT.SHELL_BLOCK
                        .matcher(guide)
                        .results()
                        .map(block -> block.group(1))
                        .collect(Collectors.joining());
        String output = VendorGuideIT.runScript("set -eu\n" + commands, directory, environment);
        assertTrue(
                output.lines().anyMatch(line -> line.matches("postgresql +witness.* 1\\.0\\.0 .*")),
                output);
        Path project = directory.resolve("postgres-witness");
        String report =
                Files.readString(
                        project.resolve(
                                "target/surefire-reports/TEST-com.example.postgres.PostgresWitnessTest.xml"));
        assertTrue(report.contains("concurrentReplacementsHaveOneWinner"), report);
        assertFalse(report.contains("<skipped"), report);
        return project;
    }

    private String[] witnessFlags(String guide, Path project) {
        return WITNESS_FLAG
                .matcher(guide)
                .results()
                .map(MatchResult::group)
                .map(flag -> flag.replace("db.example.com", "127.0.0.1:" + port))
                .map(flag -> flag.replace("/etc/etcd/postgres-ca.pem", database + "/server.crt"))
                .map(flag -> flag.replace("/etc/etcd", project.toString()))
                .toArray(String[]::new);
    }

    /** Sends SIGKILL to the leader while a client writes, and waits until writes succeed again. */
    private void killDuringWrites(Cluster cluster, Member leader, Member survivor) {
        var stopped = new AtomicBoolean();
        Runnable writes =
                () -> {
                    for (int i = 0; !stopped.get(); i++) {
                        String key = "key-" + i;
                        if (cluster.etcdctl("put", key, "value", "--command-timeout=2s").exitCode()
                                == 0) {
                            acknowledgedKeys.add(key);
                        }
                    }
                };
        var writer = CompletableFuture.runAsync(writes, Thread.ofPlatform()::start);
        try {
            cluster.await(() -> acknowledgedKeys.size() >= 20);
            leader.kill();
            cluster.await(() -> ALONE.isReportedBy(survivor.endpoint()));
            int target = acknowledgedKeys.size() + 20;
            cluster.await(() -> acknowledgedKeys.size() >= target);
        } finally {
            stopped.set(true);
            writer.join();
        }
    }

    private void assertNoWriteIsLost(Cluster cluster, Member member) {
        var result = cluster.etcdctlAt(member, "get", "key-", "--prefix", "--keys-only");
        assertEquals(0, result.exitCode(), result::stderr);
        Set<String> lost = new TreeSet<>(acknowledgedKeys);
        result.stdout().lines().forEach(lost::remove);
        assertEquals(Set.of(), lost);
    }

    private static void assertLibraryLogsAsJson(Member member) {
        List<String> lines =
                member.log().lines().filter(line -> line.contains("Start completed.")).toList();
        assertEquals(1, lines.size(), member::log);
        String line = lines.getFirst();
        assertTrue(line.startsWith("{\"level\":\"info\","), line);
        assertTrue(line.contains("\"msg\":\"postgresql-witness - Start completed.\""), line);
    }

    private static double witnessWrites(Member member) {
        return member.metric(METRICS + "request_duration_seconds_count", "operation=\"write\"");
    }

    private static void awaitProtected(Cluster cluster) {
        cluster.await(() ->
                PROTECTED.isReportedBy(cluster.member("a").endpoint())
                        && PROTECTED.isReportedBy(cluster.member("b").endpoint()));
    }

    private void startPostgres() throws IOException {
        postgres =
                new ProcessBuilder("sh", POSTGRES_SCRIPT.toString(), database.toString(), port)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        assertEquals(
                "ready",
                postgres.inputReader().readLine(),
                "cannot start PostgreSQL; see standard error, and run .ci/install-tools");
    }

    @AfterEach
    void stopPostgres() throws IOException, InterruptedException {
        if (postgres == null) return;
        postgres.getOutputStream().close();
        postgres.waitFor();
    }
}
