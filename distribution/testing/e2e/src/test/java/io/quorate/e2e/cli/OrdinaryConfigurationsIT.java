package io.quorate.e2e.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/** Starts etcd and Quorate on the cases of {@code ordinary-configurations.txt}. */
class OrdinaryConfigurationsIT {
    /** Defines the functions that the cases use. The script's first argument is the server. */
    private static final String PRELUDE =
            """
            server=$1
            set -a
            etcd() { exec "$server" "$@"; }
            member() {
              ETCD_NAME=a ETCD_DATA_DIR=data ETCD_INITIAL_CLUSTER=a=$1://$PEER
              ETCD_LISTEN_CLIENT_URLS=$1://$CLIENT ETCD_ADVERTISE_CLIENT_URLS=$1://$CLIENT
              ETCD_LISTEN_PEER_URLS=$1://$PEER ETCD_INITIAL_ADVERTISE_PEER_URLS=$1://$PEER
            }
            member_yaml() {
              printf '%s: %s\\n' name a data-dir data initial-cluster a=$1://$PEER \\
                listen-client-urls $1://$CLIENT advertise-client-urls $1://$CLIENT \\
                listen-peer-urls $1://$PEER initial-advertise-peer-urls $1://$PEER
            }
            tls() {
              ETCD_CERT_FILE=$CERT ETCD_KEY_FILE=$KEY ETCD_TRUSTED_CA_FILE=$CA ETCD_CLIENT_CERT_AUTH=true
              ETCD_PEER_CERT_FILE=$CERT ETCD_PEER_KEY_FILE=$KEY ETCD_PEER_TRUSTED_CA_FILE=$CA
              ETCD_PEER_CLIENT_CERT_AUTH=true
            }
            tls_yaml() {
              echo "$1-transport-security:"
              shift
              printf '  %s\\n' "cert-file: $CERT" "key-file: $KEY" "trusted-ca-file: $CA" "$@"
            }
            """;

    private static final String REFUSED = "refused ";

    @RegisterExtension final Members members = Members.perTest();

    record Case(String name, String etcd, String quorate, boolean isInCi, String script) {
        static Case parse(String text) {
            String[] parts = text.split("\n", 2);
            String[] header = parts[0].split(" \\| ");
            return new Case(header[0], header[1], header[2], header.length > 3, parts[1]);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    static List<Case> cases() throws IOException {
        try (InputStream in =
                OrdinaryConfigurationsIT.class.getResourceAsStream("ordinary-configurations.txt")) {
            String text = new String(in.readAllBytes(), UTF_8);
            return Stream.of(text.split("\n=== ")).skip(1).map(Case::parse).toList();
        }
    }

    static List<Case> ciCases() throws IOException {
        return cases().stream().filter(Case::isInCi).toList();
    }

    @Tag("ci")
    @ParameterizedTest
    @MethodSource("ciCases")
    void quorateHasItsRecordedResult(Case configuration) throws Exception {
        assertResult(configuration.quorate, Binaries.quorate(), configuration.script);
    }

    @Tag("nightly")
    @ParameterizedTest
    @MethodSource("cases")
    void bothServersHaveTheirRecordedResults(Case configuration) throws Exception {
        assertResult(configuration.etcd, Binaries.etcd37(), configuration.script);
        assertResult(configuration.quorate, Binaries.quorate(), configuration.script);
    }

    private void assertResult(String expected, Path server, String script) throws Exception {
        Path directory = members.newDirectory("files");
        var ca = new Certificates(directory);
        ca.issueForJdk("member");
        Path start = Files.writeString(directory.resolve("start.sh"), PRELUDE + script);
        Member member = members.create("m", server).withLauncher("sh", start.toString());
        member.withEnv("CLIENT", "127.0.0.1:" + member.clientPort())
                .withEnv("PEER", "127.0.0.1:" + member.peerPort())
                .withEnv("METRICS", "127.0.0.1:" + Member.freePort())
                .withEnv("CA", ca.ca())
                .withEnv("CERT", ca.certificate("member"))
                .withEnv("KEY", ca.key("member"));
        if (script.contains("https")) member.withTls();

        if (expected.startsWith(REFUSED)) {
            var ready = member.whenReady().handle((line, _) -> line != null);
            member.launch();
            assertEquals(false, ready.get(), member::diagnostics);
            assertNotEquals(0, member.awaitExit());
            assertTrue(
                    member.log().contains(expected.substring(REFUSED.length())),
                    member::diagnostics);
        } else {
            member.start();
            assertEquals(expected, isOpen(member, ca) ? "open" : "protected", member::diagnostics);
        }
    }

    private static boolean isOpen(Member member, Certificates ca) throws Exception {
        // etcdctl would repeat a rejected handshake until its timeout.
        boolean hasTls = member.endpoint().startsWith("https:");
        if (hasTls && !acceptsHandshake(member, ca.clientSslContext())) {
            assertTrue(acceptsHandshake(member, ca.sslContext("member")), member::diagnostics);
            return false;
        }
        String option = hasTls ? "--cacert=" + ca.ca() : "--insecure-transport";
        Exec.Result put = member.etcdctl(option, "--command-timeout=1m", "put", "k", "v");
        if (put.exitCode() != 0) put.assertFails("user name is empty");
        return put.exitCode() == 0;
    }

    private static boolean acceptsHandshake(Member member, SSLContext context) throws Exception {
        var connection =
                (HttpsURLConnection)
                        URI.create(member.endpoint() + "/version").toURL().openConnection();
        connection.setSSLSocketFactory(context.getSocketFactory());
        try {
            return connection.getResponseCode() == 200;
        } catch (IOException rejected) {
            return false;
        } finally {
            connection.disconnect();
        }
    }
}
