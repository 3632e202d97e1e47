package io.quorate.api.listener;

import java.io.EOFException;
import java.nio.charset.StandardCharsets;

/**
 * The body of a request of HTTP/1, piece by piece as it comes. For the reader's thread.
 *
 * <pre>
 *   while ((count = body.next()) > 0) { ... input.bytes(), input.from() ...; body.take(count); }
 * </pre>
 */
final class HttpBody {
    /** Of a line that tells the length of a chunk, with its extensions, and of all trailers. */
    private static final int LINE_BYTES_MAX = 8 << 10;

    private static final int LENGTH_DIGITS_MAX = 15;

    private final HttpInput input;
    private final boolean chunked;

    /** Of the body, or of the chunk at the position. */
    private long left;

    /** Whether a chunk's line end stands before the next one. */
    private boolean inChunk;

    private boolean ended;

    /**
     * @param bytes its length, or {@link HttpHead#CHUNKED}
     */
    HttpBody(HttpInput input, long bytes) {
        this.input = input;
        this.chunked = bytes == HttpHead.CHUNKED;
        this.left = chunked ? 0 : bytes;
        this.ended = bytes == 0;
    }

    /**
     * Waits for the next bytes.
     *
     * @return how many stand at the input's position; 0 at the end of the body
     * @throws EOFException when the client goes before that
     * @throws BadRequest for chunks that are malformed
     */
    int next() throws EOFException, BadRequest {
        if (left == 0 && !ended) {
            nextChunk();
        }
        if (ended) {
            return 0;
        }
        if (input.available() == 0) {
            read();
        }
        return (int) Math.min(left, input.available());
    }

    /** Goes on behind so many of the bytes that {@link #next} has found. */
    void take(int count) {
        input.take(count);
        left -= count;
        ended = left == 0 && !chunked;
    }

    private void nextChunk() throws EOFException, BadRequest {
        if (inChunk && !line().isEmpty()) {
            throw new BadRequest(400);
        }
        inChunk = true;
        String line = line();
        int extension = line.indexOf(';');
        String digits = (extension < 0 ? line : line.substring(0, extension)).stripTrailing();
        if (digits.isEmpty()
                || digits.length() > LENGTH_DIGITS_MAX
                || digits.chars().anyMatch(c -> Character.digit(c, 16) < 0)) {
            throw new BadRequest(400);
        }
        left = Long.parseLong(digits, 16);
        if (left == 0) {
            ended = true;
            skipTrailers();
        }
    }

    private void skipTrailers() throws EOFException, BadRequest {
        int bytes = 0;
        for (String line = line(); !line.isEmpty(); line = line()) {
            bytes += line.length();
            if (bytes > LINE_BYTES_MAX) {
                throw new BadRequest(431);
            }
        }
    }

    /** The next line, without its end. */
    private String line() throws EOFException, BadRequest {
        int length = 0;
        while (true) {
            for (; length + 1 < input.available(); length++) {
                int at = input.from() + length;
                if (input.bytes()[at] == '\r' && input.bytes()[at + 1] == '\n') {
                    String line =
                            new String(
                                    input.bytes(),
                                    input.from(),
                                    length,
                                    StandardCharsets.ISO_8859_1);
                    // A proxy might take a bare CR or LF for the end of the line (RFC 9112 §2.2).
                    if (line.chars().anyMatch(c -> c < ' ' && c != '\t')) throw new BadRequest(400);
                    input.take(length + 2);
                    return line;
                }
            }
            if (length > LINE_BYTES_MAX) {
                throw new BadRequest(400);
            }
            read();
        }
    }

    private void read() throws EOFException {
        if (!input.read()) {
            throw new EOFException("the client has gone within its request");
        }
    }
}
