package io.quorate.spi.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The {@code DECORATOR} file, which holds the metadata of a decorated store: one {@code name=value}
 * line per field, sorted by name, and a last line with the CRC32C of the others.
 */
final class DecoratorMetadata {
    static final String FILE_NAME = "DECORATOR";

    private static final int MAX_BYTES = 64 << 10;
    private static final Pattern NAME = Pattern.compile("[a-z0-9-]+");
    private static final Pattern VALUE = Pattern.compile("[ -~]*");

    private DecoratorMetadata() {}

    /**
     * Reads the file, if there is one.
     *
     * @throws StorageException.CorruptionException if it is corrupt
     */
    static Optional<Map<String, String>> find(FileIo io, Path directory) throws IOException {
        Path path = directory.resolve(FILE_NAME);
        if (!io.exists(path)) return Optional.empty();
        String text = SmallFiles.read(io, path, MAX_BYTES);
        Map<String, String> fields = new TreeMap<>();
        String[] lines = text.split("\n", -1);
        for (int i = 0; i < lines.length - 2; i++) {
            String[] field = lines[i].split("=", 2);
            if (field.length == 2) fields.put(field[0], field[1]);
        }
        if (!isValid(fields) || !serialize(fields).equals(text)) {
            throw new StorageException.CorruptionException(
                    path + " is corrupt; restore the member from its peers or from a backup", null);
        }
        return Optional.of(Map.copyOf(fields));
    }

    /**
     * Creates the file atomically. Durable on return.
     *
     * @throws IllegalArgumentException if the fields could not be read back
     */
    static void write(FileIo io, Path directory, Map<String, String> fields) throws IOException {
        String text = serialize(fields);
        if (!isValid(fields) || text.length() > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "the decorator's metadata is too large or has invalid characters");
        }
        SmallFiles.write(io, directory, FILE_NAME, text);
    }

    private static boolean isValid(Map<String, String> fields) {
        return fields.keySet().stream().allMatch(NAME.asMatchPredicate())
                && fields.values().stream().allMatch(VALUE.asMatchPredicate());
    }

    private static String serialize(Map<String, String> fields) {
        StringBuilder lines = new StringBuilder();
        new TreeMap<>(fields).forEach((name, value) -> lines.append(name + "=" + value + "\n"));
        return SmallFiles.withChecksum(lines.toString());
    }
}
