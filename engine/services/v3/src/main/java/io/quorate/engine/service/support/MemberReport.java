package io.quorate.engine.service.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** The files of one member in a support archive. Not thread-safe. */
public final class MemberReport {
    /** A longer file is truncated. */
    private static final int MAX_FILE_CHARS = 1 << 20;

    private final Map<Part, String> files = new EnumMap<>(Part.class);

    /** A file. */
    public enum Part {
        /** One problem on each line. */
        WARNINGS("warnings.txt"),
        VERSIONS("versions.txt"),
        SETTINGS("settings.txt"),
        PLUGINS("plugins.txt"),
        HEALTH("health.txt"),
        DISK("disk.txt"),
        METRICS("metrics.txt"),
        LOG("log.jsonl"),
        THREADS("threads.txt");

        final String fileName;

        Part(String fileName) {
            this.fileName = fileName;
        }
    }

    /** Appends lines to a file. */
    public MemberReport add(Part part, List<String> lines) {
        var text = new StringBuilder(files.getOrDefault(part, ""));
        for (String line : lines) text.append(line).append('\n');
        files.put(part, text.substring(0, Math.min(text.length(), MAX_FILE_CHARS)));
        return this;
    }

    /** Appends a line to a file. */
    public MemberReport add(Part part, String line) {
        return add(part, List.of(line));
    }

    List<String> lines(Part part) {
        return files.getOrDefault(part, "").lines().toList();
    }

    /** Returns the contents by path. */
    Map<String, String> files(String directory) {
        Map<String, String> byPath = new LinkedHashMap<>();
        files.forEach((part, text) -> byPath.put(directory + part.fileName, text));
        return byPath;
    }

    /** Reads the {@link #zip} of another member's {@link #files}. Skips those of later releases. */
    static MemberReport unzip(byte[] archive) throws IOException {
        var report = new MemberReport();
        try (var in = new ZipInputStream(new ByteArrayInputStream(archive))) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                for (Part part : Part.values()) {
                    if (!part.fileName.equals(entry.getName())) continue;
                    report.files.put(part, new String(in.readNBytes(MAX_FILE_CHARS), UTF_8));
                }
            }
        }
        return report;
    }

    static byte[] zip(Map<String, String> contentsByPath) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new ZipOutputStream(bytes)) {
            for (var file : contentsByPath.entrySet()) {
                out.putNextEntry(new ZipEntry(file.getKey()));
                out.write(file.getValue().getBytes(UTF_8));
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return bytes.toByteArray();
    }
}
