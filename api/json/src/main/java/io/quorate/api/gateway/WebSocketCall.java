package io.quorate.api.gateway;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A gateway call over a WebSocket, as used by browsers. Each inbound message is part of the request
 * body, and each line of the response is one outbound frame, as in etcd. {@link WebSocketHandshake}
 * implements the opening handshake.
 */
final class WebSocketCall implements HttpRequestListener, WebSocketFrameReader.Listener {
    /** A close status code (RFC 6455 §7.4.1). */
    private static final int NORMAL_CLOSURE = 1000;

    private static final int PROTOCOL_ERROR = 1002;
    private static final int FIN = 0x80;
    private static final byte[] LINE_END = {'\n'};

    /** Starts the gateway call that the WebSocket carries. */
    @FunctionalInterface
    interface CallFactory {
        HttpRequestListener open(HttpRequest request, HttpResponseWriter responseWriter);
    }

    private final HttpResponseWriter socketWriter;
    private final WebSocketFrameReader frameReader = new WebSocketFrameReader(this);
    private final HttpRequestListener call;

    /** Whether the method takes a stream of requests. */
    private final boolean clientStreaming;

    private boolean requestEnded;

    /** Set by an invalid frame; later bytes are ignored (RFC 6455 §7.1.7). */
    private boolean invalidFrameReceived;

    // Guarded by this, which also serializes writes.
    private boolean closed;

    /** The payload bytes that are missing from the outbound frame; 0 between frames. */
    private long remainingFrameBytes;

    /** The payload of the latest ping that arrived within an outbound frame (RFC 6455 §5.5.3). */
    private byte @Nullable [] pendingPong;

    /**
     * Completes the handshake and starts the call.
     *
     * @param request a valid WebSocket upgrade request
     * @param clientStreaming whether the method takes a stream of requests
     */
    WebSocketCall(
            HttpRequest request,
            HttpResponseWriter socketWriter,
            boolean clientStreaming,
            CallFactory callFactory) {
        this.socketWriter = socketWriter;
        this.clientStreaming = clientStreaming;
        socketWriter.begin(new ResponseHead(101, WebSocketHandshake.responseHeaders(request)));
        socketWriter.flushHead();
        this.call = callFactory.open(WebSocketHandshake.toRpcRequest(request), new MessageWriter());
    }

    // ---- Inbound

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        if (invalidFrameReceived) return;
        try {
            frameReader.read(bytes, offset, length);
        } catch (WebSocketFrameReader.InvalidFrameException e) {
            invalidFrameReceived = true;
            call.onCancel();
            close(PROTOCOL_ERROR, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void onMessageData(byte[] bytes) {
        if (!requestEnded) {
            call.onBody(bytes, 0, bytes.length);
        }
    }

    /** Ends the request after the first message, unless the method is client-streaming. */
    @Override
    public void onMessageEnd() {
        if (requestEnded) {
            return;
        }
        call.onBody(LINE_END, 0, LINE_END.length);
        if (!clientStreaming) {
            requestEnded = true;
            call.onRequestEnd();
        }
    }

    @Override
    public void onControlFrame(int opcode, byte[] payload) {
        if (opcode == WebSocketFrameReader.PING) {
            sendPong(payload);
        } else if (opcode == WebSocketFrameReader.CLOSE) {
            call.onCancel();
            close(NORMAL_CLOSURE, "");
        }
    }

    /** Cancels the call, because the input of a WebSocket ends only when its connection closes. */
    @Override
    public void onRequestEnd() {
        onCancel();
    }

    @Override
    public void onWritable() {
        call.onWritable();
    }

    @Override
    public void onCancel() {
        call.onCancel();
    }

    // ---- Outbound

    private synchronized void send(int finAndOpcode, byte[] payload, int length) {
        if (!closed) {
            socketWriter.write(encodeFrame(finAndOpcode, payload, length));
        }
    }

    private synchronized void sendPong(byte[] payload) {
        if (remainingFrameBytes > 0) pendingPong = payload;
        else send(FIN | WebSocketFrameReader.PONG, payload, payload.length);
    }

    private synchronized void beginTextFrame(long length) {
        if (closed) return;
        remainingFrameBytes = length;
        socketWriter.write(encodeHeader(FIN | WebSocketFrameReader.TEXT, length));
    }

    /** Sends a part of the current frame. Returns false if no frame has begun. */
    private synchronized boolean tryContinueFrame(byte[] part) {
        if (closed || remainingFrameBytes == 0) return false;
        if (part.length > remainingFrameBytes) {
            throw new IllegalStateException("a frame is longer than announced");
        }
        remainingFrameBytes -= part.length;
        socketWriter.write(part);
        byte[] pong = pendingPong;
        pendingPong = null;
        if (pong != null) sendPong(pong);
        return true;
    }

    private synchronized void close(int code, String reason) {
        if (remainingFrameBytes > 0) {
            // A Close frame would become a part of the payload.
            closed = true;
            socketWriter.resetStream();
            return;
        }
        byte[] reasonBytes = reason.getBytes(StandardCharsets.UTF_8);
        byte[] payload = new byte[2 + reasonBytes.length];
        payload[0] = (byte) (code >> 8);
        payload[1] = (byte) code;
        System.arraycopy(reasonBytes, 0, payload, 2, reasonBytes.length);
        send(FIN | WebSocketFrameReader.CLOSE, payload, payload.length);
        if (!closed) {
            closed = true;
            socketWriter.end();
        }
    }

    /** Encodes a frame. Server frames are not masked. */
    static byte[] encodeFrame(int finAndOpcode, byte[] payload, int length) {
        byte[] header = encodeHeader(finAndOpcode, length);
        byte[] frame = Arrays.copyOf(header, header.length + length);
        System.arraycopy(payload, 0, frame, header.length, length);
        return frame;
    }

    private static byte[] encodeHeader(int finAndOpcode, long length) {
        int lengthBytes = length < 126 ? 0 : length < 1 << 16 ? Short.BYTES : Long.BYTES;
        byte[] header = new byte[2 + lengthBytes];
        header[0] = (byte) finAndOpcode;
        header[1] = (byte) (lengthBytes == 0 ? length : lengthBytes == Short.BYTES ? 126 : 127);
        for (int i = 0; i < lengthBytes; i++) {
            header[1 + lengthBytes - i] = (byte) (length >> 8 * i);
        }
        return header;
    }

    /**
     * Sends the call's response as text messages. As in etcd, the HTTP status and headers are
     * dropped.
     */
    private final class MessageWriter implements HttpResponseWriter {
        /** Whether a fragmented message is incomplete. */
        private boolean inMessage;

        @Override
        public boolean reserveRequestBytes(long bytes) {
            return socketWriter.reserveRequestBytes(bytes);
        }

        @Override
        public boolean retainRequestBytes() {
            return socketWriter.retainRequestBytes();
        }

        @Override
        public Runnable keepRequestMemory(Runnable task) {
            return socketWriter.keepRequestMemory(task);
        }

        @Override
        public void resetStream() {
            socketWriter.resetStream();
        }

        @Override
        public void addHeaders(HeaderFields fields) {
            // Headers are dropped.
        }

        @Override
        public void send(ResponseHead head, byte[] body) {
            sendFragment(body, true);
            end();
        }

        @Override
        public void begin(ResponseHead head) {
            // The status and headers are dropped.
        }

        @Override
        public void beginChunk(long length) {
            beginTextFrame(length);
        }

        /**
         * Drops newlines. A large unary response has neither a newline nor a known length, so its
         * parts are fragments.
         */
        @Override
        public void write(byte[] chunk) {
            if (tryContinueFrame(chunk) || Arrays.equals(chunk, LINE_END)) return;
            sendFragment(chunk, endsWithNewline(chunk));
        }

        private void sendFragment(byte[] chunk, boolean last) {
            int opcode = inMessage ? WebSocketFrameReader.CONTINUATION : WebSocketFrameReader.TEXT;
            inMessage = !last;
            WebSocketCall.this.send(
                    (last ? FIN : 0) | opcode,
                    chunk,
                    chunk.length - (endsWithNewline(chunk) ? 1 : 0));
        }

        private static boolean endsWithNewline(byte[] chunk) {
            return chunk.length > 0 && chunk[chunk.length - 1] == '\n';
        }

        @Override
        public void end() {
            if (inMessage) sendFragment(new byte[0], true);
            close(NORMAL_CLOSURE, "");
        }

        @Override
        public boolean isReady() {
            return socketWriter.isReady();
        }
    }
}
