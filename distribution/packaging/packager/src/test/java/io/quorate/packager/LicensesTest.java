package io.quorate.packager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;

class LicensesTest {
    @TempDir Path home;

    @Test
    void libraryWithoutALicenseFileIsReported() throws IOException {
        writeJar("licensed-1.jar", "META-INF/LICENSE");
        writeJar("bare-1.jar", "A.class");
        Recipe recipe = Recipe.read(Files.writeString(home.resolve("own.yml"), "name: own"), "1");
        var sbom = new Sbom(SbomComponent.of("application", "own", "1"), List.of(), Map.of());
        List<String> log = new ArrayList<>();

        Licenses.write(recipe, sbom, home, log::add);

        assertEquals(1, log.size(), log::toString);
        assertTrue(log.getFirst().startsWith("plugins/p/bare-1.jar has no license"), log::toString);
        assertEquals(
                List.of(
                        "- bare-1.jar: part of plugins/p",
                        "- licensed-1.jar: part of plugins/p; see its license files"),
                Files.readAllLines(home.resolve("licenses/README.md")).stream()
                        .filter(line -> line.startsWith("- "))
                        .toList());
    }

    private void writeJar(String name, String entry) throws IOException {
        Path file = Files.createDirectories(home.resolve("plugins/p")).resolve(name);
        try (var jar = new JarOutputStream(Files.newOutputStream(file))) {
            jar.putNextEntry(new JarEntry(entry));
        }
    }
}
