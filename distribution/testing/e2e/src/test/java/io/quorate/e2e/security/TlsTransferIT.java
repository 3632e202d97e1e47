package io.quorate.e2e.security;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Tests that a TLS client connection loses no data, either in the client's first write or during a
 * TLS key update.
 */
@Tag("nightly")
final class TlsTransferIT {
    /** About 1 MB, far above the 64 KiB that a client may send before the server's SETTINGS. */
    private static final String LARGE_VALUE =
            IntStream.range(0, 150_000)
                    .mapToObj(Integer::toString)
                    .collect(Collectors.joining(","));

    @RegisterExtension final Members members = Members.perTest();

    private Certificates certificates;
    private Member member;

    @Test
    void grpcOnlyPortTransfersLargeValuesForTheCertificateUser() throws Exception {
        createMember()
                .addFlags("--listen-client-http-urls=https://127.0.0.1:" + Member.freePort())
                .start();
        assertLargeValueRoundTrips();
        etcdctl("", "user", "add", "root", "--no-password");
        etcdctl("", "user", "grant-role", "root", "root");
        etcdctl("", "auth", "enable");
        assertLargeValueRoundTrips();
        assertNoReverseLookup();
    }

    /**
     * Asserts that the log names the client by IP address. A reverse DNS lookup, which would delay
     * every handshake, would log "localhost" instead.
     */
    private void assertNoReverseLookup() throws IOException {
        try (Socket plaintextSocket = new Socket("127.0.0.1", member.clientPort())) {
            plaintextSocket
                    .getOutputStream()
                    .write("GET / HTTP/1.1\r\n".getBytes(StandardCharsets.US_ASCII));
            member.awaitLog("\"remote-addr\":\"127.0.0.1:" + plaintextSocket.getLocalPort() + '"');
        }
    }

    /**
     * By default the JDK updates its TLS keys every 128 GiB. This test lowers the limit to 128 KiB.
     */
    @Test
    void responsesSurviveKeyUpdates() throws Exception {
        assertTrue(startsKeyUpdates("-Dquorate.tls.keyUpdates=true"));
    }

    @Test
    void memberStartsNoKeyUpdateByDefault() throws Exception {
        assertFalse(startsKeyUpdates(""));
    }

    /** Transfers more than the key limit, and returns whether the member sent a key update. */
    private boolean startsKeyUpdates(String javaOptions) throws Exception {
        Path securityFile = members.newDirectory("security").resolve("java.security");
        Files.writeString(
                securityFile,
                "jdk.tls.keyLimits=AES/GCM/NoPadding KeyUpdate 2^17,"
                        + " ChaCha20-Poly1305 KeyUpdate 2^17\n");
        createMember()
                .withEnv(
                        "QUORATE_JAVA_OPTS",
                        javaOptions
                                + " -Djavax.net.debug=ssl,handshake -Djava.security.properties="
                                + securityFile)
                .start();
        assertLargeValueRoundTrips();
        member.stop();
        return member.log().contains("Produced KeyUpdate");
    }

    private Member createMember() throws Exception {
        certificates = new Certificates(members.newDirectory("certificates"));
        certificates.issue("root");
        member =
                members.create("tls", Binaries.quorate(), "--client-cert-auth")
                        .addFlags("--peer-cert-file=" + certificates.certificate("root"))
                        .addFlags("--peer-key-file=" + certificates.key("root"))
                        .withTls()
                        .addFlags("--cert-file=" + certificates.certificate("root"))
                        .addFlags("--key-file=" + certificates.key("root"))
                        .addFlags("--trusted-ca-file=" + certificates.ca());
        return member;
    }

    private void assertLargeValueRoundTrips() {
        etcdctl(LARGE_VALUE, "put", "key");
        String actualValue = etcdctl("", "get", "key", "--print-value-only").strip();
        assertTrue(
                LARGE_VALUE.equals(actualValue),
                "read " + actualValue.length() + " of " + LARGE_VALUE.length());
    }

    private String etcdctl(String stdin, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Binaries.etcdctl37().toString());
        command.add("--endpoints=" + member.endpoint());
        command.add("--cacert=" + certificates.ca());
        command.add("--cert=" + certificates.certificate("root"));
        command.add("--key=" + certificates.key("root"));
        command.addAll(List.of("--dial-timeout=30s", "--command-timeout=30s"));
        command.addAll(List.of(arguments));
        return Exec.run(command, Map.of(), stdin).output();
    }
}
