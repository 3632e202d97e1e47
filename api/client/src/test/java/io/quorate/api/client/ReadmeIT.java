package io.quorate.api.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Compiles and runs the example in this module's README. */
@Timeout(120)
@Tag("ci")
final class ReadmeIT {
    @TempDir Path dir;

    @Test
    void exampleCompilesAndRuns() throws Exception {
        String readme = Files.readString(Path.of("README.md"));
        int start = readme.indexOf("```java\n") + "```java\n".length();
        assertTrue(start > 8, "README.md has no java block");
        String source = readme.substring(start, readme.indexOf("```", start));
        Path file = Files.writeString(dir.resolve("Example.java"), source);
        runJdkTool(
                "javac",
                "-Xlint:all,-path",
                "-Werror",
                "-d",
                dir.toString(),
                "-cp",
                classPath(),
                file.toString());
        try (FakeCluster cluster = new FakeCluster()) {
            String output =
                    runJdkTool(
                            "java",
                            "-cp",
                            dir + File.pathSeparator + classPath(),
                            "Example",
                            cluster.startMember().endpoint());
            assertEquals("0\nPUT greeting\nlease ended\n", output);
        }
    }

    /** Returns the module path and the class path of this test, joined as one class path. */
    private static String classPath() {
        return System.getProperty("jdk.module.path", "")
                + File.pathSeparator
                + System.getProperty("java.class.path");
    }

    private String runJdkTool(String tool, String... arguments) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", tool).toString());
        command.addAll(List.of(arguments));
        Path stderrFile = dir.resolve(tool + ".err");
        Process process = new ProcessBuilder(command).redirectError(stderrFile.toFile()).start();
        String output = new String(process.getInputStream().readAllBytes());
        assertTrue(process.waitFor(60, TimeUnit.SECONDS), tool + " timed out");
        assertEquals(0, process.exitValue(), () -> output + readOrDescribeError(stderrFile));
        return output;
    }

    private static String readOrDescribeError(Path file) {
        try {
            return Files.readString(file);
        } catch (java.io.IOException e) {
            return e.toString();
        }
    }
}
