package io.quorate.e2e.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Tests administrative commands in cases that the comparisons with etcd do not cover. */
@Tag("nightly")
final class AdministrationIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("CT-46")
    void alarmOfAnUnknownTypeCanBeDisarmed() throws Exception {
        Member member = members.start("alarm", Binaries.quorate());
        try (RawHttpConnection connection = new RawHttpConnection(member.clientPort())) {
            connection.send(
                    "POST",
                    "/v3/maintenance/alarm",
                    "",
                    "{\"action\":1,\"memberID\":5,\"alarm\":7}");
            assertEquals(200, connection.readHead().status());
        }
        assertEquals("memberID:5 alarm:7", etcdctl(member, "alarm", "disarm"));
        assertEquals("", etcdctl(member, "alarm", "list"));
    }

    /**
     * A WAL directory must either be rejected on the first start or also work after a restart;
     * otherwise the data would become unreachable.
     */
    @ParameterizedTest
    @ValueSource(strings = {"member/wal", "", "member/snap", "member/state", "proxy"})
    void walDirectoryInsideDataDirectoryIsRestartableOrRejected(String location) {
        Member member = members.create("wal", Binaries.quorate());
        member.addFlags("--wal-dir=" + member.dataDir().resolve(location));
        if (List.of("member/snap", "member/state", "proxy").contains(location)) {
            member.launch();
            assertEquals(1, member.awaitExit(), member::diagnostics);
            assertTrue(member.log().contains("use a separate directory"), member::diagnostics);
            assertFalse(Files.exists(member.dataDir()));
            return;
        }
        member.start();
        etcdctl(member, "put", "key", "value");
        member.kill();
        member.start();
        assertEquals("value", etcdctl(member, "get", "key", "--print-value-only"));
    }

    private static String etcdctl(Member member, String... args) {
        List<String> command = new ArrayList<>(List.of(args));
        command.addFirst(Binaries.quorateEtcdctl().toString());
        command.add("--endpoints=" + member.endpoint());
        return Exec.runEtcdctl(command, Map.of(), "").output().strip();
    }

    @Test
    void rootWithACertificatePromotesThroughAFollower() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("root");
        String[] tlsFlags = {
            "--cert-file=" + certificates.certificate("root"),
            "--key-file=" + certificates.key("root"),
            "--trusted-ca-file=" + certificates.ca(),
            "--client-cert-auth",
            "--peer-auto-tls"
        };
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls(
                                "--cacert=" + certificates.ca(),
                                "--cert=" + certificates.certificate("root"),
                                "--key=" + certificates.key("root"))
                        .withMember("a", tlsFlags)
                        .withMember("b", tlsFlags)
                        .start();
        assertEquals(0, cluster.etcdctl("user", "add", "root", "--no-password").exitCode());
        assertEquals(0, cluster.etcdctl("auth", "enable").exitCode());
        Member learner = cluster.addLearner("c", tlsFlags);
        String learnerId =
                cluster.etcdctl("member", "list")
                        .stdout()
                        .lines()
                        .filter(line -> line.endsWith("true"))
                        .findFirst()
                        .orElseThrow()
                        .split(",")[0];

        // One of the two members is a follower. Both must return the leader's error that the
        // learner is not in sync.
        for (String name : List.of("a", "b")) {
            Exec.Result earlyPromotion =
                    cluster.etcdctlAt(cluster.member(name), "member", "promote", learnerId);
            assertTrue(
                    earlyPromotion.stderr().contains("in sync with leader"),
                    earlyPromotion::stderr);
        }
        learner.start();
        Member a = cluster.member("a");
        boolean isLeader =
                cluster.etcdctlAt(a, "endpoint", "status").stdout().contains(", true, false,");
        Member follower = isLeader ? cluster.member("b") : a;
        cluster.await(
                () -> cluster.etcdctlAt(follower, "member", "promote", learnerId).exitCode() == 0);

        assertFalse(cluster.etcdctlAt(follower, "member", "list").stdout().contains("true"));
    }
}
