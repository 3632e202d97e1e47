package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.e2e.cli.StartupErrorIT;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Tests members that reach each other only by falling back to etcd's peer protocol. */
@Tag("ci")
final class TransportFallbackIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    void membersWithDifferentTransportsExchangeSnapshotOverMutualTls() throws Exception {
        Certificates ca = new Certificates(members.newDirectory("ca"));
        ca.issue("peer");
        String[] flags = {
            "--cert-file=" + ca.certificate("peer"),
            "--key-file=" + ca.key("peer"),
            "--peer-cert-file=" + ca.certificate("peer"),
            "--peer-key-file=" + ca.key("peer"),
            "--peer-client-cert-auth",
            "--peer-trusted-ca-file=" + ca.ca(),
            "--snapshot-count=1",
            "--snapshot-catchup-entries=1"
        };
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls("--cacert=" + ca.ca())
                        .withMember("a", flags)
                        .withMember("b", flags)
                        .withMember("c", flags)
                        .start();
        Member c = cluster.member("c");
        c.stop();
        // The log is compacted after at most 20 times the snapshot count.
        for (int i = 0; i < 45; i++) cluster.put("key" + i, "value");

        c.addFlags("--transport=http2").start();

        c.awaitLog("received database snapshot");
        cluster.member("b").stop();
        cluster.putAt(c, "key", "mixed");
        assertEquals("mixed", cluster.get(cluster.member("a"), "key"));
        cluster.awaitSameHash();
        for (Member member : List.of(cluster.member("a"), c)) {
            member.awaitLog("peer uses another transport; falling back to rafthttp");
            assertFalse(member.log().contains("does not speak"), member::diagnostics);
        }
    }

    @Test
    void memberWithDefaultTransportJoinsEtcdCluster() {
        Cluster cluster = new Cluster(members, Binaries.etcd37()).withMember("a").start();
        cluster.put("key", "from etcd");
        Member etcd = cluster.member("a");
        Member quorate = members.create("b", Binaries.quorate()).asClusterMember();
        cluster.etcdctlWithRetry(
                "unhealthy cluster", "member", "add", "b", "--peer-urls=" + quorate.peerUrl());

        quorate.addFlags(
                        "--name=b",
                        "--initial-cluster-state=existing",
                        "--initial-cluster=a=" + etcd.peerUrl() + ",b=" + quorate.peerUrl())
                .start();

        assertEquals("from etcd", cluster.get(quorate, "key"));
        cluster.putAt(quorate, "key", "from Quorate");
        assertEquals("from Quorate", cluster.get(etcd, "key"));
    }

    @Test
    @Tag("nightly")
    void clusterChangesToAndFromTransportWithoutSockets() throws Exception {
        Cluster cluster = startWithPlugin(new Cluster(members, Binaries.quorate()));
        changeTransport(cluster, "streams");
        changeTransport(cluster, "tcp");
    }

    @Test
    @Tag("nightly")
    void clusterChangesToAndFromTransportWithoutSocketsOverMutualTls() throws Exception {
        Certificates ca = new Certificates(members.newDirectory("ca"));
        ca.issue("peer");
        ca.issue("stranger");
        ca.issueForAddresses("elsewhere", List.of("192.0.2.9"));
        Cluster cluster =
                startWithPlugin(
                        new Cluster(members, Binaries.quorate()).withTls("--cacert=" + ca.ca()),
                        "--cert-file=" + ca.certificate("peer"),
                        "--key-file=" + ca.key("peer"),
                        "--peer-cert-file=" + ca.certificate("peer"),
                        "--peer-key-file=" + ca.key("peer"),
                        "--peer-client-cert-auth",
                        "--peer-cert-allowed-cn=peer,elsewhere",
                        "--peer-trusted-ca-file=" + ca.ca());

        changeTransport(cluster, "streams");
        for (String client : List.of("peer", "stranger", "elsewhere", "")) {
            List<String> curl = new ArrayList<>(List.of("curl", "-sS", "--cacert", ca.ca()));
            if (!client.isEmpty()) {
                curl.addAll(List.of("--cert", ca.certificate(client), "--key", ca.key(client)));
            }
            curl.add(cluster.member("a").peerUrl() + "/raft/probing");
            Exec.Result probe = Exec.run(curl, Map.of(), "");
            assertEquals(client.equals("peer"), probe.stdout().contains("\"OK\""), client + probe);
        }
        changeTransport(cluster, "tcp");
    }

    /** Restarts each member, which then needs a snapshot. The others differ while b is down. */
    private static void changeTransport(Cluster cluster, String transport) {
        for (String name : List.of("a", "b", "c")) {
            Member member = cluster.member(name);
            Member other = cluster.anyMemberExcept(member);
            member.stop();
            for (int i = 0; i < 45; i++) cluster.putAt(other, "key" + i, transport + name);
            member.removeFlags("--transport").addFlags("--transport=" + transport).start();
            assertEquals(transport + name, cluster.get(member, "key44"));
            member.awaitLog("received database snapshot");
        }
        cluster.awaitSameHash();
        cluster.member("a").awaitLog("stopped falling back to rafthttp");
    }

    private Cluster startWithPlugin(Cluster cluster, String... flags) throws IOException {
        Path build = members.newDirectory("build");
        Path source = build.resolve("StreamsTransport.java");
        try (InputStream in = getClass().getResourceAsStream("/StreamsTransport.java.txt")) {
            Files.copy(in, source);
        }
        Files.writeString(
                Files.createDirectories(build.resolve("META-INF/services"))
                        .resolve("io.quorate.spi.transport.TransportProvider"),
                "acme.StreamsTransport");
        StartupErrorIT.runJdkTool(
                "javac",
                "--module-path=" + Binaries.home().resolve("lib"),
                "--add-modules=io.quorate.transport.common",
                "-d",
                build.toString(),
                source.toString());
        Path plugins = members.newDirectory("plugins");
        Path jar = Files.createDirectory(plugins.resolve("streams")).resolve("streams.jar");
        StartupErrorIT.runJdkTool("jar", "-cf", jar.toString(), "-C", build.toString(), ".");
        for (String name : List.of("a", "b", "c")) {
            cluster.withMember(name, flags)
                    .member(name)
                    .addFlags(
                            "--plugins-dir=" + plugins,
                            "--snapshot-count=1",
                            "--snapshot-catchup-entries=1");
        }
        return cluster.start();
    }
}
