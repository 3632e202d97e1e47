package io.quorate.e2e.javaclient;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.Exec;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Runs the first program of docs/extending/embedding.md, and its steps for an AOT cache. */
@Tag("ci")
final class EmbeddingGuideIT {
    private static final String GUIDE = "embedding.md";
    private static final Path JDK_BIN = Path.of(System.getProperty("java.home"), "bin");

    @TempDir Path directory;

    @Test
    void firstProgramTakesALockAndExits() throws IOException {
        String program = FleetGuideIT.find(GUIDE, "(?s)```java\\n([^`]*class Application[^`]*)```");
        // Another test may be using the default peer port.
        String freePort = ".set(\"listen-peer-urls\", \"http://127.0.0.1:0\")";
        Files.writeString(
                directory.resolve("Application.java"),
                program.replace(".start()", freePort + ".start()"));

        String output = run("java -cp \"$QUORATE_LIB/*\" Application.java");

        assertTrue(output.contains("wrote the report"), output);
    }

    @Test
    @Tag("nightly")
    void memberIsLoadedFromTheRecordedCache() throws IOException {
        Files.writeString(
                directory.resolve("Training.java"),
                FleetGuideIT.find(GUIDE, "(?s)```java\\n([^`]*class Training[^`]*)```"));
        run("mkdir lib && cp \"$QUORATE_LIB\"/*.jar lib");
        run("javac -proc:none -cp 'lib/*' Training.java && jar cf lib/app.jar Training.class");

        run(FleetGuideIT.find(GUIDE, "(java -XX:AOTCacheOutput=.*)"));
        String arguments = FleetGuideIT.find(GUIDE, "java (-XX:AOTCache=.*)");
        String classes = run("java -verbose:class " + arguments);

        assertTrue(classes.contains("io.quorate.engine.node.Node source: shared objects file"));
    }

    private String run(String command) {
        return Exec.run(
                        List.of("sh", "-ec", "cd \"$TMPDIR\"; " + command),
                        Map.of(
                                "PATH", JDK_BIN + ":" + System.getenv("PATH"),
                                "TMPDIR", directory.toString(),
                                "QUORATE_LIB",
                                        Binaries.home().resolve("lib").toAbsolutePath().toString()),
                        "")
                .output();
    }
}
