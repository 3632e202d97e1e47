package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.engine.raft.confchange.ConfChangeTest;
import io.quorate.engine.raft.quorum.QuorumTest;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Replays the transcripts of etcd-io/raft, which {@code .ci/install-tools} downloads. */
@Tag("ci")
final class EtcdTranscriptIT {
    private static final Path SOURCES =
            Path.of(System.getProperty("user.home"), ".cache/quorate/raft-3.7.0");

    @ParameterizedTest
    @MethodSource
    void interactionsMatch(Path file) throws IOException {
        var group = new TranscriptGroup();
        // Overlapping writes make this message routine, so it has a lower level than in etcd.
        TranscriptTest.replay(
                file,
                command ->
                        group.run(command)
                                .replaceAll(
                                        "DEBUG(?= entry at index \\d+ missing from unstable log)",
                                        "INFO"),
                false);
    }

    static List<Path> interactionsMatch() throws IOException {
        return transcriptsIn("testdata");
    }

    @ParameterizedTest
    @MethodSource
    void quorumsMatch(Path file) throws IOException {
        TranscriptTest.replay(file, QuorumTest::runCommand, false);
    }

    static List<Path> quorumsMatch() throws IOException {
        return transcriptsIn("quorum/testdata");
    }

    @ParameterizedTest
    @MethodSource
    void configurationChangesMatch(Path file) throws IOException {
        TranscriptTest.replay(file, new ConfChangeTest.Fixture()::run, false);
    }

    static List<Path> configurationChangesMatch() throws IOException {
        return transcriptsIn("confchange/testdata");
    }

    private static List<Path> transcriptsIn(String directory) throws IOException {
        assertTrue(Files.isDirectory(SOURCES), SOURCES + " not found; run .ci/install-tools");
        return TranscriptTest.transcriptsIn(SOURCES.resolve(directory));
    }
}
