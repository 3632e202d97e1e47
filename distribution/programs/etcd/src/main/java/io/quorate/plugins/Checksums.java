package io.quorate.plugins;

import io.quorate.api.common.Sha256;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Writes and verifies the {@code SHA256SUMS} file of an installed plugin, in the format of {@code
 * sha256sum --check}.
 */
final class Checksums {
    private static final String CHECKSUM_FILE_NAME = "SHA256SUMS";

    private Checksums() {}

    /**
     * Checks the digest of a file.
     *
     * @param expected the hexadecimal digest, optionally followed by a file name
     * @throws IOException if the digest differs
     */
    static void requireMatch(Path file, String expected, String source) throws IOException {
        String expectedHex = expected.strip().replaceAll("\\s.*", "").toLowerCase(Locale.ROOT);
        String actual = Sha256.hexOf(file);
        if (actual.equals(expectedHex)) return;
        throw new IOException(
                "checksum mismatch for %s: SHA-256 is %s, expected %s; nothing was installed"
                        .formatted(
                                source, actual, expectedHex.isEmpty() ? "(empty)" : expectedHex));
    }

    static void write(Path directory) throws IOException {
        StringBuilder lines = new StringBuilder();
        computeChecksums(directory)
                .forEach((name, checksum) ->
                        lines.append(checksum).append("  ").append(name).append('\n'));
        Files.writeString(directory.resolve(CHECKSUM_FILE_NAME), lines);
    }

    /**
     * Verifies a plugin directory against its checksum file.
     *
     * @throws IOException if a file is missing, modified or unexpected
     */
    static void verify(Path directory) throws IOException {
        Path file = directory.resolve(CHECKSUM_FILE_NAME);
        if (!Files.exists(file)) {
            throw new IOException(
                    directory
                            + " has no checksums because it was not installed by etcd plugins"
                            + " install");
        }
        Map<String, String> expectedChecksums = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            int separatorIndex = line.indexOf("  ");
            if (separatorIndex > 0) {
                expectedChecksums.put(
                        line.substring(separatorIndex + 2), line.substring(0, separatorIndex));
            }
        }
        Map<String, String> actualChecksums = computeChecksums(directory);
        List<String> problems = new ArrayList<>();
        expectedChecksums.forEach((name, checksum) -> {
            if (!actualChecksums.containsKey(name)) problems.add(name + " is missing");
            else if (!actualChecksums.get(name).equals(checksum)) {
                problems.add(name + " has changed");
            }
        });
        for (String name : actualChecksums.keySet()) {
            if (!expectedChecksums.containsKey(name)) problems.add(name + " is unexpected");
        }
        if (problems.isEmpty()) return;
        throw new IOException(
                directory
                        + ": "
                        + String.join(", ", problems)
                        + "; remove the plugin and install it again");
    }

    private static Map<String, String> computeChecksums(Path directory) throws IOException {
        Map<String, String> checksums = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (!name.equals(CHECKSUM_FILE_NAME)) checksums.put(name, Sha256.hexOf(file));
            }
        }
        return checksums;
    }
}
