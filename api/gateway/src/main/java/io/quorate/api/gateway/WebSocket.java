package io.quorate.api.gateway;

import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpReply;
import io.quorate.api.grpc.HttpRequest;
import io.quorate.api.grpc.ReplyHead;

import java.nio.charset.StandardCharsets;

/**
 * A call over a websocket, as browsers make it (GW-13): each message is a part of the request's
 * body, each line of the answer is a message. {@link WebSocketHead} is how it begins.
 */
final class WebSocket implements HttpCall, FrameReader.Events {
    /** RFC 6455 §7.4.1. */
    private static final int NORMAL = 1000;

    private static final int PROTOCOL_ERROR = 1002;
    private static final int FINAL = 0x80;
    private static final byte[] LINE_END = {'\n'};

    /** Makes the call behind the websocket. */
    @FunctionalInterface
    interface Opener {
        HttpCall open(HttpRequest request, HttpReply reply);
    }

    private final HttpReply socket;
    private final FrameReader frames = new FrameReader(this);
    private final HttpCall call;

    /** Whether the call takes more than one message. */
    private final boolean streams;

    private boolean callEnded;

    /** Set by an invalid frame; later bytes are ignored (RFC 6455 §7.1.7). */
    private boolean failed;

    /** Guarded by this, as is what is sent. */
    private boolean closed;

    /**
     * @param request that asks for the websocket, and is well-formed
     * @param streams whether the call takes more than one message
     */
    WebSocket(HttpRequest request, HttpReply socket, boolean streams, Opener opener) {
        this.socket = socket;
        this.streams = streams;
        socket.begin(new ReplyHead(101, WebSocketHead.accepted(request)));
        socket.sendHead();
        this.call = opener.open(WebSocketHead.call(request), new Lines());
    }

    // ---- what the client sends

    @Override
    public void body(byte[] bytes, int offset, int length) {
        if (failed) return;
        try {
            frames.read(bytes, offset, length);
        } catch (FrameReader.BadFrame e) {
            failed = true;
            call.gone();
            close(PROTOCOL_ERROR, e.getMessage());
        }
    }

    @Override
    public void data(byte[] bytes) {
        if (!callEnded) {
            call.body(bytes, 0, bytes.length);
        }
    }

    /** The only request of a call is complete with its message. */
    @Override
    public void messageEnded() {
        if (callEnded) {
            return;
        }
        call.body(LINE_END, 0, LINE_END.length);
        if (!streams) {
            callEnded = true;
            call.end();
        }
    }

    @Override
    public void control(int opcode, byte[] payload) {
        if (opcode == FrameReader.PING) {
            send(FrameReader.PONG, payload, payload.length);
        } else if (opcode == FrameReader.CLOSE) {
            call.gone();
            close(NORMAL, "");
        }
    }

    /** A websocket has no end but that of its connection. */
    @Override
    public void end() {
        gone();
    }

    @Override
    public void writable() {
        call.writable();
    }

    @Override
    public void gone() {
        call.gone();
    }

    // ---- what is sent to it

    private synchronized void send(int opcode, byte[] payload, int length) {
        if (!closed) {
            socket.write(frame(opcode, payload, length));
        }
    }

    private synchronized void close(int code, String reason) {
        byte[] text = reason.getBytes(StandardCharsets.UTF_8);
        byte[] payload = new byte[2 + text.length];
        payload[0] = (byte) (code >> 8);
        payload[1] = (byte) code;
        System.arraycopy(text, 0, payload, 2, text.length);
        send(FrameReader.CLOSE, payload, payload.length);
        if (!closed) {
            closed = true;
            socket.end();
        }
    }

    /** A whole frame; servers do not mask. */
    static byte[] frame(int opcode, byte[] payload, int length) {
        int lengthBytes = length < 126 ? 0 : length < 1 << 16 ? Short.BYTES : Long.BYTES;
        byte[] frame = new byte[2 + lengthBytes + length];
        frame[0] = (byte) (FINAL | opcode);
        frame[1] = (byte) (lengthBytes == 0 ? length : lengthBytes == Short.BYTES ? 126 : 127);
        for (int i = 0; i < lengthBytes; i++) {
            frame[1 + lengthBytes - i] = (byte) ((long) length >> 8 * i);
        }
        System.arraycopy(payload, 0, frame, 2 + lengthBytes, length);
        return frame;
    }

    /** The call's answer. Its status and header have no place in a websocket, as with etcd. */
    private final class Lines implements HttpReply {
        @Override
        public void add(HeaderFields fields) {
            // See above.
        }

        @Override
        public void send(ReplyHead head, byte[] body) {
            write(body);
            end();
        }

        @Override
        public void begin(ReplyHead head) {
            // See above.
        }

        /** Calls write whole lines; the only one of a short answer has no end. */
        @Override
        public void write(byte[] line) {
            boolean ended = line.length > 0 && line[line.length - 1] == '\n';
            WebSocket.this.send(FrameReader.TEXT, line, ended ? line.length - 1 : line.length);
        }

        @Override
        public void end() {
            close(NORMAL, "");
        }

        @Override
        public boolean isReady() {
            return socket.isReady();
        }
    }
}
