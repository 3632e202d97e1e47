package io.quorate.api.http.server.http1;

import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;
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
final class RoutedHttp1Request extends SingleRequestContext {
    /** The limit for discarding an unread body. A longer one is not worth waiting for. */
    private static final int MAX_DRAIN_BYTES = 256 << 10;

    private final DataReader reader = DataReader.create(this::next);
    private final SocketInputBuffer input;
    private final RequestHead head;
    private final RequestBodyReader body;

    /** The request head; null once Helidon has read it. */
    private byte @Nullable [] headBytes;

    private boolean ended;
    private boolean finished;

    /**
     * Consumes the request head from the input.
     *
     * @param headEnd the offset in the input at which the body begins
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

    /** Checks all headers for {@code Expect}, as Helidon does. */
    private static boolean hasExpect(RequestHead head) {
        List<String> names = new ArrayList<>();
        head.request().forEachHeader((name, value) -> names.add(name));
        return names.contains("expect");
    }

    /**
     * Rewrites a head to work around two limitations of Helidon. It does not support HTTP/1.0,
     * which health checks and proxies use; as HTTP/1.1 with {@code Connection: close}, the request
     * gets a response that they understand. With {@code Expect: 100-continue}, Helidon may respond
     * without reading the body and then parse the body as the next request.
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

    /** Returns whether the request was served completely, so that the connection can be reused. */
    boolean isFinished() {
        return finished;
    }

    /**
     * Discards the part of the body that Helidon did not read. Closing a socket with unread data
     * sends a TCP reset, and the client may then lose the response.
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
            // Nothing more can be read.
        }
    }

    private byte @Nullable [] next() {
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
            throw new CloseConnectionException("truncated or malformed request body", e);
        }
    }

    private byte @Nullable [] nextBodyChunk() throws EOFException, BadRequestException {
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
