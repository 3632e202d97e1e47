package io.quorate.api.listener;

import io.helidon.common.buffers.DataReader;
import io.helidon.webserver.CloseConnectionException;
import io.helidon.webserver.ConnectionContext;

import java.io.EOFException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One request of a connection, as a connection that brings nothing else: so Helidon serves it and
 * gives the connection back.
 */
final class PageRequest extends SingleRequestContext {
    /** Of a body that nobody wants; what is longer is not worth the wait. */
    private static final int SKIPPED_BYTES_MAX = 256 << 10;

    private final DataReader reader = DataReader.create(this::next);
    private final HttpInput input;
    private final HttpHead head;
    private final HttpBody body;

    /** Null once Helidon has it. */
    private byte[] headBytes;

    private boolean ended;
    private boolean finished;

    /**
     * @param headEnd where the body begins in the input
     */
    PageRequest(ConnectionContext outer, HttpInput input, HttpHead head, int headEnd) {
        super(outer);
        this.input = input;
        this.head = head;
        byte[] asSent = Arrays.copyOfRange(input.bytes(), input.from(), headEnd);
        this.headBytes = head.old() || hasExpect(head) ? renewed(asSent) : asSent;
        input.take(headEnd - input.from());
        this.body = new HttpBody(input, head.bodyBytes());
    }

    /** Considers every field of that name, as Helidon does. */
    private static boolean hasExpect(HttpHead head) {
        List<String> names = new ArrayList<>();
        head.request().headers((name, value) -> names.add(name));
        return names.contains("expect");
    }

    /**
     * Helidon knows no HTTP/1.0, which health checks and proxies speak; as a last request of 1.1 it
     * is answered in a way that they understand. And where a client asks whether to send its body,
     * Helidon answers without it and then takes the body for the next request.
     */
    private byte[] renewed(byte[] asSent) {
        String text =
                new String(asSent, StandardCharsets.ISO_8859_1)
                        .replaceAll("(?i)\r\nexpect:[^\r]*", "");
        String more = head.request().header("host").isEmpty() ? "Host: unknown\r\n" : "";
        String renewed =
                text.replaceFirst(" HTTP/1\\.0\r\n", " HTTP/1.1\r\nConnection: close\r\n" + more);
        return renewed.getBytes(StandardCharsets.ISO_8859_1);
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
    void skipRest() {
        try {
            int skipped = 0;
            for (int count = body.next();
                    count > 0 && skipped < SKIPPED_BYTES_MAX;
                    count = body.next()) {
                body.take(count);
                skipped += count;
            }
        } catch (EOFException | BadRequest e) {
            // There is no rest.
        }
    }

    private byte[] next() {
        if (headBytes != null) {
            byte[] first = headBytes;
            headBytes = null;
            return first;
        }
        if (ended) {
            finished = true;
            return null;
        }
        try {
            return nextOfBody();
        } catch (EOFException | BadRequest e) {
            throw new CloseConnectionException("the request has no end", e);
        }
    }

    private byte[] nextOfBody() throws EOFException, BadRequest {
        int count = body.next();
        byte[] piece = Arrays.copyOfRange(input.bytes(), input.from(), input.from() + count);
        body.take(count);
        boolean chunked = head.bodyBytes() == HttpHead.CHUNKED;
        ended = count == 0;
        if (!chunked) {
            return ended ? next() : piece;
        }
        byte[] before = (Integer.toHexString(count) + "\r\n").getBytes(StandardCharsets.US_ASCII);
        byte[] chunk = Arrays.copyOf(before, before.length + count + 2);
        System.arraycopy(piece, 0, chunk, before.length, count);
        chunk[chunk.length - 2] = '\r';
        chunk[chunk.length - 1] = '\n';
        return chunk;
    }
}
