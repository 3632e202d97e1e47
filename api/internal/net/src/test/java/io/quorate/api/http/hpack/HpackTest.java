package io.quorate.api.http.hpack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2HeadersEncoder;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/** Tests the HPACK decoder against the examples of RFC 7541 and against Netty's encoder. */
final class HpackTest {
    private final HpackDecoder decoder = new HpackDecoder(4096, 1 << 20);

    private ReceivedHeaders decode(String hex) throws Http2ConnectionException {
        byte[] block = HexFormat.of().parseHex(hex.replace(" ", ""));
        return decoder.decode(block, 0, block.length);
    }

    @Test
    void decodesRfcExamples() throws Http2ConnectionException {
        // RFC 7541 C.4: three requests with Huffman coding on one connection.
        var first = decode("8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff");
        assertEquals("GET", first.method());
        assertEquals("www.example.com", first.authority());
        var second = decode("8286 84be 5886 a8eb 1064 9cbf");
        assertEquals("www.example.com", second.authority());
        assertEquals("no-cache", second.firstValue("cache-control"));
        var third = decode("8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf");
        assertEquals("/index.html", third.path());
        assertEquals("custom-value", third.firstValue("custom-key"));
        assertFalse(third.isMalformedRequest());
    }

    @Test
    void malformedBlocksCauseCompressionError() {
        for (String hex :
                List.of(
                        "80", // index 0
                        "be", // index out of range
                        "ffffffffffff", // unterminated integer
                        "0001", // truncated
                        "0085ffffffffff00", // EOS in a Huffman string
                        "3fe21f", // table of 4097 bytes
                        "8220")) { // size update after a field
            var thrown = assertThrows(Http2ConnectionException.class, () -> decode(hex), () -> hex);
            assertEquals(Http2ErrorCode.COMPRESSION_ERROR, thrown.code);
        }
    }

    @Test
    void decodesBlocksEncodedByNetty() throws Exception {
        long seed = Long.getLong("quorate.seed", System.nanoTime());
        System.out.println("HpackTest seed " + seed);
        Random random = new Random(seed);
        var encoder =
                new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.NEVER_SENSITIVE, false, 64, 0);
        HpackDecoder roundTripDecoder = new HpackDecoder(4096, 1 << 20);
        List<String> names = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            names.add(randomName(random));
        }
        for (int round = 0; round < 2_000; round++) {
            var headers = new DefaultHttp2Headers(false);
            List<String> expected = new ArrayList<>();
            for (int i = random.nextInt(12); i > 0; i--) {
                String name = names.get(random.nextInt(names.size()));
                String value = randomValue(random);
                headers.add(name, value);
            }
            headers.forEach(e -> expected.add(e.getKey() + "=" + e.getValue()));
            ByteBuf buffer = Unpooled.buffer();
            encoder.encodeHeaders(3, headers, buffer);
            byte[] block = ByteBufUtil.getBytes(buffer);
            ReceivedHeaders decodedHeaders = roundTripDecoder.decode(block, 0, block.length);
            List<String> actual = new ArrayList<>();
            for (int i = 0; i < decodedHeaders.size(); i++) {
                actual.add(decodedHeaders.name(i) + "=" + decodedHeaders.value(i));
            }
            assertEquals(expected, actual, () -> "seed " + seed);
        }
    }

    private static String randomName(Random random) {
        StringBuilder name = new StringBuilder("x");
        for (int i = random.nextInt(20); i > 0; i--) {
            name.append((char) ('a' + random.nextInt(26)));
        }
        return name.toString();
    }

    /**
     * Returns either arbitrary bytes or one of a few recurring values, which exercise the dynamic
     * table.
     */
    private static String randomValue(Random random) {
        if (random.nextBoolean()) {
            return "value " + random.nextInt(50);
        }
        StringBuilder value = new StringBuilder();
        for (int i = random.nextInt(200); i > 0; i--) {
            value.append((char) (1 + random.nextInt(255)));
        }
        return value.toString();
    }

    @Test
    void tableNeverExceedsItsLimit() throws Http2ConnectionException {
        HpackHeaderTable table = new HpackHeaderTable(200);
        for (int i = 0; i < 1_000; i++) {
            table.add("name-" + i, "v".repeat(i % 40));
            assertTrue(table.sizeBytes() <= 200);
        }
        table.add("huge", "v".repeat(500));
        assertEquals(0, table.sizeBytes());
        assertThrows(Http2ConnectionException.class, () -> table.name(62));
        table.add("a", "b");
        assertEquals("a", table.name(62));
    }

    @Test
    void oversizedHeaderListIsFlaggedAndTableStaysInSync() throws Http2ConnectionException {
        HpackDecoder limitedDecoder = new HpackDecoder(4096, 100);
        byte[] block =
                HexFormat.of().parseHex("400161" + "0162" + "4001630164" + "40016501" + "66");
        ReceivedHeaders headers = limitedDecoder.decode(block, 0, block.length);
        assertTrue(headers.isTooLarge());
        assertEquals(2, headers.size());
        byte[] indexedFieldBlock = {(byte) (0x80 | 62)};
        assertEquals("f", limitedDecoder.decode(indexedFieldBlock, 0, 1).firstValue("e"));
    }
}
