package io.quorate.engine.server.network;

import static io.quorate.engine.settings.SecuritySettings.PEER_CERT_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_KEY_FILE;
import static io.quorate.engine.settings.SecuritySettings.PEER_TRUSTED_CA_FILE;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.MemberUrl;
import io.quorate.api.tls.pem.Pem;
import io.quorate.engine.server.TestConfigs;
import io.quorate.spi.transport.TransportTls;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

final class ServerTlsTest {
    private static final String HERE = "127.0.0.1";
    private static final String ELSEWHERE = "192.0.2.9";

    @Test
    void enginesOfTransportsAndOfPendingMembersCheckBothAddresses(@TempDir Path directory)
            throws Exception {
        writeKeyPair(directory);
        String certificate = directory.resolve("cert.pem").toString();
        ServerTls tls =
                ServerTls.of(
                        TestConfigs.member(
                                        "a",
                                        directory,
                                        Map.of("a", MemberUrl.parse("https://127.0.0.1:2380")))
                                .with(PEER_CERT_FILE, certificate)
                                .with(PEER_KEY_FILE, directory.resolve("key.pem").toString())
                                .with(PEER_TRUSTED_CA_FILE, certificate));
        TransportTls transport = tls.forTransport().orElseThrow();
        SSLContext client = transport.client();
        for (SSLContext server :
                List.of(transport.server(), tls.peer().orElseThrow().listenerContext("rejected"))) {
            assertTrue(connects(client, HERE, server, HERE));
            assertThrows(SSLException.class, () -> connects(client, ELSEWHERE, server, HERE));
            assertThrows(SSLException.class, () -> connects(client, HERE, server, ELSEWHERE));
        }
    }

    /** Performs a handshake in memory, and returns whether data arrives. */
    private static boolean connects(
            SSLContext client, String serverHost, SSLContext server, String clientHost)
            throws SSLException {
        SSLEngine[] ends = {
            client.createSSLEngine(serverHost, 1), server.createSSLEngine(clientHost, 1)
        };
        ends[0].setUseClientMode(true);
        ends[1].setUseClientMode(false);
        ByteBuffer[] sent = {ByteBuffer.allocate(1 << 16), ByteBuffer.allocate(1 << 16)};
        ByteBuffer received = ByteBuffer.allocate(1 << 16);
        for (int step = 0; step < 60; step++) {
            int i = step % 2;
            ends[i].wrap(ByteBuffer.allocate(1), sent[i]);
            ends[i].unwrap(sent[1 - i].flip(), received);
            sent[1 - i].compact();
            Runnable task = ends[i].getDelegatedTask();
            if (task != null) task.run();
        }
        return received.position() > 0;
    }

    /** Unlike a certificate of automatic TLS, this one is also valid for a client. */
    private static void writeKeyPair(Path directory) throws Exception {
        Path file = directory.resolve("a.p12");
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        String options =
                "-genkeypair -alias a -keyalg EC -dname CN=a -storepass changeit -ext san=ip:"
                        + HERE;
        var command = new ArrayList<>(List.of(keytool.toString(), "-keystore", file.toString()));
        command.addAll(List.of(options.split(" ")));
        assertEquals(0, new ProcessBuilder(command).start().waitFor());
        char[] password = "changeit".toCharArray();
        KeyStore store = KeyStore.getInstance(file.toFile(), password);
        Files.writeString(
                directory.resolve("cert.pem"),
                Pem.block("CERTIFICATE", store.getCertificate("a").getEncoded()));
        Files.writeString(
                directory.resolve("key.pem"),
                Pem.block("PRIVATE KEY", store.getKey("a", password).getEncoded()));
    }
}
