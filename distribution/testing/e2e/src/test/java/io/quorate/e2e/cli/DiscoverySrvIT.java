package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.api.dns.testing.FakeNameServer.Service;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Tests SRV discovery in Quorate's etcdctl against a test DNS server, selected by a JNDI system
 * property.
 */
@Tag("ci")
final class DiscoverySrvIT {
    @RegisterExtension final Members members = Members.perTest();

    @Test
    @Tag("CT-12")
    void discoversSecureEndpointsBeforeInsecureOnes() throws Exception {
        Member member = members.start("quorate", Binaries.quorate());
        int unusedPort = Member.freePort();
        try (FakeNameServer dns =
                new FakeNameServer(
                        Map.of(
                                "_etcd-client-ssl._tcp.example.com",
                                List.of(new Service(0, 0, unusedPort, "localhost")),
                                "_etcd-client._tcp.example.com",
                                List.of(
                                        new Service(20, 0, unusedPort, "localhost"),
                                        new Service(10, 0, member.clientPort(), "localhost")),
                                "_etcd-client-blue._tcp.example.com",
                                List.of(new Service(0, 0, member.clientPort(), "localhost"))))) {
            // The error message of snapshot save lists the discovered endpoints.
            Exec.Result snapshotSave =
                    etcdctl(dns, "--discovery-srv=example.com", "snapshot", "save", "nowhere");
            assertEquals(5, snapshotSave.exitCode(), snapshotSave::stderr);
            assertTrue(
                    snapshotSave
                            .stderr()
                            .contains(
                                    "not multiple [https://localhost.:%d http://localhost.:%d http://localhost.:%d]"
                                            .formatted(
                                                    unusedPort, member.clientPort(), unusedPort)),
                    snapshotSave::stderr);

            String[] serviceNameFlags = {
                "--discovery-srv=example.com", "--discovery-srv-name=blue"
            };
            Exec.Result put = etcdctl(dns, serviceNameFlags, "put", "key", "value");
            assertEquals("OK\n", put.stdout(), put::stderr);

            Exec.Result secureOnlyResult =
                    etcdctl(
                            dns,
                            new String[] {
                                "--discovery-srv=example.com",
                                "--insecure-discovery=false",
                                "--command-timeout=1s",
                                "--dial-timeout=1s"
                            },
                            "get",
                            "key");
            assertEquals(1, secureOnlyResult.exitCode(), secureOnlyResult::stderr);
            assertTrue(
                    secureOnlyResult
                            .stderr()
                            .contains(
                                    "ignoring discovered insecure endpoint \"http://localhost.:"
                                            + member.clientPort()
                                            + "\""),
                    secureOnlyResult::stderr);

            Exec.Result noRecordsResult = etcdctl(dns, "--discovery-srv=nowhere.org", "get", "key");
            assertEquals(1, noRecordsResult.exitCode(), noRecordsResult::stderr);
            assertTrue(
                    noRecordsResult
                            .stderr()
                            .startsWith(
                                    "Error: dns lookup errors: lookup"
                                            + " _etcd-client-ssl._tcp.nowhere.org"),
                    noRecordsResult::stderr);
        }
    }

    private static Exec.Result etcdctl(FakeNameServer dns, String flag, String... args) {
        return etcdctl(dns, new String[] {flag}, args);
    }

    private static Exec.Result etcdctl(FakeNameServer dns, String[] flags, String... args) {
        List<String> command = new ArrayList<>(List.of(Binaries.quorateEtcdctl().toString()));
        command.addAll(List.of(flags));
        command.addAll(List.of(args));
        String property = "-Ddns.server=127.0.0.1:" + dns.port();
        return Exec.runEtcdctl(command, Map.of("QUORATE_JAVA_OPTS", property), "");
    }
}
