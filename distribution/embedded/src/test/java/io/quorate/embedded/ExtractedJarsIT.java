package io.quorate.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Needs the nested jars, which the phase {@code package} copies to {@code target/classes}. */
@EnabledOnOs(value = OS.WINDOWS, disabledReason = "other systems can delete open jars")
class ExtractedJarsIT {
    @Test
    void onlyTheLastJvmLeavesItsJars(@TempDir Path directory) throws Exception {
        for (int i = 0; i < 2; i++) {
            Process jvm =
                    new ProcessBuilder(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-XX:TieredStopAtLevel=1",
                                    "-Djava.io.tmpdir=" + directory,
                                    "-cp",
                                    "target/classes;target/test-classes",
                                    Application.class.getName())
                            .redirectErrorStream(true)
                            .start();
            jvm.getInputStream().transferTo(System.out);
            assertEquals(0, jvm.waitFor());
        }
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> copies =
                    files.filter(file -> file.toString().contains("quorate-embedded-")).toList();
            assertEquals(1, copies.size(), copies::toString);
        }
    }

    static final class Application {
        private Application() {}

        static void main() {
            EmbeddedServer.inMemory().close();
        }
    }
}
