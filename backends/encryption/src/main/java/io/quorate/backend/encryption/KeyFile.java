package io.quorate.backend.encryption;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.regex.Pattern;

/**
 * The operator's keys: one per line, each 32 random bytes in Base64. The first is the primary key,
 * which encrypts new stores. Empty lines and lines that start with {@code #} are ignored.
 * Immutable. No message contains any of the file's content.
 */
final class KeyFile {
    private static final int MAX_BYTES = 64 << 10;
    private static final int ID_BYTES = 8;
    private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{43}=");

    private final Path path;
    private final SequencedMap<String, byte[]> keysById = new LinkedHashMap<>();

    /**
     * Parses the content of a file.
     *
     * @throws IllegalArgumentException if it is malformed or has no key
     */
    KeyFile(Path path, byte[] content) {
        this.path = path;
        if (content.length > MAX_BYTES) throw invalid("is larger than 64 KiB");
        List<String> lines =
                new String(content, StandardCharsets.UTF_8).replace("\ufeff", "").lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i).strip();
            if (line.isEmpty() || line.startsWith("#")) continue;
            if (!KEY.matcher(line).matches()) throw invalid("has no valid key in line " + (i + 1));
            byte[] key = Base64.getDecoder().decode(line);
            keysById.putIfAbsent(id(key), key);
        }
        if (keysById.isEmpty()) throw invalid("has no key");
    }

    /**
     * Reads a file.
     *
     * @throws IllegalArgumentException if it is unreadable or malformed
     */
    static KeyFile read(Path path) {
        try (InputStream in = Files.newInputStream(path)) {
            return new KeyFile(path, in.readNBytes(MAX_BYTES + 1));
        } catch (IOException e) {
            String reason =
                    switch (e) {
                        case NoSuchFileException _ -> "no such file";
                        case AccessDeniedException _ -> "permission denied";
                        default -> String.valueOf(e.getMessage());
                    };
            throw new IllegalArgumentException(
                    "cannot read the encryption key file %s: %s; check encryption.key-file"
                            .formatted(path, reason),
                    e);
        }
    }

    Path path() {
        return path;
    }

    /** Returns the IDs of all keys, starting with the primary key. */
    List<String> ids() {
        return List.copyOf(keysById.keySet());
    }

    String primaryId() {
        return keysById.sequencedKeySet().getFirst();
    }

    /** Returns a key, which the caller must not modify. */
    Optional<byte[]> find(String id) {
        return Optional.ofNullable(keysById.get(id));
    }

    /** Returns the start of the key's SHA-256 digest, in hexadecimal. */
    private static String id(byte[] key) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key);
            return HexFormat.of().formatHex(digest, 0, ID_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }

    private IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException(
                ("the encryption key file %s %s; it must be UTF-8 text, and each line must be 32 bytes in Base64, as printed by"
                                + " \"head -c 32 /dev/urandom | base64\"")
                        .formatted(path, problem));
    }
}
