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

/**
 * Parses the HTTP/1.1 response that Helidon writes for one request, and forwards it to an HTTP/2
 * stream.
 */
final class Http1ToHttp2ResponseTranslator implements DataWriter {
    /**
     * Connection-specific headers, which HTTP/2 forbids, and {@code Date}, which is added
     * separately.
     */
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

    private byte[] pendingBytes = {};
    private State state = State.HEAD;

    /** The bytes of the body, or of the current chunk, that have not been forwarded. */
    private long remainingBytes;

    private volatile boolean cancelled;

    /**
     * Creates a translator.
     *
     * @param headOnly whether the response has no body regardless of its headers, as for a HEAD
     *     request
     */
    Http1ToHttp2ResponseTranslator(HttpResponseWriter response, boolean headOnly) {
        this.response = response;
        this.headOnly = headOnly;
    }

    /** Makes further writes fail as on a closed socket, after the client has cancelled. */
    void cancel() {
        cancelled = true;
    }

    /** Returns whether the response has ended. */
    boolean isDone() {
        return state == State.DONE;
    }

    /** Ends the response after Helidon has finished writing, or resets it if it is incomplete. */
    void finish() {
        switch (state) {
            case HEAD -> response.send(INTERNAL_ERROR, new byte[0]);
            case BODY, CHUNK_SIZE, CHUNK, CHUNK_END -> response.resetStream();
            case DONE -> {
                // Already complete.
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
            throw new UncheckedIOException(new IOException("the client disconnected"));
        }
        byte[] bytes = buffer.readBytes();
        int previousLength = pendingBytes.length;
        pendingBytes = Arrays.copyOf(pendingBytes, previousLength + bytes.length);
        System.arraycopy(bytes, 0, pendingBytes, previousLength, bytes.length);
        while (processNextPart()) {
            // Continues until more input is needed.
        }
    }

    /** Processes the next part of the response. Returns false if more input is needed. */
    private boolean processNextPart() {
        return switch (state) {
            case HEAD -> parseHead();
            case BODY -> {
                forwardBody();
                yield remainingBytes == 0 && endResponse();
            }
            case CHUNK_SIZE -> parseChunkSize();
            case CHUNK -> {
                forwardBody();
                if (remainingBytes == 0) {
                    state = State.CHUNK_END;
                }
                yield remainingBytes == 0;
            }
            case CHUNK_END -> {
                boolean complete = pendingBytes.length >= CRLF.length;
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
            return true; // Interim responses are not forwarded.
        }
        List<String> fields = new ArrayList<>();
        boolean chunked = false;
        remainingBytes = 0;
        for (int i = 1; i < lines.length; i++) {
            int colon = lines[i].indexOf(':');
            String name = lines[i].substring(0, colon).toLowerCase(Locale.ROOT);
            String value = lines[i].substring(colon + 1).strip();
            chunked |= name.equals("transfer-encoding");
            remainingBytes = name.equals("content-length") ? Long.parseLong(value) : remainingBytes;
            if (!OMITTED_HEADERS.contains(name)) {
                fields.add(name);
                fields.add(value);
            }
        }
        response.begin(new ResponseHead(status, HeaderFields.of(fields.toArray(String[]::new))));
        // These statuses never have a body, regardless of the headers (RFC 9112 §6.3).
        if (headOnly || status == 204 || status == 304 || !chunked && remainingBytes == 0) {
            return endResponse();
        }
        state = chunked ? State.CHUNK_SIZE : State.BODY;
        return true;
    }

    private void forwardBody() {
        int length = (int) Math.min(remainingBytes, pendingBytes.length);
        if (length > 0) {
            response.write(consume(length));
            remainingBytes -= length;
        }
    }

    private boolean parseChunkSize() {
        int end = indexOf(CRLF);
        if (end < 0) {
            return false;
        }
        String line = new String(consume(end + 2), StandardCharsets.US_ASCII);
        remainingBytes = Long.parseLong(line.strip(), 16);
        state = State.CHUNK;
        return remainingBytes > 0 || endResponse();
    }

    private boolean endResponse() {
        response.end();
        state = State.DONE;
        return false;
    }

    private int indexOf(byte[] delimiter) {
        for (int i = 0; i + delimiter.length <= pendingBytes.length; i++) {
            if (Arrays.equals(
                    pendingBytes, i, i + delimiter.length, delimiter, 0, delimiter.length)) {
                return i;
            }
        }
        return -1;
    }

    private byte[] consume(int length) {
        byte[] consumed = Arrays.copyOf(pendingBytes, length);
        pendingBytes = Arrays.copyOfRange(pendingBytes, length, pendingBytes.length);
        return consumed;
    }
}
