package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Assumptions;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The files that the build has packed, and a shell to look at them with. */
public final class ReleaseArtifacts {
    public static final String VERSION = System.getProperty("quorate.version", "");

    private ReleaseArtifacts() {}

    /** The result of this version whose name ends so. */
    public static Path file(String suffix) throws IOException {
        Path directory = Binaries.home().toAbsolutePath().getParent();
        return Files.readAllLines(directory.resolve("SHA256SUMS")).stream()
                .filter(line -> line.endsWith(suffix))
                .map(line -> directory.resolve(line.split("  ")[1]))
                .findFirst()
                .orElseThrow(() ->
                        new AssertionError("no *" + suffix + "; mvn -Ppackaging verify builds it"));
    }

    /** Skips a test without these programs; where {@code CI} is set it fails. */
    public static void requirePrograms(String... programs) {
        for (String program : programs) {
            if (trySh(Path.of("/"), "command -v " + program).exitCode() == 0) continue;
            String message =
                    "no " + program + "; see distribution/testing/e2e/src/test/sh/package-tools.sh";
            if (System.getenv("CI") != null) throw new IllegalStateException(message);
            Assumptions.abort(message);
        }
    }

    /** What a script prints, all of whose commands must succeed. */
    public static String sh(Path directory, String script, Object... arguments) {
        Exec.Result result = trySh(directory, script, arguments);
        assertEquals(0, result.exitCode(), () -> script + "\n" + result);
        return result.stdout();
    }

    public static Exec.Result trySh(Path directory, String script, Object... arguments) {
        List<String> command =
                new ArrayList<>(List.of("sh", "-ec", "cd \"$0\"\n" + script, directory.toString()));
        for (Object argument : arguments) command.add(argument.toString());
        return Exec.run(
                command,
                Map.of("JAVA_HOME", System.getProperty("java.home"), "QUORATE_AOT", "off"),
                "");
    }

    /** What is found by these names, one inside the other, in parsed JSON or YAML. */
    public static Object get(Object tree, String... names) {
        for (String name : names) tree = ((Map<?, ?>) tree).get(name);
        return tree;
    }

    public static List<String> strings(Object tree, String... names) {
        return ((List<?>) get(tree, names)).stream().map(String::valueOf).toList();
    }
}
