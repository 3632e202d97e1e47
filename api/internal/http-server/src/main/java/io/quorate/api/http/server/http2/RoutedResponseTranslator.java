package io.quorate.api.http.server.http2;

import io.helidon.common.buffers.BufferData;
import io.helidon.common.buffers.DataWriter;
import io.quorate.api.http.HeaderFields;
import io.quorate.api.http.HttpResponseWriter;
import io.quorate.api.http.ResponseHead;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** What Helidon writes as the answer to one request of HTTP/1.1, for a client of HTTP/2. */
final class RoutedResponseTranslator implements DataWriter {
    /** Headers of the connection, which there is not; the date comes from the sender. */
    private static final Set<String> OMITTED_HEADERS =
            Set.of("connection", "keep-alive", "transfer-encoding", "date");

    private static final byte[] HEAD_END = {'\r', '\n', '\r', '\n'};
    private static final byte[] CRLF = {'\r', '\n'};
    private static final ResponseHead INTERNAL_ERROR = new ResponseHead(500, HeaderFields.of());

    private enum State {
        HEAD,
        BODY,
        CHUNK_SIZE,
        CHUNK,
        CHUNK_END,
        DONE
    }

    private final HttpResponseWriter response;
    private final boolean headOnly;

    private byte[] pending = {};
    private State state = State.HEAD;

    /** Of the body, or of the chunk. */
    private long remaining;

    private volatile boolean cancelled;

    /**
     * @param headOnly whether the answer has no body, whatever its head says
     */
    RoutedResponseTranslator(HttpResponseWriter response, boolean headOnly) {
        this.response = response;
        this.headOnly = headOnly;
    }

    /** Nobody reads any more: further writes fail, as on a socket. */
    void cancel() {
        cancelled = true;
    }

    /** No more will be written. */
    void finish() {
        switch (state) {
            case HEAD -> response.send(INTERNAL_ERROR, new byte[0]);
            case BODY, CHUNK_SIZE, CHUNK, CHUNK_END -> response.end();
            case DONE -> {
                // It was complete.
            }
        }
        state = State.DONE;
    }

    @Override
    public void write(BufferData... buffers) {
        for (BufferData buffer : buffers) {
            write(buffer);
        }
    }

    @Override
    public void writeNow(BufferData... buffers) {
        write(buffers);
    }

    @Override
    public void writeNow(BufferData buffer) {
        write(buffer);
    }

    @Override
    public void write(BufferData buffer) {
        if (cancelled) {
            throw new UncheckedIOException(new IOException("the client has gone"));
        }
        byte[] bytes = buffer.readBytes();
        int previousLength = pending.length;
        pending = Arrays.copyOf(pending, previousLength + bytes.length);
        System.arraycopy(bytes, 0, pending, previousLength, bytes.length);
        while (step()) {
            // on to what follows
        }
    }

    /** Goes on by one part of the answer; false when more bytes are needed for it. */
    private boolean step() {
        return switch (state) {
            case HEAD -> parseHead();
            case BODY -> {
                forwardBody();
                yield remaining == 0 && endResponse();
            }
            case CHUNK_SIZE -> parseChunkSize();
            case CHUNK -> {
                forwardBody();
                if (remaining == 0) {
                    state = State.CHUNK_END;
                }
                yield remaining == 0;
            }
            case CHUNK_END -> {
                boolean complete = pending.length >= CRLF.length;
                if (complete) {
                    consume(CRLF.length);
                    state = State.CHUNK_SIZE;
                }
                yield complete;
            }
            case DONE -> false;
        };
    }

    private boolean parseHead() {
        int end = indexOf(HEAD_END);
        if (end < 0) {
            return false;
        }
        String[] lines = new String(consume(end + 4), StandardCharsets.ISO_8859_1).split("\r\n");
        int status = Integer.parseInt(lines[0].split(" ")[1]);
        if (status < 200) {
            return true; // a word on the way, which HTTP/2 can do without
        }
        List<String> fields = new ArrayList<>();
        boolean chunked = false;
        remaining = 0;
        for (int i = 1; i < lines.length; i++) {
            int colon = lines[i].indexOf(':');
            String name = lines[i].substring(0, colon).toLowerCase(Locale.ROOT);
            String value = lines[i].substring(colon + 1).strip();
            chunked |= name.equals("transfer-encoding");
            remaining = name.equals("content-length") ? Long.parseLong(value) : remaining;
            if (!OMITTED_HEADERS.contains(name)) {
                fields.add(name);
                fields.add(value);
            }
        }
        response.begin(new ResponseHead(status, HeaderFields.of(fields.toArray(String[]::new))));
        if (headOnly || !chunked && remaining == 0) {
            return endResponse();
        }
        state = chunked ? State.CHUNK_SIZE : State.BODY;
        return true;
    }

    private void forwardBody() {
        int length = (int) Math.min(remaining, pending.length);
        if (length > 0) {
            response.write(consume(length));
            remaining -= length;
        }
    }

    private boolean parseChunkSize() {
        int end = indexOf(CRLF);
        if (end < 0) {
            return false;
        }
        String line = new String(consume(end + 2), StandardCharsets.US_ASCII);
        remaining = Long.parseLong(line.strip(), 16);
        state = State.CHUNK;
        return remaining > 0 || endResponse();
    }

    private boolean endResponse() {
        response.end();
        state = State.DONE;
        return false;
    }

    private int indexOf(byte[] delimiter) {
        for (int i = 0; i + delimiter.length <= pending.length; i++) {
            if (Arrays.equals(pending, i, i + delimiter.length, delimiter, 0, delimiter.length)) {
                return i;
            }
        }
        return -1;
    }

    private byte[] consume(int length) {
        byte[] consumed = Arrays.copyOf(pending, length);
        pending = Arrays.copyOfRange(pending, length, pending.length);
        return consumed;
    }
}
