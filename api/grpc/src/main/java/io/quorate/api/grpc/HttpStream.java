package io.quorate.api.grpc;

import io.grpc.Status;

import java.util.ArrayDeque;
import java.util.Arrays;

/**
 * A request on an HTTP/2 connection that is not gRPC, and its answer.
 *
 * <p>What the reader learns is queued, and told to the {@link HttpCall} on a thread of the server's
 * executor that lives only while there is something to tell. The client gets credit for its window
 * when the call has taken the bytes, so a call that waits holds at most a window.
 *
 * <p>Lock order: {@link Outbound}'s lock, then this monitor; nothing is called with the monitor
 * held.
 */
final class HttpStream implements ServerStream, HttpReply, OutboundStream.Events, Runnable {
    private static final byte[] NOTHING = {};

    private final GrpcServerConnection connection;
    private final ReceivedHeaders headers;
    private final HttpRequest request;
    private final OutboundStream out;

    /** Null until the request is open; it may be answered before. */
    private volatile HttpCall call;

    // Touched by the threads that answer, one at a time.
    private byte[] moreFields = NOTHING;

    /** Of an answer that has begun and of which nothing has left; null else. */
    private byte[] head;

    // Guarded by this.
    private final ArrayDeque<byte[]> body = new ArrayDeque<>(2);
    private int windowLeft;
    private int credit;
    private boolean requestEnded;
    private boolean endTold;
    private boolean running;
    private boolean over;
    private boolean cancelled;

    HttpStream(
            GrpcServerConnection connection, int id, ReceivedHeaders headers, HttpRequest request) {
        this.connection = connection;
        this.headers = headers;
        this.request = request;
        this.out = connection.outbound().open(id, this);
        this.windowLeft = connection.settings().streamWindowBytes();
    }

    /** The stream is known to the connection. */
    void open(HttpCalls calls) {
        HttpCall opened = calls.open(request, this);
        boolean gone;
        synchronized (this) {
            call = opened;
            gone = cancelled;
        }
        if (gone) {
            opened.gone();
        }
    }

    @Override
    public OutboundStream out() {
        return out;
    }

    @Override
    public ReceivedHeaders requestHeaders() {
        return headers;
    }

    // ---- the request

    @Override
    public void data(byte[] bytes, int offset, int length, int flowBytes, boolean end)
            throws ConnectionException {
        synchronized (this) {
            windowLeft -= flowBytes;
            if (windowLeft < 0) {
                throw new ConnectionException(
                        ErrorCode.FLOW_CONTROL_ERROR, "DATA over the window of stream " + out.id);
            }
            // Padding is nobody's to take.
            credit += flowBytes - length;
            if (!over && length > 0) {
                body.add(Arrays.copyOfRange(bytes, offset, offset + length));
                connection.hold(length);
            }
        }
        if (end) {
            endOfRequest();
        } else {
            signal();
        }
    }

    @Override
    public void endOfRequest() {
        connection.outbound().remoteClosed(out);
        synchronized (this) {
            requestEnded = true;
        }
        signal();
    }

    private void signal() {
        synchronized (this) {
            if (running || !hasNews()) {
                return;
            }
            running = true;
        }
        connection.start(this, !connection.outbound().answered(out));
    }

    private boolean hasNews() {
        return !over && (!body.isEmpty() || requestEnded && !endTold);
    }

    @Override
    public void run() {
        try {
            for (byte[] piece = next(); piece != null; piece = next()) {
                if (piece == NOTHING) {
                    call.end();
                } else {
                    call.body(piece, 0, piece.length);
                    taken(piece.length);
                }
            }
        } finally {
            connection.outbound().turnEnds();
        }
        connection.outbound().flush();
    }

    /** The next piece of the body, {@link #NOTHING} for its end, or null when none is there. */
    private synchronized byte[] next() {
        running = hasNews();
        if (!running) {
            return null;
        }
        if (body.isEmpty()) {
            endTold = true;
            return NOTHING;
        }
        return body.poll();
    }

    private void taken(int length) {
        int update = 0;
        connection.hold(-length);
        synchronized (this) {
            credit += length;
            if (!requestEnded && credit >= connection.settings().streamWindowBytes() / 4) {
                update = credit;
                windowLeft += credit;
                credit = 0;
            }
        }
        if (update > 0) {
            connection.outbound().urgent(Frames.windowUpdate(out.id, update));
        }
    }

    /** An answer in HTTP's words may have begun, so there is nothing to say but that it ends. */
    @Override
    public void fail(Status status) {
        connection.outbound().abort(out, ErrorCode.ENHANCE_YOUR_CALM);
        connection.closed(out.id);
        cancel();
    }

    @Override
    public void cancel() {
        connection.outbound().discard(out);
        HttpCall open;
        synchronized (this) {
            if (over) {
                return;
            }
            forget();
            cancelled = true;
            open = call;
        }
        if (open != null) {
            open.gone();
        }
    }

    private void forget() {
        over = true;
        for (byte[] piece : body) {
            connection.hold(-piece.length);
        }
        body.clear();
    }

    // ---- the answer

    @Override
    public void add(HeaderFields fields) {
        byte[] both = Arrays.copyOf(moreFields, moreFields.length + fields.http2().length);
        System.arraycopy(fields.http2(), 0, both, moreFields.length, fields.http2().length);
        moreFields = both;
    }

    @Override
    public void send(ReplyHead head, byte[] body) {
        byte[] block = block(head).add("content-length", Integer.toString(body.length)).build();
        if (body.length == 0 || request.method().equals("HEAD")) {
            connection.outbound().offer(out, null, null, block);
        } else {
            connection.outbound().offerLast(out, block, body);
        }
        connection.outbound().flushTogether();
    }

    @Override
    public void begin(ReplyHead head) {
        this.head = block(head).build();
    }

    private HeaderBlock block(ReplyHead head) {
        return new HeaderBlock().status(head.status()).add(head.fields().http2()).add(moreFields);
    }

    @Override
    public void sendHead() {
        byte[] first = head;
        head = null;
        SendBatch.send(connection.outbound(), out, first, null, null);
    }

    @Override
    public void write(byte[] bytes) {
        byte[] first = head;
        head = null;
        SendBatch.send(connection.outbound(), out, first, bytes, null);
    }

    @Override
    public void end() {
        if (head != null) {
            connection.outbound().offer(out, null, null, head);
            head = null;
        } else {
            connection.outbound().endAfterMessages(out);
        }
        connection.outbound().flush();
    }

    @Override
    public boolean isReady() {
        return connection.outbound().isReady(out);
    }

    @Override
    public void writable() {
        HttpCall open = call;
        if (open != null) {
            connection.server().executor().execute(open::writable);
        }
    }

    /** The client may still send; nobody takes it. */
    @Override
    public void finished() {
        synchronized (this) {
            forget();
        }
        connection.closed(out.id);
    }
}
