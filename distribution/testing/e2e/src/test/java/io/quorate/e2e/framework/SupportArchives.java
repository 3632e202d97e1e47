package io.quorate.e2e.framework;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Reads support archives. */
public final class SupportArchives {
    private SupportArchives() {}

    /** Returns the text of each entry by its path, in the order of the file. */
    public static SequencedMap<String, String> read(Path file) throws IOException {
        SequencedMap<String, String> entries = new LinkedHashMap<>();
        try (var in = new ZipInputStream(Files.newInputStream(file))) {
            for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
                entries.put(entry.getName(), new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return entries;
    }
}
