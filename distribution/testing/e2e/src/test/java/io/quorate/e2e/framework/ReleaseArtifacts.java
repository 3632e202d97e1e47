package io.quorate.e2e.framework;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.api.common.EtcdRelease;
import io.quorate.api.common.JsonReader;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Locates the release artifacts of the build, and runs shell scripts to inspect them. */
public final class ReleaseArtifacts {
    public static final String VERSION = System.getProperty("quorate.version", "");

    private ReleaseArtifacts() {}

    /** Returns the artifact whose file name has this suffix. */
    public static Path findBySuffix(String suffix) throws IOException {
        Path directory = Binaries.home().toAbsolutePath().getParent();
        return Files.readAllLines(directory.resolve("SHA256SUMS")).stream()
                .filter(line -> line.endsWith(suffix))
                .map(line -> directory.resolve(line.split("  ")[1]))
                .findFirst()
                .orElseThrow(() ->
                        new AssertionError("no *" + suffix + " in " + directory + "/SHA256SUMS"));
    }

    /** Returns the tag of a version's container image. */
    public static String imageTag(String version) {
        return EtcdRelease.VERSION + "-quorate." + version;
    }

    /**
     * Asserts that a directory with an SBOM has the license text of each listed library: in the
     * library's own directory, in {@code THIRD-PARTY.txt}, or as the Apache license.
     */
    public static void assertLicensesAreComplete(Path home) throws IOException {
        assertTrue(Files.readString(home.resolve("LICENSE")).contains("Apache License"));
        String otherTexts = Files.readString(home.resolve("licenses/THIRD-PARTY.txt"));
        Object sbom = JsonReader.parse(Files.readString(home.resolve("sbom.cdx.json")));
        for (Object library : (List<?>) valueAt(sbom, "components")) {
            Object name = valueAt(library, "name");
            Path ownTexts = home.resolve("licenses/" + name + "-" + valueAt(library, "version"));
            assertTrue(
                    Files.isDirectory(ownTexts)
                            || otherTexts.contains(" " + valueAt(library, "group") + ":" + name)
                            || String.valueOf(valueAt(library, "licenses")).contains("Apache-2.0"),
                    () -> "add the license of " + name + " to third-party.ftl");
        }
    }

    /** Runs a script with {@code sh -e}, asserts that it succeeds, and returns its output. */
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

    /** Returns the value at a path in parsed JSON or YAML. */
    public static Object valueAt(Object tree, String... names) {
        for (String name : names) tree = ((Map<?, ?>) tree).get(name);
        return tree;
    }

    public static List<String> stringsAt(Object tree, String... names) {
        return ((List<?>) valueAt(tree, names)).stream().map(String::valueOf).toList();
    }
}
