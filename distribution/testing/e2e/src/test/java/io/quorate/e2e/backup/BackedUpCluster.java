package io.quorate.e2e.backup;

import static io.quorate.e2e.framework.ReleaseArtifacts.sh;

import io.quorate.api.client.Client;
import io.quorate.api.client.connection.ClientConfig;
import io.quorate.api.client.connection.ClientTlsConfig;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Three members in 512 MiB each, with different storage backends, mutual TLS and authentication.
 * Only {@link #curl} is thread-safe.
 */
final class BackedUpCluster {
    static final String ROOT_PASSWORD = "password";

    private static final Map<String, List<String>> BACKEND_FLAGS =
            Map.of(
                    "m1", List.of("--storage-log=file", "--storage-state=file"),
                    "m2", List.of("--storage-log=xodus", "--storage-state=xodus"),
                    "m3", List.of("--storage-log=file", "--storage-state=xodus"));

    private final Certificates certificates;
    private final Cluster cluster;
    private final List<Member> members = new ArrayList<>();

    /** Starts the members with these additional flags, and enables authentication. */
    BackedUpCluster(Members factory, List<String> flags) throws Exception {
        certificates = new Certificates(factory.newDirectory("certificates"));
        for (String name : List.of("member", "root")) certificates.issueForJdk(name);
        cluster = new Cluster(factory, Binaries.quorate()).withTls(rootCertificateFlags());
        for (String name : List.of("m1", "m2", "m3")) {
            Member member = cluster.withMember(name, flags.toArray(String[]::new)).member(name);
            member.addFlags(BACKEND_FLAGS.get(name).toArray(String[]::new));
            for (String prefix : List.of("--", "--peer-")) {
                member.addFlags(
                        prefix + "cert-file=" + certificates.certificate("member"),
                        prefix + "key-file=" + certificates.key("member"),
                        prefix + "trusted-ca-file=" + certificates.ca(),
                        prefix + "client-cert-auth");
            }
            members.add(member.addFlags("--memory-limit=512MiB", "--bcrypt-cost=4"));
        }
        cluster.start();
        for (String command :
                List.of(
                        "user add root:" + ROOT_PASSWORD,
                        "user grant-role root root",
                        "auth enable")) {
            cluster.etcdctl(command.split(" ")).output();
        }
    }

    private String[] rootCertificateFlags() {
        return new String[] {
            "--cacert", certificates.ca(),
            "--cert", certificates.certificate("root"),
            "--key", certificates.key("root")
        };
    }

    List<Member> members() {
        return List.copyOf(members);
    }

    /** Returns the flags with which {@code etcdutl} creates the data directory of a member. */
    List<String> restoreFlags(Member member) {
        List<String> flags = new ArrayList<>(BACKEND_FLAGS.get(member.name()));
        flags.add("--data-dir=" + member.dataDir());
        flags.add("--name=" + member.name());
        flags.add("--initial-advertise-peer-urls=" + member.peerUrl());
        flags.add("--initial-cluster-token=checks");
        flags.add(
                members.stream()
                        .map(peer -> peer.name() + "=" + peer.peerUrl())
                        .collect(Collectors.joining(",", "--initial-cluster=", "")));
        return flags;
    }

    /** Starts all members with their previous command lines, and waits until they are ready. */
    void restart() {
        Member.startAll(members);
    }

    /** Kills all members at once, and deletes their data directories. */
    void destroy() {
        members.forEach(Member::pause);
        members.forEach(Member::kill);
        for (Member member : members) sh(member.directory(), "rm -r \"$1\"", member.dataDir());
    }

    /** Kills the leader, and returns it. */
    Member killLeader() {
        Member leader = cluster.awaitLeader();
        leader.kill();
        return leader;
    }

    /** Connects to these members as root. */
    Client connect(List<Member> targets, Duration timeout) {
        var tls =
                ClientTlsConfig.forMutualTls(
                        Path.of(certificates.ca()),
                        Path.of(certificates.certificate("root")),
                        Path.of(certificates.key("root")));
        return Client.connect(
                ClientConfig.builder()
                        .endpoints(targets.stream().map(Member::endpoint).toArray(String[]::new))
                        .tls(tls)
                        .connectTimeout(timeout)
                        .callTimeout(timeout)
                        .build());
    }

    /** Sends an HTTP request as root. The exit code is 0 only for a successful response. */
    Exec.Result curl(Member member, String path, String... options) {
        List<String> command = new ArrayList<>(List.of("curl", "-fsS", "--max-time", "30"));
        command.addAll(List.of(rootCertificateFlags()));
        command.addAll(List.of(options));
        command.add(member.endpoint() + path);
        return Exec.run(command, Map.of(), "");
    }

    /** Sets a v2 key on any member, and returns whether that succeeded. */
    boolean setV2Key(String name) {
        return members.stream()
                .map(member -> curl(member, "/v2/keys/" + name, "-XPUT", "-dvalue=" + name))
                .anyMatch(result -> result.exitCode() == 0);
    }

    /** Returns the highest value of a metric among the running members. */
    double maxMetric(String name) {
        return members.stream()
                .filter(Member::isAlive)
                .flatMap(member -> curl(member, "/metrics").stdout().lines())
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .max()
                .orElseThrow(() -> new AssertionError("no member exports " + name));
    }

    /** Waits until the store has a snapshot and the log up to this revision. */
    void awaitBackedUp(long revision) {
        cluster.await(() ->
                maxMetric("quorate_backup_last_revision") >= revision
                        && maxMetric("quorate_backup_last_snapshot_timestamp_seconds") > 0);
    }

    /** Returns how often the members have logged a text, over all their starts. */
    long countLogLines(String text) {
        return members.stream()
                .flatMap(member -> member.log().lines())
                .filter(line -> line.contains(text))
                .count();
    }

    /** Polls a condition. A timeout fails the test with the logs of all members. */
    void await(BooleanSupplier condition) {
        cluster.await(condition);
    }

    void awaitSameHash() {
        cluster.awaitSameHash();
    }
}
