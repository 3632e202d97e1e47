package io.quorate.plugins;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The file {@code SHA256SUMS} in the folder of an installed plugin, as {@code sha256sum --check}
 * reads it.
 */
final class Checksums {
    private static final String FILE = "SHA256SUMS";

    private Checksums() {}

    /** SHA-256 in hexadecimal digits. */
    static String sha256(Path file) throws IOException {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
                in.transferTo(java.io.OutputStream.nullOutputStream());
            }
            return HexFormat.of().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JVM has SHA-256", e);
        }
    }

    /**
     * @param expected digits, perhaps followed by the file's name
     * @throws IOException when the file has another sum
     */
    static void requireMatch(Path file, String expected, String source) throws IOException {
        String expectedHex = expected.strip().replaceAll("\\s.*", "").toLowerCase(Locale.ROOT);
        String actual = sha256(file);
        if (actual.equals(expectedHex)) return;
        throw new IOException(
                "%s has the SHA-256 %s, but %s was expected; nothing was installed"
                        .formatted(
                                source, actual, expectedHex.isEmpty() ? "another" : expectedHex));
    }

    static void write(Path directory) throws IOException {
        StringBuilder lines = new StringBuilder();
        sums(directory)
                .forEach((name, sum) -> lines.append(sum).append("  ").append(name).append('\n'));
        Files.writeString(directory.resolve(FILE), lines);
    }

    /**
     * @throws IOException when files are missing, changed or new
     */
    static void verify(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            throw new IOException(
                    directory
                            + " was not installed by etcd plugins install, so there is nothing to"
                            + " compare it with");
        }
        Map<String, String> expected = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            int space = line.indexOf("  ");
            if (space > 0) expected.put(line.substring(space + 2), line.substring(0, space));
        }
        Map<String, String> actual = sums(directory);
        List<String> problems = new ArrayList<>();
        expected.forEach((name, sum) -> {
            if (!actual.containsKey(name)) problems.add(name + " is missing");
            else if (!actual.get(name).equals(sum)) problems.add(name + " has changed");
        });
        for (String name : actual.keySet()) {
            if (!expected.containsKey(name)) problems.add(name + " was not installed");
        }
        if (problems.isEmpty()) return;
        throw new IOException(
                directory
                        + ": "
                        + String.join(", ", problems)
                        + "; remove the plugin and install it again");
    }

    private static Map<String, String> sums(Path directory) throws IOException {
        Map<String, String> sums = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString();
                if (!name.equals(FILE)) sums.put(name, sha256(file));
            }
        }
        return sums;
    }
}
