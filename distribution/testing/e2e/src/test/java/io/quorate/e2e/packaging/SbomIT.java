package io.quorate.e2e.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.e2e.framework.Binaries;
import io.quorate.e2e.framework.ReleaseArtifacts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.ZipFile;

/**
 * Checks that the SBOMs list the libraries that are shaded into the jars. {@link ReleaseIT} repeats
 * the check on the ZIP files and the embedded server of a release.
 */
@Tag("ci")
class SbomIT {
    private static final Path SOURCES = Path.of(System.getProperty("quorate.base", ""));

    /** Stands for Maven's SBOM of a plugin, which only a release build generates. */
    private static final String EMPTY_SBOM =
            """
            {"metadata": {"component": {"bom-ref": "plugin", "name": "plugin", "version": "1"}},
             "components": [], "dependencies": []}
            """;

    /** Matches a line such as {@code Objenesis:3.5} in Hazelcast's {@code THIRD-PARTY.txt}. */
    private static final Pattern HAZELCAST_LIBRARY = Pattern.compile("(?m)^  (.+):([0-9.]+)$");

    @TempDir Path directory;

    @Test
    void tarballListsShadedLibrariesAndHasTheirLicenses() throws IOException {
        ReleaseArtifacts.sh(
                directory,
                "tar -xzf \"$1\" --strip-components=1",
                ReleaseArtifacts.findBySuffix(ReleaseArtifacts.VERSION + ".tar.gz"));
        ShadedLibraries.assertListed(directory.resolve("sbom.cdx.json"), directory);
        // The jars that shade ASM do not carry its license.
        String licenses = Files.readString(directory.resolve("licenses/THIRD-PARTY.txt"));
        assertTrue(licenses.contains("BSD-3-Clause: org.ow2.asm:asm"));
    }

    static List<String> plugins() {
        String script = "find . -path '*/target/plugin/*' -prune -print | sort";
        return ReleaseArtifacts.sh(SOURCES, script).lines().toList();
    }

    @ParameterizedTest
    @MethodSource("plugins")
    void pluginListsShadedLibraries(String plugin) throws IOException {
        Path jars = SOURCES.resolve(plugin);
        ShadedLibraries.assertListed(writeSbom(jars), jars);
    }

    @Test
    void versionsInHazelcastAreThoseOfItsOwnList() throws IOException {
        Path jars = SOURCES.resolve("transports/hazelcast/target/plugin/hazelcast");
        String jar = ReleaseArtifacts.sh(jars, "ls hazelcast-*.jar").strip();
        String ownList;
        try (ZipFile zip = new ZipFile(jars.resolve(jar).toFile())) {
            byte[] bytes = zip.getInputStream(zip.getEntry("THIRD-PARTY.txt")).readAllBytes();
            ownList = new String(bytes, StandardCharsets.UTF_8);
        }
        // Hazelcast lists Jackson's annotations, but has none of their classes.
        List<String> expected =
                HAZELCAST_LIBRARY
                        .matcher(ownList)
                        .results()
                        .filter(library -> !library.group(1).equals("Jackson-annotations"))
                        .map(library -> library.group(2))
                        .sorted()
                        .toList();

        Map<String, String> versions = ShadedLibraries.read(writeSbom(jars)).get(jar);
        // The list omits Hazelcast's own module, and the library that Jackson shades in turn.
        versions.remove("com.hazelcast:hazelcast-tpc-engine");
        versions.remove("ch.randelshofer:fastdoubleparser");
        assertEquals(expected, versions.values().stream().sorted().toList(), versions::toString);
    }

    /** Runs the step of {@code .ci/release} that completes a plugin's SBOM. */
    private Path writeSbom(Path jars) throws IOException {
        Path sbom = Files.writeString(directory.resolve("sbom.cdx.json"), EMPTY_SBOM);
        ReleaseArtifacts.sh(
                directory,
                "\"$JAVA_HOME/bin/java\" -p \"$1/lib\" -m io.quorate.packager/io.quorate.packager.BundleSbom . \"$2\"",
                Binaries.home(),
                jars);
        return sbom;
    }
}
