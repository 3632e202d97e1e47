package io.quorate.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;

class TerminalTest {
    /** Simulates an interactive terminal, where reading past the current line would block. */
    private static final InputStream BLOCKING_INPUT =
            new InputStream() {
                @Override
                public int read() {
                    throw new AssertionError("read past the end of the line");
                }
            };

    @Test
    void readWordDoesNotReadPastLine() throws IOException {
        InputStream typedInput =
                new ByteArrayInputStream("secret\n".getBytes(StandardCharsets.US_ASCII));
        assertEquals(
                "secret",
                terminalWithInput(new SequenceInputStream(typedInput, BLOCKING_INPUT)).readWord());
    }

    /** etcdctl 3.7.3 reads the same passwords from these inputs. */
    @ParameterizedTest
    @CsvSource({"'a b\n', a", "' a\n', a", "a, a", "'\n', ''", "'', ''", "'a\nb\n', a"})
    void readWordStopsAtWhitespaceOrEndOfInput(String input, String expected) throws IOException {
        byte[] bytes = input.replace("\\n", "\n").getBytes(StandardCharsets.US_ASCII);
        assertEquals(expected, terminalWithInput(new ByteArrayInputStream(bytes)).readWord());
    }

    private static Terminal terminalWithInput(InputStream in) {
        return new Terminal(in, OutputStream.nullOutputStream(), OutputStream.nullOutputStream());
    }
}
