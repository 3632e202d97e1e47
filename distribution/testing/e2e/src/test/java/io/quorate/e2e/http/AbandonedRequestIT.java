package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Checks that a request stays in the memory budget for as long as a handler holds it, even if its
 * client has gone. A token of a login that has not been applied makes the handler wait.
 */
final class AbandonedRequestIT {
    private static final int KEY_BYTES = 150_000;

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static Member member;
    private static JsonClient root;

    @BeforeAll
    static void start() {
        member =
                MEMBERS.start("m", Binaries.quorate(), "--bcrypt-cost=4", Member.LONG_TIMEOUT_FLAG);
        var client = new JsonClient(member);
        client.post("/v3/auth/user/add", "{'name':'root','password':'pw'}");
        client.post("/v3/auth/user/grant", "{'user':'root','role':'root'}");
        client.post("/v3/auth/enable", "{}");
        root = client.logIn("root", "pw");
    }

    @ParameterizedTest
    @CsvSource({
        "/console/query/history, key",
        "/v3/lock/lock, name",
        "/v3/election/campaign, name"
    })
    void requestIsChargedAfterItsClientHasDisconnected(String path, String field)
            throws IOException {
        try (Socket socket = sendWaitingRequest(path, field)) {
            disconnect(socket);
        }
        assertChargedUntilTheNextEntry();
    }

    @Test
    void requestOfAStreamIsChargedAfterItsClientHasDisconnected() throws IOException {
        try (Socket socket = sendWaitingRequest("/v3/election/observe", "name")) {
            // A stream that is cancelled earlier never reaches the handler.
            Cluster.await(() -> threadDump().contains("\"observe\""), member::diagnostics);
            disconnect(socket);
        }
        assertChargedUntilTheNextEntry();
    }

    private static String threadDump() {
        Path file = MEMBERS.newDirectory("dump").resolve("threads.txt");
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Exec.run(
                List.of(jcmd, "" + member.pid(), "Thread.dump_to_file", file.toString()),
                Map.of(),
                "");
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns when the member has closed the connection too. */
    private static void disconnect(Socket socket) throws IOException {
        socket.shutdownOutput();
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    private static Socket sendWaitingRequest(String path, String field) throws IOException {
        long appliedIndex = (long) member.metric("etcd_server_proposals_applied_total");
        String body = "{\"%s\":\"%s\"}".formatted(field, JsonClient.base64("k".repeat(KEY_BYTES)));
        String request =
                String.join(
                        "\r\n",
                        "POST " + path + " HTTP/1.1",
                        "Host: localhost",
                        "X-Quorate-Console: 1",
                        "Sec-Fetch-Site: same-origin",
                        "Authorization: token." + appliedIndex,
                        "Content-Length: " + body.length(),
                        "",
                        body);
        var socket = new Socket(InetAddress.getLoopbackAddress(), member.clientPort());
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        Cluster.await(() -> usedBytes() >= KEY_BYTES, member::diagnostics);
        return socket;
    }

    private static void assertChargedUntilTheNextEntry() {
        double chargedBytes = usedBytes();
        root.put("next", "entry");
        assertTrue(chargedBytes >= KEY_BYTES, () -> "only " + chargedBytes + " bytes are charged");
        Cluster.await(() -> usedBytes() < KEY_BYTES, member::diagnostics);
    }

    private static double usedBytes() {
        return member.metric("quorate_memory_used_bytes", "share=\"requests\"")
                + member.metric("quorate_memory_used_bytes", "share=\"connections\"");
    }
}
