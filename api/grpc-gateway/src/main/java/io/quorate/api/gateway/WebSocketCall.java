package io.quorate.api.gateway;

import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.nio.charset.StandardCharsets;

/**
 * A call over a websocket, as browsers make it (GW-13): each message is a part of the request's
 * body, each line of the answer is a message. {@link WebSocketHandshake} is how it begins.
 */
final class WebSocketCall implements HttpRequestListener, WebSocketFrameReader.Listener {
    /** RFC 6455 §7.4.1. */
    private static final int NORMAL_CLOSURE = 1000;

    private static final int PROTOCOL_ERROR = 1002;
    private static final int FIN = 0x80;
    private static final byte[] LINE_END = {'\n'};

    /** Makes the call behind the websocket. */
    @FunctionalInterface
    interface CallFactory {
        HttpRequestListener open(HttpRequest request, HttpResponseWriter responseWriter);
    }

    private final HttpResponseWriter socket;
    private final WebSocketFrameReader frameReader = new WebSocketFrameReader(this);
    private final HttpRequestListener call;

    /** Whether the call takes more than one message. */
    private final boolean clientStreaming;

    private boolean requestEnded;

    /** Set by an invalid frame; later bytes are ignored (RFC 6455 §7.1.7). */
    private boolean failed;

    /** Guarded by this, as is what is sent. */
    private boolean closed;

    /**
     * @param request that asks for the websocket, and is well-formed
     * @param clientStreaming whether the call takes more than one message
     */
    WebSocketCall(
            HttpRequest request,
            HttpResponseWriter socket,
            boolean clientStreaming,
            CallFactory callFactory) {
        this.socket = socket;
        this.clientStreaming = clientStreaming;
        socket.begin(new ResponseHead(101, WebSocketHandshake.responseHeaders(request)));
        socket.flushHead();
        this.call = callFactory.open(WebSocketHandshake.toRpcRequest(request), new MessageWriter());
    }

    // ---- what the client sends

    @Override
    public void onBody(byte[] bytes, int offset, int length) {
        if (failed) return;
        try {
            frameReader.read(bytes, offset, length);
        } catch (WebSocketFrameReader.InvalidFrameException e) {
            failed = true;
            call.onCancel();
            close(PROTOCOL_ERROR, e.getMessage());
        }
    }

    @Override
    public void onMessageData(byte[] bytes) {
        if (!requestEnded) {
            call.onBody(bytes, 0, bytes.length);
        }
    }

    /** The only request of a call is complete with its message. */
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
            send(WebSocketFrameReader.PONG, payload, payload.length);
        } else if (opcode == WebSocketFrameReader.CLOSE) {
            call.onCancel();
            close(NORMAL_CLOSURE, "");
        }
    }

    /** A websocket has no end but that of its connection. */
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

    // ---- what is sent to it

    private synchronized void send(int opcode, byte[] payload, int length) {
        if (!closed) {
            socket.write(encodeFrame(opcode, payload, length));
        }
    }

    private synchronized void close(int code, String reason) {
        byte[] reasonBytes = reason.getBytes(StandardCharsets.UTF_8);
        byte[] payload = new byte[2 + reasonBytes.length];
        payload[0] = (byte) (code >> 8);
        payload[1] = (byte) code;
        System.arraycopy(reasonBytes, 0, payload, 2, reasonBytes.length);
        send(WebSocketFrameReader.CLOSE, payload, payload.length);
        if (!closed) {
            closed = true;
            socket.end();
        }
    }

    /** A whole frame; servers do not mask. */
    static byte[] encodeFrame(int opcode, byte[] payload, int length) {
        int lengthBytes = length < 126 ? 0 : length < 1 << 16 ? Short.BYTES : Long.BYTES;
        byte[] frame = new byte[2 + lengthBytes + length];
        frame[0] = (byte) (FIN | opcode);
        frame[1] = (byte) (lengthBytes == 0 ? length : lengthBytes == Short.BYTES ? 126 : 127);
        for (int i = 0; i < lengthBytes; i++) {
            frame[1 + lengthBytes - i] = (byte) ((long) length >> 8 * i);
        }
        System.arraycopy(payload, 0, frame, 2 + lengthBytes, length);
        return frame;
    }

    /** The call's answer. Its status and header have no place in a websocket, as with etcd. */
    private final class MessageWriter implements HttpResponseWriter {
        @Override
        public void addHeaders(HeaderFields fields) {
            // See above.
        }

        @Override
        public void send(ResponseHead head, byte[] body) {
            write(body);
            end();
        }

        @Override
        public void begin(ResponseHead head) {
            // See above.
        }

        /** Calls write whole lines; the only one of a short answer has no end. */
        @Override
        public void write(byte[] line) {
            boolean hasNewline = line.length > 0 && line[line.length - 1] == '\n';
            WebSocketCall.this.send(
                    WebSocketFrameReader.TEXT, line, hasNewline ? line.length - 1 : line.length);
        }

        @Override
        public void end() {
            close(NORMAL_CLOSURE, "");
        }

        @Override
        public boolean isReady() {
            return socket.isReady();
        }
    }
}
