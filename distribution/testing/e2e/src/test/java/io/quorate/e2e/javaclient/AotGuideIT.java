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

/** Runs the steps with which docs/extending/embedding.md records an AOT cache. */
@Tag("ci")
final class AotGuideIT {
    private static final String GUIDE = "embedding.md";
    private static final Path JDK_BIN = Path.of(System.getProperty("java.home"), "bin");

    @TempDir Path directory;

    @Test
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
