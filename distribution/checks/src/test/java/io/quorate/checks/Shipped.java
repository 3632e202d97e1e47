package io.quorate.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Assumptions;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The files that the build has packed, and a shell to look at them with. */
final class Shipped {
    static final String VERSION = System.getProperty("quorate.version", "");

    private Shipped() {}

    /** The result of this version whose name ends so. */
    static Path file(String end) throws IOException {
        Path folder = Binaries.home().toAbsolutePath().getParent();
        return Files.readAllLines(folder.resolve("SHA256SUMS")).stream()
                .filter(line -> line.endsWith(end))
                .map(line -> folder.resolve(line.split("  ")[1]))
                .findFirst()
                .orElseThrow(() ->
                        new AssertionError("no *" + end + "; mvn -Ppackaging verify builds it"));
    }

    /** Skips a test without these programs; where {@code CI} is set it fails. */
    static void need(String... programs) {
        for (String program : programs) {
            if (attempt(Path.of("/"), "command -v " + program).exit() == 0) continue;
            String message =
                    "no " + program + "; see distribution/checks/src/test/sh/package-tools.sh";
            if (System.getenv("CI") != null) throw new IllegalStateException(message);
            Assumptions.abort(message);
        }
    }

    /** What a script prints, all of whose commands must succeed. */
    static String sh(Path folder, String script, Object... arguments) {
        Exec.Outcome outcome = attempt(folder, script, arguments);
        assertEquals(0, outcome.exit(), () -> script + "\n" + outcome);
        return outcome.out();
    }

    static Exec.Outcome attempt(Path folder, String script, Object... arguments) {
        List<String> command =
                new ArrayList<>(List.of("sh", "-ec", "cd \"$0\"\n" + script, folder.toString()));
        for (Object argument : arguments) command.add(argument.toString());
        return Exec.run(
                command,
                Map.of("JAVA_HOME", System.getProperty("java.home"), "QUORATE_AOT", "off"),
                "");
    }

    /** What is found by these names, one inside the other, in parsed JSON or YAML. */
    static Object at(Object tree, String... names) {
        for (String name : names) tree = ((Map<?, ?>) tree).get(name);
        return tree;
    }

    static List<String> texts(Object tree, String... names) {
        return ((List<?>) at(tree, names)).stream().map(String::valueOf).toList();
    }
}
