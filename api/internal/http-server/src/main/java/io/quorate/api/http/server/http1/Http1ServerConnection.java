package io.quorate.api.http.server.http1;

import io.grpc.Attributes;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.helidon.webserver.spi.ServerConnection;
import io.quorate.api.common.FairYield;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpHandler;
import io.quorate.api.http.HttpRequest;
import io.quorate.api.http.HttpRequestListener;
import io.quorate.api.http.ResponseHead;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.ConnectionMemory;
import io.quorate.api.http.memory.RequestMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.helidon.ClientSocket;
import io.quorate.api.http.server.helidon.HelidonRouter;
import io.quorate.api.http.server.helidon.PeerAttributes;
import io.quorate.api.http.server.helidon.SocketInputBuffer;
import io.quorate.api.http.server.helidon.SocketSink;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An HTTP/1 server connection. Each request goes to the {@link HttpHandler} or, if that does not
 * accept it, to Helidon's routing.
 *
 * <p>The connection thread keeps reading while a response is written. The request body can
 * therefore stay open for the duration of the response, and a disconnect is detected immediately. A
 * pipelined request waits until the previous response has ended. While a handler blocks the
 * connection thread, a {@link DisconnectDetector} reads instead.
 */
public final class Http1ServerConnection implements ServerConnection {
    private static final int MAX_HEAD_BYTES = 64 << 10;

    /** The heap of a request without its head, including a thread that it may block. */
    private static final int REQUEST_BYTES = 8 << 10;

    /** A connection is closed without waiting for more than this much of an unread body. */
    private static final int MAX_DRAIN_BYTES = 256 << 10;

    /** The first byte of a ClientHello (RFC 8446, section 5.1). */
    private static final byte TLS_HANDSHAKE_RECORD_TYPE = 22;

    private static final HeaderFields ERROR_HEADERS =
            HeaderFields.of("Content-Type", "text/plain; charset=utf-8", "Connection", "close");

    private final ConnectionContext context;
    private final HttpHandler handler;
    private final ReadHeaderTimeout headerTimeout;
    private final Attributes attributes;
    private final SocketSink sink;
    private final SocketInputBuffer input;
    private final DisconnectDetector disconnectDetector;
    private final ConnectionMemory memory;
    private final BufferCharge inputCharge;

    /** The response of {@link #handler} that is in progress; null if there is none. */
    private final AtomicReference<@Nullable Http1ResponseWriter> response = new AtomicReference<>();

    /** The memory of the request whose body is being read; null if there is none. */
    private volatile @Nullable RequestMemory bodyMemory;

    /** The buffered bytes of a request that is incomplete, or waits for the previous response. */
    private volatile int waitingHeadBytes;

    /** The connection thread while it runs one of Helidon's routes; null otherwise. */
    private volatile @Nullable Thread routingThread;

    /** Whether no byte of the next request has arrived yet. */
    private volatile boolean idle;

    private volatile boolean stopping;
    private volatile long lastActivityNanos = System.nanoTime();

    public Http1ServerConnection(
            ConnectionContext context,
            HttpHandler handler,
            ReadHeaderTimeout headerTimeout,
            ServerMemory serverMemory) {
        this.context = context;
        this.handler = handler;
        this.headerTimeout = headerTimeout;
        this.attributes = PeerAttributes.of(context);
        this.sink = new SocketSink(context.serverSocket());
        this.memory = ConnectionMemory.of(attributes, serverMemory);
        this.inputCharge = new BufferCharge(memory);
        this.input =
                new SocketInputBuffer(context.serverSocket(), context.dataReader(), inputCharge);
        this.disconnectDetector = new DisconnectDetector(input);
    }

    @Override
    public void handle(Limit limit) throws InterruptedException {
        sink.setReaderThread(Thread.currentThread());
        if (context.serverSocket() instanceof ClientSocket socket) {
            socket.setHeldInputBytes(this::heldInputBytes);
        }
        try {
            var fairYield = new FairYield();
            while (serveNextRequest()) {
                lastActivityNanos = System.nanoTime();
                // One read can return a thousand pipelined requests.
                if (input.available() > 0) fairYield.yieldIfDue();
            }
        } catch (BadRequestException e) {
            Http1ResponseWriter currentResponse = response.get();
            if (currentResponse == null || currentResponse.abort()) {
                sendError(e.status);
            }
        } catch (EOFException e) {
            // The client disconnected, or the connection was closed locally.
        } finally {
            sink.clearReaderThread();
            // A pending timeout would retain the connection's buffers for minutes, so it is
            // cancelled.
            headerTimeout.cancel(context);
            Http1ResponseWriter currentResponse = response.get();
            if (currentResponse != null) currentResponse.cancel();
            sink.close();
            disconnectDetector.awaitRead();
            inputCharge.close();
            memory.awaitReleased();
        }
    }

    /** Returns the memory that is held until the client sends more. */
    private long heldInputBytes() {
        RequestMemory requestMemory = bodyMemory;
        return requestMemory != null && input.isFilling() && !requestMemory.isRetained()
                ? requestMemory.reservedBytes()
                : waitingHeadBytes;
    }

    /** Serves one request. Returns false if the connection must be closed. */
    private boolean serveNextRequest()
            throws EOFException, BadRequestException, InterruptedException {
        idle = disconnectDetector.isReading();
        if (!disconnectDetector.awaitRead()) return false;
        idle = false;
        int headEnd = awaitRequestHead();
        waitingHeadBytes = input.available();
        if (!awaitResponse()) return false;
        waitingHeadBytes = 0;
        byte[] headBytes = RequestHead.withCrlf(input.bytes(), input.position(), headEnd);
        input.consume(headEnd - input.position());
        RequestHead head = RequestHead.parse(headBytes, 0, headBytes.length, attributes);
        RequestMemory requestMemory = admit(head.request(), headBytes);
        if (context.serverSocket() instanceof ClientSocket socket && socket.isDraining()) {
            stopping = true;
        }
        boolean closeAfterResponse = head.closeConnection() || stopping;
        boolean handled = false;
        bodyMemory = requestMemory;
        try {
            if (!handler.canHandle(head.request())) {
                return route(head, requestMemory, closeAfterResponse || head.http10());
            }
            var writer =
                    new Http1ResponseWriter(
                            sink,
                            head,
                            closeAfterResponse,
                            /* routed= */ false,
                            memory,
                            requestMemory);
            HttpRequestListener listener = handler.open(head.request(), writer);
            handled = true;
            trackResponse(writer, listener, requestMemory);
            readBody(listener, head, writer);
            requestMemory.markComplete();
            bodyMemory = null;
            skipLeadingLineBreaks();
            disconnectDetector.endRequest(listener);
            return !(closeAfterResponse || stopping) || !writer.isEnded();
        } finally {
            bodyMemory = null;
            requestMemory.release();
            if (!handled) requestMemory.release();
        }
    }

    /** Waits for the previous response. Returns false if the connection is closed first. */
    private boolean awaitResponse() throws InterruptedException {
        Http1ResponseWriter currentResponse = response.get();
        return currentResponse == null || currentResponse.awaitEnd();
    }

    private RequestMemory admit(HttpRequest request, byte[] headBytes) throws BadRequestException {
        int lines = RequestHead.lineCount(headBytes, 0, headBytes.length);
        RequestMemory requestMemory =
                RequestMemory.tryAdmit(
                        memory,
                        request.path() + '?' + request.query(),
                        REQUEST_BYTES + 2 * RequestMemory.headerBytes(headBytes.length, lines));
        if (requestMemory == null) throw new BadRequestException(429);
        requestMemory.authenticate(request);
        return requestMemory;
    }

    /** Makes a response the current one until it ends, and then releases its request. */
    private void trackResponse(
            Http1ResponseWriter writer, HttpRequestListener listener, RequestMemory requestMemory) {
        response.set(writer);
        var unused =
                writer.outcome()
                        .thenAccept(fullyWritten -> {
                            lastActivityNanos = System.nanoTime();
                            response.compareAndSet(writer, null);
                            requestMemory.cancel();
                            requestMemory.release();
                            if (!fullyWritten) listener.onCancel();
                        });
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
            // The last three bytes may be the start of the empty line that ends the head.
            scannedBytes = Math.max(0, input.available() - 3);
            idle = !timeoutStarted;
            waitingHeadBytes = input.available();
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
    }

    /** Passes a request to Helidon's routing. Returns false if the connection must be closed. */
    private boolean route(
            RequestHead head, RequestMemory requestMemory, boolean closeAfterResponse) {
        var writer =
                new Http1ResponseWriter(
                        sink, head, closeAfterResponse, /* routed= */ true, memory, requestMemory);
        if (head.expectsContinue()) writer.sendContinue();
        boolean hasBody = head.bodyBytes() != 0;
        if (!hasBody) requestMemory.markComplete();
        var body = new RequestBodyReader(input, head.bodyBytes());
        lastActivityNanos = System.nanoTime();
        routingThread = Thread.currentThread();
        try {
            HelidonRouter.route(
                    context,
                    head.request(),
                    hasBody ? () -> readChunk(body, requestMemory) : null,
                    writer);
        } finally {
            routingThread = null;
            writer.cancel();
        }
        // Closing a socket with unread data sends a TCP reset, and the client may lose the
        // response.
        return sink.isOpen()
                && body.discard(closeAfterResponse ? MAX_DRAIN_BYTES : Long.MAX_VALUE)
                && !closeAfterResponse
                && !stopping;
    }

    private byte @Nullable [] readChunk(RequestBodyReader body, RequestMemory requestMemory) {
        try {
            int count = body.awaitBytes();
            if (count == 0) {
                requestMemory.markComplete();
                return null;
            }
            byte[] chunk =
                    Arrays.copyOfRange(input.bytes(), input.position(), input.position() + count);
            body.consume(count);
            return chunk;
        } catch (EOFException | BadRequestException e) {
            // At once, because an error handler must not answer and keep the connection.
            sink.close();
            throw new CloseConnectionException("truncated or malformed request body", e);
        }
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
        Http1ResponseWriter currentResponse = response.get();
        return currentResponse != null && !currentResponse.isEnded();
    }

    /**
     * Returns zero while a response is in progress, because a connection with a quiet watch is not
     * idle.
     */
    @Override
    public Duration idleTime() {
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
        Thread thread = routingThread;
        if (interrupt && thread != null) thread.interrupt();
        if (interrupt || idle && !isResponding()) sink.close();
    }
}
