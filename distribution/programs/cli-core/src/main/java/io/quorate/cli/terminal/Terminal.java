package io.quorate.cli.terminal;

import io.quorate.api.common.ByteStrings;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;

/**
 * Standard input, output and error as byte strings. Output is collected until {@link #flush};
 * errors appear at once, after the output before them. Used by any thread.
 */
public final class Terminal {
    private static final int MAX_BUFFERED_BYTES = 1 << 16;

    private final InputStream in;
    private final OutputStream out;
    private final OutputStream err;
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();

    /** A terminal on these streams, which stay open. */
    public Terminal(InputStream in, OutputStream out, OutputStream err) {
        this.in = new BufferedInputStream(in);
        this.out = out;
        this.err = err;
    }

    /** The process's own streams, without the decoding that {@code System.in} and its like do. */
    public static Terminal ofProcess() {
        return new Terminal(
                new FileInputStream(FileDescriptor.in),
                new FileOutputStream(FileDescriptor.out),
                new FileOutputStream(FileDescriptor.err));
    }

    /** Prints to standard output. */
    public synchronized void print(String bytes) {
        buffer.writeBytes(ByteStrings.toArray(bytes));
        if (buffer.size() > MAX_BUFFERED_BYTES) flush();
    }

    /** Prints a line to standard output. */
    public synchronized void println(String bytes) {
        print(bytes);
        print("\n");
    }

    /** Prints bytes to standard output. */
    public synchronized void print(byte[] bytes) {
        buffer.writeBytes(bytes);
        if (buffer.size() > MAX_BUFFERED_BYTES) flush();
    }

    /** Prints a line to standard error. */
    public synchronized void printlnErr(String bytes) {
        flush();
        write(err, ByteStrings.toArray(bytes + "\n"));
    }

    /** Prints to standard error without an end of line. */
    public synchronized void printErr(String bytes) {
        write(err, ByteStrings.toArray(bytes));
    }

    /** Writes out what was printed so far. */
    public synchronized void flush() {
        if (buffer.size() == 0) return;
        byte[] bytes = buffer.toByteArray();
        buffer.reset();
        write(out, bytes);
    }

    private static void write(OutputStream stream, byte[] bytes) {
        try {
            stream.write(bytes);
        } catch (IOException e) {
            // The reader of a pipe went away: nobody is left to tell.
            throw ExitException.silently(ExitException.ERROR);
        }
    }

    /** All of standard input that is left. */
    public String readAll() throws IOException {
        return ByteStrings.of(in.readAllBytes());
    }

    /**
     * The first word of the next line, as Go's {@code Scanf} reads it; empty for a line without
     * one. Of what comes after the line nothing is waited for.
     */
    public String readWord() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) line.write(c);
        return ByteStrings.of(line.toByteArray()).strip().split("\\s", 2)[0];
    }

    /** The next line without its end; empty when the input ended before a line's end. */
    public Optional<String> readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c >= 0; c = in.read()) {
            if (c == '\n') return Optional.of(ByteStrings.of(line.toByteArray()));
            line.write(c);
        }
        return Optional.empty();
    }
}
