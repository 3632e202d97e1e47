package io.quorate.transport.rafthttp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.OutputStream;

/** Writes a body in chunks, one for each write; callers put a buffer in front. */
final class Chunks extends OutputStream {
    private static final byte[] LINE_END = {'\r', '\n'};

    private final OutputStream out;

    /** Writes the head, which announces the chunks. */
    Chunks(Head head, OutputStream out) throws IOException {
        this.out = out;
        out.write(head.with("Transfer-Encoding", "chunked").bytes());
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        if (length > 0) chunk(bytes, offset, length);
    }

    @Override
    public void flush() throws IOException {
        out.flush();
    }

    /** Says that the body is whole. Closing does not, so that a body that failed is not taken. */
    void finish() throws IOException {
        chunk(LINE_END, 0, 0);
        flush();
    }

    private void chunk(byte[] bytes, int offset, int length) throws IOException {
        out.write(Integer.toHexString(length).getBytes(ISO_8859_1));
        out.write(LINE_END);
        out.write(bytes, offset, length);
        out.write(LINE_END);
    }
}
