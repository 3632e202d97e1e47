package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Resolves SRV records from a real name server. */
@Tag("ci")
final class DnsmasqIT {
    /** More than fit in a UDP response with EDNS. */
    private static final int ENDPOINTS = 60;

    /** Without an upstream server, dnsmasq refuses the query for the name with {@code -ssl}. */
    @Test
    void largeAnswerIsFoundThroughTheSearchList() throws Exception {
        int port = Member.freePort();
        String name = "_etcd-client._tcp.etcd.prod.svc.cluster.test";
        List<String> command = new ArrayList<>();
        command.add(Binaries.dnsmasq().toString());
        command.addAll(
                List.of("--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts"));
        command.addAll(
                List.of("--bind-interfaces", "--listen-address=127.0.0.1", "--port=" + port));
        // A record without a host has the target ".".
        command.add("--srv-host=" + name);
        for (int i = 0; i < ENDPOINTS; i++) {
            command.add("--srv-host=%s,member-%d.prod.svc.cluster.test,2379".formatted(name, i));
        }
        Process dnsmasq =
                new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
        try {
            assertTrue(Wait.listensInTime(dnsmasq, port));
            String options =
                    "-Ddns.server=127.0.0.1:%d -Ddns.search=other.test,cluster.test -Ddns.ndots=5";

            // This command needs one endpoint, and lists them all before it connects to any.
            Exec.Result result =
                    Exec.runEtcdctl(
                            List.of(
                                    Binaries.quorateEtcdctl().toString(),
                                    "--discovery-srv=etcd.prod.svc",
                                    "snapshot",
                                    "save",
                                    "nowhere"),
                            Map.of("QUORATE_JAVA_OPTS", options.formatted(port)),
                            "");

            assertEquals(ENDPOINTS + 1, result.stderr().split("http://").length, result::stderr);
            assertFalse(result.stderr().contains("SLF4J"), result::stderr);
        } finally {
            dnsmasq.destroyForcibly().waitFor();
        }
    }
}
