package io.quorate.backend.encryption;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Key files with fixed keys. */
final class TestKeys {
    private TestKeys() {}

    /** Returns the decorator's settings for a file with one key per letter. */
    static Map<String, String> settings(Path directory, String letters) {
        StringBuilder text = new StringBuilder();
        letters.chars().forEach(letter -> text.repeat(letter, 42).append("A=\n"));
        try {
            return Map.of(
                    "key-file", Files.writeString(directory.resolve(letters), text).toString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
