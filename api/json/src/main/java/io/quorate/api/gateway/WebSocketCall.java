package io.quorate.api.gateway;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.nio.charset.StandardCharsets;

/**
 * A gateway call over a WebSocket, as used by browsers. Each inbound message is part of the request
 * body, and each line of the response is one outbound message. {@link WebSocketHandshake}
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

    /** Guarded by this, which also serializes writes. */
    private boolean closed;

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
            send(FIN | WebSocketFrameReader.PONG, payload, payload.length);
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

    private synchronized void close(int code, String reason) {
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
        int lengthBytes = length < 126 ? 0 : length < 1 << 16 ? Short.BYTES : Long.BYTES;
        byte[] frame = new byte[2 + lengthBytes + length];
        frame[0] = (byte) finAndOpcode;
        frame[1] = (byte) (lengthBytes == 0 ? length : lengthBytes == Short.BYTES ? 126 : 127);
        for (int i = 0; i < lengthBytes; i++) {
            frame[1 + lengthBytes - i] = (byte) ((long) length >> 8 * i);
        }
        System.arraycopy(payload, 0, frame, 2 + lengthBytes, length);
        return frame;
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

        /** Sends a part of a line as a fragment. A unary response has no line terminator. */
        @Override
        public void write(byte[] chunk) {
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
