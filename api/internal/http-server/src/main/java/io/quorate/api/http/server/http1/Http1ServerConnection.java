package io.quorate.api.http.server.http1;

import io.grpc.Attributes;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.helidon.webserver.spi.ServerConnectionSelector;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.server.helidon.PeerAttributes;
import io.quorate.api.http.server.helidon.SocketInputBuffer;
import io.quorate.api.http.server.helidon.SocketSink;

import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * A connection of HTTP/1. Its requests are served by {@link HttpHandler}, and by Helidon what those
 * do not serve.
 *
 * <p>Helidon's thread reads all the time, also while an answer goes out: a request's body may stay
 * open for as long as its answer, and a client that goes is noticed at once. A client that sends
 * its next request before it has the answer waits for its turn.
 */
public final class Http1ServerConnection implements ServerConnection {
    private static final int MAX_HEAD_BYTES = 64 << 10;

    /** The first byte of a ClientHello (RFC 8446, section 5.1). */
    private static final byte TLS_HANDSHAKE = 22;

    private static final HeaderFields ERROR_HEADERS =
            HeaderFields.of("Content-Type", "text/plain; charset=utf-8", "Connection", "close");

    private final ConnectionContext context;
    private final HttpHandler handler;
    private final ServerConnectionSelector routing;
    private final ReadHeaderTimeout headerTimeout;
    private final Attributes attributes;
    private final SocketSink sink;
    private final SocketInputBuffer input;

    /** The last request that {@link #handler} have taken; null for none. */
    private volatile Exchange exchange;

    /** Null while Helidon serves nothing. */
    private volatile ServerConnection routedConnection;

    /** Whether nothing has come yet of the next request. */
    private volatile boolean idle;

    private volatile boolean stopping;
    private volatile long lastActivityNanos = System.nanoTime();

    /** A request that is being answered, or was. */
    private record Exchange(HttpRequestListener listener, Http1ResponseWriter response) {}

    public Http1ServerConnection(
            ConnectionContext context,
            HttpHandler handler,
            ServerConnectionSelector routing,
            ReadHeaderTimeout headerTimeout) {
        this.context = context;
        this.handler = handler;
        this.routing = routing;
        this.headerTimeout = headerTimeout;
        this.attributes = PeerAttributes.of(context);
        this.sink = new SocketSink(context.serverSocket());
        this.input = new SocketInputBuffer(context.serverSocket(), context.dataReader());
    }

    @Override
    public void handle(Limit limit) throws InterruptedException {
        sink.setReaderThread(Thread.currentThread());
        try {
            while (serveNext(limit)) {
                lastActivityNanos = System.nanoTime();
            }
        } catch (BadRequestException e) {
            if (exchange == null || exchange.response().abort()) {
                sendError(e.status);
            }
        } catch (EOFException e) {
            // The client has gone, or the connection was closed under it.
        } finally {
            sink.readingEnded();
            // A pending timeout would keep the connection's buffers for minutes.
            headerTimeout.cancel(context);
            if (exchange != null && !exchange.response().isComplete()) {
                exchange.listener().onCancel();
            }
            sink.close();
        }
    }

    /** False when that was the last one. */
    private boolean serveNext(Limit limit)
            throws EOFException, BadRequestException, InterruptedException {
        int headEnd = awaitHead();
        if (exchange != null) {
            exchange.response().awaitEnd();
        }
        RequestHead head = RequestHead.parse(input.bytes(), input.from(), headEnd, attributes);
        boolean closeAfterResponse = head.closeConnection() || stopping;
        Http1ResponseWriter response = new Http1ResponseWriter(sink, head, closeAfterResponse);
        if (!handler.canHandle(head.request())) {
            if (head.expectsContinue()) {
                response.sendContinue();
            }
            return route(head, headEnd, limit) && !closeAfterResponse && !stopping;
        }
        HttpRequestListener listener = handler.open(head.request(), response);
        exchange = new Exchange(listener, response);
        input.consume(headEnd - input.from());
        readBody(listener, head, response);
        return !(closeAfterResponse || stopping) || !response.isEnded();
    }

    /** Waits for a whole head, and tells where it ends in the input. */
    private int awaitHead() throws EOFException, BadRequestException {
        int scanned = 0;
        boolean timeoutStarted = false;
        while (true) {
            skipLeadingLineBreaks();
            if (input.available() > 0 && input.bytes()[input.from()] == TLS_HANDSHAKE) {
                // A TLS client never completes a head, and would wait until its timeout.
                throw new BadRequestException(400);
            }
            int end = RequestHead.findEnd(input.bytes(), input.from() + scanned, input.to());
            if (end > 0) {
                if (timeoutStarted) {
                    headerTimeout.cancel(context);
                }
                return end;
            }
            if (input.available() > MAX_HEAD_BYTES) {
                throw new BadRequestException(431);
            }
            if (input.available() > 0 && !timeoutStarted) {
                timeoutStarted = true;
                headerTimeout.start(context);
            }
            // Its last three bytes may begin the empty line.
            scanned = Math.max(0, input.available() - 3);
            idle = !timeoutStarted;
            boolean open = input.fill();
            idle = false;
            if (!open) {
                throw new EOFException("no more requests");
            }
        }
    }

    /** Old clients send one behind a body (RFC 9112 §2.2). */
    private void skipLeadingLineBreaks() {
        while (input.available() > 0 && "\r\n".indexOf(input.bytes()[input.from()]) >= 0) {
            input.consume(1);
        }
    }

    private void readBody(
            HttpRequestListener listener, RequestHead head, Http1ResponseWriter response)
            throws EOFException, BadRequestException {
        if (head.expectsContinue()) {
            response.sendContinue();
        }
        RequestBodyReader body =
                new RequestBodyReader(
                        input, response.isUpgraded() ? Long.MAX_VALUE : head.bodyBytes());
        for (int count = body.next(); count > 0; count = body.next()) {
            listener.onBody(input.bytes(), input.from(), count);
            body.consume(count);
        }
        listener.onRequestEnd();
    }

    /** False when Helidon wants the connection closed. */
    private boolean route(RequestHead head, int headEnd, Limit limit) throws InterruptedException {
        RoutedHttp1Request request = new RoutedHttp1Request(context, input, head, headEnd);
        ServerConnection routed = routing.connection(request);
        routedConnection = routed;
        try {
            routed.handle(limit);
        } catch (CloseConnectionException e) {
            // So it ends when there is no further request, and when there shall be none.
        } finally {
            routedConnection = null;
        }
        if (!request.isFinished()) {
            request.drainBody();
        }
        return request.isFinished();
    }

    private void sendError(int status) {
        ResponseHead head = new ResponseHead(status, ERROR_HEADERS);
        write(Http1ResponseWriter.statusLine(head));
        write(ERROR_HEADERS.encodeHttp1());
        write(("\r\n" + status + " " + head.reasonPhrase()).getBytes(StandardCharsets.US_ASCII));
    }

    private void write(byte[] bytes) {
        try {
            sink.write(bytes, 0, bytes.length);
        } catch (IOException e) {
            sink.close(); // the next read finds it out
        }
    }

    private boolean isResponding() {
        Exchange current = exchange;
        return current != null && !current.response().isEnded();
    }

    /** Zero while something is served: a quiet watch is no idle connection. */
    @Override
    public Duration idleTime() {
        ServerConnection routed = routedConnection;
        if (routed != null) {
            return routed.idleTime();
        }
        return isResponding()
                ? Duration.ZERO
                : Duration.ofNanos(System.nanoTime() - lastActivityNanos);
    }

    /**
     * Helidon stops, or nothing has come for long: first kindly, then at once. A request that has
     * begun meanwhile is still answered.
     */
    @Override
    public void close(boolean interrupt) {
        stopping = true;
        ServerConnection routed = routedConnection;
        if (routed != null) {
            routed.close(interrupt);
        } else if (interrupt || idle && !isResponding()) {
            sink.close();
        }
    }
}
