package io.quorate.api.http.server.http1;

import io.quorate.api.http.server.helidon.SocketInputBuffer;

import java.io.EOFException;
import java.nio.charset.StandardCharsets;

/**
 * The body of a request of HTTP/1, piece by piece as it comes. For the reader's thread.
 *
 * <pre>
 *   while ((count = body.next()) > 0) { ... input.bytes(), input.from() ...; body.take(count); }
 * </pre>
 */
final class RequestBodyReader {
    /** Of a line that tells the length of a chunk, with its extensions, and of all trailers. */
    private static final int MAX_LINE_BYTES = 8 << 10;

    private static final int MAX_CHUNK_SIZE_DIGITS = 15;

    private final SocketInputBuffer input;
    private final boolean chunked;

    /** Of the body, or of the chunk at the position. */
    private long remaining;

    /** Whether a chunk's line end stands before the next one. */
    private boolean inChunk;

    private boolean ended;

    /**
     * @param bytes its length, or {@link RequestHead#CHUNKED}
     */
    RequestBodyReader(SocketInputBuffer input, long bytes) {
        this.input = input;
        this.chunked = bytes == RequestHead.CHUNKED;
        this.remaining = chunked ? 0 : bytes;
        this.ended = bytes == 0;
    }

    /**
     * Waits for the next bytes.
     *
     * @return how many stand at the input's position; 0 at the end of the body
     * @throws EOFException when the client goes before that
     * @throws BadRequestException for chunks that are malformed
     */
    int next() throws EOFException, BadRequestException {
        if (remaining == 0 && !ended) {
            nextChunk();
        }
        if (ended) {
            return 0;
        }
        if (input.available() == 0) {
            fill();
        }
        return (int) Math.min(remaining, input.available());
    }

    /** Goes on behind so many of the bytes that {@link #next} has found. */
    void consume(int count) {
        input.consume(count);
        remaining -= count;
        ended = remaining == 0 && !chunked;
    }

    private void nextChunk() throws EOFException, BadRequestException {
        if (inChunk && !readLine().isEmpty()) {
            throw new BadRequestException(400);
        }
        inChunk = true;
        String line = readLine();
        int extension = line.indexOf(';');
        String digits = (extension < 0 ? line : line.substring(0, extension)).stripTrailing();
        if (digits.isEmpty()
                || digits.length() > MAX_CHUNK_SIZE_DIGITS
                || digits.chars().anyMatch(c -> Character.digit(c, 16) < 0)) {
            throw new BadRequestException(400);
        }
        remaining = Long.parseLong(digits, 16);
        if (remaining == 0) {
            ended = true;
            skipTrailers();
        }
    }

    private void skipTrailers() throws EOFException, BadRequestException {
        int bytes = 0;
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            bytes += line.length();
            if (bytes > MAX_LINE_BYTES) {
                throw new BadRequestException(431);
            }
        }
    }

    /** The next line, without its end. */
    private String readLine() throws EOFException, BadRequestException {
        int length = 0;
        while (true) {
            for (; length + 1 < input.available(); length++) {
                int position = input.from() + length;
                if (input.bytes()[position] == '\r' && input.bytes()[position + 1] == '\n') {
                    String line =
                            new String(
                                    input.bytes(),
                                    input.from(),
                                    length,
                                    StandardCharsets.ISO_8859_1);
                    // A proxy might take a bare CR or LF for the end of the line (RFC 9112 §2.2).
                    if (line.chars().anyMatch(c -> c < ' ' && c != '\t')) {
                        throw new BadRequestException(400);
                    }
                    input.consume(length + 2);
                    return line;
                }
            }
            if (length > MAX_LINE_BYTES) {
                throw new BadRequestException(400);
            }
            fill();
        }
    }

    private void fill() throws EOFException {
        if (!input.fill()) {
            throw new EOFException("the client has gone within its request");
        }
    }
}
