package io.quorate.api.listener;

import io.grpc.Attributes;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.grpc.HeaderFields;
import io.quorate.api.grpc.HttpCall;
import io.quorate.api.grpc.HttpCalls;
import io.quorate.api.grpc.ReplyHead;

import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A connection of HTTP/1. Its requests are served by {@link HttpCalls}, and by Helidon what those
 * do not serve.
 *
 * <p>Helidon's thread reads all the time, also while an answer goes out: a request's body may stay
 * open for as long as its answer, and a client that goes is noticed at once. A client that sends
 * its next request before it has the answer waits for its turn.
 */
final class HttpConnection implements ServerConnection {
    private static final int HEAD_BYTES_MAX = 64 << 10;

    /** The first byte of a ClientHello (RFC 8446, section 5.1). */
    private static final byte TLS_HANDSHAKE = 22;

    private static final HeaderFields LAST_WORDS =
            HeaderFields.of("Content-Type", "text/plain; charset=utf-8", "Connection", "close");

    private final ConnectionContext context;
    private final HttpCalls calls;
    private final ServerConnectionSelector pages;
    private final HeadTimeout heads;
    private final Attributes attributes;
    private final SocketSink sink;
    private final HttpInput input;

    /** The last request that {@link #calls} have taken; null for none. */
    private volatile Exchange exchange;

    /** Null while Helidon serves nothing. */
    private volatile ServerConnection page;

    /** Whether nothing has come yet of the next request. */
    private volatile boolean idle;

    private volatile boolean stopping;
    private volatile long lastNanos = System.nanoTime();

    /** A request that is being answered, or was. */
    private record Exchange(HttpCall call, Http1Reply reply) {}

    HttpConnection(
            ConnectionContext context,
            HttpCalls calls,
            ServerConnectionSelector pages,
            HeadTimeout heads) {
        this.context = context;
        this.calls = calls;
        this.pages = pages;
        this.heads = heads;
        this.attributes = Peer.attributes(context);
        this.sink = new SocketSink(context.serverSocket());
        this.input = new HttpInput(context.serverSocket(), context.dataReader());
    }

    @Override
    public void handle(Limit limit) throws InterruptedException {
        sink.readBy(Thread.currentThread());
        try {
            while (serveNext(limit)) {
                lastNanos = System.nanoTime();
            }
        } catch (BadRequest e) {
            if (exchange == null || exchange.reply().abandon()) {
                refuse(e.status);
            }
        } catch (EOFException e) {
            // The client has gone, or the connection was closed under it.
        } finally {
            sink.readingEnded();
            // A pending timeout would keep the connection's buffers for minutes.
            heads.came(context);
            if (exchange != null && !exchange.reply().isComplete()) {
                exchange.call().gone();
            }
            sink.close();
        }
    }

    /** False when that was the last one. */
    private boolean serveNext(Limit limit) throws EOFException, BadRequest, InterruptedException {
        int headEnd = awaitHead();
        if (exchange != null) {
            exchange.reply().awaitEnd();
        }
        HttpHead head = HttpHead.parse(input.bytes(), input.from(), headEnd, attributes);
        boolean last = head.last() || stopping;
        Http1Reply reply = new Http1Reply(sink, head, last);
        if (!calls.serves(head.request())) {
            if (head.isAsking()) {
                reply.goOn();
            }
            return servePage(head, headEnd, limit) && !last && !stopping;
        }
        HttpCall call = calls.open(head.request(), reply);
        exchange = new Exchange(call, reply);
        input.take(headEnd - input.from());
        serve(call, head, reply);
        return !(last || stopping) || !reply.isEnded();
    }

    /** Waits for a whole head, and tells where it ends in the input. */
    private int awaitHead() throws EOFException, BadRequest {
        int seen = 0;
        boolean begun = false;
        while (true) {
            skipLineEnds();
            if (input.available() > 0 && input.bytes()[input.from()] == TLS_HANDSHAKE) {
                // A TLS client never completes a head, and would wait until its timeout.
                throw new BadRequest(400);
            }
            int end = HttpHead.end(input.bytes(), input.from() + seen, input.to());
            if (end > 0) {
                if (begun) {
                    heads.came(context);
                }
                return end;
            }
            if (input.available() > HEAD_BYTES_MAX) {
                throw new BadRequest(431);
            }
            if (input.available() > 0 && !begun) {
                begun = true;
                heads.began(context);
            }
            // Its last three bytes may begin the empty line.
            seen = Math.max(0, input.available() - 3);
            idle = !begun;
            boolean more = input.read();
            idle = false;
            if (!more) {
                throw new EOFException("no more requests");
            }
        }
    }

    /** Old clients send one behind a body (RFC 9112 §2.2). */
    private void skipLineEnds() {
        while (input.available() > 0 && "\r\n".indexOf(input.bytes()[input.from()]) >= 0) {
            input.take(1);
        }
    }

    private void serve(HttpCall call, HttpHead head, Http1Reply reply)
            throws EOFException, BadRequest {
        if (head.isAsking()) {
            reply.goOn();
        }
        HttpBody body = new HttpBody(input, reply.isSwitched() ? Long.MAX_VALUE : head.bodyBytes());
        for (int count = body.next(); count > 0; count = body.next()) {
            call.body(input.bytes(), input.from(), count);
            body.take(count);
        }
        call.end();
    }

    /** False when Helidon wants the connection closed. */
    private boolean servePage(HttpHead head, int headEnd, Limit limit) throws InterruptedException {
        PageRequest request = new PageRequest(context, input, head, headEnd);
        ServerConnection helidon = pages.connection(request);
        page = helidon;
        try {
            helidon.handle(limit);
        } catch (CloseConnectionException e) {
            // So it ends when there is no further request, and when there shall be none.
        } finally {
            page = null;
        }
        if (!request.isFinished()) {
            request.skipRest();
        }
        return request.isFinished();
    }

    private void refuse(int status) {
        ReplyHead head = new ReplyHead(status, LAST_WORDS);
        write(Http1Reply.statusLine(head));
        write(LAST_WORDS.http1());
        write(("\r\n" + status + " " + head.reason()).getBytes(StandardCharsets.US_ASCII));
    }

    private void write(byte[] bytes) {
        try {
            sink.write(bytes, 0, bytes.length);
        } catch (IOException e) {
            sink.close(); // the next read finds it out
        }
    }

    private boolean isAnswering() {
        Exchange last = exchange;
        return last != null && !last.reply().isEnded();
    }

    /** Zero while something is served: a quiet watch is no idle connection. */
    @Override
    public Duration idleTime() {
        ServerConnection helidon = page;
        if (helidon != null) {
            return helidon.idleTime();
        }
        return isAnswering() ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - lastNanos);
    }

    /**
     * Helidon stops, or nothing has come for long: first kindly, then at once. A request that has
     * begun meanwhile is still answered.
     */
    @Override
    public void close(boolean interrupt) {
        stopping = true;
        ServerConnection helidon = page;
        if (helidon != null) {
            helidon.close(interrupt);
        } else if (interrupt || idle && !isAnswering()) {
            sink.close();
        }
    }
}
