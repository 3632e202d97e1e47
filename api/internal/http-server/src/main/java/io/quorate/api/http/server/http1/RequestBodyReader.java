package io.quorate.api.http.server.http1;

import io.quorate.api.http.server.helidon.SocketInputBuffer;

import java.io.EOFException;
import java.nio.charset.StandardCharsets;

/**
 * Reads the body of an HTTP/1 request incrementally, decoding chunked transfer coding. Confined to
 * the reader thread.
 *
 * <pre>
 *   while ((count = body.awaitBytes()) > 0) {
 *     ... input.bytes(), input.position() ...
 *     body.consume(count);
 *   }
 * </pre>
 */
final class RequestBodyReader {
    /** The limit for a chunk-size line with its extensions, and for all trailers together. */
    private static final int MAX_LINE_BYTES = 8 << 10;

    private static final int MAX_CHUNK_SIZE_DIGITS = 15;

    private final SocketInputBuffer input;
    private final boolean chunked;

    /** The unread bytes of the body, or of the current chunk. */
    private long remainingBytes;

    /** Whether the CRLF of the previous chunk precedes the next chunk-size line. */
    private boolean expectChunkTerminator;

    private boolean ended;

    /**
     * Creates a reader.
     *
     * @param bytes the content length, or {@link RequestHead#CHUNKED}
     */
    RequestBodyReader(SocketInputBuffer input, long bytes) {
        this.input = input;
        this.chunked = bytes == RequestHead.CHUNKED;
        this.remainingBytes = chunked ? 0 : bytes;
        this.ended = bytes == 0;
    }

    /**
     * Blocks until body bytes are available.
     *
     * @return the number of body bytes at the input's position; 0 at the end of the body
     * @throws EOFException if the client disconnects before the end of the body
     * @throws BadRequestException if a chunk is malformed
     */
    int awaitBytes() throws EOFException, BadRequestException {
        if (remainingBytes == 0 && !ended) {
            readChunkHeader();
        }
        if (ended) {
            return 0;
        }
        if (input.available() == 0) {
            fill();
        }
        return (int) Math.min(remainingBytes, input.available());
    }

    /** Consumes some or all of the bytes that {@link #awaitBytes} reported. */
    void consume(int count) {
        input.consume(count);
        remainingBytes -= count;
        ended = remainingBytes == 0 && !chunked;
    }

    /** Discards the rest of the body. Returns false if it is malformed, truncated or too long. */
    boolean discard(long maxBytes) {
        try {
            for (long discardedBytes = 0; discardedBytes < maxBytes; ) {
                int count = awaitBytes();
                if (count == 0) return true;
                consume(count);
                discardedBytes += count;
            }
            return false;
        } catch (EOFException | BadRequestException e) {
            return false;
        }
    }

    private void readChunkHeader() throws EOFException, BadRequestException {
        if (expectChunkTerminator && !readLine().isEmpty()) {
            throw new BadRequestException(400);
        }
        expectChunkTerminator = true;
        String line = readLine();
        int extensionStart = line.indexOf(';');
        String digits =
                (extensionStart < 0 ? line : line.substring(0, extensionStart)).stripTrailing();
        if (digits.isEmpty()
                || digits.length() > MAX_CHUNK_SIZE_DIGITS
                || digits.chars().anyMatch(c -> Character.digit(c, 16) < 0)) {
            throw new BadRequestException(400);
        }
        remainingBytes = Long.parseLong(digits, 16);
        if (remainingBytes == 0) {
            ended = true;
            skipTrailers();
        }
    }

    private void skipTrailers() throws EOFException, BadRequestException {
        int trailerBytes = 0;
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            trailerBytes += line.length();
            if (trailerBytes > MAX_LINE_BYTES) {
                throw new BadRequestException(431);
            }
        }
    }

    /** Reads a line and returns it without its CRLF. */
    private String readLine() throws EOFException, BadRequestException {
        int length = 0;
        while (true) {
            for (; length < input.available(); length++) {
                if (input.bytes()[input.position() + length] != '\n') continue;
                String text =
                        new String(
                                input.bytes(),
                                input.position(),
                                length,
                                StandardCharsets.ISO_8859_1);
                // Proxies disagree on whether a bare CR or LF ends a line (RFC 9112 §2.2).
                if (!text.endsWith("\r")) throw new BadRequestException(400);
                String line = text.substring(0, length - 1);
                if (line.chars().anyMatch(c -> c < ' ' && c != '\t')) {
                    throw new BadRequestException(400);
                }
                input.consume(length + 1);
                return line;
            }
            if (length > MAX_LINE_BYTES) {
                throw new BadRequestException(400);
            }
            fill();
        }
    }

    private void fill() throws EOFException {
        if (!input.fill()) {
            throw new EOFException("the client disconnected in the middle of a request");
        }
    }
}
