package io.quorate.e2e.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;

import io.quorate.api.proto.DeleteRangeRequest;
import io.quorate.api.proto.PutRequest;
import io.quorate.api.proto.TxnRequest;
import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.EtcdClient;
import io.quorate.e2e.framework.Member;
import io.quorate.e2e.framework.Members;
import io.quorate.e2e.framework.RawHttpConnection;
import io.quorate.testing.Certificates;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Checks how streamed JSON messages are divided into HTTP/1.1 chunks, HTTP/2 frames and WebSocket
 * frames, because clients parse each of them. etcd must pass the same assertions.
 */
@Tag("nightly")
final class JsonFramingIT {
    private static final List<Integer> VALUE_SIZES = List.of(0, 10_000, 30_000, 40_000, 1 << 20, 1);

    @RegisterExtension static final Members MEMBERS = Members.perClass();

    private static final List<Server> SERVERS = new ArrayList<>();
    private static Certificates certificates;

    private enum Transport {
        HTTP_1_0,
        HTTP_1_1,
        HTTP_1_1_TLS,
        HTTP_2_TLS,
        WEBSOCKET
    }

    private record Server(Member member, int tlsPort, EtcdClient client) {
        void put(String key, int valueBytes) {
            client.kvBlocking.put(putRequest(key, valueBytes));
        }
    }

    @BeforeAll
    static void startServers() throws Exception {
        certificates = new Certificates(MEMBERS.newDirectory("keys"));
        certificates.issueForJdk("server");
        startServer("etcd", Binaries.etcd37());
        startServer("quorate", Binaries.quorate());
    }

    private static void startServer(String name, Path executable) {
        int tlsPort = Member.freePort();
        Member member = MEMBERS.create(name, executable);
        member.addFlags(
                        "--listen-client-urls=http://%s,https://127.0.0.1:%d"
                                .formatted(member.endpoint(), tlsPort),
                        "--cert-file=" + certificates.certificate("server"),
                        "--key-file=" + certificates.key("server"))
                .start();
        SERVERS.add(new Server(member, tlsPort, new EtcdClient(member)));
    }

    @AfterAll
    static void closeClients() {
        SERVERS.forEach(server -> server.client.close());
    }

    @ParameterizedTest
    @EnumSource
    void watchResponsesOfAnySizeAreNeitherSplitNorMerged(Transport transport) throws Exception {
        String prefix = "sizes/" + transport + "/";
        String request =
                "{\"create_request\":{\"key\":\"%s\",\"range_end\":\"%s\",\"prev_kv\":true}}"
                        .formatted(base64(prefix), base64(prefix + "~"));
        for (Server server : SERVERS) {
            try (var stream = new Stream(server, transport, "/v3/watch", request)) {
                assertTrue(stream.readMessage().contains("\"created\":true"));
                for (int size : VALUE_SIZES) {
                    server.put(prefix + "key", size);
                    assertTrue(stream.readMessage().length() > size);
                }
                // Messages with many events, which Quorate reads from the store in pages.
                for (int batch = 0; batch < 10; batch++) {
                    var txn = TxnRequest.newBuilder();
                    for (int i = 0; i < 100; i++) {
                        txn.addSuccessBuilder()
                                .setRequestPut(putRequest(prefix + batch + "/" + i, 7 * i));
                    }
                    server.client.kvBlocking.txn(txn.build());
                    assertEquals(100, count("\"kv\"", stream.readMessage()));
                }
                server.client.kvBlocking.deleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(prefix))
                                .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                                .build());
                assertEquals(1001, count("\"prev_kv\"", stream.readMessage()));
            }
        }
    }

    /** Four watches with IDs of one to four digits produce bursts, and every length in a range. */
    @ParameterizedTest
    @EnumSource
    void newlineIsSeparateFromMessagesThatFillTheBuffer(Transport transport) throws Exception {
        String key = "newline/" + transport;
        String create = "{\"create_request\":{\"key\":\"%s\",\"watch_id\":%d}}";
        List<String> requests =
                IntStream.of(1, 10, 100, 1000)
                        .mapToObj(id -> create.formatted(base64(key), id))
                        .toList();
        for (Server server : SERVERS) {
            // The stream of each watch.
            List<Stream> streams = new ArrayList<>();
            try {
                if (readsWholeBody(server, transport)) {
                    String body = String.join("", requests);
                    var shared = new Stream(server, transport, "/v3/watch", body);
                    streams.addAll(Collections.nCopies(requests.size(), shared));
                } else {
                    for (String request : requests) {
                        streams.add(new Stream(server, transport, "/v3/watch", request));
                    }
                }
                for (Stream stream : streams) stream.readMessage();
                int limit = streams.getFirst().bufferBytes();
                Set<Integer> lengths = new TreeSet<>();
                for (int size = (limit - 360) / 4 * 3; size < (limit - 160) / 4 * 3; size += 3) {
                    server.put(key, size);
                    for (Stream stream : streams) lengths.add(stream.readMessage().length());
                }
                assertTrue(lengths.containsAll(List.of(limit - 1, limit)), lengths::toString);
            } finally {
                for (Stream stream : streams) stream.close();
            }
        }
    }

    /**
     * Over HTTP/1, etcd 3.7.5 discards the rest of the body once it sends its first response. It
     * may therefore miss any request after the first.
     */
    private static boolean readsWholeBody(Server server, Transport transport) {
        return server != SERVERS.getFirst()
                || transport == Transport.HTTP_2_TLS
                || transport == Transport.WEBSOCKET;
    }

    @ParameterizedTest
    @EnumSource
    void otherStreamsAreFramedLikeWatches(Transport transport) throws Exception {
        String name = "election/" + transport;
        for (Server server : SERVERS) {
            int count = readsWholeBody(server, transport) ? 20 : 1;
            String renewals = "{\"ID\":1}".repeat(count);
            try (var stream = new Stream(server, transport, "/v3/lease/keepalive", renewals)) {
                for (int i = 0; i < count; i++) stream.readMessage();
            }
            // In etcd, a WebSocket call with a single request waits forever for further ones.
            if (transport == Transport.WEBSOCKET && server == SERVERS.getFirst()) continue;
            server.put(name + "/leader", 100_000);
            String observe = "{\"name\":\"" + base64(name) + "\"}";
            try (var stream = new Stream(server, transport, "/v3/election/observe", observe)) {
                assertTrue(stream.readMessage().length() > 100_000);
            }
            try (var stream = new Stream(server, transport, "/v3/maintenance/snapshot", "{}")) {
                int blobs = 0;
                while (stream.readMessage().contains("remaining_bytes")) blobs++;
                assertTrue(blobs > 2);
            }
        }
    }

    @Test
    void v2EventIsOneChunkWithItsNewline() throws IOException {
        for (Path executable : List.of(Binaries.etcd34(), Binaries.quorate())) {
            String name = executable.equals(Binaries.quorate()) ? "quorate-v2" : "etcd-v2";
            int port = MEMBERS.start(name, executable, "--enable-v2").clientPort();
            try (var watch = new RawHttpConnection(port);
                    var writer = new RawHttpConnection(port)) {
                watch.send("GET", "/v2/keys/key?wait=true&stream=true", "", "");
                watch.readHead();
                for (int size : VALUE_SIZES) {
                    String value = "v".repeat(size);
                    String form = "Content-Type: application/x-www-form-urlencoded\r\n";
                    writer.send("PUT", "/v2/keys/key", form, "value=" + value);
                    writer.readHead();
                    writer.readBody();
                    String chunk = watch.readChunk();
                    assertTrue(
                            chunk.startsWith("{\"action\"")
                                    && chunk.endsWith("}}\n")
                                    && chunk.contains("\"" + value + "\""),
                            () -> name + " split an event with a value of " + size + " bytes");
                }
            }
        }
    }

    private static PutRequest putRequest(String key, int valueBytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(ISO_8859_1));
    }

    private static int count(String part, String text) {
        return (text.length() - text.replace(part, "").length()) / part.length();
    }

    /** A streaming call on its own connection. */
    private static final class Stream implements AutoCloseable {
        private static final int DATA = 0;
        private static final int HEADERS = 1;
        private static final int SETTINGS = 4;
        private static final int WINDOW_UPDATE = 8;
        private static final int END_STREAM = 1;
        private static final int END_HEADERS = 4;
        private static final int FINAL_TEXT_FRAME = 0x81;

        private final String name;
        private final Transport transport;
        private final Socket socket;
        private final DataInputStream in;
        private final DataOutputStream out;

        Stream(Server server, Transport transport, String path, String body) throws Exception {
            this.name = server.member.name();
            this.transport = transport;
            socket = connect(server);
            socket.setSoTimeout(60_000);
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            var request = new ByteArrayOutputStream();
            out = new DataOutputStream(request);
            switch (transport) {
                case HTTP_2_TLS -> writeHttp2Request(path, body);
                case WEBSOCKET ->
                        out.writeBytes(
                                "GET %s HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\n"
                                                .formatted(path)
                                        + "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                                        + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
                default ->
                        out.writeBytes(
                                "POST %s HTTP/1.%d\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
                                        .formatted(
                                                path,
                                                transport == Transport.HTTP_1_0 ? 0 : 1,
                                                body.length(),
                                                body));
            }
            request.writeTo(socket.getOutputStream());
            if (transport == Transport.HTTP_2_TLS) return;
            for (String line = readLine(); !line.equals("\r\n"); ) line = readLine();
            if (transport == Transport.WEBSOCKET) {
                request.reset();
                out.write(FINAL_TEXT_FRAME);
                out.write(0x80 | Math.min(body.length(), 126));
                if (body.length() >= 126) out.writeShort(body.length());
                out.writeInt(0); // the mask
                out.writeBytes(body);
                request.writeTo(socket.getOutputStream());
            }
        }

        private Socket connect(Server server) throws Exception {
            if (!transport.name().endsWith("TLS")) {
                return new Socket("127.0.0.1", server.member.clientPort());
            }
            var factory = certificates.clientSslContext().getSocketFactory();
            var tls = (SSLSocket) factory.createSocket("127.0.0.1", server.tlsPort);
            SSLParameters parameters = tls.getSSLParameters();
            parameters.setApplicationProtocols(
                    new String[] {transport == Transport.HTTP_2_TLS ? "h2" : "http/1.1"});
            tls.setSSLParameters(parameters);
            return tls;
        }

        /** Also opens both flow-control windows, so that they split no message. */
        private void writeHttp2Request(String path, String body) throws IOException {
            out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            writeFrame(SETTINGS, 0, 0, "\0\4@\0\0\0");
            writeFrame(WINDOW_UPDATE, 0, 0, "@\0\0\0");
            // HPACK: the indexes of POST and https, then literals for :path and :authority.
            String headers = "\203\207\4" + (char) path.length() + path + "\1\11localhost";
            writeFrame(HEADERS, END_HEADERS, 1, headers);
            writeFrame(DATA, END_STREAM, 1, body);
        }

        private void writeFrame(int type, int flags, int streamId, String payload)
                throws IOException {
            out.writeInt(payload.length() << 8 | type);
            out.write(flags);
            out.writeInt(streamId);
            out.writeBytes(payload);
        }

        /** Returns the size of the buffer in which Go's HTTP server joins small writes. */
        int bufferBytes() {
            return transport == Transport.HTTP_2_TLS ? 4096 : 2048;
        }

        /** Reads a message, checks its framing, and returns it without the newline. */
        String readMessage() throws IOException {
            List<Integer> lengths = new ArrayList<>();
            var line = new StringBuilder();
            do {
                String piece = readPiece();
                lengths.add(piece.length());
                line.append(piece);
            } while (transport != Transport.WEBSOCKET && line.indexOf("\n") < 0);
            String json = line.toString().strip();
            assertTrue(json.startsWith("{\"result\":{") && json.endsWith("}}"), name);
            assertEquals(1, count("\"result\"", json), name + " merged messages");
            int length = json.length();
            if (transport == Transport.WEBSOCKET) {
                assertEquals(List.of(length), lengths, name);
            } else if (transport == Transport.HTTP_1_0 || length < bufferBytes()) {
                assertEquals(List.of(length + 1), lengths, name);
            } else if (transport == Transport.HTTP_2_TLS && length > 16 << 10) {
                assertEquals(1, lengths.getLast(), name); // exceeds the maximum frame size
            } else {
                assertEquals(List.of(length, 1), lengths, name);
            }
            return json;
        }

        /** Reads a chunk or a frame. HTTP/1.0 has neither, so a line takes their place. */
        private String readPiece() throws IOException {
            return switch (transport) {
                case HTTP_1_0 -> readLine();
                case HTTP_1_1, HTTP_1_1_TLS -> {
                    String chunk = read(Integer.parseInt(readLine().strip(), 16));
                    assertEquals("\r\n", readLine(), name);
                    yield chunk;
                }
                case HTTP_2_TLS -> {
                    while (true) {
                        int lengthAndType = in.readInt();
                        in.skipNBytes(5);
                        String payload = read(lengthAndType >>> 8);
                        if ((lengthAndType & 0xff) == DATA) yield payload;
                    }
                }
                case WEBSOCKET -> {
                    assertEquals(FINAL_TEXT_FRAME, in.read(), name + " fragmented a message");
                    int length = in.read();
                    if (length == 127) yield read(Math.toIntExact(in.readLong()));
                    yield read(length == 126 ? in.readUnsignedShort() : length);
                }
            };
        }

        private String read(int length) throws IOException {
            byte[] bytes = new byte[length];
            in.readFully(bytes);
            return new String(bytes, ISO_8859_1);
        }

        private String readLine() throws IOException {
            var line = new StringBuilder();
            for (int b = 0; b != '\n'; line.append((char) b)) b = in.readUnsignedByte();
            return line.toString();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
