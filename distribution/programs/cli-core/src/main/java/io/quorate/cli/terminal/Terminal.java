package io.quorate.cli.terminal;

import io.quorate.api.common.Latin1Strings;
import io.quorate.api.common.Product;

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
 * Standard input, output and error for strings that hold one byte per character (ISO-8859-1).
 * Output is buffered until {@link #flush}. Error lines are written immediately, after any buffered
 * output. Thread-safe.
 */
public final class Terminal {
    /** Matches the byte order mark of UTF-8 in a line that was read as Latin-1. */
    private static final String BYTE_ORDER_MARK = "^\u00ef\u00bb\u00bf";

    private static final int MAX_BUFFERED_BYTES = 1 << 16;

    private final InputStream in;
    private final OutputStream out;
    private final OutputStream err;
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();

    /** Creates a terminal on these streams, which it never closes. */
    public Terminal(InputStream in, OutputStream out, OutputStream err) {
        this.in = new BufferedInputStream(in);
        this.out = out;
        this.err = err;
    }

    /**
     * Returns a terminal on the process's file descriptors, bypassing the charset conversion of
     * {@code System.out}.
     */
    public static Terminal ofProcess() {
        return new Terminal(
                new FileInputStream(FileDescriptor.in),
                new FileOutputStream(FileDescriptor.out),
                new FileOutputStream(FileDescriptor.err));
    }

    /** Prints a byte string to standard output. */
    public synchronized void print(String bytes) {
        buffer.writeBytes(Latin1Strings.toArray(bytes));
        if (buffer.size() > MAX_BUFFERED_BYTES) flush();
    }

    /** Prints a line to standard output. */
    public synchronized void println(String bytes) {
        print(bytes);
        print("\n");
    }

    /** Prints raw bytes to standard output. */
    public synchronized void print(byte[] bytes) {
        buffer.writeBytes(bytes);
        if (buffer.size() > MAX_BUFFERED_BYTES) flush();
    }

    /** Prints a line to standard error, with the names of the {@link Product}. */
    public synchronized void printlnErr(String bytes) {
        flush();
        write(err, Latin1Strings.toArray(Product.CURRENT.rename(bytes) + "\n"));
    }

    /** Prints to standard error without a newline and without flushing standard output. */
    public synchronized void printErr(String bytes) {
        write(err, Latin1Strings.toArray(bytes));
    }

    /** Flushes standard output. */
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
            // Broken pipe: there is nowhere to report the error.
            throw ExitException.silently(ExitException.ERROR);
        }
    }

    /** Reads standard input to its end. */
    public String readAll() throws IOException {
        return Latin1Strings.of(in.readAllBytes());
    }

    /** Reads the input that has already arrived, up to a limit. Does not wait for more. */
    public String readAvailable(int maxBytes) throws IOException {
        return Latin1Strings.of(in.readNBytes(Math.min(in.available(), maxBytes)));
    }

    /**
     * Reads one line and returns its first word, like Go's {@code Scanf}, or an empty string if it
     * has none. Does not wait for input beyond that line.
     */
    public String readWord() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c >= 0 && c != '\n'; c = in.read()) line.write(c);
        return Latin1Strings.of(line.toByteArray()).strip().split("\\s", 2)[0];
    }

    /** Reads one line without its terminator. Returns empty if the input ends before a newline. */
    public Optional<String> readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c >= 0; c = in.read()) {
            if (c == '\n') return Optional.of(Latin1Strings.of(line.toByteArray()));
            line.write(c);
        }
        return Optional.empty();
    }

    /**
     * Like {@link #readLine}, without the byte order mark that an editor or a shell may put first.
     */
    public Optional<String> readTextLine() throws IOException {
        return readLine().map(line -> line.replaceFirst(BYTE_ORDER_MARK, ""));
    }
}
