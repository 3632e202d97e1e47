package io.quorate.api.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

class TextFilesTest {
    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"%s", "%s\n", "%s\n\n", "\ufeff%s\r\n", "\n %s \t\r\n \r\n", "%s\r"})
    void secretIsTheSameHoweverTheFileWasSaved(String form) throws IOException {
        assertEquals("pä ss", TextFiles.readSecret(write(form.formatted("pä ss"))));
    }

    @Test
    void secretOfSeveralLinesIsTheSameWithCrlf() throws IOException {
        assertEquals("a\nb", TextFiles.readSecret(write("a\r\nb\r\n")));
    }

    @Test
    void candidatesIncludeWhatOpenSslReads() throws IOException {
        assertEquals(List.of("a"), TextFiles.readSecretCandidates(write("a\r\n\r\n")));
        assertEquals(List.of("a"), TextFiles.readSecretCandidates(write("\ufeff\na")));
        assertEquals(List.of("a", "a\nb"), TextFiles.readSecretCandidates(write("a\nb")));
        assertEquals(
                List.of("a ", "a", "\ufeffa "), TextFiles.readSecretCandidates(write("\ufeffa ")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16", "UTF-16LE", "ISO-8859-1"})
    void otherEncodingIsRefusedByName(String charset) throws IOException {
        String text = charset.startsWith("UTF") ? "pass" : "päss";
        Path file = Files.writeString(directory.resolve("file"), text, Charset.forName(charset));
        assertEquals(
                file + " is not UTF-8 text; save it as UTF-8",
                assertThrows(IOException.class, () -> TextFiles.readSecret(file)).getMessage());
    }

    @Test
    void blankMissingAndOversizedFilesAreRefused() throws IOException {
        assertThrows(IOException.class, () -> TextFiles.readSecret(write("\ufeff \n")));
        assertThrows(IOException.class, () -> TextFiles.readSecretCandidates(write("\ufeff\n")));
        assertThrows(IOException.class, () -> TextFiles.read(directory.resolve("missing"), 3));
        assertThrows(IOException.class, () -> TextFiles.read(write("abcd"), 3));
        assertEquals("abc", TextFiles.read(write("abc"), 3));
    }

    private Path write(String text) throws IOException {
        return Files.writeString(directory.resolve("file"), text);
    }
}
