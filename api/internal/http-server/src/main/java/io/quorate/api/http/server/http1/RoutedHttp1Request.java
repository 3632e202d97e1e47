package io.quorate.api.http.server.http1;

import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
import io.quorate.api.http.server.helidon.SingleRequestContext;
import io.quorate.api.http.server.helidon.SocketInputBuffer;

import java.io.EOFException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One request of a connection, as a connection that brings nothing else: so Helidon serves it and
 * gives the connection back.
 */
final class RoutedHttp1Request extends SingleRequestContext {
    /** Of a body that nobody wants; what is longer is not worth the wait. */
    private static final int MAX_DRAIN_BYTES = 256 << 10;

    private final DataReader reader = DataReader.create(this::next);
    private final SocketInputBuffer input;
    private final RequestHead head;
    private final RequestBodyReader body;

    /** Null once Helidon has it. */
    private byte[] headBytes;

    private boolean ended;
    private boolean finished;

    /**
     * @param headEnd where the body begins in the input
     */
    RoutedHttp1Request(
            ConnectionContext connection, SocketInputBuffer input, RequestHead head, int headEnd) {
        super(connection);
        this.input = input;
        this.head = head;
        byte[] original = Arrays.copyOfRange(input.bytes(), input.from(), headEnd);
        this.headBytes = head.http10() || hasExpect(head) ? rewriteHead(original) : original;
        input.consume(headEnd - input.from());
        this.body = new RequestBodyReader(input, head.bodyBytes());
    }

    /** Considers every field of that name, as Helidon does. */
    private static boolean hasExpect(RequestHead head) {
        List<String> names = new ArrayList<>();
        head.request().forEachHeader((name, value) -> names.add(name));
        return names.contains("expect");
    }

    /**
     * Helidon knows no HTTP/1.0, which health checks and proxies speak; as a last request of 1.1 it
     * is answered in a way that they understand. And where a client asks whether to send its body,
     * Helidon answers without it and then takes the body for the next request.
     */
    private byte[] rewriteHead(byte[] original) {
        String text =
                new String(original, StandardCharsets.ISO_8859_1)
                        .replaceAll("(?i)\r\nexpect:[^\r]*", "");
        String hostHeader = head.request().header("host").isEmpty() ? "Host: unknown\r\n" : "";
        String rewritten =
                text.replaceFirst(
                        " HTTP/1\\.0\r\n", " HTTP/1.1\r\nConnection: close\r\n" + hostHeader);
        return rewritten.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public DataReader dataReader() {
        return reader;
    }

    /** Whether the request was served and the client may send another one. */
    boolean isFinished() {
        return finished;
    }

    /**
     * Reads what Helidon has left of the body. A connection that is closed with something unread is
     * reset, and the client may lose its answer.
     */
    void drainBody() {
        try {
            int drained = 0;
            for (int count = body.next();
                    count > 0 && drained < MAX_DRAIN_BYTES;
                    count = body.next()) {
                body.consume(count);
                drained += count;
            }
        } catch (EOFException | BadRequestException e) {
            // There is no rest.
        }
    }

    private byte[] next() {
        if (headBytes != null) {
            byte[] bytes = headBytes;
            headBytes = null;
            return bytes;
        }
        if (ended) {
            finished = true;
            return null;
        }
        try {
            return nextBodyChunk();
        } catch (EOFException | BadRequestException e) {
            throw new CloseConnectionException("the request has no end", e);
        }
    }

    private byte[] nextBodyChunk() throws EOFException, BadRequestException {
        int count = body.next();
        byte[] data = Arrays.copyOfRange(input.bytes(), input.from(), input.from() + count);
        body.consume(count);
        boolean chunked = head.bodyBytes() == RequestHead.CHUNKED;
        ended = count == 0;
        if (!chunked) {
            return ended ? next() : data;
        }
        byte[] sizeLine = (Integer.toHexString(count) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        byte[] chunk = Arrays.copyOf(sizeLine, sizeLine.length + count + 2);
        System.arraycopy(data, 0, chunk, sizeLine.length, count);
        chunk[chunk.length - 2] = '\r';
        chunk[chunk.length - 1] = '\n';
        return chunk;
    }
}
