package io.quorate.transport.rafthttp;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.spi.plugin.Settings;
import io.quorate.spi.transport.Peer;
import io.quorate.spi.transport.RejectionReason;
import io.quorate.spi.transport.Transport;
import io.quorate.spi.transport.TransportEnv;
import io.quorate.spi.transport.TransportHandler;
import io.quorate.spi.transport.TransportMetrics;
import io.quorate.spi.transport.TransportTls;
import io.quorate.transport.common.ReceiveLimit;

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
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Tests the wire format. The test acts as etcd member b2, and the transport is member a1. */
@Timeout(120)
final class ProtocolTest {
    private static final String APPEND_HEX = "0803 10b201 18a101 2005";
    private static final String VOTE_HEX = "0805 10b201 18a101 2005";
    private static final String CLUSTER_HEADERS =
            "X-Etcd-Cluster-Id: c1\r\nX-Server-Version: 3.5.9\r\n";

    private final List<Closeable> openSockets = new ArrayList<>();
    private final BlockingQueue<String> handlerEvents = new LinkedBlockingQueue<>();
    private final ServerSocket etcdServerSocket =
            new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final Transport transport =
            new RaftHttpTransportProvider().open(new Env(), new Handler());

    ProtocolTest() throws IOException {
        etcdServerSocket.setSoTimeout(60_000);
        transport.putPeer(
                new Peer(0xb2, List.of("http://localhost:" + etcdServerSocket.getLocalPort())));
    }

    @AfterEach
    void close() throws IOException {
        transport.close();
        etcdServerSocket.close();
        for (Closeable socket : openSockets) socket.close();
    }

    @Test
    @Tag("PE-11")
    void streamRequestHasIdentityHeaders() throws Exception {
        HttpMessageHead request = acceptRequest("/raft/stream/message/a1").head();
        assertEquals("a1", request.header("X-Server-From"));
        assertEquals("b2", request.header("X-Raft-To"));
        assertEquals("c1", request.header("X-Etcd-Cluster-ID"));
        assertEquals("3.7.1", request.header("X-Server-Version"));
        assertEquals("3.0.0", request.header("X-Min-Cluster-Version"));
        assertEquals("http://one:1,http://two:2", request.header("X-PeerURLs"));
    }

    @Test
    @Tag("PE-05")
    void continuationFramesAreDecodedToFullMessages() throws Exception {
        String fullMessage = "0803 10a101 18b201 2005 2804 3007 3a04 10051808 4006";
        serveStream(
                "/raft/stream/msgapp/a1",
                "00 02"
                        + lengthPrefixed(fullMessage)
                        + "01"
                        + hexLong(2)
                        + lengthPrefixed("10051809")
                        + lengthPrefixed("1005180a")
                        + hexLong(8)
                        + "00 01"
                        + hexLong(0)
                        + hexLong(10));
        assertReceived(fullMessage);
        assertReceived("0803 10a101 18b201 2005 2805 3008 3a04 10051809 3a04 1005180a 4008");
        assertReceived("0803 10a101 18b201 2005 2805 300a 400a");
    }

    @Test
    @Tag("PE-05")
    void keepAlivesAreNotDeliveredToRaft() throws Exception {
        serveStream(
                "/raft/stream/message/a1",
                lengthPrefixed("0808")
                        + lengthPrefixed("0808 1000 1800 2000")
                        + lengthPrefixed("0808 10a101 18b201"));
        assertReceived("0808 10a101 18b201");
    }

    @Test
    @Tag("PE-05")
    void idleStreamsAreKeptAlive() throws Exception {
        assertArrayEquals(
                parseHex(lengthPrefixed("0808")), requestStream("message").body().readNBytes(10));
        assertEquals(0, requestStream("msgapp").body().read());
    }

    @Test
    @Tag("PE-05")
    void appendsUseMsgAppStreamOnceOpen() throws Exception {
        StreamType.Decoder messageDecoder =
                StreamType.MESSAGES.decoder(
                        requestStream("message").body(), 0xa1, 0xb2, reservation());
        transport.send(0xb2, parseHex(APPEND_HEX));
        assertArrayEquals(parseHex(APPEND_HEX), messageDecoder.next());

        StreamType.Decoder appendDecoder =
                StreamType.APPENDS.decoder(
                        requestStream("msgapp").body(), 0xa1, 0xb2, reservation());
        transport.send(0xb2, parseHex(APPEND_HEX));
        transport.send(0xb2, parseHex(VOTE_HEX));
        assertArrayEquals(parseHex(VOTE_HEX), messageDecoder.next());
        assertArrayEquals(parseHex(APPEND_HEX), appendDecoder.next());
    }

    @Test
    void blockedAppendStreamDoesNotDelayVotes() throws Exception {
        requestStream("msgapp");
        StreamType.Decoder messageDecoder =
                StreamType.MESSAGES.decoder(
                        requestStream("message").body(), 0xa1, 0xb2, reservation());
        byte[] largeAppend = Arrays.copyOf(parseHex(APPEND_HEX), 1 << 20);
        for (int i = 0; i < 1000; i++) transport.send(0xb2, largeAppend);
        transport.send(0xb2, parseHex(VOTE_HEX));
        assertArrayEquals(parseHex(VOTE_HEX), messageDecoder.next());
    }

    @Test
    void newStreamReplacesOldOne() throws Exception {
        StreamType.Decoder oldStream =
                StreamType.MESSAGES.decoder(
                        requestStream("message").body(), 0xa1, 0xb2, reservation());
        StreamType.Decoder newStream =
                StreamType.MESSAGES.decoder(
                        requestStream("message").body(), 0xa1, 0xb2, reservation());
        assertThrows(EOFException.class, oldStream::next);
        transport.send(0xb2, parseHex(VOTE_HEX));
        assertArrayEquals(parseHex(VOTE_HEX), newStream.next());
    }

    @Test
    @Tag("PE-04")
    void postedMessageIsDelivered() throws Exception {
        assertResponse(
                "204 ",
                sendRequest("POST /raft", senderHeaders("b2") + "Content-Length: 2\r\n", "hi"));
        assertReceived("6869");
        assertResponse("405 Method Not Allowed", sendRequest("GET /raft", senderHeaders("b2"), ""));
    }

    @Test
    void messageAboveReceiveLimitIsRejectedBeforeItIsRead() throws Exception {
        Exchange response =
                sendRequest(
                        "POST /raft/snapshot",
                        senderHeaders("b2") + "Content-Length: 8\r\n",
                        "\0\0\0\0\0\20\0\1");
        assertEquals(400, response.head().status());
        assertTrue(response.body().readText().contains("1048577 bytes"));
    }

    @Test
    void requestsWithBrowserHeadersAreRejected() throws Exception {
        for (String header : List.of("Origin: null\r\n", "Accept-Language: en\r\n")) {
            assertEquals(400, sendRequest("GET /raft/probing", header, "").head().status());
        }
    }

    @Test
    @Tag("PE-06")
    void snapshotIsAcceptedOnlyWithLastChunk() throws Exception {
        String headers = senderHeaders("b2") + "Transfer-Encoding: chunked\r\n";
        String chunks = "b\r\n\0\0\0\0\0\0\0\1mfi\r\n2\r\nle\r\n";
        assertEquals(500, sendRequest("POST /raft/snapshot", headers, chunks).head().status());
        assertNull(handlerEvents.poll());
        assertResponse("204 ", sendRequest("POST /raft/snapshot", headers, chunks + "0\r\n\r\n"));
        assertEquals("snapshot m of file", handlerEvents.take());
    }

    @Test
    @Tag("PE-12")
    @Tag("PE-13")
    @Tag("PE-14")
    @Tag("PE-15")
    void rejectionsUseEtcdStatusCodesAndBodies() throws Exception {
        String streamRequestPrefix = "GET /raft/stream/message/";
        assertResponse(
                "412 cluster ID mismatch",
                sendRequest(
                        streamRequestPrefix + "b2", senderHeaders("b2").replace("c1", "c2"), ""));
        assertResponse(
                "412 incompatible version",
                sendRequest(
                        streamRequestPrefix + "b2", senderHeaders("b2").replace("3.5", "2.3"), ""));
        assertResponse(
                "412 to field mismatch",
                sendRequest(
                        streamRequestPrefix + "b2", senderHeaders("b2") + "X-Raft-To: a2\r\n", ""));
        assertResponse(
                "404 error sender not found",
                sendRequest(streamRequestPrefix + "b3", senderHeaders("b3"), ""));
        assertResponse(
                "404 invalid path",
                sendRequest(streamRequestPrefix + "b2", senderHeaders("b3"), ""));
        assertResponse(
                "410 removed member",
                sendRequest(streamRequestPrefix + "dead", senderHeaders("dead"), ""));
        assertEquals(403, sendRequest("POST /raft", senderHeaders("dead"), "").head().status());
    }

    @Test
    @Tag("PE-13")
    void removalIsAcceptedOnlyFromOwnCluster() throws Exception {
        acceptRequest("/raft/stream/message/a1").write("HTTP/1.1 410 Gone\r\n\r\n");
        assertEquals("OTHER_TRANSPORT", handlerEvents.take());
        acceptRequest("/raft/stream/message/a1")
                .write("HTTP/1.1 410 Gone\r\n" + CLUSTER_HEADERS + "\r\n");
        assertEquals("REMOVED", handlerEvents.take());
    }

    /** A connection whose first message head has been read. */
    private record Exchange(Socket socket, HttpMessageHead head) {
        HttpBodyInputStream body() throws IOException {
            return new HttpBodyInputStream(head, socket.getInputStream());
        }

        void write(String text) throws IOException {
            socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        }
    }

    private Exchange readExchange(Socket socket) throws IOException {
        openSockets.add(socket);
        socket.setSoTimeout(60_000);
        return new Exchange(socket, HttpMessageHead.read(socket.getInputStream()));
    }

    private Exchange acceptRequest(String path) throws IOException {
        while (true) {
            Exchange exchange = readExchange(etcdServerSocket.accept());
            if (exchange.head().startLine().equals("GET " + path + " HTTP/1.1")) return exchange;
        }
    }

    /** Serves the requested stream, with each byte in its own chunk. */
    private void serveStream(String path, String hex) throws IOException {
        Exchange exchange = acceptRequest(path);
        exchange.write(
                "HTTP/1.1 200 OK\r\n" + CLUSTER_HEADERS + "Transfer-Encoding: chunked\r\n\r\n");
        for (byte b : parseHex(hex)) exchange.write("1\r\n" + (char) (b & 0xff) + "\r\n");
    }

    private Exchange requestStream(String streamType) throws IOException {
        return sendRequest(
                "GET /raft/stream/" + streamType + "/b2",
                senderHeaders("b2") + "X-Raft-To: a1\r\n",
                "");
    }

    private Exchange sendRequest(String methodAndPath, String headers, String body)
            throws IOException {
        InetSocketAddress address = transport.addresses().getFirst();
        Socket socket = new Socket(address.getAddress(), address.getPort());
        socket.getOutputStream()
                .write(
                        (methodAndPath + " HTTP/1.1\r\n" + headers + "\r\n" + body)
                                .getBytes(ISO_8859_1));
        if (!body.isEmpty()) socket.shutdownOutput();
        return readExchange(socket);
    }

    private static String senderHeaders(String id) {
        return CLUSTER_HEADERS + "X-Server-From: " + id + "\r\nX-Peerurls: http://localhost:1\r\n";
    }

    private static void assertResponse(String expected, Exchange exchange) throws IOException {
        assertEquals(expected, exchange.head().status() + " " + exchange.body().readText());
    }

    private void assertReceived(String hex) throws InterruptedException {
        assertEquals("b2: " + hex.replace(" ", ""), handlerEvents.take());
    }

    private static String lengthPrefixed(String hex) {
        return hexLong(parseHex(hex).length) + hex;
    }

    private static String hexLong(long number) {
        return "%016x".formatted(number);
    }

    private static byte[] parseHex(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    private static final class Env implements TransportEnv {
        @Override
        public int maxReceiveBytes() {
            return 1 << 20;
        }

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
        public List<InetSocketAddress> listenAddresses() {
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
        public Optional<RejectionReason> admit(Peer from) {
            return from.memberId() == 0xdead
                    ? Optional.of(RejectionReason.REMOVED)
                    : Optional.empty();
        }

        @Override
        public void onMessage(long from, byte[] message) {
            handlerEvents.add(Long.toHexString(from) + ": " + HexFormat.of().formatHex(message));
        }

        @Override
        public void onSnapshot(long from, byte[] header, InputStream body) throws IOException {
            handlerEvents.add(
                    "snapshot %s of %s"
                            .formatted(
                                    new String(header, UTF_8),
                                    new String(body.readAllBytes(), UTF_8)));
        }

        @Override
        public void onUnreachable(long to) {}

        @Override
        public void onRejected(long memberId, RejectionReason reason, String explanation) {
            handlerEvents.add(reason.name());
        }
    }

    private static ReceiveLimit.Reservation reservation() {
        return new ReceiveLimit(512 << 20, Duration.ZERO).newReservation(() -> {});
    }
}
