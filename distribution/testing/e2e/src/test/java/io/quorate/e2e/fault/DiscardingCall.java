package io.quorate.e2e.fault;

import static io.quorate.api.http.http2.frame.Http2Frames.HEADER_BYTES;

import com.google.protobuf.Message;

import io.grpc.MethodDescriptor;
import io.quorate.api.http.http2.frame.Http2Frames;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * One gRPC call on a separate HTTP/2 connection, which discards the responses as they arrive. It
 * needs neither a thread nor memory for a whole message, so a test can receive gigabytes and keep
 * many thousands of calls open. It reads only within {@link #skipMessage}; to the server it is a
 * stalled client in between. Not thread-safe.
 */
final class DiscardingCall implements AutoCloseable {

    private static final int STREAM_ID = 1;
    private static final int WINDOW_BYTES = 4 << 20;
    private static final int MESSAGE_PREFIX_BYTES = 5;

    private final Socket socket;
    private final DataInputStream in;

    /** The unread bytes of the current DATA frame. */
    private int frameRemaining;

    /** The bytes of DATA frames that have not been returned to the flow-control windows. */
    private int unacknowledgedBytes;

    /**
     * Sends one request. The request side of a streaming method stays open.
     *
     * @param socket a new connection, which the call closes
     * @param request a message of less than 16 KiB
     */
    DiscardingCall(Socket socket, MethodDescriptor<?, ?> method, Message request)
            throws IOException {
        this.socket = socket;
        try {
            in = new DataInputStream(socket.getInputStream());
            socket.getOutputStream().write(encodeRequest(method, request.toByteArray()));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static byte[] encodeRequest(MethodDescriptor<?, ?> method, byte[] request) {
        var out = new ByteArrayOutputStream();
        out.writeBytes(Http2Frames.preface());
        out.writeBytes(Http2Frames.settings(Http2Frames.SETTING_INITIAL_WINDOW_SIZE, WINDOW_BYTES));
        out.writeBytes(Http2Frames.windowUpdate(0, WINDOW_BYTES));

        var headers = new ByteArrayOutputStream();
        writeHeader(headers, ":method", "POST");
        writeHeader(headers, ":scheme", "http");
        writeHeader(headers, ":authority", "localhost");
        writeHeader(headers, ":path", "/" + method.getFullMethodName());
        writeHeader(headers, "content-type", "application/grpc");
        writeHeader(headers, "te", "trailers");
        out.writeBytes(
                frame(
                        Http2Frames.HEADERS,
                        Http2Frames.FLAG_END_HEADERS,
                        STREAM_ID,
                        headers.toByteArray()));

        byte[] message = new byte[MESSAGE_PREFIX_BYTES + request.length];
        Http2Frames.putInt(message, 1, request.length);
        System.arraycopy(request, 0, message, MESSAGE_PREFIX_BYTES, request.length);
        int flags = method.getType().clientSendsOneMessage() ? Http2Frames.FLAG_END_STREAM : 0;
        out.writeBytes(frame(Http2Frames.DATA, flags, STREAM_ID, message));
        return out.toByteArray();
    }

    /**
     * Writes a literal field without indexing, of less than 127 bytes (RFC 7541, section 6.2.2).
     */
    private static void writeHeader(ByteArrayOutputStream out, String name, String value) {
        out.write(0);
        out.write(name.length());
        out.writeBytes(name.getBytes(StandardCharsets.US_ASCII));
        out.write(value.length());
        out.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] frame(int type, int flags, int streamId, byte[] payload) {
        byte[] frame = new byte[HEADER_BYTES + payload.length];
        Http2Frames.putHeader(frame, 0, payload.length, type, flags, streamId);
        System.arraycopy(payload, 0, frame, HEADER_BYTES, payload.length);
        return frame;
    }

    /**
     * Reads and discards the next response message.
     *
     * @return its size in bytes
     * @throws IOException if the call ends or times out before the message is complete
     */
    long skipMessage() throws IOException {
        byte[] prefix = new byte[MESSAGE_PREFIX_BYTES];
        for (int i = 0; i < prefix.length; i++) {
            awaitData();
            prefix[i] = in.readByte();
            frameRemaining--;
        }
        long size = Integer.toUnsignedLong(Http2Frames.getInt(prefix, 1));
        byte[] buffer = new byte[(int) Math.min(size, Http2Frames.DEFAULT_MAX_FRAME_BYTES)];
        for (long remaining = size; remaining > 0; ) {
            awaitData();
            int length = (int) Math.min(remaining, frameRemaining);
            in.readFully(buffer, 0, length);
            frameRemaining -= length;
            remaining -= length;
        }
        return size;
    }

    /** Handles frames until one has unread data. */
    private void awaitData() throws IOException {
        while (frameRemaining == 0) {
            if (unacknowledgedBytes >= WINDOW_BYTES / 4) {
                send(Http2Frames.windowUpdate(0, unacknowledgedBytes));
                send(Http2Frames.windowUpdate(STREAM_ID, unacknowledgedBytes));
                unacknowledgedBytes = 0;
            }
            byte[] header = new byte[HEADER_BYTES];
            in.readFully(header);
            int length = Http2Frames.getInt(header, 0) >>> 8;
            if (header[3] == Http2Frames.DATA) {
                frameRemaining = length;
                unacknowledgedBytes += length;
            } else {
                handleControlFrame(header[3], header[4], in.readNBytes(length));
            }
        }
    }

    private void handleControlFrame(int type, int flags, byte[] payload) throws IOException {
        boolean isAck = (flags & Http2Frames.FLAG_ACK) != 0;
        switch (type) {
            case Http2Frames.SETTINGS -> {
                if (!isAck) send(Http2Frames.settingsAck());
            }
            case Http2Frames.PING -> {
                if (!isAck) send(frame(Http2Frames.PING, Http2Frames.FLAG_ACK, 0, payload));
            }
            case Http2Frames.HEADERS -> {
                if ((flags & Http2Frames.FLAG_END_STREAM) != 0) {
                    throw new IOException("the server ended the call");
                }
            }
            case Http2Frames.RST_STREAM, Http2Frames.GOAWAY ->
                    throw new IOException("the server aborted the call");
            default -> {}
        }
    }

    private void send(byte[] frame) throws IOException {
        socket.getOutputStream().write(frame);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
