package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Cluster;
import io.quorate.e2e.framework.Exec;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.testing.Wait;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks that a request stays in the memory budget for as long as a handler holds it, even if its
 * client has gone. A token of a login that has not been applied, or a lost quorum, makes the
 * handler wait.
 */
@Tag("ci")
final class AbandonedRequestIT {
    private static final int KEY_BYTES = 150_000;
    private static final int CONNECTIONS = 20;
    private static final int RST_STREAM = 3;
    private static final int PADDING_FIELDS = 10;
    private static final int PADDING_BYTES = 120;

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
            Wait.until(() -> threadDump().contains("\"observe\""), member::diagnostics);
            disconnect(socket);
        }
        assertChargedUntilTheNextEntry();
    }

    @Test
    void http2RequestAndItsConnectionAreChargedWhileTheyWaitForAQuorum() throws IOException {
        // The requests must not time out on a, and b keeps the first election short.
        Cluster cluster =
                new Cluster(MEMBERS, Binaries.quorate())
                        .withMember("a", Member.LONG_TIMEOUT_FLAG)
                        .withMember("b")
                        .start();
        Member server = cluster.member("a");
        cluster.awaitLeader();
        cluster.member("b").pause();
        // The fixed costs of a connection and a request, and two copies of the padding.
        long bytes = CONNECTIONS * (6_656L + (10 << 10) + 2 * PADDING_FIELDS * PADDING_BYTES);
        List<Socket> sockets = new ArrayList<>();
        for (int i = 0; i < CONNECTIONS; i++) {
            sockets.add(new Socket(InetAddress.getLoopbackAddress(), server.clientPort()));
            sockets.getLast().getOutputStream().write(http2Request("GET", "/readyz"));
        }
        // A request that is cancelled earlier never reaches the check that needs a quorum.
        cluster.await(() ->
                server.metric("etcd_server_healthchecks_total", "name=\"serializable_read\"")
                        == CONNECTIONS);

        for (Socket socket : sockets) {
            try (socket) {
                disconnect(socket);
            }
        }

        double chargedBytes = usedBytes(server);
        cluster.member("b").resume();
        assertTrue(chargedBytes >= bytes, () -> "only " + chargedBytes + " bytes are charged");
        cluster.await(() -> usedBytes(server) < bytes / 4.0);
    }

    @Test
    void http2RequestIsReleasedIfItsResponsePrecedesItsBody() throws IOException {
        for (int i = 0; i < CONNECTIONS; i++) {
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), member.clientPort())) {
                socket.getOutputStream().write(http2Request("POST", "/health"));
                var frames = new DataInputStream(socket.getInputStream());
                for (int type = -1; type != RST_STREAM; ) {
                    int lengthAndType = frames.readInt();
                    type = lengthAndType & 0xff;
                    frames.skipNBytes(5 + (lengthAndType >>> 8));
                }
            }
        }
        Wait.until(() -> usedBytes() < KEY_BYTES, member::diagnostics);
    }

    /** Returns the connection preface and a request head. Only a GET request ends its stream. */
    private static byte[] http2Request(String method, String path) {
        String fields =
                field(":method", method)
                        + field(":scheme", "http")
                        + field(":authority", "localhost")
                        + field(":path", path)
                        + field("x", "p".repeat(PADDING_BYTES)).repeat(PADDING_FIELDS);
        byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);
        ByteBuffer frames =
                ByteBuffer.allocate(preface.length + 2 * 9 + fields.length()).put(preface);
        // An empty SETTINGS frame, and HEADERS with END_HEADERS.
        frames.putInt(4).put((byte) 0).putInt(0);
        frames.putInt(fields.length() << 8 | 1)
                .put((byte) (method.equals("GET") ? 5 : 4))
                .putInt(1);
        return frames.put(fields.getBytes(US_ASCII)).array();
    }

    /** Encodes an HPACK literal whose strings are shorter than 127 characters. */
    private static String field(String name, String value) {
        return "\0" + (char) name.length() + name + (char) value.length() + value;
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
        Wait.until(() -> usedBytes() >= KEY_BYTES, member::diagnostics);
        return socket;
    }

    private static void assertChargedUntilTheNextEntry() {
        double chargedBytes = usedBytes();
        root.put("next", "entry");
        assertTrue(chargedBytes >= KEY_BYTES, () -> "only " + chargedBytes + " bytes are charged");
        Wait.until(() -> usedBytes() < KEY_BYTES, member::diagnostics);
    }

    private static double usedBytes() {
        return usedBytes(member);
    }

    private static double usedBytes(Member server) {
        return server.metric("quorate_memory_used_bytes", "share=\"requests\"")
                + server.metric("quorate_memory_used_bytes", "share=\"connections\"");
    }
}
