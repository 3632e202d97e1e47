package io.quorate.jmh;

import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.hpack.HpackDecoder;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2FrameReader;
import io.quorate.api.http.http2.frame.Http2Frames;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

import java.io.ByteArrayOutputStream;
import java.util.concurrent.TimeUnit;

/**
 * Measures HTTP/2 frame parsing and HPACK coding for small gRPC requests that arrive in one read.
 * Results are per request.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class FramesBenchmark {
    private static final int REQUESTS = 32;
    private static final int MESSAGE_BYTES = 300;
    private static final int HPACK_TABLE_BYTES = 4_096;
    private static final int MAX_HEADER_LIST_BYTES = 8_192;

    private final byte[] headerBlock = requestHeaders();
    private final byte[] encodedRequests = encodeRequests(headerBlock);
    private final HpackDecoder decoder = new HpackDecoder(HPACK_TABLE_BYTES, MAX_HEADER_LIST_BYTES);
    private final Http2FrameReader reader = new Http2FrameReader(new byte[0], this::onFrame);
    private long payloadBytes;

    private boolean onFrame(
            int type, int flags, int streamId, byte[] buffer, int offset, int length) {
        payloadBytes += length;
        return true;
    }

    private static byte[] requestHeaders() {
        return new HeaderBlockBuilder()
                .addPostPseudoHeaders(false, "127.0.0.1:2379", "/etcdserverpb.KV/Put")
                .add("te", "trailers")
                .add("content-type", "application/grpc")
                .add("user-agent", "grpc-java")
                .build();
    }

    private static byte[] encodeRequests(byte[] headerBlock) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < REQUESTS; i++) {
            int streamId = 2 * i + 1;
            appendFrame(
                    out, headerBlock, Http2Frames.HEADERS, Http2Frames.FLAG_END_HEADERS, streamId);
            appendFrame(
                    out,
                    new byte[MESSAGE_BYTES],
                    Http2Frames.DATA,
                    Http2Frames.FLAG_END_STREAM,
                    streamId);
        }
        return out.toByteArray();
    }

    private static void appendFrame(
            ByteArrayOutputStream out, byte[] payload, int type, int flags, int streamId) {
        byte[] header = new byte[Http2Frames.HEADER_BYTES];
        Http2Frames.putHeader(header, 0, payload.length, type, flags, streamId);
        out.writeBytes(header);
        out.writeBytes(payload);
    }

    @Benchmark
    @OperationsPerInvocation(REQUESTS)
    public long parseFrames() throws Http2ConnectionException {
        reader.receive(encodedRequests, 0, encodedRequests.length);
        return payloadBytes;
    }

    @Benchmark
    public Object decodeHeaders() throws Http2ConnectionException {
        return decoder.decode(headerBlock, 0, headerBlock.length);
    }

    @Benchmark
    public byte[] encodeHeaders() {
        return requestHeaders();
    }
}
