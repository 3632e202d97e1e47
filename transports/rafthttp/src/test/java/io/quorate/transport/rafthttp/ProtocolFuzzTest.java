package io.quorate.transport.rafthttp;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.quorate.fuzz.FuzzTarget;
import io.quorate.transport.common.ReceiveLimit;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Fuzz targets for HTTP heads, bodies and the two stream formats. */
class ProtocolFuzzTest {
    @FuzzTarget(allowedExceptions = IOException.class, saveGeneratedInputs = false)
    void request(byte[] input) throws IOException {
        InputStream in = new ByteArrayInputStream(input);
        HttpMessageHead head = HttpMessageHead.read(in);
        head.status();
        PeerHeaders.senderId(head);
        byte[] body = new HttpBodyInputStream(head, in).readAllBytes();
        assertArrayEquals(body, assertDoesNotThrow(() -> chunkedRoundTrip(body)));
        PeerHeaders.parseSender(head);
    }

    static List<String> requestSeeds() {
        String senderHeaders = "X-Server-From: a1\r\nX-PeerURLs: http://a:1,https://[::1]:2\r\n";
        return List.of(
                "POST /raft HTTP/1.1\r\n" + senderHeaders + "Content-Length: 2\r\n\r\nab",
                "HTTP/1.1 200 OK\r\n"
                        + senderHeaders
                        + "Transfer-Encoding: chunked\r\n\r\n"
                        + "1;x\r\n"
                        + "a\r\n"
                        + "2\r\n"
                        + "bc\r\n"
                        + "0\r\n"
                        + "A: b\r\n\r\n");
    }

    private static byte[] chunkedRoundTrip(byte[] body) throws IOException {
        var out = new ByteArrayOutputStream();
        var chunks = HttpMessageHead.response(200).startChunkedBody(out);
        chunks.write(body);
        chunks.finish();
        chunks.flush();
        InputStream in = new ByteArrayInputStream(out.toByteArray());
        return new HttpBodyInputStream(HttpMessageHead.read(in), in).readAllBytes();
    }

    /** The first byte selects the stream. */
    @FuzzTarget(allowedExceptions = IOException.class, saveGeneratedInputs = false)
    void stream(byte[] input) throws IOException {
        InputStream in = new ByteArrayInputStream(input);
        StreamType.Decoder decoder =
                (in.read() == 0 ? StreamType.MESSAGES : StreamType.APPENDS)
                        .decoder(
                                in,
                                1,
                                2,
                                new ReceiveLimit(512 << 20, Duration.ZERO)
                                        .newReservation(() -> {}));
        while (in.available() > 0) RaftMessageFraming.summarize(decoder.next());
    }

    static List<byte[]> streamSeeds() throws IOException {
        byte[] appendMessage = {8, 3, 16, 2, 24, 1, 32, 2, 40, 2, 48, 3, 58, 4, 16, 2, 24, 4};
        List<byte[]> seeds = new ArrayList<>();
        for (StreamType streamType : StreamType.values()) {
            var bytes = new ByteArrayOutputStream();
            var out = new DataOutputStream(bytes);
            out.write(streamType.ordinal());
            streamType.writeKeepAlive(out);
            streamType.write(out, appendMessage);
            if (streamType == StreamType.APPENDS) {
                out.write(MsgAppV2Decoder.APP_ENTRIES);
                out.writeLong(1);
                RaftMessageFraming.write(out, new byte[] {16, 2, 24, 5});
                out.writeLong(4);
            }
            seeds.add(bytes.toByteArray());
        }
        return seeds;
    }
}
