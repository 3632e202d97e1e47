package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.Runbook;
import io.quorate.e2e.framework.ServiceHost;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Runs the commands of {@code docs/operations/hardening.md} on a member that only has TLS. */
@Tag("ci")
final class HardeningIT {
    private static final String PAGE = "hardening.md";

    @RegisterExtension final Members members = Members.perTest();

    @Test
    void runbookClosesWhatWasOpenAndRollsBack() throws Exception {
        ServiceHost host = hostWithServerCertificate();
        Runbook runbook = new Runbook(PAGE);
        List<String> sections = runbook.sectionsWithCommands();
        assertEquals(List.of("Verify", "Roll back"), sections.subList(4, sections.size()));
        sections.subList(0, 4).forEach(step -> host.follow(PAGE, step));

        List<String> checks = runbook.blocks("Verify");
        assertEquals(3, checks.size());
        assertTrue(host.run(checks.get(0)).startsWith("OK\n"));
        // Audit records are written asynchronously.
        String audited = host.run("until " + checks.get(1) + "do sleep 0.1; done");
        assertTrue(audited.contains("\"user\":\"app\""), audited);
        String page = Files.readString(Path.of("../../../docs/operations", PAGE));
        String documented = page.split("```text\n")[1].split(" *```")[0];
        assertEquals(documented.replaceAll("(?m)^ +", ""), host.run(checks.get(2)));

        // Without the hardening, every probe succeeds.
        host.follow(PAGE, "Roll back");
        String open = host.run(checks.get(2));
        assertTrue(open.lines().allMatch(line -> line.endsWith(": 200")), open);
    }

    @Test
    void twoHostsExampleHasEverySettingOfTheRunbook() throws Exception {
        String example = Files.readString(Path.of("../../../docs/operations/two-hosts.md"));
        List<String> settings =
                Files.readAllLines(Path.of("../../../docs/operations", PAGE)).stream()
                        .filter(line -> line.startsWith("ETCD_"))
                        .map(line -> line.replace("pki/", "").replace("/member.", "/server."))
                        .toList();

        assertTrue(settings.contains("ETCD_PEER_CERT_ALLOWED_CN=etcd-member"));
        settings.forEach(setting -> assertTrue(example.contains(setting + "\n"), setting));
    }

    /** Returns a host that meets the page's prerequisites. Its member is not running. */
    private ServiceHost hostWithServerCertificate() throws Exception {
        Path keys = members.newDirectory("keys");
        Certificates certificates = new Certificates(keys);
        certificates.issueForJdk("etcd-member");
        Files.move(keys.resolve("etcd-member.pem"), keys.resolve("member.pem"));
        Files.move(keys.resolve("etcd-member.key"), keys.resolve("member.key"));
        certificates.issue("root");
        certificates.issue("app");
        ServiceHost host = new ServiceHost(members, "m1", Binaries.quorate(), certificates);
        Member member = host.member().addFlags("--initial-cluster=m1=" + host.member().peerUrl());
        List.of("--cert-file", "--key-file", "--trusted-ca-file", "--client-cert-auth", "--peer-")
                .forEach(member::removeFlags);
        Files.createSymbolicLink(host.file("/etc/etcd/pki"), keys);
        host.withEnv("PEER_URL", member.peerUrl())
                .run(
                        """
                        mkdir -p /var/log/etcd
                        for prefix in ETCD ETCD_PEER; do
                          echo ${prefix}_CERT_FILE=/etc/etcd/pki/member.pem
                          echo ${prefix}_KEY_FILE=/etc/etcd/pki/member.key
                        done >/etc/etcd/etcd.conf
                        """);
        return host;
    }
}
