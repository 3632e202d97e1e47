package io.quorate.engine.service.host.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.helidon.common.buffers.BufferData;
import io.helidon.http.HeaderNames;
import io.helidon.http.Status;
import io.helidon.http.WritableHeaders;
import io.helidon.http.http2.Http2Headers;
import io.helidon.http.http2.Http2HuffmanEncoder;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.hpack.ReceivedHeaders;
import io.quorate.api.http.http2.frame.HeaderBlockAssembler;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;

class ResponseHeaderRewriterTest {
    private static final int STREAM_ID = 7;

    private final Http2Headers.DynamicTable helidonTable = Http2Headers.DynamicTable.create(4096);
    private final ResponseHeaderRewriter rewriter = new ResponseHeaderRewriter();

    /** With 20 fields, a block fits into one frame only with Huffman coding. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3, 20})
    void clientWithoutATableDecodesRepeatedBlocks(int fieldCount) throws Exception {
        var fields = WritableHeaders.create();
        String value = "a".repeat(1000);
        for (int i = 0; i < fieldCount; i++) fields.set(HeaderNames.create("field" + i), value);

        for (int repetition = 0; repetition < 3; repetition++) {
            BufferData frame = frameOf(Http2Headers.create(fields).status(Status.CREATED_201));
            ReceivedHeaders received = receive(rewriter.rewrite(frame).readBytes());

            assertEquals("201", received.status());
            assertEquals(fieldCount, received.size());
            for (int i = 0; i < fieldCount; i++) {
                assertEquals(value, received.firstValue("field" + i));
            }
        }
    }

    private BufferData frameOf(Http2Headers headers) {
        BufferData block = BufferData.growing(128);
        headers.write(helidonTable, Http2HuffmanEncoder.create(), block);
        byte[] header = new byte[Http2Frames.HEADER_BYTES];
        int flags = Http2Frames.FLAG_END_HEADERS | Http2Frames.FLAG_END_STREAM;
        Http2Frames.putHeader(header, 0, block.available(), Http2Frames.HEADERS, flags, STREAM_ID);
        return BufferData.create(BufferData.create(header), block);
    }

    private static ReceivedHeaders receive(byte[] frames) throws Http2ConnectionException {
        List<ReceivedHeaders> blocks = new ArrayList<>();
        var assembler =
                new HeaderBlockAssembler(
                        1 << 20,
                        (streamId, endStream, bytes, offset, length) -> {
                            assertEquals(List.of(STREAM_ID, true), List.of(streamId, endStream));
                            blocks.add(new HpackDecoder(0, 1 << 20).decode(bytes, offset, length));
                        });
        for (int at = 0, length; at < frames.length; at += Http2Frames.HEADER_BYTES + length) {
            length = Http2Frames.getInt(frames, at) >>> 8;
            int start = at + Http2Frames.HEADER_BYTES;
            if (frames[at + 3] == Http2Frames.HEADERS) {
                assembler.onHeaders(
                        frames[at + 4], Http2Frames.getInt(frames, at + 5), frames, start, length);
            } else {
                assembler.onContinuation(frames[at + 4], frames, start, length);
            }
        }
        assertEquals(1, blocks.size());
        return blocks.getFirst();
    }
}
