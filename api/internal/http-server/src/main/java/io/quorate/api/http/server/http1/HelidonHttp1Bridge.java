package io.quorate.api.http.server.http1;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataReader;
import io.helidon.common.buffers.DataWriter;
import io.helidon.common.socket.HelidonSocket;
import io.helidon.common.socket.SocketWriter;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.memory.BufferCharge;
import io.quorate.api.http.memory.RequestMemory;
import io.quorate.api.http.memory.ServerMemory;
import io.quorate.api.http.server.helidon.SingleRequestContext;
import io.quorate.api.http.server.helidon.SocketInputBuffer;

import org.jspecify.annotations.Nullable;

import java.io.EOFException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Presents one HTTP/1 request to Helidon as a connection with a single request, so that Helidon
 * returns control after serving it.
 */
final class HelidonHttp1Bridge extends SingleRequestContext {
    /**
     * The maximum number of unread body bytes to discard. The connection is closed without waiting
     * for the rest of a longer body.
     */
    private static final int MAX_DRAIN_BYTES = 256 << 10;

    private final DataReader reader = DataReader.create(this::readChunk);
    private final SocketInputBuffer input;
    private final RequestHead head;
    private final RequestBodyReader bodyReader;
    private final RequestMemory memory;
    private final DataWriter writer;

    /** The request head; null once Helidon has read it. */
    private byte @Nullable [] headBytes;

    private long bodyBytesRead;
    private boolean bodyEnded;
    private boolean connectionReusable;

    /**
     * Creates a bridge.
     *
     * @param input positioned at the start of the body
     * @param originalHead the bytes of {@code head}
     * @param outputCharge is charged for a write while it is in progress
     */
    HelidonHttp1Bridge(
            ConnectionContext connection,
            SocketInputBuffer input,
            RequestHead head,
            byte[] originalHead,
            RequestMemory memory,
            BufferCharge outputCharge) {
        super(connection);
        this.input = input;
        this.head = head;
        this.memory = memory;
        this.writer = new ChargedWriter(connection.serverSocket(), outputCharge);
        this.headBytes =
                head.http10() || hasExpectHeader(head) ? rewriteHead(originalHead) : originalHead;
        this.bodyReader = new RequestBodyReader(input, head.bodyBytes());
    }

    /**
     * Returns whether any header of the request is named {@code Expect}, which is the check that
     * Helidon makes.
     */
    private static boolean hasExpectHeader(RequestHead head) {
        List<String> names = new ArrayList<>();
        head.request().forEachHeader((name, value) -> names.add(name));
        return names.contains("expect");
    }

    /**
     * Rewrites a head to work around two limitations of Helidon.
     *
     * <p>Helidon does not support HTTP/1.0, which health checks and proxies use. Such a request is
     * rewritten as HTTP/1.1 with {@code Connection: close}, so that the client understands the
     * response.
     *
     * <p>With {@code Expect: 100-continue}, Helidon may respond without reading the body and then
     * parse the body as the next request. The header is therefore removed.
     */
    private byte[] rewriteHead(byte[] originalHead) {
        String text =
                new String(originalHead, StandardCharsets.ISO_8859_1)
                        .replaceAll("(?i)\r\nexpect:[^\r]*", "");
        String hostHeader = head.request().header("host").isEmpty() ? "Host: unknown\r\n" : "";
        String rewrittenHead =
                text.replaceFirst(
                        " HTTP/1\\.0\r\n", " HTTP/1.1\r\nConnection: close\r\n" + hostHeader);
        return rewrittenHead.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public DataReader dataReader() {
        return reader;
    }

    @Override
    public DataWriter dataWriter() {
        return writer;
    }

    /** Returns whether the request was served completely, so that the connection can be reused. */
    boolean isConnectionReusable() {
        return connectionReusable;
    }

    /**
     * Discards the part of the body that Helidon did not read. Closing a socket with unread data
     * sends a TCP reset, and the client may then lose the response.
     */
    void drainBody() {
        try {
            int drainedBytes = 0;
            for (int count = bodyReader.awaitBytes();
                    count > 0 && drainedBytes < MAX_DRAIN_BYTES;
                    count = bodyReader.awaitBytes()) {
                bodyReader.consume(count);
                drainedBytes += count;
            }
        } catch (EOFException | BadRequestException e) {
            // Nothing more can be read.
        }
    }

    private byte @Nullable [] readChunk() {
        if (headBytes != null) {
            byte[] bytes = headBytes;
            headBytes = null;
            return bytes;
        }
        if (bodyEnded) {
            connectionReusable = true;
            return null;
        }
        try {
            return nextBodyChunk();
        } catch (EOFException | BadRequestException e) {
            throw new CloseConnectionException("truncated or malformed request body", e);
        }
    }

    private byte @Nullable [] nextBodyChunk() throws EOFException, BadRequestException {
        int count = bodyReader.awaitBytes();
        bodyBytesRead += count;
        if (!memory.reserve(bodyReservationBytes(bodyBytesRead))) {
            throw new CloseConnectionException(ServerMemory.OVERLOAD_MESSAGE);
        }
        byte[] data = Arrays.copyOfRange(input.bytes(), input.position(), input.position() + count);
        bodyReader.consume(count);
        boolean chunked = head.bodyBytes() == RequestHead.CHUNKED;
        bodyEnded = count == 0;
        if (bodyEnded) memory.markComplete();
        if (!chunked) {
            return bodyEnded ? readChunk() : data;
        }
        byte[] sizeLine = (Integer.toHexString(count) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        byte[] chunk = Arrays.copyOf(sizeLine, sizeLine.length + count + 2);
        System.arraycopy(data, 0, chunk, sizeLine.length, count);
        chunk[chunk.length - 2] = '\r';
        chunk[chunk.length - 1] = '\n';
        return chunk;
    }

    /** Charges what a route has built in memory for as long as the client takes to accept it. */
    private static final class ChargedWriter extends SocketWriter {
        private final BufferCharge charge;

        ChargedWriter(HelidonSocket socket, BufferCharge charge) {
            super(socket);
            this.charge = charge;
        }

        @Override
        public void write(BufferData... buffers) {
            writeNow(buffers);
        }

        @Override
        public void write(BufferData buffer) {
            writeNow(buffer);
        }

        @Override
        public void writeNow(BufferData buffer) {
            // The route holds the body as well. Health checks and metrics are among the routes.
            if (!charge.tryResize(2L * buffer.available(), ServerMemory.Priority.ESSENTIAL)) {
                throw new CloseConnectionException(ServerMemory.OVERLOAD_MESSAGE);
            }
            try {
                super.writeNow(buffer);
            } finally {
                charge.forceResize(0);
            }
        }
    }
}
