package io.quorate.engine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Replays transcripts and compares the output of each command. It runs those in {@code
 * src/test/resources/transcripts}; {@link EtcdTranscriptIT} runs those of etcd-io/raft.
 *
 * <p>{@code -Dquorate.raft.transcripts.rewrite=true} rewrites the bundled transcripts instead, so
 * that the diff shows the change in behaviour.
 */
class TranscriptTest {
    private static final Path BUNDLED_DIRECTORY = Path.of("src/test/resources/transcripts");

    interface Interpreter {
        String run(Transcript.Command command);
    }

    @ParameterizedTest
    @MethodSource("bundledFiles")
    void bundledTranscripts(Path file) throws IOException {
        boolean rewrite = Boolean.getBoolean("quorate.raft.transcripts.rewrite");
        replay(file, new TranscriptGroup()::run, rewrite);
    }

    static List<Path> bundledFiles() throws IOException {
        return transcriptsIn(BUNDLED_DIRECTORY);
    }

    static List<Path> transcriptsIn(Path directory) throws IOException {
        try (var paths = Files.list(directory)) {
            var files = paths.filter(file -> file.toString().endsWith(".txt")).sorted().toList();
            assertFalse(files.isEmpty(), "no transcripts in " + directory);
            return files;
        }
    }

    static void replay(Path file, Interpreter interpreter, boolean rewrite) throws IOException {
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
