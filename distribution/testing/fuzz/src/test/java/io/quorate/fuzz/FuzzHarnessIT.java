package io.quorate.fuzz;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

@Tag("ci")
class FuzzHarnessIT {
    @TempDir Path directory;

    /** Targets with injected defects. JUnit does not run a private class. */
    private static final class DefectiveTargets {
        static byte[] sink;

        @FuzzTarget(allowedExceptions = IOException.class)
        void parse(byte[] input) throws IOException {
            String text = new String(input, StandardCharsets.UTF_8);
            if (text.equals("throw")) throw new IllegalStateException("injected");
            if (text.equals("allocate")) sink = new byte[16 << 20];
            if (!text.equals("valid")) throw new IOException("rejected");
        }

        List<String> parseSeeds() {
            return List.of("valid");
        }

        @FuzzTarget(allowedExceptions = IOException.class)
        void rejectAll(byte[] input) throws IOException {
            throw new IOException("rejected");
        }

        List<String> rejectAllSeeds() {
            return List.of("valid");
        }
    }

    private static Method targetMethod(String name) throws NoSuchMethodException {
        return DefectiveTargets.class.getDeclaredMethod(name, byte[].class);
    }

    private Path writeCorpus(String input) throws IOException {
        var entry = new Corpus.Entry(input.getBytes(StandardCharsets.UTF_8), "regression");
        return Files.writeString(directory.resolve("corpus.txt"), entry.toLine() + "\n");
    }

    private static void assertReplayFails(String targetName, Path corpus, String expectedMessage)
            throws Exception {
        FuzzHarness harness = FuzzHarness.of(targetMethod(targetName));
        String message =
                assertThrows(AssertionError.class, () -> harness.replay(corpus)).getMessage();
        assertTrue(message.contains(expectedMessage), message);
    }

    @Test
    void replayAcceptsDocumentedException() throws Exception {
        FuzzHarness.of(targetMethod("parse")).replay(writeCorpus("malformed"));
    }

    @Test
    void replayFailsOnOtherException() throws Exception {
        assertReplayFails("parse", writeCorpus("throw"), "corpus.txt:1 failed");
    }

    @Test
    void replayFailsOnExcessiveAllocation() throws Exception {
        assertReplayFails("parse", writeCorpus("allocate"), "8 bytes allocated");
    }

    @Test
    void replayFailsOnRejectedSeed() throws Exception {
        assertReplayFails("rejectAll", writeCorpus("valid"), "seed 0");
    }

    @Test
    void replayFailsOnMissingOrEmptyCorpus() throws Exception {
        Path file = directory.resolve("none.txt");
        assertReplayFails("parse", file, "missing or empty");
        assertReplayFails("parse", Files.createFile(file), "missing or empty");
    }

    @Test
    void saveKeepsRegressionInputsAndBoundsSize() throws Exception {
        Path file = writeCorpus("throw");
        long initialSize = Files.size(file);
        Corpus.save(
                file,
                IntStream.range(0, 5000)
                        .mapToObj(i -> ("input " + i).getBytes(StandardCharsets.UTF_8))
                        .toList());
        List<Corpus.Entry> entries = Corpus.read(file);
        assertEquals("regression", entries.getFirst().comment());
        assertTrue(entries.size() > 100);
        assertTrue(Files.size(file) <= initialSize + Corpus.MAX_GENERATED_BYTES);
    }

    @Test
    void jazzerReportsFindingInInitialCorpus() throws Exception {
        assertFalse(
                new Fuzzer(targetMethod("parse"), writeCorpus("throw"), directory)
                        .fuzz("-runs=10"));
        String log = Files.readString(directory.resolve("fuzz.log"), StandardCharsets.ISO_8859_1);
        assertTrue(log.contains("IllegalStateException: injected"), log);
    }
}
