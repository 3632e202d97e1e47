package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/** Revokes the certificates of connections that are open. */
@Tag("ci")
final class RevocationIT {
    private static final Path REGISTRY =
            Path.of(
                    System.getProperty("quorate.base", ""),
                    "distribution/examples/service-registry/target/plugin/registry");
    private static final String CLOSING = "closing a connection whose certificate has been revoked";

    @RegisterExtension final Members members = Members.perTest();

    private Certificates ca;
    private Path crl;

    @BeforeEach
    void issueCertificates() throws Exception {
        Path directory = members.newDirectory("ca");
        ca = new Certificates(directory);
        for (String name : List.of("a", "b", "c", "admin", "app")) ca.issueForJdk(name);
        crl = directory.resolve("current.crl");
        revoke();
    }

    @Test
    void onlyTheStreamsOfTheRevokedClientEnd() throws Exception {
        Member member = create();
        member.start();
        String watch =
                "POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: 33\r\n\r\n{\"create_request\":{\"key\":\"YQ==\"}}";
        try (Socket app = send("app", member.clientPort(), watch);
                Socket admin = send("admin", member.clientPort(), watch)) {
            assertTrue(receives(app, "\"created\":true"));
            assertTrue(receives(admin, "\"created\":true"));

            revoke("app");

            assertFalse(receives(app, "events"));
            assertEquals(0, put(member));
            assertTrue(receives(admin, "events"));
        }
    }

    @Test
    void connectionToServicePluginsEnds() throws Exception {
        Path plugins = members.newDirectory("plugins");
        Files.createSymbolicLink(plugins.resolve("registry"), REGISTRY.toRealPath());
        int port = Member.freePort();
        Member member =
                create().addFlags(
                                "--plugins-dir=" + plugins,
                                "--service-plugin=registry",
                                "--service-timeout=10m",
                                "--listen-extension-urls=https://127.0.0.1:" + port);
        member.start();
        try (Socket app = send("app", port, "GET /none HTTP/1.1\r\nHost: localhost\r\n\r\n")) {
            assertTrue(receives(app, "HTTP/1.1 "));

            revoke("app");

            assertFalse(receives(app, "HTTP/1.1 "));
            member.awaitLog(CLOSING);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "rafthttp"})
    void revokedMemberLosesItsPeers(String transport) throws Exception {
        Cluster cluster = new Cluster(members, Binaries.quorate()).withTls(adminFlags());
        for (String name : List.of("a", "b", "c")) cluster.withMember(name, flags(name));
        for (String name : List.of("a", "b", "c")) {
            cluster.member(name).addFlags("--transport=" + transport);
        }
        // The revoked member does not know, so only the others can end its connections.
        Member c = cluster.member("c").addFlags("--peer-crl-file=");
        cluster.start();
        cluster.putAt(c, "key", "before");

        revoke("c");

        Wait.until(
                () -> cluster.etcdctlAt(c, "endpoint", "status").output().contains("no leader"),
                c::diagnostics);
        cluster.member("a").awaitLog(CLOSING);
        Wait.until(() -> put(cluster.member("a")) == 0, cluster::diagnostics);
        assertEquals(
                "",
                cluster.etcdctlAt(c, "get", "--consistency=s", "a", "--print-value-only").stdout());
    }

    private Member create() {
        return members.create("a", Binaries.quorate(), flags("a")).withTls();
    }

    private String[] flags(String name) {
        return new String[] {
            "--cert-file=" + ca.certificate(name),
            "--key-file=" + ca.key(name),
            "--trusted-ca-file=" + ca.ca(),
            "--client-crl-file=" + crl,
            "--peer-cert-file=" + ca.certificate(name),
            "--peer-key-file=" + ca.key(name),
            "--peer-trusted-ca-file=" + ca.ca(),
            "--peer-crl-file=" + crl
        };
    }

    private String[] adminFlags() {
        return new String[] {
            "--cacert=" + ca.ca(), "--cert=" + ca.certificate("admin"), "--key=" + ca.key("admin")
        };
    }

    private int put(Member member) {
        return new Cluster(members, Binaries.quorate())
                .withTls(adminFlags())
                .etcdctlAt(member, "put", "a", "after")
                .exitCode();
    }

    private void revoke(String... names) throws Exception {
        Files.move(Path.of(ca.revoke(names)), crl, StandardCopyOption.ATOMIC_MOVE);
    }

    private Socket send(String name, int port, String request) throws Exception {
        Socket socket = ca.sslContext(name).getSocketFactory().createSocket("127.0.0.1", port);
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write(request.getBytes(ISO_8859_1));
        return socket;
    }

    /** Returns true once the text has arrived, and false if the connection ends first. */
    private static boolean receives(Socket socket, String text) throws SocketTimeoutException {
        var received = new StringBuilder();
        try {
            while (received.indexOf(text) < 0) {
                int next = socket.getInputStream().read();
                if (next < 0) return false;
                received.append((char) next);
            }
            return true;
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException reset) {
            return false;
        }
    }
}
