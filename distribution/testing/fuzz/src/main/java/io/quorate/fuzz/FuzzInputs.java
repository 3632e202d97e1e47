package io.quorate.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Turns the bytes of a fuzz input into several values, a corrupted file or a directory. */
public final class FuzzInputs {
    /**
     * Separates the parts of an input. Unlike a length prefix, a separator stays valid when the
     * fuzzer inserts or deletes bytes.
     */
    private static final String SEPARATOR = "\u00fe\u00fd";

    /** How far from a non-zero byte {@link #corruptorOf} may write. */
    private static final int MAX_DISTANCE_BYTES = 8;

    private FuzzInputs() {}

    /** Splits an input into one or more parts; the inverse of {@link #join}. */
    public static List<byte[]> split(byte[] input) {
        return Stream.of(new String(input, ISO_8859_1).split(SEPARATOR, -1))
                .map(part -> part.getBytes(ISO_8859_1))
                .toList();
    }

    /** Builds a seed from parts that do not contain the bytes {@code FE FD}. */
    public static byte[] join(List<byte[]> parts) {
        List<String> texts = parts.stream().map(part -> new String(part, ISO_8859_1)).toList();
        return String.join(SEPARATOR, texts).getBytes(ISO_8859_1);
    }

    /**
     * Returns a function that applies an input to a copy of a valid file. Every three input bytes
     * give a position and the value to write there, so the empty input leaves the file valid. Long
     * runs of zeros are skipped, which keeps the fuzzer out of page padding.
     *
     * @param file not all zeros
     */
    public static UnaryOperator<byte[]> corruptorOf(byte[] file) {
        var nearNonZero = new BitSet();
        for (int position = 0; position < file.length; position++) {
            if (file[position] != 0) {
                nearNonZero.set(
                        Math.max(0, position - MAX_DISTANCE_BYTES),
                        Math.min(file.length, position + MAX_DISTANCE_BYTES));
            }
        }
        int[] positions = nearNonZero.stream().toArray();
        return input -> {
            byte[] copy = file.clone();
            for (ByteBuffer edits = ByteBuffer.wrap(input); edits.remaining() >= 3; ) {
                copy[positions[edits.getChar() % positions.length]] = edits.get();
            }
            return copy;
        };
    }

    /** Creates a directory below the module's {@code target}, for parsers that need a path. */
    public static Path createScratchDirectory() {
        try {
            return Files.createTempDirectory(Path.of("target"), "fuzz-").toAbsolutePath();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
