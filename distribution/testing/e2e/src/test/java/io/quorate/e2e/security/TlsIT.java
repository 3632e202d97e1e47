package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.dns.testing.FakeNameServer;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tests clusters configured with etcd's TLS flags, using etcd's own etcdctl. */
@Tag("ci")
final class TlsIT {
    @RegisterExtension final Members members = Members.perTest();

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http2"})
    @Tag("TL-01")
    @Tag("TL-02")
    @Tag("TL-04")
    @Tag("TL-20")
    @Tag("FL-56")
    @Tag("FL-61")
    @Tag("FL-63")
    @Tag("FL-66")
    @Tag("HT-21")
    @Tag("SD-09")
    void mutualTlsRejectsUntrustedClientsAndPeers(String transport) throws Exception {
        Certificates trustedCa = new Certificates(members.newDirectory("trusted-ca"));
        trustedCa.issue("server");
        trustedCa.issue("client");
        Certificates untrustedCa = new Certificates(members.newDirectory("untrusted-ca"));
        untrustedCa.issue("untrusted");
        String[] flags = tlsFlags(trustedCa, "server", transport);
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls(
                                "--cacert=" + trustedCa.ca(),
                                "--cert=" + trustedCa.certificate("client"),
                                "--key=" + trustedCa.key("client"))
                        .withMember("a", flags)
                        .withMember("b", flags)
                        .withMember("c", flags)
                        .start();
        cluster.put("key", "value");
        for (String name : new String[] {"a", "b", "c"}) {
            assertEquals("value", cluster.get(cluster.member(name), "key"));
        }
        Exec.Result status = cluster.etcdctl("endpoint", "status", "--cluster", "-w", "table");
        assertEquals(3, countOccurrences("https://127.0.0.1", status.stdout()), status::stderr);

        Member a = cluster.member("a");
        String caFlag = "--cacert=" + trustedCa.ca();
        assertClientRejected(a, "https://", caFlag);
        assertClientRejected(
                a,
                "https://",
                caFlag,
                "--cert=" + untrustedCa.certificate("untrusted"),
                "--key=" + untrustedCa.key("untrusted"));
        assertClientRejected(a, "https://", "--cacert=" + untrustedCa.ca());
        assertClientRejected(a, "http://");
        a.awaitLog("rejected connection on client endpoint");
        a.awaitLog("x509: certificate signed by unknown authority");
        a.awaitLog("the certificate is \\\"CN=untrusted\\\"");
        a.awaitLog("serving client traffic securely");

        // A member with a certificate from another CA is rejected and cannot fetch cluster
        // information.
        Member untrustedMember =
                members.create(
                                "d",
                                Binaries.quorate(),
                                tlsFlags(untrustedCa, "untrusted", transport))
                        .asClusterMember()
                        .withTls();
        untrustedMember
                .addFlags("--name", "d", "--initial-cluster-state", "existing")
                .addFlags(
                        "--initial-cluster",
                        "a=" + a.peerUrl() + ",d=" + untrustedMember.peerUrl());
        untrustedMember.launch();
        assertEquals(1, untrustedMember.awaitExit(), untrustedMember::diagnostics);
        assertTrue(
                untrustedMember.log().contains("cannot fetch cluster info"),
                untrustedMember::diagnostics);
        a.awaitLog("rejected connection on peer endpoint");

        // A member without TLS is also rejected, and logs how to fix its configuration.
        Member plaintextMember =
                members.create("e", Binaries.quorate(), "--transport=" + transport)
                        .asClusterMember();
        String plaintextUrl = a.peerUrl().replace("https", "http");
        plaintextMember.addFlags(
                "--name",
                "e",
                "--initial-cluster",
                "a=" + plaintextUrl + ",e=" + plaintextMember.peerUrl());
        CompletableFuture<String> mismatchLogged =
                Binaries.CRYPTO_PLUGIN.equals("jdk")
                        ? plaintextMember.whenLogged("responded with TLS; use https")
                        // Like etcd, the plugins send no alert in response to plaintext.
                        : a.whenLogged(
                                Binaries.CRYPTO_PLUGIN.equals("fips")
                                        ? "unexpected_message"
                                        : "TLS packet header");
        plaintextMember.launch();
        plaintextMember.await(mismatchLogged);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyMetricsListenerMatchesClientCertificateAgainstAddress(boolean skip) throws Exception {
        Path directory = members.newDirectory("ca");
        Certificates ca = new Certificates(directory);
        ca.issue("local");
        ca.issueForDnsNames("remote", "*.elsewhere.example");
        Member member = members.create("m", Binaries.quorate());
        String clientUrl = "https://127.0.0.1:" + member.clientPort();
        String metricsUrl = "https://127.0.0.1:" + Member.freePort();
        String config =
                """
                data-dir: %s
                listen-peer-urls: %s
                listen-client-urls: %s
                advertise-client-urls: %3$s
                listen-metrics-urls: %s
                client-transport-security:
                  cert-file: %s
                  key-file: %s
                  trusted-ca-file: %s
                  skip-client-san-verification: %s
                """
                        .formatted(
                                member.dataDir(),
                                member.peerUrl(),
                                clientUrl,
                                metricsUrl,
                                ca.certificate("local"),
                                ca.key("local"),
                                ca.ca(),
                                skip);
        for (String flag : Binaries.cryptoFlags(Binaries.CRYPTO_PLUGIN)) {
            config += flag.substring(2).replace("=", ": ") + "\n";
        }
        member.addFlags(
                "--config-file=" + Files.writeString(directory.resolve("etcd.yml"), config));
        member.start();

        assertTrue(canFetchMetrics(clientUrl, ca, "remote"));
        assertTrue(canFetchMetrics(metricsUrl, ca, "local"));
        assertEquals(skip, canFetchMetrics(metricsUrl, ca, "remote"));
        if (!skip) member.awaitLog("does not match any of DNSNames");
    }

    private static boolean canFetchMetrics(String url, Certificates ca, String name) {
        List<String> command =
                List.of(
                        "curl",
                        "--silent",
                        "--fail",
                        "--noproxy",
                        "*",
                        "--cacert",
                        ca.ca(),
                        "--cert",
                        ca.certificate(name),
                        "--key",
                        ca.key(name),
                        url + "/metrics");
        return Exec.run(command, Map.of(), "").exitCode() == 0;
    }

    /** Covers a common mistake: a peer certificate that lacks the clientAuth extended key usage. */
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "http2"})
    @Tag("TL-20")
    void bothPeersLogWhyCertificateIsRejected(String transport) throws Exception {
        Certificates trustedCa = new Certificates(members.newDirectory("trusted-ca"));
        trustedCa.issue("good");
        trustedCa.issue("narrow", "CN=narrow", "serverAuth");
        Member a = members.create("a", Binaries.quorate(), tlsFlags(trustedCa, "good", transport));
        Member b =
                members.create("b", Binaries.quorate(), tlsFlags(trustedCa, "narrow", transport));
        String initialCluster = "a=" + a.asClusterMember().withTls().peerUrl();
        initialCluster += ",b=" + b.asClusterMember().withTls().peerUrl();
        CompletableFuture<String> serverLogged =
                a.whenLogged("x509: certificate specifies an incompatible");
        CompletableFuture<String> clientLogged = b.whenLogged("rejected this member's certificate");
        for (Member member : List.of(a, b)) {
            member.addFlags("--name", member.name(), "--initial-cluster", initialCluster).launch();
        }
        a.await(serverLogged);
        assertTrue(serverLogged.join().contains("CN=narrow"), serverLogged::join);
        b.await(clientLogged);
    }

    /**
     * Without a configured CA, any CA that the JVM trusts could issue a certificate for a peer's
     * host, so the certificate must also match the SRV domain.
     */
    @Test
    @Tag("DN-07")
    @Tag("SD-20")
    @Tag("T30")
    @Tag("TL-19")
    @DisabledIfSystemProperty(
            named = "crypto.plugin",
            matches = ".+",
            disabledReason = "needs P-521 and an encrypted PKCS #12 trust store")
    void srvDiscoveredPeerCertificateMustMatchDomain() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issueForDomain("example.com", "inside");
        certificates.issueForDomain("example.org", "outside");
        Member a = members.create("a", Binaries.quorate()).asClusterMember().withTls();
        Member b = members.create("b", Binaries.quorate()).asClusterMember().withTls();
        try (FakeNameServer dns = new FakeNameServer(Map.of())) {
            dns.addHost("localhost", "127.0.0.1")
                    .serve(
                            "_etcd-server-ssl._tcp.example.com",
                            new FakeNameServer.Service(0, 0, a.peerPort(), "localhost"),
                            new FakeNameServer.Service(0, 0, b.peerPort(), "localhost"));
            for (Member member : List.of(a, b)) {
                member.addFlags(
                                "--name",
                                member.name(),
                                "--auto-tls",
                                "--discovery-srv=example.com")
                        .addFlags("--discovery-setting=dns.name-server=" + dns.url())
                        .withEnv("QUORATE_JAVA_OPTS", certificates.jvmOptions());
            }
            CompletableFuture<String> rejectionLogged =
                    a.whenLogged("rejected connection on peer endpoint");
            withPeerCertificate(certificates, "outside", a).launch();
            withPeerCertificate(certificates, "inside", b).launch();
            a.await(rejectionLogged);
            assertTrue(
                    rejectionLogged.join().contains("\"server-name\":\"example.com\""),
                    rejectionLogged::join);

            a.kill();
            CompletableFuture<String> ready = b.whenReady();
            withPeerCertificate(certificates, "inside", a).start();
            b.await(ready);
        }
    }

    /** etcd once ignored the CRL on the gRPC listener if HTTP had its own (GHSA-3wh4-j44w-pg92). */
    @Test
    @Tag("T30")
    void everyListenerRejectsRevokedCertificate() throws Exception {
        Certificates ca = new Certificates(members.newDirectory("ca"));
        ca.issue("valid");
        ca.issue("revoked");
        String crl = ca.revoke("revoked");
        String httpUrl = "https://127.0.0.1:" + Member.freePort();
        String metricsUrl = "https://127.0.0.1:" + Member.freePort();
        Member member =
                members.create("m", Binaries.quorate(), tlsFlags(ca, "valid", "tcp")).withTls();
        member.addFlags("--client-crl-file=" + crl, "--peer-crl-file=" + crl)
                .addFlags(
                        "--listen-client-http-urls=" + httpUrl,
                        "--listen-metrics-urls=" + metricsUrl)
                .start();

        for (String url : List.of(member.endpoint(), httpUrl, metricsUrl, member.peerUrl())) {
            assertTrue(getsResponse(url, ca, "valid"), url);
            assertFalse(getsResponse(url, ca, "revoked"), url);
        }
    }

    /** Returns whether a request with this client certificate gets a response of any status. */
    private static boolean getsResponse(String url, Certificates ca, String name) {
        List<String> command = new ArrayList<>(List.of("curl", "--silent", "--noproxy", "*", url));
        command.addAll(List.of("--cacert", ca.ca()));
        command.addAll(List.of("--cert", ca.certificate(name), "--key", ca.key(name)));
        return Exec.run(command, Map.of(), "").exitCode() == 0;
    }

    private static Member withPeerCertificate(
            Certificates certificates, String name, Member member) {
        return member.addFlags(
                "--peer-cert-file=" + certificates.certificate(name),
                "--peer-key-file=" + certificates.key(name));
    }

    /**
     * A client with a verified certificate needs no password. If it sends one, the password's user
     * takes precedence.
     */
    @Test
    @Tag("SE-104")
    @Tag("SE-106")
    @Tag("FL-57")
    void certificateCommonNameAuthenticatesUser() throws Exception {
        Certificates trustedCa = new Certificates(members.newDirectory("trusted-ca"));
        for (String name : List.of("server", "root", "alice", "unknown-user")) {
            trustedCa.issue(name);
        }
        Path auditFile = members.newDirectory("audit").resolve("audit.log");
        List<String> flags = new ArrayList<>(List.of(tlsFlags(trustedCa, "server", "tcp")));
        flags.add("--audit-log=" + auditFile);
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls()
                        .withMember("a", flags.toArray(String[]::new))
                        .start();
        Member member = cluster.member("a");
        assertSucceedsAs("root", trustedCa, cluster, member, "user", "add", "root:secret");
        assertSucceedsAs(
                "root", trustedCa, cluster, member, "user", "add", "alice", "--no-password");
        assertSucceedsAs("root", trustedCa, cluster, member, "user", "grant-role", "root", "root");
        assertSucceedsAs("root", trustedCa, cluster, member, "role", "add", "alice-role");
        assertSucceedsAs(
                "root",
                trustedCa,
                cluster,
                member,
                "role",
                "grant-permission",
                "alice-role",
                "readwrite",
                "alice-key");
        assertSucceedsAs(
                "root", trustedCa, cluster, member, "user", "grant-role", "alice", "alice-role");
        assertSucceedsAs("unknown-user", trustedCa, cluster, member, "put", "before", "auth");
        assertSucceedsAs("root", trustedCa, cluster, member, "auth", "enable");

        assertSucceedsAs("alice", trustedCa, cluster, member, "put", "alice-key", "value");
        assertEquals(
                "value\n",
                assertSucceedsAs(
                                "alice",
                                trustedCa,
                                cluster,
                                member,
                                "get",
                                "alice-key",
                                "--print-value-only")
                        .stdout());
        assertSucceedsAs("root", trustedCa, cluster, member, "put", "root-key", "value");
        assertDenied(
                "permission denied",
                "alice",
                trustedCa,
                cluster,
                member,
                "put",
                "root-key",
                "other");
        assertDenied("permission denied", "alice", trustedCa, cluster, member, "user", "list");
        // Unlike in etcd, a certificate without a common name counts as no credentials.
        trustedCa.issue("nameless", "O=clients");
        assertDenied(
                "user name is empty", "nameless", trustedCa, cluster, member, "member", "list");
        assertDenied(
                "permission denied",
                "unknown-user",
                trustedCa,
                cluster,
                member,
                "get",
                "alice-key");
        assertSucceedsAs(
                "alice",
                trustedCa,
                cluster,
                member,
                "put",
                "root-key",
                "other",
                "--user=root:secret");
        assertDenied(
                "authentication failed",
                "root",
                trustedCa,
                cluster,
                member,
                "put",
                "root-key",
                "third",
                "--user=root:wrong");
        member.stop();
        String auditLog = Files.readString(auditFile);
        assertTrue(auditLog.contains("\"user\":\"alice\",\"certificate\":\"alice\""), auditLog);
        // The password takes precedence, but the certificate is still audited.
        assertTrue(auditLog.contains("\"user\":\"root\",\"certificate\":\"alice\""), auditLog);
        assertFalse(auditLog.contains("secret") || auditLog.contains("wrong"), auditLog);
    }

    private static Exec.Result assertSucceedsAs(
            String commonName,
            Certificates certificates,
            Cluster cluster,
            Member member,
            String... args) {
        Exec.Result result = etcdctlAs(commonName, certificates, cluster, member, args);
        assertEquals(0, result.exitCode(), () -> result.stderr() + member.diagnostics());
        return result;
    }

    private static void assertDenied(
            String expectedError,
            String commonName,
            Certificates certificates,
            Cluster cluster,
            Member member,
            String... args) {
        Exec.Result result = etcdctlAs(commonName, certificates, cluster, member, args);
        assertNotEquals(0, result.exitCode());
        assertTrue(result.stderr().contains(expectedError), result::stderr);
    }

    private static Exec.Result etcdctlAs(
            String commonName,
            Certificates certificates,
            Cluster cluster,
            Member member,
            String... args) {
        List<String> allArgs = new ArrayList<>(List.of(args));
        allArgs.add("--cacert=" + certificates.ca());
        allArgs.add("--cert=" + certificates.certificate(commonName));
        allArgs.add("--key=" + certificates.key(commonName));
        return cluster.etcdctlAt(member, allArgs.toArray(String[]::new));
    }

    /**
     * etcd's gateway would send every request as the user named in the gateway's own certificate,
     * so it rejects client certificates that have a Common Name.
     */
    @Test
    @Tag("GW-14")
    @Tag("SE-105")
    void jsonGatewayRejectsCommonNameWhileAuthIsEnabled() throws Exception {
        Certificates certificates = new Certificates(members.newDirectory("keys"));
        certificates.issue("server", "O=servers");
        certificates.issue("alice");
        certificates.issue("nameless", "O=clients");
        List<List<String>> transcripts = new ArrayList<>();
        for (Path server : List.of(Binaries.etcd37(), Binaries.quorate())) {
            Member member =
                    members.create(
                                    "member",
                                    server,
                                    "--cert-file=" + certificates.certificate("server"),
                                    "--key-file=" + certificates.key("server"),
                                    "--peer-cert-file=" + certificates.certificate("server"),
                                    "--peer-key-file=" + certificates.key("server"),
                                    "--client-cert-auth",
                                    "--trusted-ca-file=" + certificates.ca())
                            .withTls();
            member.start();
            List<String> transcript = new ArrayList<>();
            transcripts.add(transcript);
            String rootCredentials = "{\"name\":\"root\",\"password\":\"pw\"}";
            String putBody = "{\"key\":\"aw==\"}";
            transcript.add(postJson("alice", certificates, member, "kv/put", putBody));
            postJson("alice", certificates, member, "auth/user/add", rootCredentials);
            postJson("alice", certificates, member, "auth/role/add", "{\"name\":\"root\"}");
            postJson(
                    "alice",
                    certificates,
                    member,
                    "auth/user/grant",
                    "{\"user\":\"root\",\"role\":\"root\"}");
            transcript.add(postJson("alice", certificates, member, "auth/enable", "{}"));
            transcript.add(
                    postJson("alice", certificates, member, "auth/authenticate", rootCredentials));
            transcript.add(postJson("nameless", certificates, member, "kv/put", putBody));
            String token =
                    postJson("nameless", certificates, member, "auth/authenticate", rootCredentials)
                            .replaceAll("(?s).*\"token\": ?\"([^\"]*)\".*", "$1");
            transcript.add(
                    postJson(
                            "nameless",
                            certificates,
                            member,
                            "kv/put",
                            putBody,
                            "Authorization: " + token));
        }
        transcripts.forEach(transcript ->
                transcript.replaceAll(response ->
                        response.replaceAll("\"\\w+_(id|term)\": ?\"\\d+\"|(?<=,) ", "")));
        assertEquals(transcripts.getFirst(), transcripts.getLast());
        assertTrue(
                transcripts.getLast().get(2).startsWith("CommonName of client"),
                transcripts::toString);
    }

    private static String postJson(
            String certificateName,
            Certificates certificates,
            Member member,
            String path,
            String body,
            String... headers) {
        List<String> command = new ArrayList<>(List.of("curl", "-s", "-d", body));
        command.addAll(List.of("--cacert", certificates.ca(), "-w", " %{http_code}"));
        command.addAll(
                List.of(
                        "--cert",
                        certificates.certificate(certificateName),
                        "--key",
                        certificates.key(certificateName)));
        for (String header : headers) command.addAll(List.of("-H", header));
        command.add(member.endpoint() + "/v3/" + path);
        return Exec.run(command, Map.of(), "").stdout();
    }

    private static String[] tlsFlags(Certificates authority, String name, String transport) {
        String certificate = authority.certificate(name);
        return new String[] {
            "--transport=" + transport,
            "--cert-file=" + certificate,
            "--key-file=" + authority.key(name),
            "--client-cert-auth",
            "--trusted-ca-file=" + authority.ca(),
            "--peer-cert-file=" + certificate,
            "--peer-key-file=" + authority.key(name),
            "--peer-client-cert-auth",
            "--peer-trusted-ca-file=" + authority.ca()
        };
    }

    private static void assertClientRejected(Member member, String scheme, String... flags) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Binaries.etcdctl37().toString(),
                                "--endpoints=" + scheme + "127.0.0.1:" + member.clientPort()));
        command.addAll(List.of(flags));
        command.addAll(List.of("get", "key", "--command-timeout=2s", "--dial-timeout=2s"));
        Exec.Result result = Exec.run(command, Map.of(), "");
        assertNotEquals(0, result.exitCode(), () -> result.stdout() + member.diagnostics());
        assertEquals("", result.stdout());
    }

    private static int countOccurrences(String substring, String text) {
        Matcher matcher = Pattern.compile(Pattern.quote(substring)).matcher(text);
        int count = 0;
        while (matcher.find()) count++;
        return count;
    }

    @Test
    @Tag("TL-07")
    @Tag("TL-08")
    @Tag("TL-09")
    @Tag("FL-62")
    @Tag("FL-69")
    @Tag("SD-10")
    @Tag("T30")
    @DisabledIfSystemProperty(
            named = "crypto.plugin",
            matches = "conscrypt",
            disabledReason = "it rejects P-521")
    void autoTlsCertificatesPersistAndReloadWithoutRestart() throws Exception {
        Cluster cluster =
                new Cluster(members, Binaries.quorate())
                        .withTls("--insecure-transport=false", "--insecure-skip-tls-verify")
                        .withMember("a", "--auto-tls", "--peer-auto-tls")
                        .withMember("b", "--auto-tls", "--peer-auto-tls")
                        .withMember("c", "--auto-tls", "--peer-auto-tls")
                        .start();
        cluster.put("key", "value");
        Member a = cluster.member("a");
        // Skipping verification implies TLS, without any other flag.
        List<String> getWithoutVerification =
                List.of(
                        Binaries.quorateEtcdctl().toString(),
                        "--endpoints=" + a.endpoint(),
                        "--insecure-skip-tls-verify",
                        "--dial-timeout=60s",
                        "--command-timeout=60s",
                        "get",
                        "key");
        assertEquals("key\nvalue\n", Exec.run(getWithoutVerification, Map.of(), "").stdout());
        Path autoTlsDirectory = a.dataDir().resolve("fixtures/client");
        byte[] generatedCertificate = Files.readAllBytes(autoTlsDirectory.resolve("cert.pem"));
        a.stop();
        a.start();
        assertTrue(
                Arrays.equals(
                        generatedCertificate,
                        Files.readAllBytes(autoTlsDirectory.resolve("cert.pem"))));
        List<String> getCommand =
                List.of(
                        Binaries.etcdctl37().toString(),
                        "--endpoints=" + a.endpoint(),
                        "--cacert=" + autoTlsDirectory.resolve("cert.pem"),
                        "--command-timeout=30s",
                        "get",
                        "key",
                        "--print-value-only");
        assertEquals("value", Exec.run(getCommand, Map.of(), "").stdout().strip());
        Certificates renewedCa = new Certificates(members.newDirectory("renewed"));
        renewedCa.issue("server");
        Files.copy(
                Path.of(renewedCa.certificate("server")),
                autoTlsDirectory.resolve("cert.pem"),
                StandardCopyOption.REPLACE_EXISTING);
        Files.copy(
                Path.of(renewedCa.key("server")),
                autoTlsDirectory.resolve("key.pem"),
                StandardCopyOption.REPLACE_EXISTING);
        List<String> getWithNewCa = new ArrayList<>(getCommand);
        getWithNewCa.set(2, "--cacert=" + renewedCa.ca());
        Exec.Result result = Exec.run(getWithNewCa, Map.of(), "");
        assertEquals("value", result.stdout().strip(), () -> result.stderr() + a.diagnostics());
    }
}
