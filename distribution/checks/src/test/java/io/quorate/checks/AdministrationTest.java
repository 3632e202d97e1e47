package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Administrative commands under conditions that the sessions compared with etcd do not cover. */
final class AdministrationTest {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    void alarmOfAnUnknownTypeCanBeDisarmed() throws Exception {
        Member member = members.start("alarm", Binaries.ours());
        try (HttpWire wire = new HttpWire(member.clientPort())) {
            wire.send(
                    "POST",
                    "/v3/maintenance/alarm",
                    "",
                    "{\"action\":1,\"memberID\":5,\"alarm\":7}");
            assertEquals(200, wire.head().status());
        }
        assertEquals("memberID:5 alarm:7", etcdctl(member, "alarm", "disarm"));
        assertEquals("", etcdctl(member, "alarm", "list"));
    }

    /** A location must not work for the first start and then make the data unreachable. */
    @ParameterizedTest
    @ValueSource(strings = {"member/wal", "", "member/snap", "member/state", "proxy"})
    void walDirectoryInsideTheDataDirectoryRestartsOrIsRejectedAtOnce(String location) {
        Member member = members.create("wal", Binaries.ours());
        member.also("--wal-dir=" + member.dataDir().resolve(location));
        if (List.of("member/snap", "member/state", "proxy").contains(location)) {
            member.launch();
            assertEquals(1, member.awaitExit(), member::report);
            assertTrue(member.log().contains("name a separate"), member::report);
            assertFalse(Files.exists(member.dataDir()));
            return;
        }
        member.start();
        etcdctl(member, "put", "key", "value");
        member.kill();
        member.start();
        assertEquals("value", etcdctl(member, "get", "key", "--print-value-only"));
    }

    private static String etcdctl(Member member, String... words) {
        List<String> command = new ArrayList<>(List.of(words));
        command.addFirst(Binaries.ownEtcdctl().toString());
        command.addAll(List.of("--endpoints=" + member.endpoint(), "--command-timeout=60s"));
        Exec.Outcome outcome = Exec.run(command, Map.of(), "");
        assertEquals(0, outcome.exit(), outcome::err);
        return outcome.out().strip();
    }

    @Test
    void rootWithACertificatePromotesThroughAFollower() throws Exception {
        Certificates keys = new Certificates(members.folder("keys"));
        keys.issue("root");
        String[] tls = {
            "--cert-file=" + keys.certificate("root"),
            "--key-file=" + keys.key("root"),
            "--trusted-ca-file=" + keys.ca(),
            "--client-cert-auth",
            "--peer-auto-tls"
        };
        Cluster cluster =
                new Cluster(members, Binaries.ours())
                        .secure(
                                "--cacert=" + keys.ca(),
                                "--cert=" + keys.certificate("root"),
                                "--key=" + keys.key("root"))
                        .with("a", tls)
                        .with("b", tls)
                        .start();
        assertEquals(0, cluster.ctl("user", "add", "root", "--no-password").exit());
        assertEquals(0, cluster.ctl("auth", "enable").exit());
        Member learner = cluster.addLearner("c", tls);
        String id =
                cluster.ctl("member", "list")
                        .out()
                        .lines()
                        .filter(line -> line.endsWith("true"))
                        .findFirst()
                        .orElseThrow()
                        .split(",")[0];

        // One of the two is a follower, and both must apply the leader's check.
        for (String name : List.of("a", "b")) {
            Exec.Outcome early = cluster.ctlAt(cluster.member(name), "member", "promote", id);
            assertTrue(early.err().contains("in sync with leader"), early::err);
        }
        learner.start();
        Member a = cluster.member("a");
        boolean leads = cluster.ctlAt(a, "endpoint", "status").out().contains(", true, false,");
        Member follower = leads ? cluster.member("b") : a;
        cluster.until(() -> cluster.ctlAt(follower, "member", "promote", id).exit() == 0);

        assertFalse(cluster.ctlAt(follower, "member", "list").out().contains("true"));
    }
}
