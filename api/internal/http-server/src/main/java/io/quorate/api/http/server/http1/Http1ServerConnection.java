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

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * An HTTP/1 server connection. Each request goes to the {@link HttpHandler} or, if that does not
 * accept it, to Helidon's routing.
 *
 * <p>The connection thread keeps reading while a response is written. The request body can
 * therefore stay open for the duration of the response, and a disconnect is detected immediately. A
 * pipelined request waits until the previous response has ended.
 */
public final class Http1ServerConnection implements ServerConnection {
    private static final int MAX_HEAD_BYTES = 64 << 10;

    /** The first byte of a ClientHello (RFC 8446, section 5.1). */
    private static final byte TLS_HANDSHAKE_RECORD_TYPE = 22;

    private static final HeaderFields ERROR_HEADERS =
            HeaderFields.of("Content-Type", "text/plain; charset=utf-8", "Connection", "close");

    private final ConnectionContext context;
    private final HttpHandler handler;
    private final ServerConnectionSelector helidonSelector;
    private final ReadHeaderTimeout headerTimeout;
    private final Attributes attributes;
    private final SocketSink sink;
    private final SocketInputBuffer input;

    /** The most recent request that {@link #handler} accepted; null if there was none. */
    private volatile @Nullable Exchange exchange;

    /** The Helidon connection that is serving the current request; null if there is none. */
    private volatile @Nullable ServerConnection helidonConnection;

    /** Whether no byte of the next request has arrived yet. */
    private volatile boolean idle;

    private volatile boolean stopping;
    private volatile long lastActivityNanos = System.nanoTime();

    /** A request in progress or completed, with its response. */
    private record Exchange(HttpRequestListener listener, Http1ResponseWriter response) {}

    public Http1ServerConnection(
            ConnectionContext context,
            HttpHandler handler,
            ServerConnectionSelector helidonSelector,
            ReadHeaderTimeout headerTimeout) {
        this.context = context;
        this.handler = handler;
        this.helidonSelector = helidonSelector;
        this.headerTimeout = headerTimeout;
        this.attributes = PeerAttributes.of(context);
        this.sink = new SocketSink(context.serverSocket());
        this.input = new SocketInputBuffer(context.serverSocket(), context.dataReader());
    }

    @Override
    public void handle(Limit limit) throws InterruptedException {
        sink.setReaderThread(Thread.currentThread());
        try {
            while (serveNextRequest(limit)) {
                lastActivityNanos = System.nanoTime();
            }
        } catch (BadRequestException e) {
            if (exchange == null || exchange.response().abort()) {
                sendError(e.status);
            }
        } catch (EOFException e) {
            // The client disconnected, or the connection was closed locally.
        } finally {
            sink.clearReaderThread();
            // A pending timeout would retain the connection's buffers for minutes, so it is
            // cancelled.
            headerTimeout.cancel(context);
            if (exchange != null && !exchange.response().isFullyWritten()) {
                exchange.listener().onCancel();
            }
            sink.close();
        }
    }

    /** Serves one request. Returns false if the connection must be closed. */
    private boolean serveNextRequest(Limit limit)
            throws EOFException, BadRequestException, InterruptedException {
        int headEnd = awaitRequestHead();
        if (exchange != null) {
            exchange.response().awaitEnd();
        }
        RequestHead head = RequestHead.parse(input.bytes(), input.position(), headEnd, attributes);
        boolean closeAfterResponse = head.closeConnection() || stopping;
        Http1ResponseWriter response = new Http1ResponseWriter(sink, head, closeAfterResponse);
        if (!handler.canHandle(head.request())) {
            if (head.expectsContinue()) {
                response.sendContinue();
            }
            return delegateToHelidon(head, headEnd, limit) && !closeAfterResponse && !stopping;
        }
        HttpRequestListener listener = handler.open(head.request(), response);
        exchange = new Exchange(listener, response);
        input.consume(headEnd - input.position());
        readBody(listener, head, response);
        return !(closeAfterResponse || stopping) || !response.isEnded();
    }

    /**
     * Blocks until a complete request head has arrived, and returns its end offset in the input.
     */
    private int awaitRequestHead() throws EOFException, BadRequestException {
        int scannedBytes = 0;
        boolean timeoutStarted = false;
        while (true) {
            skipLeadingLineBreaks();
            if (input.available() > 0
                    && input.bytes()[input.position()] == TLS_HANDSHAKE_RECORD_TYPE) {
                // Rejects a TLS client immediately. It would never complete a request head, and
                // would wait until its own timeout.
                throw new BadRequestException(400);
            }
            int end =
                    RequestHead.findEnd(
                            input.bytes(), input.position() + scannedBytes, input.limit());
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
            // The last three bytes may be the start of the terminating CRLF CRLF.
            scannedBytes = Math.max(0, input.available() - 3);
            idle = !timeoutStarted;
            boolean open = input.fill();
            idle = false;
            if (!open) {
                throw new EOFException("no more requests");
            }
        }
    }

    /** Skips the extra CRLF that old clients send after a request body (RFC 9112 §2.2). */
    private void skipLeadingLineBreaks() {
        while (input.available() > 0 && "\r\n".indexOf(input.bytes()[input.position()]) >= 0) {
            input.consume(1);
        }
    }

    private void readBody(
            HttpRequestListener listener, RequestHead head, Http1ResponseWriter response)
            throws EOFException, BadRequestException {
        if (head.expectsContinue()) {
            response.sendContinue();
        }
        RequestBodyReader bodyReader =
                new RequestBodyReader(
                        input, response.isUpgraded() ? Long.MAX_VALUE : head.bodyBytes());
        for (int count = bodyReader.awaitBytes(); count > 0; count = bodyReader.awaitBytes()) {
            listener.onBody(input.bytes(), input.position(), count);
            bodyReader.consume(count);
        }
        listener.onRequestEnd();
    }

    /**
     * Passes a request to Helidon's routing. Returns false if Helidon wants to close the
     * connection.
     */
    private boolean delegateToHelidon(RequestHead head, int headEnd, Limit limit)
            throws InterruptedException {
        HelidonHttp1Bridge bridge = new HelidonHttp1Bridge(context, input, head, headEnd);
        ServerConnection connection = helidonSelector.connection(bridge);
        helidonConnection = connection;
        try {
            connection.handle(limit);
        } catch (CloseConnectionException e) {
            // Helidon throws this both at the end of the single request and to close the
            // connection.
        } finally {
            helidonConnection = null;
        }
        if (!bridge.isConnectionReusable()) {
            bridge.drainBody();
        }
        return bridge.isConnectionReusable();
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
            sink.close(); // The next read reports the failure.
        }
    }

    private boolean isResponding() {
        Exchange currentExchange = exchange;
        return currentExchange != null && !currentExchange.response().isEnded();
    }

    /**
     * Returns zero while a response is in progress, because a connection with a quiet watch is not
     * idle.
     */
    @Override
    public Duration idleTime() {
        ServerConnection connection = helidonConnection;
        if (connection != null) {
            return connection.idleTime();
        }
        return isResponding()
                ? Duration.ZERO
                : Duration.ofNanos(System.nanoTime() - lastActivityNanos);
    }

    /**
     * Called on shutdown or after the idle timeout: first gracefully, then with {@code interrupt}
     * set. A request that has already started is still served.
     */
    @Override
    public void close(boolean interrupt) {
        stopping = true;
        ServerConnection connection = helidonConnection;
        if (connection != null) {
            connection.close(interrupt);
        } else if (interrupt || idle && !isResponding()) {
            sink.close();
        }
    }
}
