package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.engine.raft.confchange.ConfChangeTest;
import io.quorate.engine.raft.quorum.QuorumTest;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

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

    @ParameterizedTest
    @MethodSource("bundledFiles")
    void bundledTranscripts(Path file) throws IOException {
        boolean rewrite = Boolean.getBoolean("quorate.raft.transcripts.rewrite");
        replay(file, new TranscriptGroup()::run, rewrite);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("etcdRaftFiles")
    void etcdTranscripts(Path file) throws IOException {
        replay(file, new TranscriptGroup()::run, false);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("etcdQuorumFiles")
    void etcdQuorumTranscripts(Path file) throws IOException {
        replay(file, QuorumTest::runCommand, false);
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("etcdConfChangeFiles")
    void etcdConfChangeTranscripts(Path file) throws IOException {
        replay(file, new ConfChangeTest.Fixture()::run, false);
    }

    static List<Path> bundledFiles() throws IOException {
        return transcriptsIn(BUNDLED_DIRECTORY);
    }

    static List<Path> etcdRaftFiles() throws IOException {
        return etcdFiles(".");
    }

    static List<Path> etcdQuorumFiles() throws IOException {
        return etcdFiles("../quorum/testdata");
    }

    static List<Path> etcdConfChangeFiles() throws IOException {
        return etcdFiles("../confchange/testdata");
    }

    private static List<Path> etcdFiles(String relativePath) throws IOException {
        var directory = System.getProperty("quorate.raft.transcripts", "");
        if (directory.isEmpty()) return List.of();
        var path = Path.of(directory).resolve(relativePath);
        return Files.isDirectory(path) ? transcriptsIn(path) : List.of();
    }

    private static List<Path> transcriptsIn(Path directory) throws IOException {
        try (var paths = Files.list(directory)) {
            var files = paths.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
            assertFalse(files.isEmpty(), "no transcripts in " + directory);
            return files;
        }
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
