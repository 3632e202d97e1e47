package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.engine.raft.confchange.ConfChangeTest;
import io.quorate.engine.raft.quorum.QuorumTest;

import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Replays transcripts and compares the output of each command. It runs those in {@code
 * src/test/resources/transcripts}, and those in the directory named by the system property {@code
 * quorate.raft.transcripts}, such as the {@code testdata} of etcd-io/raft. The sibling directories
 * {@code quorum/testdata} and {@code confchange/testdata} are replayed too if they exist.
 *
 * <p>{@code -Dquorate.raft.transcripts.rewrite=true} rewrites the bundled transcripts instead, so
 * that the diff shows the change in behaviour.
 */
class TranscriptTest {
    private static final Path BUNDLED_DIRECTORY = Path.of("src/test/resources/transcripts");

    private interface Interpreter {
        String run(Transcript.Command command);
    }

    @TestFactory
    Stream<DynamicTest> bundledTranscripts() {
        boolean rewrite = Boolean.getBoolean("quorate.raft.transcripts.rewrite");
        return createTests(BUNDLED_DIRECTORY, () -> new TranscriptGroup()::run, rewrite);
    }

    @TestFactory
    Stream<DynamicTest> etcdTranscripts() {
        return etcdTranscripts(".", () -> new TranscriptGroup()::run);
    }

    @TestFactory
    Stream<DynamicTest> etcdQuorumTranscripts() {
        return etcdTranscripts("../quorum/testdata", () -> QuorumTest::runCommand);
    }

    @TestFactory
    Stream<DynamicTest> etcdConfChangeTranscripts() {
        return etcdTranscripts("../confchange/testdata", () -> new ConfChangeTest.Fixture()::run);
    }

    private static Stream<DynamicTest> etcdTranscripts(
            String relativePath, Supplier<Interpreter> interpreter) {
        var directory = System.getProperty("quorate.raft.transcripts", "");
        if (directory.isEmpty()) return Stream.empty();
        var path = Path.of(directory).resolve(relativePath);
        return Files.isDirectory(path) ? createTests(path, interpreter, false) : Stream.empty();
    }

    private static Stream<DynamicTest> createTests(
            Path directory, Supplier<Interpreter> interpreter, boolean rewrite) {
        try (var paths = Files.list(directory)) {
            var files = paths.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
            assertFalse(files.isEmpty(), "no transcripts in " + directory);
            return files.stream().map(file -> createTest(file, interpreter, rewrite));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static DynamicTest createTest(
            Path file, Supplier<Interpreter> interpreter, boolean rewrite) {
        return DynamicTest.dynamicTest(
                file.getFileName().toString(), () -> replay(file, interpreter.get(), rewrite));
    }

    private static void replay(Path file, Interpreter interpreter, boolean rewrite)
            throws IOException {
        var transcript = new Transcript(Files.readString(file));
        assertFalse(transcript.commands().isEmpty(), "no commands in " + file);
        var outputs = new ArrayList<String>();
        for (var command : transcript.commands()) {
            var output = interpreter.run(command);
            outputs.add(output);
            if (rewrite) continue;
            assertEquals(
                    command.expected(),
                    output,
                    () -> file.getFileName() + ":" + command.line() + " " + command.name());
        }
        if (rewrite) Files.writeString(file, transcript.withOutputs(outputs));
    }
}
