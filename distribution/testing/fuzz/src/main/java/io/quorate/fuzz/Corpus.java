package io.quorate.fuzz;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Reads and writes corpus files. Each line is one input, compressed with zlib and encoded as
 * Base64. A comment after a space marks a regression input, which minimization never drops.
 */
final class Corpus {
    /** The size limit of a file's generated inputs, in encoded bytes. */
    static final int MAX_GENERATED_BYTES = 8192;

    private Corpus() {}

    /** One input; the comment is empty unless it is a regression input. */
    record Entry(byte[] input, String comment) {
        String toLine() {
            var compressed = new ByteArrayOutputStream();
            try (OutputStream out = new DeflaterOutputStream(compressed)) {
                out.write(input);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            String encoded = Base64.getEncoder().encodeToString(compressed.toByteArray());
            return comment.isEmpty() ? encoded : encoded + " " + comment;
        }
    }

    /** Returns one entry per line, or none if the file does not exist. */
    static List<Entry> read(Path file) {
        List<Entry> entries = new ArrayList<>();
        if (!Files.exists(file)) return entries;
        try {
            for (String line : Files.readAllLines(file)) {
                String[] parts = line.split(" ", 2);
                var compressed = new ByteArrayInputStream(Base64.getDecoder().decode(parts[0]));
                try (var in = new InflaterInputStream(compressed)) {
                    entries.add(new Entry(in.readAllBytes(), parts.length == 2 ? parts[1] : ""));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
        return entries;
    }

    /** Keeps the file's regression inputs and replaces the rest with a sample of the given ones. */
    static void save(Path file, List<byte[]> inputs) throws IOException {
        var candidates = new TreeSet<String>();
        for (byte[] input : inputs) candidates.add(new Entry(input, "").toLine());
        List<String> shuffledLines = new ArrayList<>(candidates);
        Collections.shuffle(shuffledLines, new Random(0));
        var sample = new TreeSet<String>();
        int size = 0;
        for (String line : shuffledLines) {
            if (size > 0 && size + line.length() >= MAX_GENERATED_BYTES) continue;
            sample.add(line);
            size += line.length() + 1;
        }
        List<String> lines = new ArrayList<>();
        for (Entry entry : read(file)) {
            if (!entry.comment().isEmpty()) lines.add(entry.toLine());
        }
        lines.addAll(sample);
        Files.createDirectories(file.getParent());
        Files.write(file, lines);
    }
}
