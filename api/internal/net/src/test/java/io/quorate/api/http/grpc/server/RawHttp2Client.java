package io.quorate.api.http.grpc.server;

import io.grpc.Attributes;
import io.grpc.ServerServiceDefinition;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.hpack.HeaderBlockBuilder;
import io.quorate.api.http.http2.ByteSink;
import io.quorate.api.http.http2.frame.Http2ConnectionException;
import io.quorate.api.http.http2.frame.Http2ErrorCode;
import io.quorate.api.http.http2.frame.Http2FrameReader;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A frame-level client for testing a server connection. It builds frames by hand and parses the
 * server's output. There is no socket: {@link #runTasks} runs the server's tasks on the test
 * thread.
 */
final class RawHttp2Client {
    /** A frame sent by the server. */
    record Frame(int type, int flags, int stream, byte[] payload) {
        boolean isAck() {
            return (flags & Http2Frames.FLAG_ACK) != 0;
        }

        boolean endStream() {
            return (flags & Http2Frames.FLAG_END_STREAM) != 0;
        }

        int intAt(int offset) {
            return Http2Frames.getInt(payload, offset);
        }

        Http2ErrorCode errorCode() {
            return Http2ErrorCode.values()[intAt(type == Http2Frames.GOAWAY ? 4 : 0)];
        }

        String debugData() {
            return new String(
                    payload, 8, payload.length - 8, java.nio.charset.StandardCharsets.UTF_8);
        }
    }

    final ManualScheduler scheduler = new ManualScheduler();
    final GrpcServer server;
    final GrpcServerConnection connection;
    final Sink sink = new Sink();
    int taskCount;
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final List<Frame> receivedFrames = new ArrayList<>();
    private final Http2FrameReader reader;
    private final ByteArrayOutputStream unsentBytes = new ByteArrayOutputStream();
    private int readOffset;

    RawHttp2Client(
            GrpcServerSettings settings,
            HttpHandler httpHandler,
            ServerServiceDefinition... services) {
        this(settings, Attributes.EMPTY, httpHandler, services);
    }

    RawHttp2Client(
            GrpcServerSettings settings,
            Attributes attributes,
            HttpHandler httpHandler,
            ServerServiceDefinition... services) {
        reader =
                new Http2FrameReader(
                        new byte[0],
                        (type, flags, stream, source, offset, length) -> {
                            byte[] payload = new byte[length];
                            System.arraycopy(source, offset, payload, 0, length);
                            receivedFrames.add(new Frame(type, flags, stream, payload));
                            return true;
                        });
        server =
                new GrpcServer(
                        List.of(services), settings, tasks::add, scheduler, scheduler.ticker());
        connection = server.open(sink, attributes, httpHandler);
    }

    static RawHttp2Client connect(
            GrpcServerSettings settings, ServerServiceDefinition... services) {
        return connect(settings, HttpHandler.NONE, services);
    }

    static RawHttp2Client connect(
            GrpcServerSettings settings,
            HttpHandler httpHandler,
            ServerServiceDefinition... services) {
        RawHttp2Client client = new RawHttp2Client(settings, httpHandler, services);
        client.bytes(Http2Frames.preface()).bytes(Http2Frames.settings()).send();
        client.takeFrames();
        return client;
    }

    /** Collects the server's output in memory. */
    static final class Sink implements ByteSink {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int writeCount;
        boolean closed;

        @Override
        public synchronized void write(byte[] source, int offset, int length) {
            writeCount++;
            bytes.write(source, offset, length);
        }

        @Override
        public synchronized void close() {
            closed = true;
        }

        synchronized byte[] toByteArray() {
            return bytes.toByteArray();
        }
    }

    // ---- Sending

    RawHttp2Client bytes(byte[] data) {
        unsentBytes.writeBytes(data);
        return this;
    }

    RawHttp2Client frame(int type, int flags, int stream, byte[] payload) {
        byte[] header = new byte[Http2Frames.HEADER_BYTES];
        Http2Frames.putHeader(header, 0, payload.length, type, flags, stream);
        return bytes(header).bytes(payload);
    }

    static byte[] requestHeaderBlock(String path, String... extraHeaders) {
        HeaderBlockBuilder block =
                new HeaderBlockBuilder()
                        .add(":method", "POST")
                        .add(":scheme", "http")
                        .add(":path", path)
                        .add(":authority", "test")
                        .add("content-type", "application/grpc")
                        .add("te", "trailers");
        for (int i = 0; i < extraHeaders.length; i += 2) {
            block.add(extraHeaders[i], extraHeaders[i + 1]);
        }
        return block.build();
    }

    RawHttp2Client headers(int stream, String path, String... extraHeaders) {
        return frame(
                Http2Frames.HEADERS,
                Http2Frames.FLAG_END_HEADERS,
                stream,
                requestHeaderBlock(path, extraHeaders));
    }

    /** Returns the payload as an uncompressed gRPC message, with its five-byte prefix. */
    static byte[] lengthPrefixed(byte[] payload) {
        byte[] framedMessage = new byte[5 + payload.length];
        Http2Frames.putInt(framedMessage, 1, payload.length);
        System.arraycopy(payload, 0, framedMessage, 5, payload.length);
        return framedMessage;
    }

    RawHttp2Client data(int stream, byte[] payload, boolean endStream) {
        return frame(
                Http2Frames.DATA, endStream ? Http2Frames.FLAG_END_STREAM : 0, stream, payload);
    }

    /**
     * Delivers the buffered frames in a single read, and returns whether the connection is still
     * open.
     */
    boolean send() {
        byte[] allBytes = unsentBytes.toByteArray();
        unsentBytes.reset();
        boolean open = connection.receive(allBytes, 0, allBytes.length);
        connection.readComplete();
        runTasks();
        return open;
    }

    /** Delivers the buffered frames one byte at a time. */
    void sendByteByByte() {
        byte[] allBytes = unsentBytes.toByteArray();
        unsentBytes.reset();
        for (int i = 0; i < allBytes.length; i++) {
            connection.receive(allBytes, i, 1);
        }
        connection.readComplete();
        runTasks();
    }

    /** Runs the server's executor tasks until none remain. */
    void runTasks() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            taskCount++;
            task.run();
        }
    }

    void advanceTime(long amount, TimeUnit unit) {
        scheduler.advanceTime(amount, unit);
        runTasks();
    }

    // ---- Receiving

    /** Returns the frames that the server has sent since the previous call. */
    List<Frame> takeFrames() {
        byte[] allBytes = sink.toByteArray();
        receivedFrames.clear();
        try {
            reader.receive(allBytes, readOffset, allBytes.length - readOffset);
        } catch (Http2ConnectionException e) {
            throw new AssertionError(e);
        }
        readOffset = allBytes.length;
        return List.copyOf(receivedFrames);
    }

    Frame singleFrame(List<Frame> frames, int type) {
        List<Frame> matchingFrames = frames.stream().filter(f -> f.type() == type).toList();
        if (matchingFrames.size() != 1) {
            throw new AssertionError(
                    "frames of type " + type + ": " + matchingFrames + " in " + frames);
        }
        return matchingFrames.getFirst();
    }

    /**
     * Returns the value of a header in a header block from the server, or an empty string if it is
     * absent. Assumes that the server never uses the dynamic table.
     */
    static String headerValue(byte[] block, String name) {
        int position = 0;
        while (position < block.length) {
            int firstByte = block[position++] & 255;
            if (firstByte >= 0x80) {
                if (name.equals(":status") && firstByte == 0x88) {
                    return "200";
                }
                continue;
            }
            String key = ":status";
            if (firstByte == 0) {
                int length = block[position] & 127;
                key =
                        new String(
                                block,
                                position + 1,
                                length,
                                java.nio.charset.StandardCharsets.ISO_8859_1);
                position += 1 + length;
            }
            int length = block[position++] & 127;
            if (length == 127) {
                int shift = 0;
                int b;
                do {
                    b = block[position++] & 255;
                    length += (b & 127) << shift;
                    shift += 7;
                } while (b >= 128);
            }
            if (key.equals(name)) {
                return new String(
                        block, position, length, java.nio.charset.StandardCharsets.ISO_8859_1);
            }
            position += length;
        }
        return "";
    }
}
