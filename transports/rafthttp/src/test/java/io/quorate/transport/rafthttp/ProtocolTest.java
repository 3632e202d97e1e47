package io.quorate.transport.rafthttp;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.Refusal;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportTls;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** The bytes on the wire. The test plays member b2 of etcd by hand; member a1 is the transport. */
@Timeout(120)
final class ProtocolTest {
    private static final String APPEND = "0803 10b201 18a101 2005";
    private static final String VOTE = "0805 10b201 18a101 2005";
    private static final String OF_CLUSTER = "X-Etcd-Cluster-Id: c1\r\nX-Server-Version: 3.5.9\r\n";

    private final List<Closeable> open = new ArrayList<>();
    private final BlockingQueue<String> heard = new LinkedBlockingQueue<>();
    private final ServerSocket etcd = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Transport transport =
            new RaftHttpTransportProvider().open(new Env(), new Handler());

    ProtocolTest() throws IOException {
        etcd.setSoTimeout(60_000);
        transport.put(new Peer(0xb2, List.of("http://localhost:" + etcd.getLocalPort())));
    }

    @AfterEach
    void close() throws IOException {
        transport.close();
        etcd.close();
        for (Closeable socket : open) socket.close();
    }

    @Test
    @Tag("PE-11")
    void aRequestForAStreamSaysWhatThisMemberIs() throws Exception {
        Head request = asked("/raft/stream/message/a1").head();
        assertEquals("a1", request.field("X-Server-From"));
        assertEquals("b2", request.field("X-Raft-To"));
        assertEquals("c1", request.field("X-Etcd-Cluster-ID"));
        assertEquals("3.7.1", request.field("X-Server-Version"));
        assertEquals("3.0.0", request.field("X-Min-Cluster-Version"));
        assertEquals("http://one:1,http://two:2", request.field("X-PeerURLs"));
    }

    @Test
    @Tag("PE-05")
    void appendsThatContinueTheLastOneAreMadeWhole() throws Exception {
        String whole = "0803 10a101 18b201 2005 2804 3007 3a04 10051808 4006";
        stream(
                "/raft/stream/msgapp/a1",
                "00 02"
                        + framed(whole)
                        + "01"
                        + number(2)
                        + framed("10051809")
                        + framed("1005180a")
                        + number(8)
                        + "00 01"
                        + number(0)
                        + number(10));
        assertHeard(whole);
        assertHeard("0803 10a101 18b201 2005 2805 3008 3a04 10051809 3a04 1005180a 4008");
        assertHeard("0803 10a101 18b201 2005 2805 300a 400a");
    }

    @Test
    @Tag("PE-05")
    void heartbeatsOfTheStreamItselfDoNotReachRaft() throws Exception {
        stream(
                "/raft/stream/message/a1",
                framed("0808") + framed("0808 1000 1800 2000") + framed("0808 10a101 18b201"));
        assertHeard("0808 10a101 18b201");
    }

    @Test
    @Tag("PE-05")
    void idleStreamsAreKeptAlive() throws Exception {
        assertArrayEquals(bytes(framed("0808")), subscribe("message").body().readNBytes(10));
        assertEquals(0, subscribe("msgapp").body().read());
    }

    @Test
    @Tag("PE-05")
    void appendsTakeTheirOwnStreamOnceThereIsOne() throws Exception {
        Lane.Reader messages = Lane.MESSAGES.reader(subscribe("message").body(), 0xa1, 0xb2);
        transport.send(0xb2, bytes(APPEND));
        assertArrayEquals(bytes(APPEND), messages.next());

        Lane.Reader appends = Lane.APPENDS.reader(subscribe("msgapp").body(), 0xa1, 0xb2);
        transport.send(0xb2, bytes(APPEND));
        transport.send(0xb2, bytes(VOTE));
        assertArrayEquals(bytes(VOTE), messages.next());
        assertArrayEquals(bytes(APPEND), appends.next());
    }

    @Test
    void appendsThatAreNotReadHoldUpNoVote() throws Exception {
        subscribe("msgapp");
        Lane.Reader messages = Lane.MESSAGES.reader(subscribe("message").body(), 0xa1, 0xb2);
        byte[] large = Arrays.copyOf(bytes(APPEND), 1 << 20);
        for (int i = 0; i < 1000; i++) transport.send(0xb2, large);
        transport.send(0xb2, bytes(VOTE));
        assertArrayEquals(bytes(VOTE), messages.next());
    }

    @Test
    void aNewStreamTakesThePlaceOfTheOldOne() throws Exception {
        Lane.Reader old = Lane.MESSAGES.reader(subscribe("message").body(), 0xa1, 0xb2);
        Lane.Reader fresh = Lane.MESSAGES.reader(subscribe("message").body(), 0xa1, 0xb2);
        assertThrows(EOFException.class, old::next);
        transport.send(0xb2, bytes(VOTE));
        assertArrayEquals(bytes(VOTE), fresh.next());
    }

    @Test
    @Tag("PE-04")
    void aPostedMessageIsTaken() throws Exception {
        assertAnswer("204 ", ask("POST /raft", from("b2") + "Content-Length: 2\r\n", "hi"));
        assertHeard("6869");
        assertAnswer("405 Method Not Allowed", ask("GET /raft", from("b2"), ""));
    }

    @Test
    void requestsWithBrowserHeadersAreRejected() throws Exception {
        for (String header : List.of("Origin: null\r\n", "Accept-Language: en\r\n")) {
            assertEquals(400, ask("GET /raft/probing", header, "").head().status());
        }
    }

    @Test
    @Tag("PE-06")
    void aSnapshotIsTakenOnlyWithItsLastChunk() throws Exception {
        String fields = from("b2") + "Transfer-Encoding: chunked\r\n";
        String chunks = "b\r\n\0\0\0\0\0\0\0\1mfi\r\n2\r\nle\r\n";
        assertEquals(500, ask("POST /raft/snapshot", fields, chunks).head().status());
        assertNull(heard.poll());
        assertAnswer("204 ", ask("POST /raft/snapshot", fields, chunks + "0\r\n\r\n"));
        assertEquals("snapshot m of file", heard.take());
    }

    @Test
    @Tag("PE-12")
    @Tag("PE-13")
    @Tag("PE-14")
    @Tag("PE-15")
    void refusalsHaveTheStatusesAndWordsThatEtcdLooksFor() throws Exception {
        String get = "GET /raft/stream/message/";
        assertAnswer(
                "412 cluster ID mismatch", ask(get + "b2", from("b2").replace("c1", "c2"), ""));
        assertAnswer(
                "412 incompatible version", ask(get + "b2", from("b2").replace("3.5", "2.3"), ""));
        assertAnswer(
                "412 to field mismatch", ask(get + "b2", from("b2") + "X-Raft-To: a2\r\n", ""));
        assertAnswer("404 error sender not found", ask(get + "b3", from("b3"), ""));
        assertAnswer("404 invalid path", ask(get + "b2", from("b3"), ""));
        assertAnswer("410 removed member", ask(get + "dead", from("dead"), ""));
        assertEquals(403, ask("POST /raft", from("dead"), "").head().status());
    }

    @Test
    void onlyItsOwnClusterCanTellAMemberThatItWasRemoved() throws Exception {
        asked("/raft/stream/message/a1").write("HTTP/1.1 410 Gone\r\n\r\n");
        assertEquals("OTHER_TRANSPORT", heard.take());
        asked("/raft/stream/message/a1").write("HTTP/1.1 410 Gone\r\n" + OF_CLUSTER + "\r\n");
        assertEquals("REMOVED", heard.take());
    }

    /** A connection whose first head was read. */
    private record Call(Socket socket, Head head) {
        Body body() throws IOException {
            return new Body(head, socket.getInputStream());
        }

        void write(String text) throws IOException {
            socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        }
    }

    private Call call(Socket socket) throws IOException {
        open.add(socket);
        socket.setSoTimeout(60_000);
        return new Call(socket, Head.read(socket.getInputStream()));
    }

    private Call asked(String path) throws IOException {
        while (true) {
            Call call = call(etcd.accept());
            if (call.head().line().equals("GET " + path + " HTTP/1.1")) return call;
        }
    }

    /** Gives the stream that is asked for, with each byte in a chunk of its own. */
    private void stream(String path, String hex) throws IOException {
        Call call = asked(path);
        call.write("HTTP/1.1 200 OK\r\n" + OF_CLUSTER + "Transfer-Encoding: chunked\r\n\r\n");
        for (byte b : bytes(hex)) call.write("1\r\n" + (char) (b & 0xff) + "\r\n");
    }

    private Call subscribe(String lane) throws IOException {
        return ask("GET /raft/stream/" + lane + "/b2", from("b2") + "X-Raft-To: a1\r\n", "");
    }

    private Call ask(String line, String fields, String body) throws IOException {
        InetSocketAddress address = transport.addresses().getFirst();
        Socket socket = new Socket(address.getAddress(), address.getPort());
        socket.getOutputStream()
                .write((line + " HTTP/1.1\r\n" + fields + "\r\n" + body).getBytes(ISO_8859_1));
        if (!body.isEmpty()) socket.shutdownOutput();
        return call(socket);
    }

    private static String from(String id) {
        return OF_CLUSTER + "X-Server-From: " + id + "\r\nX-Peerurls: http://localhost:1\r\n";
    }

    private static void assertAnswer(String expected, Call call) throws IOException {
        assertEquals(expected, call.head().status() + " " + call.body().text());
    }

    private void assertHeard(String hex) throws InterruptedException {
        assertEquals("b2: " + hex.replace(" ", ""), heard.take());
    }

    private static String framed(String hex) {
        return number(bytes(hex).length) + hex;
    }

    private static String number(long number) {
        return "%016x".formatted(number);
    }

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    private static final class Env implements TransportEnv {
        @Override
        public long clusterId() {
            return 0xc1;
        }

        @Override
        public Peer self() {
            return new Peer(0xa1, List.of("http://one:1", "http://two:2"));
        }

        @Override
        public String version() {
            return "3.7.1";
        }

        @Override
        public List<InetSocketAddress> listen() {
            return List.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        }

        @Override
        public Settings settings() {
            return new Settings(
                    "transport",
                    Map.of("ping-interval", "50ms", "idle-timeout", "2m", "connect-timeout", "1m"));
        }

        @Override
        public Optional<TransportTls> tls() {
            return Optional.empty();
        }

        @Override
        public TransportMetrics metrics() {
            return TransportMetrics.NONE;
        }
    }

    private final class Handler implements TransportHandler {
        @Override
        public Optional<Refusal> admit(Peer from) {
            return from.memberId() == 0xdead ? Optional.of(Refusal.REMOVED) : Optional.empty();
        }

        @Override
        public void received(long from, byte[] message) {
            heard.add(Long.toHexString(from) + ": " + HexFormat.of().formatHex(message));
        }

        @Override
        public void snapshot(long from, byte[] header, InputStream body) throws IOException {
            heard.add(
                    "snapshot %s of %s"
                            .formatted(
                                    new String(header, UTF_8),
                                    new String(body.readAllBytes(), UTF_8)));
        }

        @Override
        public void unreachable(long to) {}

        @Override
        public void refused(long memberId, Refusal reason, String explanation) {
            heard.add(reason.name());
        }
    }
}
